/**
 * Today's web app and replicas open a Chromium profile and the replica directories that a release
 * has written (`testing/released/README.md`).
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test as base, type BrowserContext, chromium, expect } from '@playwright/test';
import { releasedFolder } from '../support/application.ts';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import { expectAnswers, expectNoProblems, lines, openPage, openRoom, post, texts } from '../support/page.ts';
import { card, choice, expectCounts } from '../support/polls.ts';
import { PrivateCluster } from '../support/private.ts';

/** The HTTP port of the first stored replica. The profile's storage belongs to this port. */
const STORED_PORT = 9_400;

type Message = { author: string; text: string };
/** A room, with the ID that the web app has in its address. */
type Room = { id: string; messages: Message[] };

const test = base.extend<{ archive: string; cluster: PrivateCluster; profile: BrowserContext }>({
  archive: ['', { option: true }],
  cluster: async ({ archive }, use) => {
    const cluster = await PrivateCluster.openReleased(archive, STORED_PORT);
    await use(cluster);
    await cluster.stop();
  },
  profile: async ({ cluster }, use) => {
    const options = launchOptionsFor(headlessShell);
    // The browser uses the stored addresses, and reaches the replicas at their new ports.
    const rules = [0, 1, 2, 3].map((id) => `MAP 127.0.0.1:${STORED_PORT + id} ${new URL(cluster.url(id)).host}`);
    const args = [...(options.args ?? []), `--host-resolver-rules=${rules.join(',')}`];
    const profile = await chromium.launchPersistentContext(join(cluster.folder, 'profile'), { ...options, args });
    await use(profile);
    await profile.close();
  },
});

/** Returns the author and text of each message in a room, as Ada's command-line client reads it. */
async function history(cluster: PrivateCluster, room: string): Promise<Message[]> {
  const printed = await cluster.run('chat', 'history', room, '--home', cluster.home(0), '--output', 'json');
  return (JSON.parse(printed) as { messages: Message[] }).messages.map(({ author, text }) => ({ author, text }));
}

for (const commit of ['6005dc19', '79c5a023', 'a24fd630']) {
  test.describe(`release ${commit}`, () => {
    test.use({ archive: join(releasedFolder(commit), 'browser.tar.xz') });

    test('a stored browser profile keeps its user, decrypts its room and sends its waiting messages', async ({
      cluster,
      profile,
    }) => {
      const expected = JSON.parse(await readFile(join(releasedFolder(commit), 'expected/browser.json'), 'utf8')) as Record<
        string,
        Room
      >;
      expect(Object.keys(expected)).toEqual(['lobby', 'plans']);
      const page = await profile.newPage();
      await openPage(page, `http://127.0.0.1:${STORED_PORT}/`);
      await expect(page.getByRole('button', { name: 'Your profile, Mia' })).toBeVisible();
      await expectAnswers(page);

      for (const [room, { id, messages: stored }] of Object.entries(expected)) {
        await openRoom(page, id);
        await expect(texts(page)).toHaveText(stored.map(({ text }) => text));
        await post(page, 'after the upgrade');
        await expect.poll(() => history(cluster, room)).toEqual([...stored, { author: 'Mia', text: 'after the upgrade' }]);
      }
      expectNoProblems();
    });
  });
}

test.describe('release bbc8af1b', () => {
  const release = releasedFolder('bbc8af1b');
  test.use({ archive: join(release, 'browser-polls.tar.xz') });

  test('a stored browser profile keeps its polls, profiles and read marks, and sends its waiting vote', async ({
    cluster,
    profile,
  }) => {
    const { encrypted } = JSON.parse(await readFile(join(release, 'expected/browser-polls.json'), 'utf8')) as {
      encrypted: string;
    };
    const page = await profile.newPage();
    await openPage(page, `http://127.0.0.1:${STORED_PORT}/#lobby`);
    await expect(page.getByRole('button', { name: /^Your profile, Mia/ })).toBeVisible();
    await expectAnswers(page);

    await expect(choice(card(page, 'Soup?'), 'Tomato')).toHaveAttribute('aria-pressed', 'true');
    await expectCounts(card(page, 'Soup?'), [0, 1]);
    await expectCounts(card(page, 'Swim?'), [0, 0]);
    await expect(lines(page, 'waiting in public')).toHaveCount(1);
    await expect(lines(page, 'welcome to the lobby').locator('.by')).toContainText(/Ada Lovelace\s*\(@ada\)/);
    await expect(page.locator('.room-row', { hasText: 'plans' }).locator('.count')).toHaveText('1 unread');

    await openRoom(page, encrypted);
    for (const text of ['encrypted by the browser', 'encrypted by the command-line client', 'unread by Mia']) {
      await expect(lines(page, text)).toHaveCount(1);
    }
    await expect(choice(card(page, 'Who needs a lift?'), 'My car')).toHaveAttribute('aria-pressed', 'true');
    await expectCounts(card(page, 'Who needs a lift?'), [1, 1]);
    await post(page, 'after the upgrade');
    await expect.poll(async () => (await history(cluster, 'plans')).at(-1)).toEqual({ author: 'Mia', text: 'after the upgrade' });

    await page.getByRole('button', { name: /^Your profile/ }).click();
    await expect(page.getByTestId('own-name')).toContainText(/Mia Berg\s*\(@Mia\)/);
    await expect(page.getByRole('dialog').locator('.face img')).toBeVisible();
    expectNoProblems();
  });
});
