/**
 * The web app's upgrade, with storage that a released build has written. Each archive contains the
 * files `index.html` and `assets/*.{js,css}` from `apps/chat/dist` at the commit in its name.
 */

import { mkdir } from 'node:fs/promises';
import { expect } from '@playwright/test';
import { run } from '../support/application.ts';
import { storedIn } from '../support/client-page.ts';
import { createRoom, expectAnswers, openPage, openRoom, post, settleIn, texts, title, write } from '../support/page.ts';
import { test } from '../support/real.ts';

/** Each release with its main script. The tests share a chat, so each one uses other names. */
const RELEASES = [
  { commit: '6005dc19', script: 'index-1lYIzmCz.js', user: 'Ada', room: 'Plans' },
  { commit: '79c5a023', script: 'index-KXzJiGgx.js', user: 'Ben', room: 'Garden' },
];
const SENDING = /\/(submit|unconfirmed)$/;

for (const { commit, script, user, room } of RELEASES) {
  test(`the keys and the waiting messages that the web app of ${commit} stored survive the upgrade`, async ({
    context,
    demo,
  }) => {
    const folder = test.info().outputPath('released');
    await mkdir(folder, { recursive: true });
    await run('tar', ['-xzf', `tests/support/web-app-${commit}.tgz`, '-C', folder], '.');
    const released = await context.newPage();
    await released.route(/:\d+\/(assets\/.*)?$/, (route) => {
      const { pathname } = new URL(route.request().url());
      return route.fulfill({ path: folder + (pathname === '/' ? '/index.html' : pathname) });
    });
    await openPage(released, demo.url(0));
    await expect(released.locator(`script[src$="${script}"]`)).toHaveCount(1);
    await settleIn(released, user);
    await createRoom(released, room, 'invite-only');
    await post(released, 'confirmed');
    const encryptedRoom = released.url();

    await released.route(SENDING, (route) => route.abort());
    await Promise.all([released.waitForRequest('**/submit'), write(released, 'encrypted')]);
    await write(released, 'queued');
    await openRoom(released, 'lobby');
    await expect(title(released)).toHaveText('Lobby');
    await write(released, `public from ${user}`);
    const stored = async () => ((await storedIn(released, 'outbox')) as { payload: Uint8Array }[]).map(({ payload }) => payload);
    await expect.poll(async () => Buffer.concat(await stored()).toString()).toMatch(/(?=.*queued)(?=.*public)/s);
    await released.close();

    const current = await context.newPage();
    await openPage(current, encryptedRoom);
    await expect(current.getByRole('button', { name: `Your profile, ${user}` })).toBeVisible();
    await post(current, 'new');
    await expect(texts(current)).toHaveText(['confirmed', 'encrypted', 'queued', 'new']);
    await openRoom(current, 'lobby');
    await expect(texts(current).filter({ hasText: new RegExp(`^public from ${user}$`) })).toHaveCount(1);
    await expectAnswers(current);
  });
}
