/**
 * The web app's upgrade, with storage that the released build has written. The archive contains the
 * files `index.html` and `assets/*.{js,css}` from `apps/chat/dist` at commit 6005dc19.
 */

import { mkdir } from 'node:fs/promises';
import { expect } from '@playwright/test';
import { run } from '../support/application.ts';
import { storedIn } from '../support/client-page.ts';
import { createRoom, expectAnswers, openPage, openRoom, post, settleIn, texts, title, write } from '../support/page.ts';
import { test } from '../support/real.ts';

test('the keys and the waiting messages that the released web app stored survive the upgrade', async ({ context, demo }) => {
  const folder = test.info().outputPath('released');
  await mkdir(folder, { recursive: true });
  await run('tar', ['-xzf', 'tests/support/web-app-6005dc19.tgz', '-C', folder], '.');
  const released = await context.newPage();
  await released.route(/:\d+\/(assets\/.*)?$/, (route) => {
    const { pathname } = new URL(route.request().url());
    return route.fulfill({ path: folder + (pathname === '/' ? '/index.html' : pathname) });
  });
  await openPage(released, demo.url(0));
  await expect(released.locator('script[src$="index-1lYIzmCz.js"]')).toHaveCount(1);
  await settleIn(released, 'Ada');
  await createRoom(released, 'Plans', 'invite-only');
  await post(released, 'confirmed');
  const encryptedRoom = released.url();

  await released.route('**/submit', (route) => route.abort());
  await Promise.all([released.waitForRequest('**/submit'), write(released, 'encrypted')]);
  await write(released, 'queued');
  await openRoom(released, 'lobby');
  await expect(title(released)).toHaveText('Lobby');
  await write(released, 'public');
  const stored = async () => ((await storedIn(released, 'outbox')) as { payload: Uint8Array }[]).map(({ payload }) => payload);
  await expect.poll(async () => Buffer.concat(await stored()).toString()).toMatch(/(?=.*queued)(?=.*public)/s);
  await released.close();

  const current = await context.newPage();
  await openPage(current, encryptedRoom);
  await expect(current.getByRole('button', { name: 'Your profile, Ada' })).toBeVisible();
  await post(current, 'new');
  await expect(texts(current)).toHaveText(['confirmed', 'encrypted', 'queued', 'new']);
  await openRoom(current, 'lobby');
  await expect(texts(current).filter({ hasText: /^public$/ })).toHaveCount(1);
  await expectAnswers(current);
});
