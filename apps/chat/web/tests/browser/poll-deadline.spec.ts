/** A poll with a deadline, on four real replicas outside the demo. */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { encodeContent } from '../../src/lib/chat/content.ts';
import { pollSummary, pollTag } from '../../src/lib/polls/format.ts';
import { Client } from '../support/client.ts';
import { press, row, test } from '../support/friends.ts';
import { look } from '../support/look.ts';
import { openRoom } from '../support/page.ts';
import { card, choice, expectCounts, vote } from '../support/polls.ts';

const SUPPER = 'What is for supper?';

// G77, G79
test('a vote after the deadline is refused, and the saved result is verified offline', async ({
  cluster,
  ada,
  lobbyLink,
  mia,
  encrypted,
  tom,
}) => {
  await ada('invite', 'lobby', 'Tom');
  await Promise.all([openRoom(mia, 'lobby'), openRoom(tom, 'lobby')]);
  const kim = await Client.register(cluster.url(0), 'Kim', await lobbyLink());
  // The dialog takes whole minutes, so another client opens a poll that ends sooner.
  const deadlineUs = (Date.now() + 20_000) * 1_000;
  const poll = { question: SUPPER, choices: ['Soup', 'Fish'].map((label) => ({ label, places: 0 })), deadlineUs };
  const stamp = { writtenUs: Date.now() * 1_000, names: { salt: '00'.repeat(16), after: [], quoted: null } };
  const content = encodeContent({ kind: 'text', text: pollSummary(poll), reply: null, originalTimeUs: null, ...stamp, poll });
  let release = (): void => undefined;
  const held = new Promise<void>((resolve) => (release = resolve));
  await tom.route(/\/(submit|unconfirmed)$/, async (route) => held.then(() => route.fallback()));
  await kim.act({ kind: 'post-content', room: 'lobby', notify: [pollTag(poll)], content });
  await Promise.all([vote(card(mia, SUPPER), 'Fish'), choice(card(tom, SUPPER), 'Soup').click()]);

  await expect(card(tom, SUPPER)).toContainText('Ended ');
  await expect(card(tom, SUPPER)).not.toContainText('final');
  await expect(card(tom, SUPPER).getByRole('status')).toHaveText('Your vote counts once it is confirmed.');
  release();
  await expect(card(tom, SUPPER).getByRole('status')).toHaveText('The deadline has passed, so your vote was not counted.');
  await expect(card(tom, SUPPER)).toContainText('The result is final.');
  await expectCounts(card(tom, SUPPER), [0, 1]);
  await look(tom, 'poll-closed');

  // The failure is also reported to a user who returns later, and opens another room first.
  await openRoom(tom, encrypted);
  await tom.reload();
  await press(tom, /^Back to the rooms/);
  await expect(row(tom, 'Lobby').locator('p')).toHaveText('Not sent');
  await row(tom, 'Lobby').click();
  const failure = tom.getByTestId('failed-change');
  await expect(failure.getByRole('status')).toHaveText('Your vote was not counted: the poll’s deadline had passed.');
  await expect(failure).toBeInViewport({ ratio: 1 });
  await look(tom, 'failed-vote');
  await press(tom, 'Dismiss');
  await expect(failure).toHaveCount(0);

  await choice(card(mia, SUPPER), 'Soup').dispatchEvent('click');
  await expect(card(mia, SUPPER).getByRole('status')).toContainText('The deadline has passed');

  const [download] = await Promise.all([mia.waitForEvent('download'), press(mia, 'Save the result')]);
  const saved = test.info().outputPath('result.json');
  await download.saveAs(saved);
  expect(JSON.parse(await readFile(saved, 'utf8'))).toMatchObject({
    format: 'outvote-poll/1',
    room: 'lobby',
    entries: { length: 2 },
  });
  const report = await cluster.run('receipt', 'verify', saved, '--committee', join(cluster.home(0), 'config/committee.toml'));
  expect(report).toMatch(/What is for supper\?.*Fish.*Mia/s);
});
