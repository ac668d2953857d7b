/** The released JavaScript client and its data, with replicas that run today's library. */

import { readFile } from 'node:fs/promises';
import { expect, test } from '@playwright/test';
import { ApplicationCluster, releasedFolder, run } from '../support/application.ts';
import { connectIn, note, storedIn } from '../support/client-page.ts';

/** The releases with a JavaScript client, each with the example that serves its tutorial. */
const RELEASES = [
  { commit: '6005dc19', program: 'examples/released_chat' },
  { commit: '79c5a023', program: 'examples/released_chat_79c5a023' },
];

for (const { commit, program } of RELEASES) {
  test.describe(`release ${commit}`, () => {
    let cluster: ApplicationCluster;
    test.beforeEach(async () => void (cluster = await ApplicationCluster.openReleased(commit, program)));
    test.afterEach(() => cluster.stop());

    test('a released script reads its stored message with the released client and with the current one', async () => {
      const expected = await readFile(`${releasedFolder(commit)}/expected/typed.json`, 'utf8');
      expect(await run('node', ['read.js'], cluster.folder)).toBe(expected);
      await cluster.installClient();
      expect(await run('node', ['read.js'], cluster.folder)).toBe(expected);
    });

    test('the keys and the waiting commands that the released client stored survive the upgrade', async ({ page }) => {
      const users = [
        { name: 'cy', options: {} },
        { name: 'dee', options: { secretKey: new Uint8Array(32).fill(9) } },
        { name: 'eve', options: { secretKey: new Uint8Array(32).fill(10), deviceSession: true } },
      ].map((user) => ({ ...user, key: '', commands: [note(user.name, 'old'), { Join: 'ada' }] }));
      for (const [at, user] of users.entries()) {
        const released = await connectIn(page, cluster, user.options);
        user.key = released.key;
        await page.unrouteAll();
        await released.execute({ Join: user.name });
        await page.route('**/submit*', (route) => route.abort());
        for (const command of user.commands) {
          await released.start(command);
        }
        await expect.poll(() => storedIn(page, 'outbox')).toHaveLength(2 * (at + 1));
      }

      await cluster.installClient();
      for (const { name, options, key, commands } of users) {
        await page.route('**/submit*', (route) => route.abort());
        const current = await connectIn(page, cluster, options);
        expect(current.key).toBe(key);
        expect(await current.client.evaluate((client) => client.pending().map(({ command }) => command))).toEqual(commands);
        await page.unrouteAll();
        await current.execute(note(name, 'new'));
        expect(await current.settled(2)).toEqual([
          [commands[0], 'done'],
          [commands[1], 'NameTaken'],
        ]);
        expect(await current.texts(name)).toEqual(['old', 'new']);
      }
    });
  });
}
