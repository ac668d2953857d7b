/** Text as people type it: mentions, the caret, accents, directions and stacked marks. */

import { expect, type Locator, type Page } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { complaints } from '../support/axe.ts';
import { closePages } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { look } from '../support/look.ts';
import { composer, lines, openPage, post, search, texts } from '../support/page.ts';
import { fillPoll } from '../support/polls.ts';
import { test } from '../support/test.ts';

let gateways: Gateways;

/** Returns the horizontal position of each of these parts of an element's text. */
function positions(element: Locator, parts: string[]): Promise<number[]> {
  return element.evaluate((root, parts) => {
    const nodes: Text[] = [];
    for (const walker = document.createTreeWalker(root, NodeFilter.SHOW_TEXT); walker.nextNode();) {
      nodes.push(walker.currentNode as Text);
    }
    return parts.map((part) => {
      const node = nodes.findLast(({ data }) => data.includes(part)) as Text;
      const range = new Range();
      range.setStart(node, node.data.indexOf(part));
      range.setEnd(node, node.data.indexOf(part) + part.length);
      return range.getBoundingClientRect().x;
    });
  }, parts);
}

async function expectLeftToRight(element: Locator, parts: string[]): Promise<void> {
  const found = await positions(element, parts);
  expect(found).toEqual(found.toSorted((a, b) => a - b));
}

const names = (page: Page) => page.getByRole('listbox', { name: 'People' }).getByRole('option');

test.beforeEach(async ({ page }) => {
  gateways = new Gateways(makeCluster('typing'));
  gateways.clockUs = BigInt(Date.now()) * 1_000n;
  await gateways.start();
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'Mia');
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

test('suggestions never change a complete name, and leave the caret where the user was typing', async ({ page }) => {
  await gateways.addUser('Tomás');
  await gateways.addUser('Tom');
  const field = composer(page);
  await field.pressSequentially('thanks @Tom');
  await expect(names(page)).toHaveText(['Tom', 'Tomás']);
  await look(page, 'mention-names');
  await field.press('Enter');
  await expect(texts(page)).toHaveText(['thanks @Tom']);

  await field.pressSequentially('hi @Toma');
  await expect(names(page)).toHaveText(['Tomás']);
  await field.press('Escape');
  await expect(names(page)).toHaveCount(0);
  await field.press('Enter');
  await expect(texts(page)).toHaveText(['thanks @Tom', 'hi @Toma']);

  await field.pressSequentially(' are you there');
  await field.press('Home');
  await field.pressSequentially('@tomas');
  await field.press('Tab');
  await page.keyboard.type('hey, ');
  await page.getByRole('button', { name: 'Emoji', exact: true }).click();
  await page.getByRole('group', { name: 'Emoji' }).getByText('👍').click();
  await page.keyboard.type(' ');
  await expect(field).toHaveValue('@Tomás hey, 👍 are you there');

  // A caret that merely passes through a name suggests nothing.
  await field.press('Home');
  for (let step = 0; step < 3; step++) {
    await field.press('ArrowRight');
  }
  await field.press('Enter');
  await expect(texts(page)).toHaveText(['thanks @Tom', 'hi @Toma', '@Tomás hey, 👍 are you there']);
});

test('text in any script is laid out, searched and scrolled as its writer expects', async ({ page }) => {
  await gateways.addUser('Tom');
  const log = page.getByRole('region', { name: /^Messages in/ });
  for (const word of ['first', 'second', 'third']) {
    await post(page, `${word}${'\nline'.repeat(15)}`);
  }
  await post(page, 'It’s at the café');
  await post(page, `Look ${`o${'\u0301\u0302\u0303'.repeat(40)}`.repeat(8)}`);
  await composer(page).fill('@Tom מתי אתה מגיע?');
  await expect(composer(page)).toHaveCSS('direction', 'rtl');
  await composer(page).press('Enter');
  await post(page, '@Nobody איפה אתה?');
  await expect(lines(page, 'מתי').locator('.at')).toHaveText('@Tom');
  await expectLeftToRight(lines(page, 'מתי').locator('.text'), ['?', 'אתה', 'Tom']);
  await expectLeftToRight(lines(page, 'איפה').locator('.text'), ['?', 'אתה', 'Nobody']);
  await look(page, 'scripts');

  const above = lines(page, 'third').locator('.text');
  const stacked = lines(page, 'Look').locator('.words');
  const withMarks = await above.screenshot();
  await stacked.evaluate((words) => words.style.setProperty('visibility', 'hidden'));
  expect((await above.screenshot()).equals(withMarks)).toBe(true);

  await composer(page).focus();
  const distanceToEnd = () => log.evaluate((list) => list.scrollHeight - list.clientHeight - list.scrollTop);
  await page.keyboard.press('PageUp');
  await expect.poll(distanceToEnd).toBeGreaterThan(300);
  await page.keyboard.press('PageDown');
  await page.keyboard.press('PageDown');
  await expect.poll(distanceToEnd).toBeLessThan(2);
  await expect(composer(page)).toBeFocused();

  await search(page, "it's at the cafe");
  await expect(page.getByRole('option').locator('mark')).toHaveText('It’s at the café');
  await look(page, 'search-accents');
  expect(await complaints(page)).toEqual([]);
  await page.getByRole('combobox').fill('מתי');
  await expectLeftToRight(page.getByRole('option').filter({ hasText: 'מתי' }).locator('[dir]'), ['?', 'אתה', 'Tom']);
});

test('a half-written poll is neither sent by Enter nor lost, until it is cancelled', async ({ page }) => {
  const open = () => page.getByRole('button', { name: 'Create a poll' }).click();
  const choices = () => page.getByLabel(/^Choice \d$/).evaluateAll((all: HTMLInputElement[]) => all.map(({ value }) => value));
  await open();
  await expect(page.getByLabel('Question')).toBeFocused();
  for (const [at, text] of ['Supper?', 'Soup', 'Fish'].entries()) {
    await page.keyboard.type(text);
    await page.keyboard.press('Enter');
    await expect(page.getByLabel(`Choice ${at + 1}`, { exact: true })).toBeFocused();
  }
  await page.keyboard.type('Rice');
  await page.mouse.click(2, 2);
  await expect(page.getByRole('dialog')).toBeVisible();
  await page.keyboard.press('Escape');
  await page.reload();
  await open();
  await expect(page.getByLabel('Question')).toHaveValue('Supper?');
  expect([await choices(), gateways.messages]).toEqual([['Soup', 'Fish', 'Rice'], []]);
  await page.getByRole('button', { name: 'Cancel' }).click();
  await open();
  await expect(page.getByLabel('Question')).toHaveValue('');
});

// G76, G80
test('a poll that cannot be opened gets an error that says why', async ({ page }) => {
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  const alert = page.getByRole('dialog').getByRole('alert');
  await page.setViewportSize({ width: 390, height: 844 });
  const expectError = async (error: string) => {
    await press('Send the poll');
    await expect(alert).toContainText(error);
  };
  await fillPoll(page, { question: '', choices: ['Yes', ''] });
  await expectError('The poll needs a question.');
  await page.getByLabel('Question').fill('Shall we swim?');
  await expectError('at least two choices');
  await page.getByLabel('Choice 2', { exact: true }).fill('No');
  await page.getByLabel('Deadline').fill('2020-01-01T12:00');
  await expectError('The deadline is in the past.');
  await page.getByLabel('Deadline').fill(`${new Date().getFullYear() + 2}-06-01T12:00`);
  await expectError('more than a year away');
  await look(page, 'new-poll');
  for (let count = 2; count <= 12; count += 1) {
    await press('Add a choice');
  }
  await expect(alert).toHaveText('A poll can have at most 12 choices.');
  await expect(page.getByLabel(/^Choice \d+$/)).toHaveCount(12);
  await press('Cancel');
});

test('a tap outside closes a dialog only if nothing was typed in it', async ({ page }) => {
  await page.getByRole('button', { name: 'New room' }).click();
  await page.getByLabel('Name', { exact: true }).fill('attic');
  await page.mouse.click(2, 2);
  await expect(page.getByLabel('Name', { exact: true })).toHaveValue('attic');
  await page.getByLabel('Name', { exact: true }).clear();
  await page.mouse.click(2, 2);
  await expect(page.getByRole('dialog')).toHaveCount(0);
});
