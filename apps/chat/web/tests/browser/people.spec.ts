/** What people do about each other and about rooms, among real replicas. */

import { type Browser, expect, type Page } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { fullBrowser, testOptionsFor } from '../support/chromium.ts';
import { newPage } from '../support/contexts.ts';
import {
  composer,
  copyBy,
  createRoom,
  lines,
  openPage,
  openRoom,
  post,
  register,
  texts,
  title,
  withoutStageNews,
} from '../support/page.ts';
import { test as base } from '../support/real.ts';

/** The headless shell cannot show notifications. */
const test = base.extend<{ notifyingBrowser: Browser }>({
  notifyingBrowser: async ({ playwright }, use) => {
    const browser = await playwright.chromium.launch(testOptionsFor(fullBrowser));
    await use(browser);
    await browser.close();
  },
});

const PHONE = { viewport: { width: 390, height: 844 }, hasTouch: true, isMobile: true, reducedMotion: 'reduce' } as const;
const dialog = (page: Page) => page.getByRole('dialog');
const press = (page: Page, name: string | RegExp) => dialog(page).getByRole('button', { name, exact: true }).click();

async function meet(page: Page, name: string): Promise<void> {
  await page.locator('.by').getByRole('button', { name }).first().click();
}

async function report(page: Page, text: string): Promise<void> {
  await lines(page, text).locator('.words').hover();
  await lines(page, text).getByRole('button', { name: 'More' }).click();
  await press(page, 'Report');
}

/** Waits for the dialog of this name, in which axe-core finds nothing wrong. */
async function expectDialog(page: Page, name: string): Promise<void> {
  await expect(page.getByRole('dialog', { name, exact: true })).toBeVisible();
  await page.emulateMedia({ reducedMotion: 'reduce' });
  expect(await complaints(page), name).toEqual([]);
}

test('users report, block, mute and leave, each after a confirmation that says who will know', async ({ person }) => {
  const kim = await person(0, 'Kim');
  const noor = await person(1, 'Noor');
  const ola = await person(2, 'Ola');
  await createRoom(kim, 'Garden');
  await post(kim, 'Buy my old bikes');
  for (const page of [noor, ola]) {
    await openRoom(page, 'Garden');
    await expect(title(page)).toHaveText('Garden');
    await post(page, 'Good morning');
  }

  await report(ola, 'Buy my old bikes');
  await expectDialog(ola, 'A report would only reach Kim');
  await press(ola, /^Block Kim/);
  await expect(lines(ola).first()).toContainText('Hidden: you blocked Kim.');
  await ola.reload();
  await expect(lines(ola).first()).toContainText('Hidden: you blocked Kim.');
  await expect(ola.locator('body')).not.toContainText('bikes');
  await ola.getByRole('button', { name: 'Show' }).click();

  await meet(kim, 'Noor');
  await expectDialog(kim, 'Noor');
  await press(kim, 'Role: member');
  await kim.getByRole('radio', { name: /^Moderator/ }).check();
  await expectDialog(kim, 'Noor’s role');
  await press(kim, 'Save');
  await expect(lines(ola, 'Kim made Noor a moderator')).toBeVisible();
  await report(ola, 'Buy my old bikes');
  await expectDialog(ola, 'Report to Noor');
  await ola.getByLabel('What is wrong?').fill('this is spam');
  await press(ola, 'Send report');
  await expect(dialog(ola)).toContainText('Your report went to Noor. Kim is not notified.');
  await ola.keyboard.press('Escape');
  await noor.locator('.room-row b', { hasText: 'Ola' }).click();
  await expect(texts(noor)).toHaveText('reports message 0 of Garden, by Kim: "Buy my old bikes"\nthis is spam');
  await noor.getByRole('button', { name: 'See the reported message' }).click();
  await expect(lines(noor, 'Buy my old bikes')).toBeFocused();

  await meet(kim, 'Ola');
  await press(kim, 'Mute Ola in this room');
  await expectDialog(kim, 'Mute Ola in this room?');
  await expect(composer(ola)).toBeVisible();
  await dialog(kim).getByText('Until I undo it').click();
  await press(kim, 'Mute Ola');
  await expect(ola.locator('.silenced')).toHaveText('You are muted in this room.');
  await meet(kim, 'Ola');
  await press(kim, 'Unmute Ola');
  await expect(composer(ola)).toBeVisible();
  await expect(kim.locator('.room-row b', { hasText: 'Ola' })).toHaveCount(0);

  await title(kim).click();
  await kim.getByRole('button', { name: 'Leave the room' }).click();
  await expect(kim.getByRole('radio', { name: 'Noor' })).toBeChecked();
  await expectDialog(kim, 'Leave Garden?');
  await press(kim, 'Leave');
  await expect(kim.locator('.app')).toHaveAttribute('data-at', 'list');
  await expect(lines(noor, 'Kim made Noor an owner')).toBeVisible();
});

test('a guest on a phone sees the inviter and the room’s new name, swipes to reply, and sees who reacted', async ({
  browser,
  person,
}) => {
  const host = await person(0, 'Mira');
  await host.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await createRoom(host, 'attic', 'invite-only');
  await copyBy(host.getByRole('button', { name: 'Copy the invitation' }));
  const link = await host.evaluate(() => navigator.clipboard.readText());
  await title(host).click();
  await host.getByRole('button', { name: 'Change name or picture' }).click();
  await dialog(host).getByLabel('Name', { exact: true }).fill('Thursday climbing');
  await dialog(host).getByText('🧗').click();
  await dialog(host)
    .locator('label', { has: host.getByLabel('Green') })
    .click();
  await expectDialog(host, 'Name and picture');
  await press(host, 'Save');
  await expect(host.locator('.room-row', { hasText: 'Thursday climbing' }).locator('.face')).toHaveText('🧗');
  await expect(lines(host, 'Mira named the room “Thursday climbing”')).toBeVisible();

  const guest = await newPage(browser, PHONE);
  await openPage(guest, link);
  await expect(guest.getByRole('heading')).toHaveText('Mira invites you to attic');
  await guest.getByRole('textbox', { name: 'Your name' }).fill('Mira');
  await guest.getByRole('button', { name: 'Join' }).click();
  await expect(guest.getByRole('button', { name: 'No, I am Mira2' })).toBeVisible();
  expect(await complaints(guest)).toEqual([]);
  await register(guest, 'Sam');
  // The guest repeats the link's old title under her new key, and the host's page corrects it.
  await composer(guest).fill('Hello');
  await guest.getByRole('button', { name: 'Send', exact: true }).tap();
  await expect(title(guest)).toHaveText('Thursday climbing');
  await post(host, 'Who has the rope?');

  const line = lines(guest, 'Who has the rope?').first();
  const devtools = await guest.context().newCDPSession(guest);
  const { x = 0, y = 0 } = (await line.locator('.words').boundingBox()) ?? {};
  // However late this test moves the finger, that is no long press of 450 ms.
  await guest.evaluate(() => {
    const set = window.setTimeout.bind(window);
    Object.assign(window, { setTimeout: (run: () => void, ms?: number) => (ms === 450 ? 0 : set(run, ms)) });
  });
  // The finger has rested when it lifts. Else the browser flings, and the next tap only stops that.
  const begun = Date.now() / 1_000 - 1;
  for (const right of [5, 25, 50, 90]) {
    const type = right === 5 ? 'touchStart' : 'touchMove';
    const touchPoints = [{ x: x + right, y: y + 5 }];
    await devtools.send('Input.dispatchTouchEvent', { type, touchPoints, timestamp: begun + right / 400 });
  }
  await expect(line.locator('.answers')).toBeVisible();
  await devtools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  await expect(guest.locator('.composer .quote')).toContainText('Who has the rope?');

  await lines(host, 'Who has the rope?').locator('.words').hover();
  await host.getByRole('button', { name: 'Thumbs up' }).click();
  await guest.getByRole('button', { name: 'Thumbs up, 1' }).tap();
  await expect(dialog(guest).getByRole('listitem')).toContainText('Mira');
  await expectDialog(guest, '👍 Thumbs up');
  await press(guest, 'Add yours');
  await host.getByRole('button', { name: 'Thumbs up, 2' }).hover();
  await expect(host.getByRole('tooltip')).toHaveText('You and Sam');

  // What is loaded on demand has come before it is needed.
  await guest.context().setOffline(true);
  await guest.getByRole('button', { name: /^Back to the rooms/ }).click();
  await guest.getByRole('button', { name: 'Your profile' }).click();
  await press(guest, /^Machines/);
  await expect(dialog(guest).locator('[data-replica]')).toHaveCount(4);
});

test('a draft stays in its room through an invitation, a reload and a removal', async ({ person }) => {
  const host = await person(0, 'Ruth');
  const guest = await person(1, 'Ben');
  await host.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await createRoom(host, 'Family', 'invite-only');
  await copyBy(host.getByRole('button', { name: 'Copy the invitation' }));
  const { hash } = new URL(await host.evaluate(() => navigator.clipboard.readText()));
  const openLink = () => guest.evaluate((link) => void (location.hash = link), hash);

  // Ctrl+K comes before the browser reports that the invitation was declined.
  await openLink();
  await guest.getByRole('dialog', { name: 'Join Family?' }).evaluate(async (element: HTMLDialogElement) => {
    const reported = new Promise((resolve) => element.addEventListener('close', resolve));
    element.close();
    document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'k', ctrlKey: true, bubbles: true }));
    await reported;
  });
  await expect(dialog(guest).getByRole('combobox')).toBeFocused();
  await guest.keyboard.press('Escape');

  let release: () => void = () => undefined;
  const released = new Promise<void>((resolve) => (release = resolve));
  await guest.route(/submit|unconfirmed/, (route) => released.then(() => route.continue()));
  await openLink();
  await press(guest, 'Join');
  await press(guest, 'Not now');
  await composer(guest).click();
  await guest.keyboard.type('good ');
  release();
  await expect(guest.getByText('“Family” is ready.')).toBeVisible();
  await guest.keyboard.type('morning');
  await expect(title(guest)).toHaveText('Lobby');
  await expect(composer(guest)).toHaveValue('good morning');

  // The address names no room, and Family is the first in the list.
  await post(host, 'welcome');
  await expect(guest.locator('.room-row').first()).toContainText('welcome');
  await guest.reload();
  await expect(composer(guest)).toHaveValue('good morning');

  await guest.locator('.room-row', { hasText: 'Family' }).click();
  await expect(guest.locator('.title p')).toHaveText('End-to-end encrypted');
  await guest.keyboard.type('Between us: ');
  await title(host).click();
  await host.locator('.people').getByRole('button', { name: 'Ben' }).click();
  await press(host, /^Remove Ben/);
  await press(host, /^Remove Ben/);
  await expect(guest.locator('.silenced')).toContainText('You are no longer in “Family”.');
  await guest.keyboard.type('it is serious\n');
  await expect(title(guest)).toHaveText('Family');
  await expect(composer(guest)).toHaveValue('Between us: it is serious');
  await expect(guest.getByRole('button', { name: 'Send' })).toBeDisabled();
  await guest.reload();
  await expect(composer(guest)).toHaveValue('Between us: it is serious');
});

/** A page beside the window in which its owner works, in a browser that is like a phone's. */
async function beside(browser: Browser, url: string): Promise<Page> {
  const page = await browser.newPage();
  await page.exposeFunction('allow', () => page.context().grantPermissions(['notifications']));
  await page.addInitScript(() => {
    document.hasFocus = () => false;
    const refusing = Object.assign(
      function () {
        throw new TypeError('Illegal constructor. Use ServiceWorkerRegistration.showNotification() instead.');
      },
      {
        permission: 'default',
        async requestPermission() {
          await (window as unknown as { allow(): Promise<void> }).allow();
          refusing.permission = 'granted';
        },
      },
    );
    Object.assign(window, { Notification: refusing });
    // The system takes a notification away after some seconds, and a busy machine needs longer.
    const { prototype } = ServiceWorkerRegistration;
    const show = prototype.showNotification;
    prototype.showNotification = function (title, options) {
      // Chromium forgets a notification if the test lists notifications while it is being shown.
      return navigator.locks.request('listing', () => show.call(this, title, { ...options, requireInteraction: true }));
    };
  });
  await withoutStageNews(page);
  await openPage(page, url);
  return page;
}

test('notifications are offered after a message, arrive through a service worker, and close on deletion', async ({
  notifyingBrowser,
  demo,
  person,
}) => {
  const page = await beside(notifyingBrowser, demo.url(0));
  await register(page, 'Tove');
  const friend = await person(1, 'Jonas');
  await createRoom(page, 'Hut', 'invite-only');
  await expect(page.locator('.slot')).not.toContainText('notification');
  await post(page, 'Anybody?');
  await post(page, 'Jonas?');
  await expect(page.locator('.slot')).toContainText('Get a notification when somebody replies?');
  await page.getByRole('button', { name: 'Yes' }).click();
  await expect(page.locator('.slot')).not.toContainText('notification');
  await page.getByRole('button', { name: 'Invite', exact: true }).click();
  await press(page, 'Change');
  await page.getByLabel('Or invite somebody by name').fill('Jonas');
  await page.keyboard.press('Enter');
  await friend.locator('.room-row', { hasText: 'Hut' }).click();
  await page.keyboard.press('Escape');

  const standing = () =>
    page.evaluate(async () => {
      const worker = await navigator.serviceWorker.getRegistration();
      const shown = await navigator.locks.request('listing', () => worker?.getNotifications());
      return shown?.map(({ title, body }) => `${title}, ${body}`).sort();
    });
  await post(friend, 'a secret');
  await expect.poll(standing).toEqual(['Hut, Jonas: a secret']);
  await post(friend, 'where are you?');
  await expect.poll(standing).toEqual(['Hut, Jonas: a secret', 'Hut, Jonas: where are you?']);
  await lines(friend, 'a secret').locator('.words').hover();
  await friend.getByRole('button', { name: 'More' }).click();
  await press(friend, 'Delete');
  await press(friend, 'Delete');
  await expect.poll(standing).toEqual(['Hut, Jonas: where are you?']);

  // A mention counts also where another message has followed before the page could ask.
  await title(page).click();
  await page.getByText('Mentions', { exact: true }).click();
  await page.route(/\/answers\?/, (route) => route.abort());
  await composer(friend).fill('@Tov');
  await expect(friend.getByRole('option', { name: 'Tove' })).toBeVisible();
  await post(friend, 'the key, @Tove');
  await post(friend, 'never mind');
  // The open room shows both before the list hears of them, which then counts no mention.
  await page.route(/\/answers\?question=09[0-9a-f]{88}0b/, (route) => route.continue());
  await expect(lines(page, 'never mind')).toBeVisible();
  await page.unrouteAll();
  await expect.poll(standing).toEqual(['Hut, Jonas: the key, @Tove', 'Hut, Jonas: where are you?']);
});
