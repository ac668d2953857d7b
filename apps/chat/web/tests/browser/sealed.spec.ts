/** Sealed rooms, among real replicas. With `OUTVOTE_PICTURES` set, their states are drawn there. */

import { readFileSync } from 'node:fs';
import { type Browser, expect, type Page } from '@playwright/test';
import { concat, Writer } from 'outvote-client/encoding';
import { LyingReplicas, QUERY } from '../support/all-lie.ts';
import { complaints } from '../support/axe.ts';
import { Client } from '../support/client.ts';
import { newPage } from '../support/contexts.ts';
import {
  act,
  composer,
  createRoom,
  lines,
  openPage,
  post,
  register,
  search,
  texts,
  title,
  waiting,
  write,
} from '../support/page.ts';
import { gif } from '../support/pictures.ts';
import { test } from '../support/real.ts';
import { foundIn, keyIds, lineIn } from '../support/sealed.ts';

const dialog = (page: Page) => page.getByRole('dialog');
const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const row = (page: Page, name: string) => page.locator('.room-row', { has: page.locator('b', { hasText: name }) });

async function expectFine(page: Page, state: string): Promise<void> {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  expect(await complaints(page), state).toEqual([]);
  const folder = process.env['OUTVOTE_PICTURES'];
  await (folder === undefined ? undefined : page.screenshot({ path: `${folder}/${state}.png` }));
}

async function inviteByName(page: Page, name: string, reads = 'New messages'): Promise<void> {
  await press(page, 'Invite');
  await press(page, /^(Change|Make another link)$/);
  await dialog(page).getByText(reads).click();
  await dialog(page).getByLabel('Or invite somebody by name').fill(name);
  await page.keyboard.press('Enter');
  await expect(dialog(page)).toContainText(`${name} can read and write here now.`);
  await page.keyboard.press('Escape');
}

async function putOut(page: Page, name: string): Promise<void> {
  await title(page).click();
  await page.locator('.people').getByRole('button', { name }).click();
  await press(page, `Remove ${name} from the room`);
  await dialog(page).locator('.btn.main').click();
  await expect(lines(page, `removed ${name} from the room`)).toBeVisible();
  await press(page, 'Close details');
}

/** As on plain HTTP in a home network. */
async function withoutWebCrypto(browser: Browser): Promise<Page> {
  const page = await newPage(browser);
  await page.addInitScript(() => Reflect.deleteProperty(Crypto.prototype, 'subtle'));
  return page;
}

test('two browsers, one without WebCrypto, use encrypted rooms, and no replica stores the plain text', async ({
  browser,
  person,
  demo,
}) => {
  const mira = await person(0, 'Mira');
  await post(mira, 'an open word');
  await createRoom(mira, 'Quince harvest', 'invite-only');
  await post(mira, 'the ladder is in the shed');
  await press(mira, 'Invite');
  await expect(dialog(mira)).toContainText('read new messages');
  await expect(dialog(mira).getByRole('textbox', { name: 'Link' })).toHaveValue(/#/);
  await press(mira, 'Change');
  await dialog(mira).getByText('Everything').click();
  await dialog(mira).getByLabel('What is it for?').fill('for the neighbours');
  await expectFine(mira, 'invite-change');
  await press(mira, 'Make the link');
  await expect(dialog(mira)).toContainText('read all messages that you can read');
  const link = await dialog(mira).getByRole('textbox', { name: 'Link' }).inputValue();
  await mira.keyboard.press('Escape');

  // K7: the guest asks for the keys of before, and Mira's page answers.
  const noor = await withoutWebCrypto(browser);
  await openPage(noor, link);
  await expect(noor.getByRole('heading')).toHaveText('Mira invites you to Quince harvest');
  await register(noor, 'Noor');
  await expect(texts(noor)).toHaveText(['the ladder is in the shed']);
  await expect(title(noor)).toHaveText('Quince harvest');
  await expect(noor.locator('.log')).not.toContainText('before you joined');

  const picture = gif(40);
  await noor.locator('input[type=file]').setInputFiles({ name: 'orchard.gif', mimeType: 'image/gif', buffer: picture });
  await post(noor, 'ripe alredy');
  await lines(mira, 'ripe alredy').locator('.pic').click();
  const [download] = await Promise.all([mira.waitForEvent('download'), dialog(mira).getByRole('img').press('s')]);
  expect([download.suggestedFilename(), readFileSync(await download.path())]).toEqual(['orchard.gif', picture]);
  await mira.keyboard.press('Escape');
  await lines(mira, 'ripe alredy').locator('.words').hover();
  await press(mira, 'Thumbs up');
  await expect(noor.getByRole('button', { name: 'Thumbs up, 1' })).toBeVisible();
  await act(noor, 'ripe alredy', 'Edit');
  await post(noor, 'ripe already');
  await act(mira, 'ripe already', 'Reply');
  await post(mira, 'then Saturday');
  await expect(lines(noor, 'then Saturday').locator('.quote')).toHaveText('Noor ripe already');
  await act(mira, 'the ladder', 'Delete');
  await dialog(mira).getByRole('button', { name: 'Delete' }).click();
  await expect(lines(noor, 'Deleted by Mira')).toBeVisible();

  // A direct message is counted and shown in the list, also a long one.
  await noor.locator('.by').getByRole('button', { name: 'Mira' }).first().click();
  await press(noor, 'Write to Mira');
  await expect(title(noor)).toHaveText('Mira');
  await expect(noor.locator('.title p')).toHaveText('End-to-end encrypted');
  // Mira's page lists the room while it is empty, and hears of the message afterwards.
  await expect(row(mira, 'Noor')).toBeVisible();
  await post(noor, `a surprise for Ola ${'and more '.repeat(150)}`);
  await expect(row(mira, 'Noor')).toContainText('a surprise for Ola');
  await expect(row(mira, 'Noor').locator('.count')).toHaveText(/^1\b/);
  await mira.reload();
  await expect(row(mira, 'Quince harvest')).toContainText('You: then Saturday');
  await search(mira, 'surprise');
  await expect(mira.getByRole('option')).toHaveText([/surprise for Ola/]);
  await mira.keyboard.press('Escape');

  // K12
  await row(noor, 'Quince harvest').click();
  const digits = [];
  for (const page of [mira, noor]) {
    await title(page).click();
    await expect(page.locator('.people')).toContainText('Only they can read this room.');
    await expect(page.locator('.readers')).toContainText('Messages and files are end-to-end encrypted.');
    await expect(page.locator('body')).not.toContainText(/\bkeys?\b|seal/i);
    await press(page, 'View safety number');
    digits.push(await page.locator('.digits [aria-hidden]').textContent());
  }
  expect(digits).toEqual([expect.stringMatching(/^\d{5}( \d{5}){3}$/), digits[0]]);
  await expectFine(mira, 'digits');
  await mira.getByLabel('Include a proof of each message').check();
  const [saved] = await Promise.all([mira.waitForEvent('download'), press(mira, 'Export messages and files')]);
  const archive = readFileSync(await saved.path());
  expect(['ripe already', '"secret": "', 'receipts/', picture].filter((part) => !archive.includes(part))).toEqual([]);

  const words = ['Quince', 'ladder', 'neighbours', 'ripe alre', 'orchard', 'Saturday', 'surprise', picture.subarray(0, 60)];
  expect(foundIn(demo, ['an open word', ...words, '\x04\0\0\0👍'])).toEqual(['an open word']);
});

test('messages written offline are sent once and in order, and a removed member cannot read them', async ({ person, demo }) => {
  const [ada, ben, eve] = await Promise.all([person(0, 'Ada'), person(1, 'Ben'), person(2, 'Eve')]);
  await createRoom(ada, 'Plans', 'invite-only');
  await post(ada, 'before the others');
  await inviteByName(ada, 'Ben');
  await inviteByName(ada, 'Eve');
  for (const page of [ben, eve]) {
    await row(page, 'Plans').click();
    await post(page, 'here I am');
  }
  await expect(texts(eve)).toHaveText(['here I am', 'here I am']);
  await expect(lines(eve).first()).toContainText('Messages from before you joined are hidden.');

  // The first is sealed while Eve is in the room, and gets no further.
  const lost = [] as string[];
  const left = [] as string[];
  let isInTunnel = true;
  await ben.context().route(/submit|unconfirmed$/, (route) => {
    const line = lineIn(route.request());
    (isInTunnel ? lost : left).push(...(line === null ? [] : [line.slice(2, 66)]));
    return isInTunnel ? route.abort() : route.continue();
  });
  await write(ben, 'tunnel 1');
  await expect.poll(() => lost.length).toBeGreaterThan(0);
  const tab = await ben.context().newPage();
  await openPage(tab, ben.url());
  await expect(waiting(tab)).toHaveCount(1);
  await expect(lines(tab, 'here I am')).toHaveCount(2);
  await ben.context().setOffline(true);
  await write(ben, 'tunnel 2');
  await expect(waiting(ben).last()).toContainText(/tunnel 2\s+Will be sent when you are back online/);
  await write(tab, 'tunnel 3');
  await expect(waiting(tab).last()).toContainText('tunnel 3');
  await putOut(ada, 'Eve');
  const evesKeys = await keyIds(eve);
  expect(evesKeys).toContain(lost[0]);

  // K8. Ada writes at the same time, so that two may make the next key at once.
  isInTunnel = false;
  await Promise.all([ben.context().setOffline(false), write(ada, 'she is gone')]);
  await tab.reload();
  const waited = (page: Page) => texts(page).filter({ hasText: 'tunnel' });
  for (const page of [ada, ben, tab]) {
    await expect(waited(page)).toHaveText(['tunnel 1', 'tunnel 2', 'tunnel 3']);
    await expect(lines(page, 'she is gone')).toHaveCount(1);
    await expect(waiting(page)).toHaveCount(0);
  }
  expect(left.length).toBeGreaterThan(2);
  expect(left.filter((id) => evesKeys.includes(id))).toEqual([]);
  expect(await keyIds(eve)).toEqual(evesKeys);
  // The room stays open until she chooses another.
  await expect(eve.locator('.silenced')).toContainText('You are no longer in “Plans”.');
  await expect(waited(eve)).toHaveCount(0);
  await row(eve, 'Lobby').click();
  await expect(row(eve, 'Plans')).toHaveCount(0);
  await expect(lines(ben, 'before the others')).toHaveCount(0);
  expect(foundIn(demo, ['tunnel'])).toEqual([]);
});

test('an owner encrypts an existing room; when all replicas add a reader, its members continue in a new one', async ({
  person,
  demo,
}) => {
  const kim = await person(0, 'Kim');
  const ola = await person(1, 'Ola');
  const old = await Client.register(demo.url(0), 'Old');
  const spy = await Client.register(demo.url(0), 'Spy');
  await old.act({ kind: 'create-room', room: 'Book club', access: 'invite-only' });
  await old.handOver('Book club', 'Kim');
  await old.handOver('Book club', 'Ola');
  await row(kim, 'Book club').click();
  await post(kim, 'chapter nine');
  await title(kim).click();
  await expect(kim.locator('.readers')).toContainText('could read this room, too');
  await press(kim, 'Turn on end-to-end encryption');
  await expect(lines(kim, 'Kim turned on end-to-end encryption. Only this room’s members can read new messages.')).toBeVisible();
  await expectFine(kim, 'sealed');
  await press(kim, 'Close details');
  await row(ola, 'Book club').click();
  await post(ola, 'chapter ten');
  await expect(texts(kim)).toHaveText(['chapter nine', 'chapter ten']);
  await expect(old.act({ kind: 'post', room: 'Book club', text: 'me too' })).rejects.toThrow('text-not-sealed');

  // K1: the next roster has one more entry, and nobody's signature for it.
  (await LyingReplicas.inFrontOf(demo, kim)).lie(({ kind, bytes }, response) => {
    if (kind !== QUERY.roster || !bytes.includes('Book club')) {
      return undefined;
    }
    const key = spy.signer.publicKey;
    const entry = new Writer().fixed(key, 32).string('Spy').u64(1n).u32(0).u32(1).fixed(key, 32).bytes();
    return concat(response.subarray(0, 1 + 8), new Writer().u32(0).u32(0).u32(1).bytes(), entry, new Uint8Array(8));
  });
  await old.act({ kind: 'leave', room: 'Book club' });
  await write(kim, 'chapter eleven');
  await expect(kim.getByRole('alert')).toContainText('The machines are trying to add somebody whom none of you invited.');
  await expect(composer(kim)).toHaveCount(0);
  await expectFine(kim, 'reader');
  await press(kim, 'Continue in a new room');
  await expect(composer(kim)).toHaveValue('chapter eleven');
  await composer(kim).press('Enter');
  await expect(row(ola, 'Book club (2)')).toContainText('Kim: chapter eleven');
  await expect(kim.locator('.title p')).toHaveText('End-to-end encrypted');
  expect(foundIn(demo, ['chapter nine', 'chapter ten', 'chapter eleven'])).toEqual(['chapter nine']);
});

test('the command-line client and the web app read each other’s encrypted messages', async ({ person, demo }) => {
  const chat = (...words: string[]) => demo.run('chat', ...words, '--home', demo.home);
  const page = await person(0, 'Tove');
  await chat('register', 'Jonas');
  await createRoom(page, 'Hut weekend', 'invite-only');
  await post(page, 'who drives?');
  await inviteByName(page, 'Jonas', 'Everything');
  await post(page, 'I have the map');
  await chat('send', 'Hut weekend', 'I take the van');
  await expect(texts(page)).toHaveText(['who drives?', 'I have the map', 'I take the van']);
  await expect.poll(() => chat('history', 'Hut weekend')).toMatch(/who drives\?[^]*I have the map/);
  expect(foundIn(demo, ['Hut weekend', 'who drives', 'the map', 'the van'])).toEqual([]);

  await test.step('the saved proof of an encrypted message proves its text', async () => {
    await lines(page, 'I take the van').press('p');
    const [saved] = await Promise.all([page.waitForEvent('download'), press(page, 'Save the proof')]);
    const verdict = await demo.run('receipt', 'verify', await saved.path(), '--committee', `${demo.home}/committee.toml`);
    expect(verdict).toContain('I take the van');
    await page.keyboard.press('Escape');
  });

  await test.step('the page shares history with somebody who is already a member', async () => {
    await chat('register', 'Ulla');
    await inviteByName(page, 'Ulla');
    await post(page, 'welcome, Ulla');
    await expect.poll(() => chat('history', 'Hut weekend')).toContain('welcome, Ulla');
    expect(await chat('history', 'Hut weekend')).not.toContain('who drives?');
    await title(page).click();
    await page.locator('.people').getByRole('button', { name: 'Ulla' }).click();
    await press(page, 'Share earlier messages');
    await expectFine(page, 'share-history');
    await press(page, 'Share');
    await expect(dialog(page)).toBeHidden();
    await expect.poll(() => chat('history', 'Hut weekend')).toContain('who drives?');
  });

  await test.step('the page reads history that is shared later, and continues without another owner', async () => {
    await chat('create', 'Boat');
    await chat('send', 'Boat', 'before Tove');
    await chat('invite', 'Boat', 'Tove');
    await chat('role', 'Boat', 'Tove', 'owner');
    await chat('send', 'Boat', 'with Tove');
    await row(page, 'Boat').click();
    await expect(texts(page)).toHaveText(['with Tove']);
    await chat('invite', 'Boat', 'Tove', '--history');
    await expect(texts(page)).toHaveText(['before Tove', 'with Tove']);
    await page.locator('.by').getByRole('button', { name: 'Ulla' }).first().click();
    await expect(dialog(page)).toContainText('Owners cannot remove or demote each other.');
    await expectFine(page, 'other-owner');
    await press(page, 'Continue in a new room without Ulla');
    await press(page, 'Open the new room');
    await expect(title(page)).toHaveText('Boat (2)');
    expect((await chat('rooms')).match(/^Boat/gm)).toHaveLength(1);
  });
});
