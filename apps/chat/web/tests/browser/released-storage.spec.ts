/**
 * Today's web app and replicas open a Chromium profile and the replica directories that a release
 * has written (`testing/released/README.md`).
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { test as base, type BrowserContext, chromium, expect } from '@playwright/test';
import { releasedFolder } from '../support/application.ts';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import { expectAnswers, expectNoProblems, openPage, openRoom, post, texts } from '../support/page.ts';
import { PrivateCluster } from '../support/private.ts';

const RELEASE = releasedFolder('79c5a023');
/** The HTTP port of the first stored replica. The profile's storage belongs to this port. */
const STORED_PORT = 9_400;

type Message = { author: string; text: string };
/** A room, with the ID that the web app has in its address. */
type Room = { id: string; messages: Message[] };

const test = base.extend<{ cluster: PrivateCluster; profile: BrowserContext }>({
  // Playwright reads from the braces what a fixture needs.
  // eslint-disable-next-line no-empty-pattern
  cluster: async ({}, use) => {
    const cluster = await PrivateCluster.openReleased(join(RELEASE, 'browser.tar.xz'), STORED_PORT);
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

test('a stored browser profile keeps its user, decrypts its room and sends its waiting messages', async ({
  cluster,
  profile,
}) => {
  const expected = JSON.parse(await readFile(join(RELEASE, 'expected/browser.json'), 'utf8')) as Record<string, Room>;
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
