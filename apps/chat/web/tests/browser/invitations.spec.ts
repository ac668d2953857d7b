/** Invitation links, among real replicas. */

import { expect, type Page } from '@playwright/test';
import { fromHex } from 'outvote-client/encoding';
import { readInvitation, writeInvitation } from '../../src/lib/chat/invitation.ts';
import { complaints } from '../support/axe.ts';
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
  search,
  title,
  zoneOfNoon,
} from '../support/page.ts';
import { test } from '../support/real.ts';

const ROOM = 'Thursday climbing';

test.use({ timezoneId: zoneOfNoon() });

/** Opens a link where somebody is already. */
async function follow(page: Page, link: string): Promise<void> {
  await page.evaluate((hash) => {
    location.hash = hash;
  }, new URL(link).hash);
}

test('a link admits new and existing users up to its limit, and tells the next user that it is used up', async ({
  browser,
  person,
}) => {
  const host = await person(0, 'Mira');
  await createRoom(host, ROOM, 'invite-only');
  await post(host, 'who is in?');
  const shared = await host.evaluateHandle(() => {
    const shared: ShareData[] = [];
    navigator.share = (data = {}) => Promise.resolve(void shared.push(data));
    return shared;
  });
  await host.getByRole('button', { name: 'Invite', exact: true }).click();
  const dialog = host.getByRole('dialog');
  await expect(dialog).toContainText('For up to 5 people, until ');
  const field = dialog.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/#[0-9a-z]{154}-[0-9a-z]+\.[0-9a-z]+$/);
  const first = await field.inputValue();
  await dialog.getByRole('button', { name: 'Change' }).click();
  expect(await complaints(host)).toEqual([]);
  await dialog.getByLabel('For how many people?').fill('2');
  await dialog.getByLabel('What is it for?').fill('For Ola and Kim');
  await dialog.getByRole('button', { name: 'Make the link' }).click();
  await expect(dialog).toContainText('For up to 2 people, until ');
  await expect(field).not.toHaveValue(first);
  const link = await field.inputValue();
  await copyBy(dialog.getByRole('button', { name: 'Copy link' }));
  await dialog.getByRole('button', { name: 'Share the link' }).click();
  expect(await shared.jsonValue()).toEqual([{ url: link }]);
  await host.keyboard.press('Escape');

  const ola = await newPage(browser);
  await openPage(ola, link);
  await expect(ola.getByRole('heading')).toHaveText('Mira invites you to Thursday climbing');
  await register(ola, 'Ola');
  await expect(title(ola)).toHaveText(ROOM);
  await expect(composer(ola)).toBeFocused();
  await post(ola, 'I am');
  await expect(lines(host, 'I am')).toBeVisible();
  expect(ola.url()).toMatch(/#[0-9a-f]{32}$/);

  const kim = await person(0, 'Kim');
  const question = kim.getByRole('dialog', { name: `Join ${ROOM}?` });
  await follow(kim, link);
  await expect(question).toContainText('Mira invites you.');
  expect(await complaints(kim)).toEqual([]);
  await kim.keyboard.press('Escape');
  await expect(kim.locator('dialog')).toHaveCount(0);
  await expect(title(kim)).toHaveText('Lobby');
  await expect(kim.locator('.room-row', { hasText: ROOM })).toHaveCount(0);
  // One link right after another asks, too.
  await kim.evaluate(
    (hashes) => hashes.forEach((hash) => (location.hash = hash)),
    [first, link].map((one) => new URL(one).hash),
  );
  await expect(question).toBeVisible();
  await kim.keyboard.press('Enter');
  await expect(title(kim)).toHaveText(ROOM);
  // Opened again, it leads there without a question, also from where people look for rooms.
  await openRoom(kim, 'lobby');
  await expect(title(kim)).toHaveText('Lobby');
  await search(kim, link);
  await kim.getByRole('option', { name: 'Follow this link' }).click();
  await expect(title(kim)).toHaveText(ROOM);

  const late = await person(0, 'Sam');
  await follow(late, link);
  await expect(late.getByRole('dialog')).toContainText('This invitation is used up: ask the sender for a new one.');
  // The one before was given to nobody, and ended when another took its place.
  const stranger = await newPage(browser);
  await openPage(stranger, first);
  await expect(stranger.locator('.invited')).toHaveText('This invitation was withdrawn: ask the sender for a new one.');
  await openPage(stranger, link.slice(0, link.lastIndexOf('-') - 9));
  await expect(stranger.locator('.invited')).toHaveText('This invitation link is incomplete: ask the sender for the whole link.');

  await host.getByRole('button', { name: 'Invite', exact: true }).click();
  const used = dialog.getByRole('listitem');
  await expect(used).toContainText('For Ola and Kim');
  await expect(used).toContainText('2 of 2 people joined, today');
  expect(await complaints(host)).toEqual([]);

  // Who is put out is told, and takes the links along.
  await dialog.getByRole('button', { name: 'Copy link' }).click();
  await host.keyboard.press('Escape');
  await title(host).click();
  await host.locator('.people').getByRole('button', { name: 'Kim' }).click();
  await host.getByRole('button', { name: 'Remove Kim from the room' }).click();
  await expect(dialog).toContainText('All invitation links to this room will stop working, too');
  await host.getByRole('button', { name: 'Remove Kim', exact: true }).click();
  await expect(kim.getByText(`You are no longer in “${ROOM}”.`)).toBeVisible();
  await expect(title(kim)).toHaveText(ROOM);
});

/** The same link in the name of somebody else, which nothing in it forbids. */
async function inTheNameOf(page: Page, name: string, link: string): Promise<string> {
  const read = readInvitation(new URL(link).hash.slice(1));
  const key = await page.evaluate(
    async (name) => ((await (await fetch(`/api/v1/names/${name}`)).json()) as { key: string }).key,
    name,
  );
  const inviter = fromHex(key);
  if (read === null || inviter === null) {
    throw new Error('no link, or no key');
  }
  return `${link.split('#')[0] ?? ''}#${writeInvitation({ ...read, inviter })}`;
}

test('a link names its creator, and can be withdrawn after it was shared', async ({ browser, person }) => {
  const guest = await person(0, 'Tove');
  const host = await person(0, 'Jonas');
  await createRoom(host, 'Hut weekend', 'invite-only');
  const open = () => host.getByRole('button', { name: 'Invite', exact: true }).click();
  await open();
  const dialog = host.getByRole('dialog');
  const field = dialog.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/#[0-9a-z]{154}-[0-9a-z]+\.[0-9a-z]+$/);
  const link = await field.inputValue();
  await expect(dialog.getByRole('button', { name: 'Change' })).toBeVisible();
  await dialog.getByRole('button', { name: 'Copy link' }).click();
  const stranger = await newPage(browser);
  await openPage(stranger, await inTheNameOf(host, 'Tove', link));
  await expect(stranger.getByRole('heading')).toContainText('Jonas invites you');
  // K3: in a sealed room, the link's word on who invites is what proves the readers.
  await stranger.getByRole('textbox', { name: 'Your name' }).fill('Finn');
  await stranger.keyboard.press('Enter');
  await expect(stranger.locator('body')).toContainText(/this invitation was changed on its way/i);
  // From now on it is in use, also beside another one.
  await expect(dialog.getByRole('button', { name: /^Withdraw/ })).toBeVisible();
  await expect(dialog.getByRole('button', { name: 'Make another link' })).toBeVisible();
  await host.keyboard.press('Escape');
  // It is the same one as long as it works.
  await open();
  await expect(field).toHaveValue(link);
  await expect(dialog.getByRole('listitem')).toContainText('0 of 5 people joined, until ');
  await dialog.getByRole('button', { name: /^Withdraw/ }).click();
  await expect(field).not.toHaveValue(link);
  await expect(field).toHaveValue(/#[0-9a-z]{154}-[0-9a-z]+\.[0-9a-z]+$/);
  await expect(dialog.getByRole('listitem')).toHaveCount(0);
  // Where phones can follow its code, somebody may have scanned it.
  await host.keyboard.press('Escape');
  await host.evaluate(() => Object.defineProperty(document, 'baseURI', { get: () => 'https://chat.example.org/' }));
  await open();
  await expect(dialog.getByRole('img', { name: 'QR code of the link' })).toBeVisible();
  await dialog.getByRole('button', { name: 'Make another link' }).click();
  await dialog.getByRole('button', { name: 'Make the link' }).click();
  await expect(dialog.getByRole('listitem')).toHaveCount(2);
  await follow(guest, link);
  await expect(guest.getByRole('dialog')).toContainText('This invitation was withdrawn');
});
