/** What one user sees of another in encrypted rooms, with real replicas. */

import { expect } from '@playwright/test';
import { act, composer, createRoom, lines, post, search, texts, title } from '../support/page.ts';
import { decodeMark } from '../../src/lib/read-marks/format.ts';
import { test } from '../support/real.ts';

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
  await host.getByRole('button', { name: 'Invite', exact: true }).click();
  await host.getByRole('button', { name: /^(Change|Make another link)$/ }).click();
  await host.getByLabel('Or invite somebody by name').fill('Ivy');
  await host.keyboard.press('Enter');
  await expect(host.getByRole('dialog')).toContainText('Ivy can read and write here now.');
  await host.keyboard.press('Escape');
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
