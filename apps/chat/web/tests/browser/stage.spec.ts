/**
 * The Stage, on real votes: a visitor watches, makes things go wrong, and begins again, all without
 * a terminal.
 */

import { expect, type Locator, type Page } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { look } from '../support/look.ts';
import { composer, copyBy, lines, post, texts, title } from '../support/page.ts';
import { test } from '../support/real.ts';
import { recording, SCENES } from '../support/traces.ts';

test.use({ reducedMotion: 'no-preference' });

/** A change of leader adds a block, about which a liar would lie before the test has written. */
const testWithSteadyLeader = test.extend({ viewTimeoutMs: 10_000 });

const DESK = { width: 1440, height: 900 };
const PHONE = { width: 390, height: 664 };

const stage = (page: Page) => page.getByRole('region', { name: 'What the machines tell each other' });
const says = (page: Page) => page.locator('.narrator .current');
const head = (page: Page) => page.locator('.frame-head');
const notice = (page: Page) => page.locator('.notice').first();
const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const scene = (page: Page, name: string) => page.getByRole('navigation', { name: 'Scenes' }).getByRole('button', { name });
const backToNow = (page: Page) => button(page, 'Back to live').first().click();

async function openStage(page: Page): Promise<void> {
  await page.locator('.chip').click();
  await button(page, 'See them vote').click();
  await expect(stage(page).locator('.ballots').first()).toBeVisible();
}

async function seeVotesOn(page: Page, text: string): Promise<void> {
  await lines(page, text).hover();
  await lines(page, text).getByRole('button', { name: 'Info' }).click();
  await button(page, 'See it in slow motion').last().click();
}

/** On a busy computer a leader may be replaced at any time, and the Stage then plays that. */
async function atNow(page: Page, act: () => Promise<unknown>): Promise<void> {
  await expect(async () => {
    if (await button(page, 'Back to live').first().isVisible()) {
      await backToNow(page);
    }
    await act();
  }).toPass();
}
const SOON = { timeout: 3_000 };
const press = (page: Page, name: string | RegExp) => atNow(page, () => button(page, name).click(SOON));
const expectNow = (page: Page, words: string | RegExp) => atNow(page, () => expect(notice(page)).toContainText(words, SOON));
async function choose(page: Page, machine: Locator, name: string): Promise<void> {
  if (!(await page.getByRole('menu').isVisible())) {
    await machine.click(SOON);
  }
  await page.getByRole('menuitem', { name }).click(SOON);
}
/** Orders a lie once, and waits until it is in force. All machines must be online for that. */
async function beginLie(page: Page, order: () => Promise<unknown>): Promise<void> {
  await atNow(page, async () => {
    await expect(page.getByText('Break it yourself:')).toBeVisible(SOON);
    await order();
  });
  await atNow(page, () => expect(page.locator('.try')).toContainText(/told.* to lie/, SOON));
}
/** A lie plays by itself, unless a change of leaders is playing. It is then offered. */
const inNews = (page: Page, act: () => Promise<unknown>) =>
  expect(async () => {
    try {
      await act();
    } catch (error) {
      if (await button(page, 'New replay').isVisible()) {
        await button(page, 'New replay').click(SOON);
      }
      throw error;
    }
  }).toPass({ timeout: 60_000 });

async function expectAccessible(page: Page): Promise<void> {
  // Colours are judged once nothing fades in.
  await page.emulateMedia({ reducedMotion: 'reduce' });
  expect(await complaints(page)).toEqual([]);
}

/** Runs in the page. Returns the Stage's words that reach beyond their frame, box or button. */
function cutWords(): string[] {
  const walker = document.createTreeWalker(document.querySelector('.frame') ?? document.body, NodeFilter.SHOW_TEXT);
  const cut: string[] = [];
  for (let node = walker.nextNode(); node !== null; node = walker.nextNode()) {
    const range = new Range();
    range.selectNodeContents(node);
    const { right } = range.getBoundingClientRect();
    const isBeyond = (box: string) => right > (node.parentElement?.closest(box)?.getBoundingClientRect().right ?? Infinity);
    if (node.parentElement?.closest('.sr, .cut, .flight') === null && ['.frame', '.machine', '.btn'].some(isBeyond)) {
      cut.push(node.textContent ?? '');
    }
  }
  return cut;
}

async function expectWholeWords(page: Page): Promise<void> {
  await page.setViewportSize({ ...PHONE, width: 320 });
  expect(await page.evaluate(cutWords), 'at 320 pixels').toEqual([]);
  await page.setViewportSize(PHONE);
}

/** Checks which machines are drawn inside each group, and inside the overlap. */
async function expectOverlap(page: Page): Promise<void> {
  const inside = await page.locator('.groups > p').evaluateAll((areas) =>
    areas.map((area) => {
      const { left, right, top, bottom } = area.getBoundingClientRect();
      const isInside = (box: DOMRect) => box.left > left && box.right < right && box.top > top && box.bottom < bottom;
      const machines = [...document.querySelectorAll('.groups i')].filter((one) => isInside(one.getBoundingClientRect()));
      return machines.map((one) => one.textContent.slice(-1)).join('');
    }),
  );
  expect(inside).toEqual(['302', '021', '02']);
}

test('a message is replayed in a frame, and a leader’s failure plays although nobody writes', async ({ person }) => {
  const page = await person(1, 'Tove');
  const other = await person(2, 'Jonas');
  await post(page, 'Who has the rope?');
  await post(page, 'And tea?');
  await seeVotesOn(page, 'Who has the rope?');
  await expect(head(page)).toContainText(/^Replay\s*your message at/);
  await expect(page.locator('.subject')).toContainText('Who has the rope?');
  await button(page, /^Step 3/).click();
  await expect(says(page)).toContainText('your message is committed.');
  await expectAccessible(page);
  await openStage(page);
  await expect(page.locator('.subject')).toContainText('And tea?');
  await page.reload();
  await seeVotesOn(page, 'Who has the rope?');
  await expect(notice(page)).toContainText('The votes on this message were not recorded.');

  await press(page, 'Stop the leader');
  await expect(head(page)).toContainText('Just now');
  // It goes on by itself.
  await expect(says(page)).toContainText(/Machine\s\d becomes the leader\./);
  await expect(page.locator('.now-line')).toContainText(/Machine \d is offline/);
  await expect(other.locator('.slot')).toContainText(/Machine \d (stopped responding|got nothing committed in time)\./);
  await button(other, 'Watch the replay').click();
  await expect(head(other)).toContainText('Replay');
  await expectNow(page, /Machine\s\d is the new leader\./);
  await atNow(page, async () => {
    await expect(page.locator('.frame')).toHaveCount(0, SOON);
    await expect(page.locator('.machine.away')).toContainText('offline', SOON);
  });
  await expect(button(page, 'Make one lie')).toHaveCount(0);
  await expectAccessible(page);

  // A second one is refused.
  await atNow(page, async () => {
    await choose(page, page.locator('.machine:not(.away)').last(), 'fall silent');
    await expect(notice(page)).toContainText('Four machines can tolerate only one', { timeout: 15_000 });
  });
  await press(page, /^Start machine \d again/);
  await expectNow(page, 'is back, and has caught up.');
});

testWithSteadyLeader('lies are shown as they happen, and everybody can keep the chat from starting over', async ({ person }) => {
  const page = await person(0, 'Mira');
  await post(page, 'Hello.');
  await button(page, 'Watch the replay').click();
  await expect(head(page)).toContainText('Replay');
  await atNow(page, async () => {
    // On a busy computer a machine may have been offline. That notice stays until the Stage closes.
    if (await notice(page).filter({ hasText: 'is back' }).isVisible()) {
      await button(page, 'Close the Stage').click();
      await openStage(page);
    }
    await expect(notice(page)).toContainText('All four machines have the same message.', SOON);
  });

  await beginLie(page, () => choose(page, button(page, /^Machine 3/), 'make up answers'));
  await post(page, 'Is that so?');
  await inNews(page, () => expect(says(page)).toContainText(/Machine\s3 made up an answer\./, SOON));
  await expectNow(page, 'made up an answer, and was outvoted.');
  await atNow(page, () => expect(page.locator('.machine.lies')).toContainText('Machine 3', SOON));
  await press(page, 'Make it honest again');
  await atNow(page, () => expect(page.getByText('Break it yourself:')).toBeVisible(SOON));

  await beginLie(page, () => button(page, 'Make one lie').click(SOON));
  await expectNow(page, 'will lie from now on.');
  await atNow(page, () => expect(page.locator('.machine.lies')).toContainText('was told to lie', SOON));
  await press(page, 'Send “Does this still arrive?”');
  await inNews(page, async () => {
    await expect(head(page)).toContainText('Just now', SOON);
    await button(page, /^Step 2/).click(SOON);
    await button(page, 'See both signatures').click(SOON);
  });
  await expect(page.getByRole('dialog').getByRole('listitem')).toHaveText([
    /To \d.*“Does this still arrive\?”/,
    /To \d.*(an invented message|another version of it)/,
  ]);
  await page.keyboard.press('Escape');
  await expect(head(page)).toBeVisible();
  await expectNow(page, 'signed two conflicting votes, and was outvoted.');

  const other = await person(1, 'Nora');
  // Only who owns the Lobby may delete what all have written.
  await other.locator('.chip').click();
  await expect(other.locator('.machines')).toContainText('Mira can do that.');
  await expect(button(other, 'Start over')).toHaveCount(0);
  await other.keyboard.press('Escape');
  // The test takes the time that it needs, and then does not wait.
  const waits = [60, 1];
  await page.route('**/api/v1/start-over', (route) => {
    const order = route.request().postDataJSON() as { wait_s: number };
    expect(order.wait_s).toBe(20);
    return route.continue({ postData: { ...order, wait_s: waits.shift() } });
  });
  await page.locator('.chip').click();
  await button(page, 'Start over').click();
  await page.keyboard.press('Escape');
  await expect(other.locator('.slot')).toContainText(/Mira resets the demo\sin \d+ s\. All messages and rooms will be deleted/);
  await other.setViewportSize(PHONE);
  await expectAccessible(other);
  await button(other, 'Keep them').click();
  await expect(page.locator('.slot')).not.toContainText('resets the demo');
  await post(page, 'Still here.');

  await page.locator('.chip').click();
  await button(page, 'Start over').click();
  await expect(page.locator('.panel')).toHaveCount(0);
  await expect(button(page, 'Your profile, Mira')).toBeVisible();
  await expect(title(page)).toHaveText('Lobby');
  await expect(texts(page)).toHaveCount(0);
  await expect(other.getByRole('textbox', { name: 'Your name' })).toHaveValue('Nora');
});

test('on a phone the tour fits its sheet, and leads through the game to the final panels', async ({ person, demo }) => {
  const page = await person(3, 'Sam');
  // The Stage opens with a replay only if it has recorded all the votes on a message.
  const streams = [0, 1, 2, 3].map((id) => page.waitForResponse(`${demo.url(id)}/api/v1/heard`));
  await Promise.all([...streams, page.reload()]);
  await post(page, 'Show me the votes.');
  await seeVotesOn(page, 'Show me the votes.');
  await expect(head(page)).toContainText('Replay');
  await button(page, 'Close the Stage').click();
  await page.setViewportSize(PHONE);
  await page.emulateMedia({ colorScheme: 'dark', reducedMotion: 'reduce' });
  await openStage(page);
  await expect(page.locator('.controls .btn')).toBeInViewport({ ratio: 1 });
  await look(page, 'stage-replay');
  await button(page, 'Guided tour').click();
  await expect(page.locator('.now-line')).toHaveCount(0);
  const clipped = (all: Element[]) => all.filter((one) => one.scrollWidth > one.clientWidth).map((one) => one.textContent);
  const onward = page.locator('.controls .btn');
  const expectFit = async () => expect(await stage(page).evaluate((all) => all.scrollHeight - all.clientHeight)).toBe(0);
  for (const { name, film } of SCENES) {
    await expect(head(page)).toContainText(name);
    const top = (await onward.boundingBox())?.y;
    for (const step of film?.steps ?? []) {
      await expect(says(page)).toContainText(step.what);
      await expectFit();
      expect(await page.locator('.arena .ballot').evaluateAll(clipped), step.what).toEqual([]);
      expect((await onward.boundingBox())?.y, step.what).toBe(top);
      if (step.overlap?.isMarked) {
        await expectOverlap(page);
      }
      if ((step.more === 'order' && name === 'The leader lies') || step.overlap?.isMarked) {
        await expectAccessible(page);
        await expectWholeWords(page);
      }
      await onward.click();
    }
    if (film === null) {
      await button(page, 'You send machine 3 pizza. Press to change').click();
      await expect(says(page)).toContainText('is one vote short.');
      await expect(button(page, 'You send machine 3 sushi. Press to change')).toBeFocused();
      await expectFit();
      await expectWholeWords(page);
      await button(page, 'Add a second liar').click();
      await button(page, 'You send machine 2 pizza. Press to change').click();
      await button(page, 'Let them compare').click();
      await expect(says(page)).toContainText('When they compare votes, it is too late.');
      await expect(page.locator('.verdict.split')).toHaveCount(2);
      await expectFit();
      await expectAccessible(page);
      await button(page, 'Next scene').click();
    }
  }
  await page.context().grantPermissions(['clipboard-read', 'clipboard-write']);
  await page.getByText('Build on it').click();
  await copyBy(button(page, 'Copy the whole program'));
  expect(await page.evaluate(() => navigator.clipboard.readText())).toContain('Cluster::start(4, || Notes.into_application())');
  const opened = page.waitForEvent('popup');
  await page.getByRole('link', { name: 'Read the tutorial' }).click();
  const manual = await opened;
  await expect(manual.getByRole('heading', { level: 1 })).toHaveText('Build a messaging app');
  await manual.close();
  await page.getByText('See what it costs').click();
  await expect(page.locator('.door[open]')).toHaveText(/^See what it costs.*etcd, 3 replicas, crashes only\s*\d/);
  await expectAccessible(page);
});

test('keys lead through a scene, votes fly unless motion is reduced, and a dropped trace plays', async ({ person }) => {
  const page = await person(2, 'Noor');
  await page.setViewportSize(DESK);
  await openStage(page);
  await atNow(page, () => scene(page, 'A machine lies').click(SOON));
  await expect(button(page, 'Play')).toBeVisible();
  // What lies above goes first, and what is typed is no command.
  await page.locator('.chip').click();
  await stage(page).focus();
  await page.keyboard.press('Escape');
  await expect(page.locator('.machines')).toHaveCount(0);
  await composer(page).press('ArrowRight');
  await expect(says(page)).toContainText('casts two different votes');
  await stage(page).focus();
  await page.keyboard.press('Space');
  await expect(button(page, 'Pause')).toBeVisible();
  await page.keyboard.press('Space');
  await button(page, /^Step 1/).press('Enter');
  await page.keyboard.press('ArrowRight');
  await expect(page.locator('.panel > [role="status"]')).toContainText('Its signatures prove the lie.');
  const flight = () =>
    page
      .locator('.flight')
      .first()
      .evaluate((vote) => getComputedStyle(vote).animationName);
  expect(await flight()).toBe('fly');
  await expectAccessible(page);
  expect(await flight()).toBe('none');
  await expect(page.getByRole('group', { name: 'Machine 0, leader' })).toContainText('Machine 2: two conflicting votes');
  await button(page, 'See both signatures').click();
  await expect(page.getByRole('dialog').getByRole('listitem')).toHaveText([/pizza\s*To 0, 1 and 3/, /sushi\s*To 0\s/]);
  await page.keyboard.press('Escape');
  await expect(button(page, 'See both signatures')).toBeFocused();

  const dataTransfer = await page.evaluateHandle((text) => {
    const transfer = new DataTransfer();
    transfer.items.add(new File([text], 'sim-133.trace'));
    return transfer;
  }, recording('leader'));
  await stage(page).dispatchEvent('drop', { dataTransfer });
  await expect(head(page)).toContainText('sim-133.trace');
  await page.keyboard.press('Escape');
  await expect(stage(page)).toBeFocused();
  await expect(page.locator('main')).not.toContainText('sim-133');
  await expect(button(page, '1. Machine 0 signed two conflicting votes.')).toBeVisible();
  await page.keyboard.press('Escape');
  await expect(stage(page)).toHaveCount(0);
});
