/**
 * The page for everybody: by keyboard alone, and under the rules of axe-core in light and dark,
 * narrow and wide.
 */

import { expect } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { type TestCluster, makeCluster } from 'outvote-client/test-support/cluster';
import { closePages, newPage } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { composer, lines, openPage, post, register, texts, title } from '../support/page.ts';
import { becomeMira, ROOM, tell } from '../support/story.ts';
import { test } from '../support/test.ts';

let cluster: TestCluster;
let gateways: Gateways;

test.beforeEach(async () => {
  cluster = makeCluster('access', 4, true);
  gateways = new Gateways(cluster);
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

for (const colorScheme of ['light', 'dark'] as const) {
  test(`axe-core finds nothing wrong in the ${colorScheme} page, from 320 to 1920 pixels`, async ({ browser }) => {
    const page = await newPage(browser);
    await page.emulateMedia({ colorScheme });
    await openPage(page, gateways.url(0));
    expect(await complaints(page)).toEqual([]);
    await tell(gateways);
    await becomeMira(page, gateways, cluster, { 'Book club': 3, [ROOM]: 4 });
    await page.goto(`${gateways.url(0)}/#${encodeURIComponent(ROOM)}`);
    await expect(lines(page, 'Sixty metres')).toBeVisible();
    await expect(page.getByRole('button', { name: 'Sent' })).toBeVisible();
    for (const width of [320, 390, 800, 1000, 1440, 1920]) {
      await page.setViewportSize({ width, height: 844 });
      expect(await complaints(page), `${width} pixels`).toEqual([]);
    }
    const open: Record<string, () => Promise<void>> = {
      machines: () => page.locator('.chip').click(),
      details: () => title(page).click(),
      proof: () => page.getByRole('button', { name: 'Sent' }).click(),
      search: () => page.keyboard.press('Control+k'),
      room: () => page.getByRole('button', { name: 'New room' }).click(),
      direct: () => page.getByRole('button', { name: 'Direct message' }).click(),
      invite: () => page.getByRole('button', { name: 'Invite', exact: true }).first().click(),
      profile: () => page.getByRole('button', { name: 'Your profile, Mira' }).click(),
      actions: async () => {
        await lines(page, 'Sixty metres').locator('.words').hover();
        await page.getByRole('button', { name: 'More' }).click();
      },
    };
    for (const [what, show] of Object.entries(open)) {
      await show();
      expect(await complaints(page), what).toEqual([]);
      await page.keyboard.press('Escape');
      if (what === 'machines' || what === 'details') {
        await show();
      }
    }
  });
}

test('one click closes the Stage, however often it was opened', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await register(page, 'ada');
  await post(page, 'hello');
  await title(page).click();
  const before = await page.evaluate(() => history.length);
  for (let count = 0; count < 2; count += 1) {
    await page.locator('.slot').getByRole('button', { name: 'Watch the replay' }).click();
  }
  expect(await page.evaluate(() => history.length)).toBe(before);
  await page.getByRole('button', { name: /^Close/ }).click();
  await expect.poll(() => page.evaluate(() => history.state?.panel ?? null)).toBeNull();
  await expect(page.locator('.panel')).toHaveCount(0);
});

test('in a narrow window, a mouse opens a message’s actions, and text follows the browser’s size', async ({ page }) => {
  await page.setViewportSize({ width: 390, height: 760 });
  await openPage(page, gateways.url(0));
  await register(page, 'ada');
  await post(page, 'short');
  const words = lines(page, 'short').locator('.words');
  await words.hover();
  await expect(page.getByRole('toolbar')).toBeInViewport({ ratio: 1 });
  await page.getByRole('button', { name: 'More' }).click();
  await expect(page.getByRole('dialog')).toContainText('Your message');
  await page.keyboard.press('Escape');
  await expect(composer(page), 'an iPhone zooms into smaller fields').toHaveCSS('font-size', '16px');
  await (await page.context().newCDPSession(page)).send('Page.setFontSizes', { fontSizes: { standard: 24 } });
  await expect(words).toHaveCSS('font-size', '22.5px');
  await expect(composer(page)).toHaveCSS('font-size', '24px');
});

test('a person without a mouse can do everything', async ({ page }) => {
  // Only a recent message can be edited.
  gateways.clockUs = BigInt(Date.now()) * 1_000n;
  await openPage(page, gateways.url(0));
  await expect(page.getByRole('textbox', { name: 'Your name' })).toBeFocused();
  await page.keyboard.type('ada');
  await page.keyboard.press('Enter');
  await expect(title(page)).toHaveText('Lobby');
  await expect(composer(page)).toBeFocused();
  await page.keyboard.type('one');
  await page.keyboard.press('Shift+Enter');
  await page.keyboard.type('two');
  await page.keyboard.press('Enter');
  await expect(texts(page)).toHaveText('one\ntwo');
  await expect(page.locator('[data-check=checked]')).toHaveCount(1);
  // The messages are one stop, a few steps back, and arrows move between them.
  const isAtMessages = () => page.evaluate(() => document.activeElement?.classList.contains('log'));
  for (let steps = 0; steps < 6 && !(await isAtMessages()); steps += 1) {
    await page.keyboard.press('Shift+Tab');
  }
  expect(await isAtMessages()).toBe(true);
  await page.keyboard.press('ArrowUp');
  await expect(lines(page, 'one')).toBeFocused();
  await page.keyboard.press('i');
  await expect(page.getByRole('dialog')).toContainText('Three machines signed');
  await page.keyboard.press('Escape');
  await expect(lines(page, 'one')).toBeFocused();
  await page.keyboard.press('e');
  await page.keyboard.type('thumbs up');
  await page.keyboard.press('Tab');
  await page.keyboard.press('Enter');
  await expect(page.getByRole('button', { name: 'Thumbs up, 1, one is yours' })).toBeVisible();
  await page.locator('.log').focus();
  await page.keyboard.press('ArrowUp');
  await page.keyboard.press('r');
  await expect(composer(page)).toBeFocused();
  await page.keyboard.type('three');
  await page.keyboard.press('Enter');
  await expect(lines(page, 'three').locator('.quote')).toContainText('ada one');
  // An empty composer leads back to what was written last.
  await page.keyboard.press('ArrowUp');
  await expect(composer(page)).toHaveValue('three');
  await page.keyboard.type('!');
  await page.keyboard.press('Enter');
  await expect(lines(page, 'three!')).toContainText('edited');
});
