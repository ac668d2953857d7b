/** The released JavaScript client and its data, with replicas that run today's library. */

import { readFile } from 'node:fs/promises';
import { expect, test } from '@playwright/test';
import { ApplicationCluster, RELEASED, run } from '../support/application.ts';
import { connectIn, note, storedIn } from '../support/client-page.ts';

let cluster: ApplicationCluster;
test.beforeEach(async () => void (cluster = await ApplicationCluster.openReleased('examples/released_chat')));
test.afterEach(() => cluster.stop());

test('a released script reads its stored message with the released client and with the current one', async () => {
  const expected = await readFile(`${RELEASED}/expected/typed.json`, 'utf8');
  expect(await run('node', ['read.js'], cluster.folder)).toBe(expected);
  await cluster.installClient();
  expect(await run('node', ['read.js'], cluster.folder)).toBe(expected);
});

test('the key and the waiting commands that the released client stored survive the upgrade', async ({ page }) => {
  const released = await connectIn(page, cluster);
  await released.execute({ Join: 'cy' });
  await page.route('**/submit', (route) => route.abort());
  const commands = [note('cy', 'old'), { Join: 'ada' }];
  for (const command of commands) {
    await released.start(command);
  }
  await expect.poll(() => storedIn(page, 'outbox')).toHaveLength(2);

  await cluster.installClient();
  const current = await connectIn(page, cluster);
  expect(current.key).toBe(released.key);
  expect(await current.client.evaluate((client) => client.pending().map(({ command }) => command))).toEqual(commands);
  await page.unrouteAll();
  await current.execute(note('cy', 'new'));
  expect(await current.settled(2)).toEqual([
    [commands[0], 'done'],
    [commands[1], 'NameTaken'],
  ]);
  expect(await current.texts('cy')).toEqual(['old', 'new']);
});
