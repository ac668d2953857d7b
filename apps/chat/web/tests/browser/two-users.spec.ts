/** What one user sees of another in encrypted rooms, with real replicas. */

import { expect, type Page } from '@playwright/test';
import { act, composer, createRoom, expectAnswers, lines, openRoom, post, search, texts, title } from '../support/page.ts';
import { decodeDeletion } from '../../src/lib/chat/operations.ts';
import { decodeMark } from '../../src/lib/read-marks/format.ts';
import { card, sendPoll, vote } from '../support/polls.ts';
import { test } from '../support/real.ts';
import { operationIn } from '../support/sealed.ts';

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();

async function invite(host: Page, typed: string, name = typed): Promise<void> {
  await press(host, 'Invite');
  await press(host, /^(Change|Make another link)$/);
  await host.getByLabel('Or invite somebody by name').fill(typed);
  await host.keyboard.press('Enter');
  await expect(host.getByRole('dialog')).toContainText(`${name} can read and write here now.`);
  await host.keyboard.press('Escape');
}

test('only its sender and its recipient can read a direct message', async ({ person }) => {
  const page = await person(0, 'ada');
  const other = await person(1, 'grace');
  await post(other, 'hello');
  await expect(lines(page, 'hello')).toBeVisible();
  await search(page, 'grace');
  await page.getByRole('option', { name: 'Write a message' }).click();
  await expect(title(page)).toHaveText('grace');
  await expect(page.locator('main .bar')).toContainText('End-to-end encrypted');
  await expect(page.locator('.empty')).toContainText('Say hello to grace.');
  await post(await person(2, 'greta'), 'I am an outsider');
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await composer(page).pressSequentially('@gr');
  await expect(page.getByRole('option')).toHaveText(['grace', 'greta']);
  await composer(page).clear();
  await page.goBack();
  await expect(title(page)).toHaveText('grace');
  await composer(page).pressSequentially('@gr');
  await expect(page.getByRole('option')).toHaveText(['grace']);
  await post(page, 'between us');
  await expect(other.locator('.room-row', { hasText: 'ada' }).locator('p')).toHaveText('between us');
  await other.locator('.room-row', { hasText: 'ada' }).click();
  await expect(lines(other, 'between us')).toBeVisible();
  // The author's name on a message also leads to the direct conversation.
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await lines(page, 'hello').getByRole('button', { name: 'grace' }).click();
  await page.getByRole('dialog', { name: 'grace' }).getByRole('button', { name: 'Write to grace' }).click();
  await expect(texts(page)).toHaveText(['between us']);
  // The room list has a button for it.
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await page.getByRole('button', { name: 'Direct message' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'grace' }).click();
  await expect(texts(page)).toHaveText(['between us']);

  // The messages of a blocked person neither rise nor count.
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await lines(page, 'hello').getByRole('button', { name: 'grace' }).click();
  await page.getByRole('button', { name: /^Block grace/ }).click();
  await post(other, 'still there?');
  await expect(page.locator('.room-row').last()).toContainText('A hidden message');
  await expect(page.locator('.room-row .count')).toHaveCount(0);
});

// U29, U34
test('nobody is shown as a reader of hidden history, or of what they read with marks switched off', async ({ person }) => {
  const host = await person(0, 'Hal');
  const guest = await person(1, 'Ivy');
  const readers = (text: string) => lines(host, text).locator('.read-faces');
  const share = async (isOn: boolean) => {
    await guest.getByRole('button', { name: /^Your profile/ }).click();
    await guest.getByRole('switch').setChecked(isOn);
    await guest.keyboard.press('Escape');
  };
  await createRoom(host, 'Den', 'invite-only');
  await post(host, 'before Ivy');
  await invite(host, 'Ivy');
  await guest.locator('.room-row', { hasText: 'Den' }).click();
  await post(host, 'welcome');
  await expect(readers('welcome')).toHaveAttribute('title', 'Read by Ivy');
  await act(host, 'before Ivy', 'Info');
  await expect(host.getByRole('button', { name: 'Save the proof' })).toBeVisible();
  await expect(host.getByRole('region', { name: 'Read by' })).toHaveCount(0);
  await host.keyboard.press('Escape');

  await share(false);
  await expect(readers('welcome')).toHaveCount(0);
  const marks: { room: string; next: number; isShared: boolean }[] = [];
  guest.on('request', (request) => {
    const mark = request.method() === 'POST' && request.url().endsWith('/marks') && decodeMark(request.postDataJSON().mark);
    marks.push(...(mark ? [mark] : []));
  });
  await post(host, 'read in private');
  const index = Number(await lines(host, 'read in private').getAttribute('data-index'));
  await expect.poll(() => marks.some(({ next }) => next > index)).toBe(true);
  await share(true);
  // Two marks in the lobby show that the device has had time to send one for the other room.
  await guest.locator('.room-row', { hasText: 'Lobby' }).click();
  await composer(guest).fill('typing');
  await expect.poll(() => marks.some(({ isShared }) => isShared)).toBe(true);
  await composer(guest).clear();
  await guest.locator('.room-row', { hasText: 'Den' }).click();
  await expect.poll(() => marks.filter(({ isShared }) => isShared).length).toBeGreaterThan(1);
  expect(marks.filter(({ room, isShared }) => isShared && room !== 'lobby')).toEqual([]);
  await post(host, 'read in public');
  await expect(readers('read in public')).toHaveAttribute('title', 'Read by Ivy');
});

test('an encrypted room keeps its messages, deletions and polls to itself', async ({ person, demo }) => {
  const host = await person(0, 'Pia');
  const guest = await person(1, 'quinn');
  await press(guest, /^Your profile/);
  await press(guest, 'Name and picture');
  await guest.getByLabel('Display name').fill('Q. Adler');
  await press(guest, 'Save');
  await expect(guest.getByTestId('own-name')).toContainText('Q. Adler');
  await guest.keyboard.press('Escape');
  await post(guest, 'who shares a car?');
  await expect(lines(host, 'who shares a car?').locator('.by')).toContainText('Q. Adler');
  await createRoom(host, 'car pool', 'invite-only');
  const room = new URL(host.url()).hash.slice(1);

  await test.step('a person is invited by the name that is shown', async () => {
    await invite(host, 'q. adler', 'quinn');
    await openRoom(guest, room);
    await post(guest, 'my PIN is 1234');
  });

  await test.step('a public room with the same title says so, and is not the first hit', async () => {
    await demo.run('chat', 'register', 'Rex', '--home', demo.home);
    await demo.run('chat', 'create', 'Car pool', '--public', '--home', demo.home);
    await expect(host.locator('.room-row').first()).toContainText('Public room: Car pool');
    await search(host, 'car pool');
    await expect(host.getByRole('option').first()).toContainText('Private room');
    await host.keyboard.press('Escape');
  });

  await test.step('a deletion reaches an edit that the web app has missed, also after a reload', async () => {
    const index = Number(await lines(host, 'my PIN').getAttribute('data-index'));
    const deleted = new Set<number | undefined>();
    host.on('request', (request) => deleted.add(decodeDeletion(operationIn(request) ?? new Uint8Array())?.index));
    await host.route(/\/answers\?/, (route) => route.abort());
    await act(guest, 'my PIN', 'Edit');
    await post(guest, 'my PIN is 4321');
    await act(host, 'my PIN is 1234', 'Delete');
    await press(host, 'Delete');
    await expect(lines(guest, 'Deleted by Pia')).toBeVisible();
    await expect.poll(() => host.evaluate(() => Object.keys(localStorage).join())).toContain('edits-to-check');
    await host.goto('about:blank');
    await host.unroute(/\/answers\?/);
    await host.goBack();
    await expect.poll(() => deleted.has(index + 1)).toBe(true);
    await expectAnswers(host);
  });

  // G77, G82
  await test.step('a poll takes votes after its key has changed, and a ban frees a place', async () => {
    await sendPoll(host, { question: 'Where?', choices: [['In front', 1], 'Behind'] });
    await expect(card(guest, 'Where?')).toBeVisible();
    await invite(host, 'Rex (@Rex)', 'Rex');
    await vote(card(guest, 'Where?'), 'In front');
    await vote(card(host, 'Where?'), 'In front');
    await expect(card(host, 'Where?').getByRole('status')).toHaveText('You are number 1 on the waiting list.');
    await title(host).click();
    await host.locator('.people').getByRole('button', { name: 'quinn' }).click();
    await press(host, 'Ban quinn from the room');
    await press(host, 'Ban quinn');
    await expect(card(host, 'Where?').getByRole('status')).toHaveText('You have a place.');
    await expect(guest.locator('.silenced')).toContainText('You are no longer in “car pool”.');
  });
});
