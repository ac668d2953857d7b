/** What one user sees of another in encrypted rooms, with real replicas. */

import { expect } from '@playwright/test';
import { composer, lines, post, search, texts, title } from '../support/page.ts';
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
  // Whoever wrote a message is met by their name there, too.
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await lines(page, 'hello').getByRole('button', { name: 'grace' }).click();
  await page.getByRole('dialog', { name: 'grace' }).getByRole('button', { name: 'Write to grace' }).click();
  await expect(texts(page)).toHaveText(['between us']);
  // The room list has a button for it.
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await page.getByRole('button', { name: 'Direct message' }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'grace' }).click();
  await expect(texts(page)).toHaveText(['between us']);
});
