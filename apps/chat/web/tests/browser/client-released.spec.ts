/**
 * Today's JavaScript client and tutorial open a Chromium profile that a released client has written
 * (`testing/released/README.md`).
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { chromium, expect, test } from '@playwright/test';
import { ApplicationCluster, RELEASED_PORT, releasedFolder } from '../support/application.ts';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import { connectIn, note, textsIn } from '../support/client-page.ts';

/** A user with waiting commands. `seed` fills the key that the page passed, if it passed one. */
type User = { name: string; seed: number | null; key: string; commands: unknown[] };

/** A browser's storage belongs to an address, so the page keeps the stored one. */
const STORED = { url: () => `http://127.0.0.1:${RELEASED_PORT}` };

function openProfile(cluster: ApplicationCluster) {
  const options = launchOptionsFor(headlessShell);
  const rules = [0, 1, 2, 3].map((id) => `MAP 127.0.0.1:${RELEASED_PORT + id} ${new URL(cluster.url(id)).host}`);
  const args = [...(options.args ?? []), `--host-resolver-rules=${rules.join(',')}`];
  return chromium.launchPersistentContext(cluster.path('profile'), { ...options, args });
}

for (const commit of ['6005dc19', '79c5a023', 'bbc8af1b', 'a24fd630']) {
  test.describe(`release ${commit}`, () => {
    let cluster: ApplicationCluster;
    test.beforeEach(async () => void (cluster = await ApplicationCluster.openReleased(commit)));
    test.afterEach(() => cluster.stop());

    test('the keys and the waiting commands that the released client stored survive the upgrade', async () => {
      const expected = async (name: string): Promise<unknown> =>
        JSON.parse(await readFile(join(releasedFolder(commit), 'expected', name), 'utf8'));
      const users = (await expected('client.json')) as User[];
      expect(users.length).toBeGreaterThanOrEqual(3);
      const profile = await openProfile(cluster);
      try {
        const page = await profile.newPage();
        for (const { name, seed, key, commands } of users) {
          await page.route('**/submit*', (route) => route.abort());
          const current = await connectIn(page, STORED, seed === null ? {} : { userKey: new Uint8Array(32).fill(seed) });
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
        const ada = await connectIn(page, STORED, { userKey: new Uint8Array(32).fill(1) });
        expect(await ada.texts('ben')).toEqual(textsIn(await expected('typed.json')));
      } finally {
        await profile.close();
      }
    });
  });
}
