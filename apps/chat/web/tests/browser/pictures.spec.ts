/** Pictures in browsers that draw them well, badly or not at all, and an opened picture. */

import { readFileSync } from 'node:fs';
import { expect, type Page } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { composer, lines, openPage } from '../support/page.ts';
import { fromCamera, gif, HEIC, PLACE } from '../support/pictures.ts';
import { test } from '../support/test.ts';

let gateways: Gateways;

test.beforeEach(async ({ page }) => {
  gateways = new Gateways(makeCluster('pictures'));
  await gateways.start();
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

/** A photo that lies on its side in the file, and is 400 wide and 600 high when it stands. */
async function photo(page: Page): Promise<Buffer> {
  const address = await page.evaluate(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 600, height: 400 });
    canvas.getContext('2d')?.fillRect(0, 0, 300, 200);
    return canvas.toDataURL('image/jpeg');
  });
  return fromCamera(Buffer.from(address.split(',')[1] ?? '', 'base64'));
}

const add = (page: Page, name: string, buffer: Buffer) =>
  page.locator('input[type=file]').setInputFiles({ name, mimeType: '', buffer });

/** Sends a picture, and opens it. */
async function open(page: Page, name: string, buffer: Buffer): Promise<void> {
  await add(page, name, buffer);
  await composer(page).fill(name);
  await composer(page).press('Enter');
  await lines(page, name).locator('.pic').click();
  await expect(page.getByRole('dialog').getByRole('img')).toBeVisible();
}

/** The opened picture as others get it. */
async function saved(page: Page): Promise<{ name: string; bytes: Buffer; size: number[] }> {
  const picture = page.getByRole('dialog').getByRole('img');
  const size = await picture.evaluate((image: HTMLImageElement) =>
    image.decode().then(() => [image.naturalWidth, image.naturalHeight]),
  );
  const [download] = await Promise.all([page.waitForEvent('download'), page.keyboard.press('s')]);
  await page.keyboard.press('Escape');
  return { name: download.suggestedFilename(), bytes: readFileSync(await download.path()), size };
}

test('a photo is sent upright and without its location, and animations are preserved', async ({ page }) => {
  const original = await photo(page);
  const sent = async (name: string) => {
    await open(page, name, original);
    const { name: called, bytes, size } = await saved(page);
    expect([bytes.includes(PLACE), size]).toEqual([false, [400, 600]]);
    return [called, bytes.includes('Exif')];
  };
  // The pixels are kept, with the note on which side is up.
  expect(await sent('camera.heic')).toEqual(['camera.jpg', true]);
  await open(page, 'blinking.png', gif(2, PLACE));
  expect(await saved(page)).toEqual({ name: 'blinking.gif', bytes: gif(2), size: [1, 1] });
});

test('no part of a photo that may contain its location is sent before the user agrees', async ({ page }) => {
  const submitted: Buffer[] = [];
  page.on('request', (request) => submitted.push(request.postDataBuffer() ?? Buffer.alloc(0)));
  const hasLeft = () => submitted.some((body) => body.includes(PLACE));
  await add(page, 'IMG_0042.HEIC', HEIC);
  await expect(page.getByRole('alert')).toContainText('the picture may contain the location where it was taken');
  await composer(page).fill('words alone');
  await composer(page).press('Enter');
  await expect(lines(page, 'words alone')).toBeVisible();
  expect(hasLeft()).toBe(false);
  await page.getByRole('button', { name: 'Use it anyway' }).click();
  await composer(page).press('Enter');
  await expect(lines(page, 'IMG_0042.HEIC')).toBeVisible();
  expect(hasLeft()).toBe(true);
});

test('the picture viewer fills the screen, zooms, moves to the next picture, and closes with a swipe', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 844 });
  await open(page, 'first.gif', gif(2));
  await page.keyboard.press('Escape');
  await open(page, 'second.jpg', await photo(page));
  const picture = page.getByRole('dialog').getByRole('img');
  const width = () => expect.poll(async () => Math.round((await picture.boundingBox())?.width ?? 0));
  await width().toBe(390);
  expect(await complaints(page)).toEqual([]);
  await page.keyboard.press('+');
  await width().toBe(585);
  await page.keyboard.press('0');
  const browser = await page.context().newCDPSession(page);
  const touch = async (...steps: [x: number, y: number][][]) => {
    for (const [at, fingers] of [...steps, []].entries()) {
      const type = at === 0 ? 'touchStart' : fingers.length > 0 ? 'touchMove' : 'touchEnd';
      await browser.send('Input.dispatchTouchEvent', { type, touchPoints: fingers.map(([x, y], id) => ({ x, y, id })) });
    }
  };
  const apart = (by: number): [number, number][] => [-by, by].map((x) => [195 + x, 400]);
  await touch(apart(50), apart(100));
  await width().toBe(780);
  await touch(apart(100), apart(30));
  await width().toBe(390);
  await touch([[50, 400]], [[300, 400]]);
  await expect(picture).toHaveAttribute('alt', 'first.gif');
  await touch([[195, 300]], [[195, 500]]);
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await lines(page, 'second.jpg').locator('.pic').click();
  await page.getByRole('dialog').getByRole('button', { name: 'Reply' }).click();
  await expect(composer(page)).toBeFocused();
  await expect(page.locator('.tray')).toContainText('second.jpg');
});

test('many attached pictures leave the Send button on a phone’s screen, and each can be removed', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 664 });
  const files = Array.from({ length: 12 }, (_, at) => ({ name: `${at}.gif`, mimeType: '', buffer: gif(2) }));
  await page.locator('input[type=file]').setInputFiles(files);
  await expect(page.locator('.tray img')).toHaveCount(12);
  await expect(page.getByRole('button', { name: 'Send', exact: true })).toBeInViewport();
  await page.getByRole('button', { name: 'Do not send 11.gif' }).click();
  await composer(page).press('Enter');
  await expect(lines(page).getByRole('group', { name: '11 photos' })).toBeVisible();
});
