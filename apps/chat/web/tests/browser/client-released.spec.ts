/** The released JavaScript client and its data, with replicas that run today's library. */

import { readFile } from 'node:fs/promises';
import { expect, test } from '@playwright/test';
import { ApplicationCluster, RELEASED, run } from '../support/application.ts';

let cluster: ApplicationCluster;
test.beforeEach(async () => void (cluster = await ApplicationCluster.openReleased('examples/released_chat')));
test.afterEach(() => cluster.stop());

test('a released script reads its stored message with the released client and with the current one', async () => {
  const expected = await readFile(`${RELEASED}/expected/typed.json`, 'utf8');
  expect(await run('node', ['read.js'], cluster.folder)).toBe(expected);
  await cluster.installClient();
  expect(await run('node', ['read.js'], cluster.folder)).toBe(expected);
});
