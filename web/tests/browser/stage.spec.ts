/**
 * The Stage, on real votes: a visitor watches, makes things go wrong, and begins again, all without
 * a terminal.
 */

import { readFileSync } from 'node:fs';
import { expect, type Locator, type Page } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { composer, lines, post, texts, title } from '../support/page.ts';
import { test } from '../support/real.ts';

const says = (page: Page) => page.locator('.say');
const past = (page: Page) => page.locator('div.past');
const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });

async function openStage(page: Page): Promise<void> {
  await page.locator('.chip').click();
  await button(page, 'See them vote').click();
}

/** Stops the story, and goes through it from its beginning until the narrator says this. */
async function stepTo(page: Page, words: string | RegExp): Promise<void> {
  const moment = page.getByRole('slider', { name: 'Moment' });
  await moment.press('Home');
  for (
    let left = Number(await moment.getAttribute('max'));
    left > 0 && !new RegExp(words).test((await says(page).textContent()) ?? '');
    left -= 1
  ) {
    await moment.press('ArrowRight');
  }
  await expect(says(page)).toContainText(words);
}

/** Asks the Stage's own question, which the replicas vote on. */
const ask = (page: Page) => button(page, 'Write “Does this still arrive?”').click();

test('the five scenes play on four real replicas, and nobody needs a terminal', async ({ person, demo }) => {
  // Others may have come before.
  await demo.startOver();
  const page = await person(0, 'Mira');
  await post(page, 'Who has the rope?');
  await button(page, 'See it slowly').click();
  await expect(page.locator('.claims')).toContainText('Who has the rope?');
  // It plays by itself, from the beginning.
  await expect(button(page, 'Pause')).toBeVisible();
  await stepTo(page, 'Three equal votes, and your line stands.');
  await expect(page.locator('.rule')).toHaveText('Three equal votes decide. Four vote, one to spare.');
  await expect(button(page, 'Play')).toBeVisible();
  await page.getByRole('slider', { name: 'Moment' }).press('End');
  // The browser itself checks the votes that the proof carries.
  const checked: (string | null)[] = [];
  for (const by of [0, 1, 2, 3]) {
    await page
      .getByRole('group', { name: 'Votes that replica 0 has' })
      .getByRole('button', { name: `From ${by}: the line` })
      .click();
    await expect(page.getByRole('dialog')).toContainText('I seal: “Who has the rope?”');
    await expect(page.getByRole('dialog')).toContainText(`Replica ${by} keeps it.`);
    checked.push(await page.getByRole('dialog').locator('[data-checked]').getAttribute('data-checked'));
    await button(page, 'Close').click();
  }
  expect(checked.sort()).toEqual(['false', 'true', 'true', 'true']);
  for (const width of [390, 800, 1000, 1440, 1920]) {
    await page.setViewportSize({ width, height: 900 });
    expect(await complaints(page), `${width} pixels`).toEqual([]);
  }

  // One dies: the leader falls silent, and the line arrives all the same.
  await button(page, 'Stop the leader').click();
  await expect(says(page)).toContainText('falls silent now.');
  await expect(page.locator('.rep.away')).toHaveCount(1);
  await ask(page);
  await expect(past(page)).toContainText(/Replica \d fell silent\. Replica \d led after .* Nothing was lost\./);
  await expect(texts(page).last()).toHaveText('Does this still arrive?');
  const silent = /Replica (\d) fell/.exec((await past(page).textContent()) ?? '')?.[1] ?? '';
  await page
    .locator('.rep')
    .getByRole('button', { name: `Replica ${silent}` })
    .click();
  await expect(page.getByRole('menuitem').first()).toHaveText(/^speak again/);
  await page.keyboard.press('Escape');
  // It is in the way of another one, and mended with one press.
  await button(page, 'Let one lie').click();
  await expect(says(page)).toContainText(
    `One that fails or lies is the most that four can bear, and replica ${silent} is silent already.`,
  );
  await expect(button(page, 'Start over')).toHaveCount(0);
  await button(page, `Mend replica ${silent}`).click();
  await expect(says(page)).toContainText('keeps to the rules again.');
  await expect(says(page)).toContainText('It lost nothing.');
  await expect(page.locator('.rep.away')).toHaveCount(0);

  // One lies, and pays with its vote.
  await button(page, 'Let one lie').click();
  await expect(says(page)).toContainText('has something in mind.');
  await expect(says(page)).toContainText('Two stories will cost its vote for good.');
  await expect(page.locator('.rep.lie')).toHaveCount(1);
  await ask(page);
  await expect(past(page)).toContainText('told two stories. It votes no more.');
  await page.getByRole('slider', { name: 'Moment' }).press('End');
  await expect(says(page)).toContainText(/The lie has a price\.|told two stories/);
  await expect(page.locator('.legend')).toContainText('lied: crossed out');
  await button(page, 'See both signatures').click();
  await expect(page.getByRole('dialog')).toContainText('signed both');
  await expect(page.getByRole('dialog').getByRole('listitem')).toHaveText([
    /To \d.*“Does this still arrive\?”/,
    /To \d.*a line that nobody wrote/,
  ]);
  await button(page, 'Close').click();

  // A second one would end the chat: that is a recording.
  await button(page, 'Two lie').click();
  await stepTo(page, 'Here the promise ends');
  await expect(page.locator('.try')).toContainText('This is a recording. Here only one can be made to lie');
  await expect(button(page, 'Start over')).toHaveCount(0);
  await button(page, 'One lies').click();
  await button(page, 'Stop the leader').click();
  await expect(says(page)).toContainText('has lost its vote for good.');
  const other = await person(1, 'Nora');
  // Only who owns the Lobby may delete what all have written.
  await other.locator('.chip').click();
  await expect(other.locator('.machines')).toContainText('Mira can start over.');
  await expect(button(other, 'Start over')).toHaveCount(0);
  await button(page, 'Start over').click();
  await expect(says(page)).toContainText('for everybody here: all messages, rooms and names go. You stay Mira.');
  await button(page, 'Start over').click();
  await expect(page.locator('.panel')).toHaveCount(0);
  await expect(button(page, 'Your profile, Mira')).toBeVisible();
  await expect(title(page)).toHaveText('Lobby');
  await expect(texts(page)).toHaveCount(0);
  await expect(other.getByText('The demonstration was begun again, with an empty chat. Take your name anew.')).toBeVisible();
  await expect(other.getByRole('textbox', { name: 'Your name' })).toHaveValue('Nora');
  await expect(button(other, 'Start chatting')).toHaveClass(/main/);
  // The newest rules begin to hold while the page is open.
  await expect(button(page, 'Add a picture or a file')).toBeVisible();

  // The leader lies, in the chat that has begun again.
  await post(page, 'A new beginning.');
  await openStage(page);
  await button(page, 'The leader lies').click();
  await button(page, 'Let the leader lie').click();
  await ask(page);
  await expect(past(page)).toContainText(/Replica \d (gave out two versions of a line|told two stories)/);
  await expect(texts(page).last()).toHaveText('Does this still arrive?');
});

test('a scene is stepped through by keyboard, and a recorded trace is shown', async ({ person }) => {
  const page = await person(1, 'Jonas');
  await post(page, 'Hello.');
  await openStage(page);
  await button(page, 'One dies').click();
  await stepTo(page, /missed replica \d, so replica \d leads now\./);
  const region = page.getByRole('region', { name: 'What the replicas told each other' });
  // What lies above goes first.
  const machines = page.locator('.machines');
  await page.locator('.chip').click();
  await expect(machines).toBeVisible();
  await region.focus();
  await page.keyboard.press('Escape');
  await expect(machines).toHaveCount(0);
  await page.locator('.chip').click();
  await composer(page).click();
  await expect(machines).toHaveCount(0);
  await region.focus();
  await page.keyboard.press('ArrowLeft');
  await expect(says(page)).toContainText('The others miss it.');
  await page.keyboard.press('ArrowRight');
  await expect(says(page)).toContainText('leads now.');
  await page.keyboard.press('Space');
  await expect(button(page, 'Pause')).toBeVisible();
  await page.keyboard.press('Space');
  await expect(button(page, 'Play')).toBeVisible();
  const trace = readFileSync('src/stage/recordings/lies.txt', 'utf8').replaceAll('batches 0/0', 'batches 1/1');
  const data = await page.evaluateHandle((text) => {
    const transfer = new DataTransfer();
    transfer.items.add(new File([text], 'sim-36.trace'));
    return transfer;
  }, trace);
  await region.dispatchEvent('drop', { dataTransfer: data });
  await stepTo(page, 'Replica 2 told two stories.');
  await page.getByRole('button', { name: 'From 2: the line and something else' }).click();
  await expect(page.getByRole('dialog')).toContainText('Replica 2 breaks it: it signed both.');
  await page.keyboard.press('Escape');
  await region.focus();
  await page.keyboard.press('Escape');
  await expect(region).toHaveCount(0);
});

test('the proof of a line leads to the votes on that very line', async ({ person }) => {
  const page = await person(3, 'Tove');
  const see = async (text: string) => {
    await lines(page, text).hover();
    await lines(page, text).getByRole('button', { name: 'Info' }).click();
    await button(page, 'See it in slow motion').click();
  };
  await post(page, 'Shall we bring cake?');
  await post(page, 'And tea?');
  await see('Shall we bring cake?');
  await expect(page.locator('.claims')).toContainText('Shall we bring cake?');
  await page.reload();
  await see('Shall we bring cake?');
  await expect(says(page)).toContainText('The votes on this line were not heard here.');
  // On a phone the controls stay in sight, however much is said.
  await page.setViewportSize({ width: 390, height: 844 });
  for (const scene of ['They agree', 'One dies', 'One lies', 'The leader lies', 'Two lie']) {
    await button(page, scene).click();
    await page.getByRole('slider', { name: 'Moment' }).press('End');
    await expect(button(page, 'Next scene')).toBeInViewport({ ratio: 1 });
  }
});

test('machines that trust each other keep two histories after one lie', async ({ person }) => {
  const page = await person(0, 'Noor');
  await post(page, 'Hello.');
  await openStage(page);
  await button(page, 'Two lie').click();
  await page.getByRole('slider', { name: 'Moment' }).press('End');
  await button(page, 'Next scene').click();
  await stepTo(page, 'These three machines trust each other');
  await stepTo(page, 'One liar splits them.');
  await expect(page.locator('.rep')).toHaveCount(3);
  const kept = (id: number) => page.getByRole('group', { name: `Replica ${id} keeps` }).getByRole('listitem');
  const [one, other] = [await kept(1).allTextContents(), await kept(2).allTextContents()];
  expect(one.length).toBeGreaterThan(1);
  expect(one.slice(0, -1)).toEqual(other.slice(0, -1));
  expect(one.at(-1)).not.toBe(other.at(-1));
  await button(page, 'Next').click();
  await expect(says(page)).toContainText('enough when all machines are yours.');
  await page.setViewportSize({ width: 1366, height: 700 });
  const edge = async (place: Locator, side: 'top' | 'bottom') =>
    place.evaluate((element, side) => element.getBoundingClientRect()[side], side);
  expect(await edge(kept(2).last(), 'bottom')).toBeLessThanOrEqual(await edge(page.locator('.told'), 'top'));
  for (const width of [390, 1440]) {
    await page.setViewportSize({ width, height: 900 });
    expect(await complaints(page), `${width} pixels`).toEqual([]);
  }
  await button(page, 'See it outvoted').click();
  await stepTo(page, 'The leader lied, so replica');
});

test('with reduced motion nothing travels', async ({ person }) => {
  const page = await person(2, 'Sam');
  await post(page, 'Hello.');
  await openStage(page);
  const moving = () => page.evaluate(() => document.getAnimations().length);
  await button(page, 'One lies').click();
  await expect.poll(moving).toBeGreaterThan(0);
  await page.emulateMedia({ reducedMotion: 'reduce' });
  await button(page, 'One dies').click();
  await expect(button(page, 'Play')).toBeVisible();
  await stepTo(page, 'leads now.');
  await expect(page.locator('.fly')).not.toHaveCount(0);
  expect(await moving()).toBe(0);
});
