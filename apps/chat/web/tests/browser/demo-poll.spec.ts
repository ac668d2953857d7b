/** The poll in the demo's empty lobby. */

import { expect } from '@playwright/test';
import { look } from '../support/look.ts';
import { expectUnanswered, lines, openPage, settleIn, waiting } from '../support/page.ts';
import { card, choice, expectCounts } from '../support/polls.ts';
import { test } from '../support/real.ts';

const QUESTION = 'How do you get to the lake on Saturday?';

test.use({ viewport: { width: 390, height: 844 } });

test('two visitors vote in the empty lobby, one reloads, and a liar changes no count', async ({ demo, page, person }) => {
  await openPage(page, demo.url(0));
  await settleIn(page, 'Mia');
  const offered = page.locator('.empty .poll');
  await expect(offered).toContainText(QUESTION);
  await look(page, 'demo-lobby');
  // Tom's own replica lies to him about every query.
  const tom = await person(3, 'Tom');
  await expect(tom.locator('.empty .poll')).toBeVisible();
  await demo.run('traitor', '3', 'corrupt-answers', '--home', demo.home);

  // Both have voted before any poll exists.
  let release = (): void => undefined;
  const held = new Promise<void>((resolve) => (release = resolve));
  for (const [visitor, label] of [
    [page, 'In Ada’s car'],
    [tom, 'By train'],
  ] as const) {
    await visitor.route(/\/(submit|unconfirmed)$/, (route) => held.then(() => route.fallback()));
    await choice(visitor.locator('.empty .poll'), label).click();
    await expectUnanswered(visitor, 1);
  }
  await tom.reload();
  release();
  await expect(card(page, QUESTION).getByRole('status')).toHaveText('You have a place.');
  for (const visitor of [page, tom]) {
    await expectCounts(card(visitor, QUESTION), [1, 1, 0]);
    await expect(lines(visitor)).toHaveCount(1);
    await expect(waiting(visitor)).toHaveCount(0);
  }
  await look(page, 'demo-voted');
});
