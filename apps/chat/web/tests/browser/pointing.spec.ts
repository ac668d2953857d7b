/** An action applies to the photo or the message that the user pointed at. */

import { expect, type Page } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { look } from '../support/look.ts';
import { composer, expectAnswers, lines, openPage, post, texts, title, waiting, write } from '../support/page.ts';
import { gif } from '../support/pictures.ts';
import { test } from '../support/test.ts';

let gateways: Gateways;

test.beforeEach(async ({ page }) => {
  gateways = new Gateways(makeCluster('pointing'));
  // A message can be edited only for a day.
  gateways.clockUs = BigInt(Date.now()) * 1_000n;
  await gateways.start();
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

const photo = (page: Page, number: number) => page.getByRole('button', { name: `Open the picture: ${number}.gif` });
const choose = (page: Page, name: string) => page.getByRole('dialog').getByRole('button', { name, exact: true }).click();

async function openMenu(page: Page, number: number): Promise<void> {
  await photo(page, number).hover();
  await page.getByRole('button', { name: /^More/ }).click();
}

test('each photo of an album has its own actions, and Back closes only the viewer', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 664 });
  const files = [1, 2, 3, 4].map((number) => ({ name: `${number}.gif`, mimeType: 'image/gif', buffer: gif(number) }));
  await page.locator('input[type=file]').setInputFiles(files);
  await write(page, 'our trip');
  await expect(lines(page, 'our trip').getByRole('group', { name: '4 photos' })).toBeVisible();

  await photo(page, 3).hover();
  await look(page, 'album-pointed');
  await openMenu(page, 3);
  await choose(page, 'Delete');
  await expect(page.getByRole('dialog')).toContainText('Delete photo 3 of 4 for everyone?');
  await look(page, 'album-delete');
  await choose(page, 'Delete');
  await expect(photo(page, 3)).toHaveCount(0);
  await expect(lines(page, 'our trip').getByRole('group', { name: '2 photos' })).toBeVisible();
  await expect(photo(page, 4)).toBeVisible();

  await openMenu(page, 1);
  await choose(page, 'Edit');
  await composer(page).fill('');
  await page.getByRole('button', { name: 'Send', exact: true }).click();
  await expect(page.locator('.log')).not.toContainText('our trip');
  await expect(photo(page, 1)).toBeVisible();

  const isAtViewer = () => page.evaluate(() => history.state?.isViewer === true);
  await photo(page, 2).click();
  await expect(page.getByRole('dialog').getByRole('img')).toBeVisible();
  await page.goBack();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expect(title(page)).toBeVisible();
  // A viewer that is closed in another way leaves no step behind for Back.
  await photo(page, 2).click();
  await choose(page, 'More');
  await expect.poll(isAtViewer).toBe(false);
  await expect(page.getByRole('dialog', { name: 'Your message' })).toBeVisible();
});

test('Arrow Up edits the newest message, or none while that is unconfirmed', async ({ page }) => {
  await post(page, 'older');
  let release = (): void => undefined;
  const isReleased = new Promise<void>((resolve) => (release = resolve));
  await page.route('**/api/v1/submit', (route) => isReleased.then(() => route.continue()));
  await write(page, 'newer');
  await expect(waiting(page)).toHaveCount(1);
  await composer(page).press('ArrowUp');
  await expect(page.locator('.composer')).toContainText('You can edit your last message once it is confirmed.');
  await expect(composer(page)).toHaveValue('');
  await page.setViewportSize({ width: 390, height: 664 });
  await look(page, 'edit-too-early');
  release();
  await expect(texts(page)).toHaveText(['older', 'newer']);
  await expectAnswers(page);
  await expect(page.locator('.composer')).not.toContainText('You can edit');
  await composer(page).press('ArrowUp');
  await expect(composer(page)).toHaveValue('newer');
});
