/** The door, devices and the recovery code, among real replicas that are no demonstration. */

import { readFile } from 'node:fs/promises';
import { devices, expect, type Page } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { composer, createRoom, lines, openPage, post, register, takeName, title, zoneOfNoon } from '../support/page.ts';
import { test } from '../support/private.ts';

const ROOM = 'Thursday climbing';
const PHONE = { viewport: { width: 390, height: 664 }, userAgent: devices['iPhone 15'].userAgent };
const TABLET = { userAgent: devices['iPad Pro 11'].userAgent };
/** A folder for a picture of each state. */
const PICTURES = process.env['OUTVOTE_PICTURES'];

test.use({ timezoneId: zoneOfNoon() });

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const dialog = (page: Page, name: string) => page.getByRole('dialog', { name });
const heading = (page: Page) => page.getByRole('heading', { level: 1 });
const row = (page: Page, room = ROOM) => page.locator('.room-row', { hasText: room });
const rowsOfDevices = (page: Page) => page.getByRole('list', { name: 'Devices' }).getByRole('listitem');

const keptSecrets = (page: Page) =>
  page.evaluate(() => Object.values(localStorage).filter((kept) => String(kept).includes('"secret"')).length);

async function look(page: Page, state: string): Promise<void> {
  await page.evaluate(() => Promise.allSettled(document.getAnimations().map(({ finished }) => finished)));
  expect(await complaints(page), state).toEqual([]);
  if (PICTURES !== undefined) {
    await page.screenshot({ path: `${PICTURES}/${state}.png` });
  }
}

async function signsOn(page: Page, count: number): Promise<string> {
  await expect(page.locator('.signs')).toHaveText(new RegExp(`^[0-9a-z]{${count}}$`));
  return (await page.locator('.signs').textContent()) ?? '';
}

async function linkOf(page: Page): Promise<string> {
  await press(page, 'Invite');
  const field = page.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/#/);
  const link = await field.inputValue();
  await page.keyboard.press('Escape');
  return link;
}

async function offer(page: Page): Promise<string> {
  if (!(await dialog(page, 'Your profile').isVisible())) {
    await press(page, /^Your profile/);
  }
  await press(page, 'Link a new device');
  return signsOn(page, 12);
}

/** The old device says yes to the number that the new one shows. */
async function confirm(old: Page, added: Page): Promise<void> {
  expect(await signsOn(old, 6)).toBe(await signsOn(added, 6));
  await press(old, 'Yes, the same number');
  await expect(added.getByRole('button', { name: 'Your profile, Mira' })).toBeVisible();
  await expect(dialog(old, 'Your profile')).toBeVisible();
}

async function recover(page: Page, code: string): Promise<void> {
  await page.getByRole('textbox', { name: 'Recovery code' }).fill(code);
  await press(page, 'Recover my account');
}

test('a stranger is refused, the owner’s link works once, and a friend joins by invitation', async ({ cluster, visit }) => {
  const [ownerLink = ''] = cluster.links;
  const mira = await visit(ownerLink);
  await expect(heading(mira)).toHaveText('Join as this machine’s owner');
  await look(mira, 'owner');
  await register(mira, 'Mira');
  await expect(title(mira)).toHaveText('Lobby');
  await post(mira, 'anybody here?');

  const stranger = await visit(`${cluster.url(1)}/#lobby`, PHONE);
  await expect(heading(stranger)).toHaveText('This chat is by invitation');
  await expect(stranger.getByRole('textbox')).toHaveAccessibleName('Invitation link');
  await look(stranger, 'door-phone');
  await stranger.goto(`${cluster.url(1)}/${new URL(ownerLink).hash}`);
  await expect(stranger.getByRole('status')).toContainText('This invitation is used up');
  await expect(stranger.getByRole('textbox')).toHaveAccessibleName('Invitation link');

  const link = await linkOf(mira);
  // An installed app starts without the invitation, and gets it by pasting.
  await stranger.getByRole('textbox').fill(link.slice(0, 80));
  await press(stranger, 'Open');
  await expect(stranger.getByRole('status')).toContainText('not a complete invitation link');
  await stranger.getByRole('textbox').fill(`Join us: <${link}>.`);
  await press(stranger, 'Open');
  await expect(heading(stranger)).toHaveText('Mira invites you to Lobby');
  const ola = await visit(link, PHONE);
  // The headless shell always denies notifications, so the web app would not offer them.
  await ola.evaluate(() => Object.defineProperty(Notification, 'permission', { value: 'default' }));
  await ola.evaluate(() => dispatchEvent(new Event('focus')));
  const otherTab = await ola.context().newPage();
  await openPage(otherTab, cluster.url(0));
  await expect(heading(ola)).toHaveText('Mira invites you to Lobby');
  await expect(ola.getByText('Safari signs you out')).toBeInViewport({ ratio: 1 });
  await expect(ola.getByRole('button', { name: 'Join' })).toBeInViewport({ ratio: 1 });
  await look(ola, 'guest-phone');
  await ola.getByRole('textbox', { name: 'Your name' }).fill('Mira');
  await ola.keyboard.press('Enter');
  await expect(ola.getByRole('button', { name: 'No, I am Mira2' })).toBeVisible();
  await ola.getByRole('textbox', { name: 'Your name' }).fill('mir\u0430');
  await ola.keyboard.press('Enter');
  await expect(ola.locator('.answer')).toHaveText('A name like mir\u0430 is taken. Is that you?');
  await look(ola, 'taken-phone');
  await press(ola, 'Yes, that is me');
  await expect(heading(ola)).toHaveText('Link this device to your account');
  await press(ola, 'Back');
  await takeName(ola, 'Ola');
  const code = await signsOn(ola, 28);
  await look(ola, 'recovery-phone');
  const [download] = await Promise.all([ola.waitForEvent('download'), press(ola, 'Download')]);
  expect((await readFile(await download.path(), 'utf8')).replaceAll(' ', '')).toContain(code);
  await press(ola, 'I have saved it');
  await expect(lines(ola, 'anybody here?')).toBeVisible();
  await expect(otherTab.getByRole('button', { name: 'Your profile, Ola' })).toBeVisible();
  // The other tab stays: a request that it left behind would wait for the next visit.
  await stranger.close();

  // With no answer to its own questions, a page still gets the stream's proven lines.
  await post(ola, 'I am');
  await expect(ola.locator('.slot')).toContainText('Get notified of replies?');
  await look(ola, 'offers-phone');
  await expect(lines(mira, 'I am')).toBeVisible();
  await mira.route('**/api/v1/answers?*', (route) => route.abort());
  await post(ola, 'by the stream');
  await expect(lines(mira, 'by the stream')).toBeVisible();
  await mira.unrouteAll();
  await lines(mira, 'I am').click();
  await mira.keyboard.press('p');
  await expect(mira.getByRole('dialog')).toContainText('Three machines signed');
  await title(ola).click();
  await press(ola, 'Invite');
  await expect(ola.getByRole('dialog')).toContainText('can invite new people: ask Mira.');

  // A member opens an invitation that leads to another friend's address.
  await mira.keyboard.press('Escape');
  const invitationAt = async (room: string) => {
    await createRoom(mira, room);
    return `${cluster.url(2)}/${new URL(await linkOf(mira)).hash}`;
  };
  await ola.goto(await invitationAt('Hut'));
  await press(ola, 'Open at my usual address');
  await expect(ola.getByRole('list', { name: 'Addresses' }).getByRole('link')).toHaveCount(3);
  await look(ola, 'usual-address-phone');
  await ola.getByRole('link', { name: cluster.url(0) }).click();
  await dialog(ola, 'Join Hut?').getByRole('button', { name: 'Join' }).click();
  await expect(title(ola)).toHaveText('Hut');
  // Within the chat, such a link does not leave the member's address at all.
  const inChat = await invitationAt('Crag');
  await row(mira, 'Hut').click();
  await post(mira, inChat);
  await lines(ola).getByRole('link').click();
  await expect(dialog(ola, 'Join Crag?')).toBeVisible();
  await press(ola, 'Not now');

  // A ban from the lobby closes every public room, and the web app works without any.
  await row(mira, 'Lobby').click();
  await mira.locator('.by').getByRole('button', { name: 'Ola' }).first().click();
  await press(mira, 'Ban Ola from the room');
  await expect(mira.getByRole('dialog')).toContainText('Ola cannot read or write in any public room');
  await press(mira, 'Ban Ola');
  await expect(ola.locator('.silenced')).toContainText(/no longer in “Hut”\.\s+A ban from the lobby closes all public rooms/);
  await look(ola, 'banned-phone');
  await ola.evaluate(() => (location.hash = ''));
  await ola.reload();
  await expect(ola.getByText('You are not in any room.')).toBeVisible();
  await look(ola, 'no-rooms-phone');
});

test('a second device is linked with a code, and a lost device is revoked', async ({ cluster, visit }) => {
  // Three browsers and some seventy steps: on a busy machine that takes longer than any other test.
  test.slow();
  const laptop = await visit(cluster.links[0] ?? '');
  await register(laptop, 'Mira');
  await createRoom(laptop, ROOM, 'invite-only');
  await post(laptop, 'before the phone');
  const kim = await visit(await linkOf(laptop), TABLET);
  await register(kim, 'Kim');
  await post(kim, 'seen on the laptop');
  // A guest gets the link's room and no other.
  await expect(kim.locator('.room-row')).toHaveText([new RegExp(ROOM)]);
  await press(kim, 'New room');
  await expect(kim.getByRole('radio')).toHaveAccessibleName(/^Only people I invite/);
  await press(kim, 'Cancel');
  await expect(lines(laptop, 'seen on the laptop')).toBeVisible();
  await expect(row(laptop)).toContainText('Kim: seen on the laptop');
  await expect(row(laptop).locator('.count')).toHaveCount(0);
  await title(laptop).click();
  await laptop.getByText('Mentions', { exact: true }).click();
  await composer(laptop).fill('begun on the laptop');
  await row(laptop, 'Lobby').click();
  await post(kim, 'seen nowhere');

  // The owner says no to the first who answers.
  const phone = await visit(cluster.url(1), PHONE);
  await press(phone, 'Link this device');
  const field = phone.getByRole('textbox', { name: 'Code from your other device' });
  await field.fill('k7qm 2xwd 9htv');
  await press(phone, 'Continue');
  await expect(phone.getByRole('status')).toContainText('This code is wrong or has expired');
  await look(phone, 'use-name-phone');
  const refused = await offer(laptop);
  await look(laptop, 'add-device');
  await field.fill(refused.toUpperCase());
  await press(phone, 'Continue');
  await expect(dialog(laptop, 'Is this your new phone?')).toContainText('Safari on an iPhone wants to sign in as Mira.');
  await look(laptop, 'old-digits');
  await laptop.getByRole('dialog').getByRole('button', { name: 'No', exact: true }).click();
  await expect(phone.getByRole('status')).toContainText('Your other device did not approve the link.');

  // As the QR code leads there. The number outlives a reload.
  await phone.goto(`${cluster.url(1)}/#device=${await offer(laptop)}`);
  await signsOn(phone, 6);
  await look(phone, 'new-digits-phone');
  await phone.reload();
  await confirm(laptop, phone);
  await expect(row(phone)).toBeVisible();
  await expect(phone.locator('.told', { hasText: 'linked to your account, Mira' })).toContainText('Safari signs you out');
  await look(phone, 'device-done-phone');
  await expect(rowsOfDevices(laptop)).toContainText(['This device', 'Safari on an iPhone', 'Link a new device']);
  await look(laptop, 'profile');
  await laptop.keyboard.press('Escape');
  // Draft, read position and preference came along, and the notebook that brought them is no room.
  await expect(row(phone).locator('.count')).toHaveText('1 unread');
  await expect(phone.locator('.room-row')).toHaveCount(2);
  await row(phone).click();
  await expect(composer(phone)).toHaveValue('begun on the laptop');
  await title(phone).click();
  await expect(phone.getByRole('radio', { name: 'Mentions' })).toBeChecked();
  await phone.goBack();
  await expect(lines(phone, 'before the phone').locator('.mine')).toBeVisible();
  await post(phone, 'from the phone');
  await expect(row(laptop)).toContainText('You: from the phone');
  await expect(row(laptop).locator('.count')).toHaveCount(0);
  // The device in use acknowledges for both, so that the other gets no push. Byte 40 says so.
  const acknowledged = laptop.waitForResponse((one) => one.ok() && /"seen":"\w{80}01/.test(one.request().postData() ?? ''));
  await row(laptop).click();
  await expect(composer(laptop)).toHaveValue('');
  await post(kim, 'while the laptop is in use');
  await acknowledged;
  await lines(kim, 'from the phone').click();
  await kim.keyboard.press('p');
  await expect(kim.getByRole('dialog')).toContainText('Mira, confirmed by at least two machines');
  await kim.keyboard.press('Escape');

  // The phone lets in a browser that has a name, in two tabs.
  const otherTab = await kim.context().newPage();
  await openPage(otherTab, cluster.url(0));
  await phone.goBack();
  await kim.goto(`${cluster.url(0)}/#device=${await offer(phone)}`);
  await expect(heading(kim)).toHaveText('Switch from Kim to Mira?');
  await look(kim, 'other-name');
  await press(kim, 'I am Mira');
  await confirm(phone, kim);
  await expect(otherTab.getByRole('button', { name: 'Your profile, Mira' })).toBeVisible();
  await otherTab.close();

  const stored = (page: Page) => page.evaluate(() => JSON.stringify([localStorage, sessionStorage]));
  await phone.evaluate(() => (location.hash = 'lobby'));
  await composer(phone).fill('half a thought');
  expect(await stored(phone)).toMatch(new RegExp(`(?=.*half a thought)(?=.*${ROOM})`));
  await press(laptop, /^Your profile/);
  await expect(rowsOfDevices(laptop)).toHaveCount(4);
  await press(laptop, 'Remove Safari on an iPhone');
  await expect(dialog(laptop, 'Lost your phone?').getByRole('checkbox', { name: /Safari on an iPad/ })).toBeChecked();
  await look(laptop, 'remove-device');
  await press(laptop, 'Remove phone');
  await expect(rowsOfDevices(laptop)).toHaveCount(2);
  for (const lost of [phone, kim]) {
    await expect(heading(lost)).toHaveText('This device was removed');
    await expect(lost.locator('.lead').first()).toContainText(/^Chrome on Linux removed it/);
  }
  await look(phone, 'struck-off-phone');
  await phone.reload();
  await expect(heading(phone)).toHaveText('This device was removed');
  // What it wrote stays its person's.
  await laptop.reload();
  await expect(lines(laptop, 'from the phone').locator('.mine')).toBeVisible();
  await post(laptop, 'after the loss');

  expect(await stored(phone)).not.toMatch(new RegExp(`half a thought|${ROOM}`));
  await press(kim, 'Sign out');
  await press(kim, 'Delete the keys');
  await expect(heading(kim)).not.toHaveText('This device was removed');
  await phone.evaluate((hash) => (location.hash = hash), new URL(await linkOf(laptop)).hash);
  await expect(phone.getByRole('alert')).toContainText('To join under a new name');
  await look(phone, 'struck-off-invited');
  await press(phone, 'Sign out and join');
  await register(phone, 'Nell');
});

test('the code from joining restores a lost phone’s account, also on other machines, and its use is reported', async ({
  browser,
  cluster,
  visit,
}) => {
  const phone = await visit(cluster.links[0] ?? '', { ...PHONE, viewport: { width: 1_280, height: 720 } });
  await takeName(phone, 'Mira');
  // The code works although its dialog is only closed. The question about it is asked once.
  const code = await signsOn(phone, 28);
  await press(phone, 'Close');
  await createRoom(phone, ROOM, 'invite-only');
  await post(phone, 'a year ago');
  await phone.setViewportSize(PHONE.viewport);
  await expect(phone.locator('.slot')).toContainText('Save a recovery code?');
  await look(phone, 'code-question-phone');
  await press(phone, 'No');
  // K14: the room's pin lets a recovered device write there without a question.
  const pins = () => Object.entries(localStorage).filter(([name]) => name.startsWith('outvote.pins.'));
  await expect.poll(async () => String(await phone.evaluate(pins))).toContain(new URL(phone.url()).hash.slice(1));
  await phone.reload();
  await press(phone, /^Back to the rooms/);
  await press(phone, /^Your profile/);
  await expect(dialog(phone, 'Your profile')).toContainText('Created today');
  await expect(phone.locator('main .slot')).not.toContainText('recovery code');
  await press(phone, 'Close');
  await row(phone).click();
  expect(await phone.evaluate(() => JSON.stringify([localStorage, sessionStorage]))).not.toContain(code);
  const context = phone.context();
  const address = phone.url();
  await phone.close();

  // A recovery that is cut off leaves the code's secret for a day.
  // A clock stays in its context, so no later test may get this one.
  const cut = await browser.newPage(TABLET);
  await openPage(cut, cluster.url(3));
  await cut.route(/submit|unconfirmed/, (route) => route.abort());
  await press(cut, 'Use a recovery code');
  await recover(cut, code);
  await expect.poll(() => keptSecrets(cut)).toBe(1);
  await cut.clock.setFixedTime(Date.now() + 25 * 3_600_000);
  await cut.reload();
  await expect.poll(() => keptSecrets(cut)).toBe(0);
  await cut.context().close();

  const laptop = await visit(cluster.url(2));
  await press(laptop, 'Use a recovery code');
  await recover(laptop, code.slice(1));
  await expect(laptop.getByRole('status')).toHaveText('That is not your code. Compare it with the one that you wrote down.');
  await look(laptop, 'lost');
  await recover(laptop, code.toUpperCase().replace(/.{4}/g, '$& '));
  await expect(laptop.locator('.told')).toContainText('Welcome back, Mira. Is your old phone lost?');
  await row(laptop).click();
  await expect(lines(laptop, 'a year ago')).toBeVisible();
  await expect.poll(() => keptSecrets(laptop)).toBe(0);
  await look(laptop, 'recovered');

  // The phone turns up again.
  const found = await context.newPage();
  await openPage(found, address);
  await expect(dialog(found, 'Your recovery code was used')).toContainText(
    'The code was used to sign in Chrome on Linux as Mira, today at',
  );
  await look(found, 'code-used');
  await press(found, 'It was me');
  await expect(composer(found)).toBeVisible();
  await found.close();

  // Keys, lists and the code hold under a new committee.
  await Promise.all([laptop.waitForEvent('load', { timeout: 0 }), cluster.move()]);
  await post(laptop, 'on other machines');
  await expect(lines(laptop, 'a year ago')).toBeVisible();
  const finder = await visit(cluster.url(3), TABLET);
  await press(finder, 'Use a recovery code');
  await recover(finder, code);
  await expect(finder.locator('.told')).toContainText('Welcome back, Mira.');
  await expect(dialog(laptop, 'Your recovery code was used')).toContainText('sign in Safari on an iPad as Mira');
  await press(laptop, 'Not me, remove it');
  await expect(dialog(laptop, 'Safari on an iPad is removed')).toContainText('But the code works until');
  await look(laptop, 'code-stop');
  await expect(heading(finder)).toHaveText('This device was removed');
  await laptop.getByLabel('Do you have the code, too?').fill(code);
  await press(laptop, 'Disable code');
  await expect(laptop.getByRole('dialog')).toContainText('The code no longer works.');
  await press(finder, 'Use a recovery code');
  await recover(finder, code);
  await expect(finder.getByRole('status')).toContainText('This code was removed and no longer works.');
  await laptop.reload();
  await press(laptop, /^Your profile/);
  await expect(dialog(laptop, 'Your profile')).toContainText('None yet');
});
