/** The poll in the demo's empty lobby. */

import { expect } from '@playwright/test';
import { look } from '../support/look.ts';
import { lines, openPage, settleIn } from '../support/page.ts';
import { card, choice, expectCounts, vote } from '../support/polls.ts';
import { test } from '../support/real.ts';

const QUESTION = 'How do you get to the lake on Saturday?';

test.use({ viewport: { width: 390, height: 844 } });

test('the first click in the empty lobby posts the poll and a vote, and a liar changes no count', async ({
  demo,
  page,
  person,
}) => {
  await openPage(page, demo.url(0));
  await settleIn(page, 'Mia');
  const offered = page.locator('.empty .poll');
  await expect(offered).toContainText(QUESTION);
  await look(page, 'demo-lobby');
  // Tom's own replica lies to him about every query.
  const tom = await person(3, 'Tom');
  await expect(tom.locator('.empty .poll')).toBeVisible();
  await demo.run('traitor', '3', 'corrupt-answers', '--home', demo.home);

  await choice(offered, 'In Ada’s car').click();
  await expect(card(page, QUESTION).getByRole('status')).toHaveText('You have a place.');
  await expectCounts(card(tom, QUESTION), [1, 0, 0]);
  await vote(card(tom, QUESTION), 'By train');
  for (const visitor of [page, tom]) {
    await expectCounts(card(visitor, QUESTION), [1, 1, 0]);
    await expect(lines(visitor)).toHaveCount(1);
  }
  await look(page, 'demo-voted');
});
