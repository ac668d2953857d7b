/**
 * One member's way through an encrypted room, with four real replicas: a slow start, history that
 * arrives late, a second device, a recovery, a removal and a return.
 */

import { expect, type Page, type Request } from '@playwright/test';
import { NUMBERS } from '../../src/lib/chat/operations.ts';
import { press, row } from '../support/friends.ts';
import { look } from '../support/look.ts';
import { expectAnswers, lines, post, register, title } from '../support/page.ts';
import { test } from '../support/private.ts';
import { operationIn } from '../support/sealed.ts';

const PHONE = { viewport: { width: 390, height: 844 } };
const SENDING = /\/(submit|unconfirmed)$/;
const SLOW = { offline: false, latency: 300, downloadThroughput: 100_000, uploadThroughput: 50_000 };

const isShare = (request: Request) => operationIn(request)?.[0] === NUMBERS['share-keys'];
const stored = (page: Page) => page.evaluate(() => JSON.stringify(localStorage));

// K7
test('keys that arrive late reach the recovery code and a new device, and a room’s title leaves with the room', async ({
  cluster,
  visit,
}) => {
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const invite = async (...words: string[]) => new URL((await ada('invite', ...words)).split('\n')[0] ?? '').hash;
  await ada('register', 'Ada');
  await ada('create', 'Orchard');
  await ada('send', 'Orchard', 'before Hal');
  const hal = await visit(`${cluster.url(0)}/${await invite('Orchard', '--history')}`);

  const code = await test.step('a slow start with a reload still brings the recovery code', async () => {
    const devTools = await hal.context().newCDPSession(hal);
    await devTools.send('Network.emulateNetworkConditions', SLOW);
    await hal.getByRole('textbox', { name: 'Your name' }).fill('Hal');
    let join = (): void => undefined;
    const hasJoined = new Promise<void>((resolve) => (join = resolve));
    await hal.route('**/api/v1/submit', async (route) => {
      const outcome = await route.fetch().then((response) => response.text(), String);
      void (outcome.includes('"committed"') && join());
      await route.abort().catch(() => undefined);
    });
    await hal.keyboard.press('Enter');
    await hasJoined;
    await hal.goto('about:blank');
    await hal.unrouteAll({ behavior: 'ignoreErrors' });
    await hal.goBack();
    await expect(hal.locator('.signs')).toHaveText(/^\w{28}$/);
    await devTools.detach();
    const code = (await hal.locator('.signs').textContent()) ?? '';
    await press(hal, 'I have saved it');
    return code;
  });

  await test.step('the command-line client answers only the device, which passes the key on', async () => {
    await row(hal, 'Orchard').click();
    const isPassedOn = hal.waitForResponse((one) => isShare(one.request()) && one.url().endsWith('/submit'), { timeout: 0 });
    await expect(async () => {
      await ada('history', 'Orchard');
      await expect(lines(hal, 'before Hal')).toBeVisible({ timeout: 3_000 });
    }).toPass();
    await isPassedOn;
    await expectAnswers(hal);
  });

  await test.step('a linked device asks for the other one, which finishes the job on its next visit', async () => {
    let release = (): void => undefined;
    const isReleased = new Promise<void>((resolve) => (release = resolve));
    await hal.route(SENDING, async (route) => {
      await (isShare(route.request()) ? isReleased : undefined);
      await route.continue().catch(() => undefined);
    });
    await press(hal, /^Your profile/);
    await press(hal, 'Link a new device');
    await expect(hal.locator('.signs')).toHaveText(/^\w{12}$/);
    const phone = await visit(`${cluster.url(1)}/#device=${await hal.locator('.signs').textContent()}`, PHONE);
    await press(hal, 'Yes, the same number');
    await expect(phone.locator('.room-row')).not.toHaveCount(0);
    await expect(phone.locator('.told').last()).toContainText('Keep the chat open on your other device');
    await look(phone, 'linked-without-keys');
    await hal.reload();
    release();
    await expect(row(phone, 'Orchard')).toContainText('before Hal');
    await expect(phone.locator('.rooms')).not.toContainText('Keep the chat open');
    await Promise.all([phone.close(), hal.close()]);
  });

  const laptop = await visit(cluster.url(2));
  await test.step('the code alone opens the history', async () => {
    await press(laptop, 'Use a recovery code');
    await laptop.getByRole('textbox', { name: 'Recovery code' }).fill(code);
    await press(laptop, 'Recover my account');
    await row(laptop, 'Orchard').click();
    await expect(lines(laptop, 'before Hal')).toBeVisible();
  });

  await test.step('a removed member is told so, and the title is forgotten', async () => {
    expect(await stored(laptop)).toContain('Orchard');
    await ada('remove', 'Orchard', 'Hal');
    await expect(laptop.locator('.silenced')).toContainText('You are no longer in “Orchard”.');
    await expect.poll(() => stored(laptop)).not.toContain('Orchard');
    await laptop.setViewportSize(PHONE.viewport);
    await laptop.reload();
    await expect(laptop.getByRole('alert')).toContainText('You are no longer in this room');
    await expect(laptop.locator('.app')).not.toContainText(/[0-9a-f]{32}/);
    await look(laptop, 'removed-after-reload');
  });

  await test.step('after a return, a newcomer gets the current title', async () => {
    await ada('rename', 'Orchard', 'Meadow');
    const link = await invite('Meadow');
    await laptop.evaluate((hash) => void (location.hash = hash), link);
    await laptop.getByRole('dialog').getByRole('button', { name: 'Join' }).click();
    await expect(title(laptop)).toHaveText('Meadow');
    const kim = await visit(`${cluster.url(3)}/${link}`);
    await register(kim, 'Kim');
    await post(laptop, 'back again');
    await expect(lines(kim, 'back again')).toBeVisible();
    await expect(title(kim)).toHaveText('Meadow');
  });
});
