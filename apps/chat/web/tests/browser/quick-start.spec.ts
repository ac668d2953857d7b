/** The README's quick start: a replica lies, the Stage shows it, and the visitor tries again. */

import { expect, type Page } from '@playwright/test';
import { look } from '../support/look.ts';
import { lines, post, texts } from '../support/page.ts';
import { test } from '../support/real.ts';

const DESK = { width: 1280, height: 720 };
const PHONE = { width: 390, height: 844 };
const CONTRADICTION = /All four agree|offline|Not responding/i;

// A change of leader adds a block, about which a liar would lie before the test has written.
test.use({ viewTimeoutMs: 3_000 });

const stage = (page: Page) => page.getByRole('complementary', { name: 'Stage' });
const caption = (page: Page) => page.locator('.narrator .current');
const notice = (page: Page) => page.locator('.notice').first();
const button = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).first();

async function seeThemVote(page: Page): Promise<void> {
  await expect(page.locator('.chip')).toHaveAccessibleName('One machine lies and is outvoted');
  await page.locator('.chip').click();
  await button(page, 'See them vote').click();
}

test('the Stage shows the lie, and the next lie keeps the messages', async ({ person, demo }) => {
  const page = await person(0, 'Mira');
  await page.setViewportSize(DESK);
  await post(page, 'Before the lie.');
  await demo.run('traitor', '3', 'equivocate', '--home', demo.home);

  // The replica has had nothing to lie about yet.
  await seeThemVote(page);
  await expect(notice(page)).toContainText(/Machine\s3 will lie from now on\./);
  await expect(page.locator('.machine.lies')).toContainText('Machine 3');
  expect((await stage(page).boundingBox())?.width).toBeGreaterThan(DESK.width / 2);
  await look(page, 'quick-start-told');
  await button(page, 'Close the Stage').click();

  for (const text of ['The first lie.', 'After the lie.']) {
    await post(page, text);
    await seeThemVote(page);
    await expect(caption(page)).toContainText(/machine\s3 casts two conflicting votes/);
    await expect(page.locator('.subject')).toContainText('The first lie.');
    await expect(stage(page)).not.toContainText(CONTRADICTION);
    await button(page, 'Close the Stage').click();
  }
  await lines(page, 'After the lie.').hover();
  await lines(page, 'After the lie.').getByRole('button', { name: 'Info' }).click();
  await button(page, 'See it in slow motion').click();
  await expect(page.locator('.subject')).toContainText('After the lie.');
  await expect(page.getByRole('group', { name: 'Machine 3, liar' })).toBeVisible();
  await expect(stage(page)).not.toContainText(CONTRADICTION);
  await look(page, 'quick-start-later');

  await button(page, 'Back to live').click();
  await look(page, 'quick-start-caught');
  await button(page, 'Try another lie').click();
  await expect(notice(page)).toContainText(/Machine\s3 will make up answers from now on\./);
  await post(page, 'The second lie.');
  await expect(caption(page)).toContainText(/Machine\s3 made up an answer\./);

  // The same replica's next equivocation is a new lie, although it follows the first one closely.
  await button(page, 'Try another lie').click();
  await expect(notice(page)).toContainText(/Machine\s3 will lie from now on\./);
  await post(page, 'The third lie.');
  await expect(page.locator('.subject')).toContainText('The third lie.');
  await expect(caption(page)).toContainText(/machine\s3 casts two conflicting votes/);
  await look(page, 'quick-start-lie');
  await button(page, 'Close the Stage').click();

  // The terminal replaces the caught liar too, and the page follows without a reload.
  await page.setViewportSize(PHONE);
  await demo.run('traitor', '2', 'equivocate', '--home', demo.home);
  await page.locator('.chip').click();
  await expect(page.locator('[data-replica="2"]')).toHaveAttribute('data-side', 'lies');
  await page.keyboard.press('Escape');
  await post(page, 'The fourth lie.');
  await seeThemVote(page);
  await expect(caption(page)).toContainText(/machine\s2 casts two conflicting votes/);
  await look(page, 'quick-start-phone');
  await button(page, 'Back to live').click();
  await look(page, 'quick-start-phone-caught');
  await button(page, 'Close the Stage').click();
  await page.locator('.chip').click();
  await expect(page.locator('.machines')).toContainText('Machine 3 was replaced');
  await expect(page.locator('.machines')).not.toContainText('erase');
  await look(page, 'quick-start-phone-machines');
  await button(page, 'Replace machine 2 and keep all messages').click();
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
  await page.reload();
  await expect(texts(page)).toHaveCount(6);
});
