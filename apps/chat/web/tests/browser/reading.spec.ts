/** Reading and writing in several rooms: what is new, what was begun, and where the page stands. */

import { expect, type Page } from '@playwright/test';
import { toHex } from 'outvote-client/encoding';
import { encodeContent } from '../../src/lib/chat/content.ts';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways, type Shown } from '../support/gateway.ts';
import { composer, createRoom, lines, openPage, openRoom, post, search, texts, title, write } from '../support/page.ts';
import { test } from '../support/test.ts';

let gateways: Gateways;

test.beforeEach(async ({ page }) => {
  gateways = new Gateways(makeCluster('reading'));
  await gateways.start();
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await openRoom(page, 'lobby');
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

/** Creates a second room, and returns to the lobby. */
async function addAttic(page: Page): Promise<void> {
  await createRoom(page, 'attic');
  await openRoom(page, 'lobby');
}

/** Many lines, which nobody has to type. */
async function fill(room: string, count: number): Promise<void> {
  for (let at = 0; at < count; at += 1) {
    await gateways.say(room, `line ${at}`);
  }
}

/** Many messages at once stop the list at the first unread one, so this moves on to the last. */
async function fillAndRead(page: Page, count: number): Promise<void> {
  await fill('lobby', count);
  await expect(row(page, 'Lobby')).toContainText(`line ${count - 1}`);
  await page.locator('.log').press('End');
  await expect(lines(page, `line ${count - 1}`)).toBeInViewport();
  await expect(page).toHaveTitle('Outvote');
}

const row = (page: Page, room: string) => page.locator('.room-row', { hasText: room });
/** They come while the page is closed: an open one would read them. */
async function findOnReturn(page: Page, messages: readonly Shown[]): Promise<void> {
  await page.goto('about:blank');
  gateways.chat.messages.push(...messages);
  await page.goto(`${gateways.url(0)}/#lobby`);
}

/** The page hears of it with the next frame. */
const scrollTo = (page: Page, top: number) =>
  page.locator('.log').evaluate((log, to) => {
    log.scrollTo({ top: to });
    return new Promise(requestAnimationFrame);
  }, top);
const left = (page: Page) => page.locator('.log').evaluate((log) => log.scrollHeight - log.scrollTop - log.clientHeight);

test('unread messages in another room are counted until they are seen, and Back opens the previous room', async ({ page }) => {
  await addAttic(page);
  const grace = await gateways.addUser('grace');
  await grace('attic', 'one');
  await grace('attic', 'two');
  await expect(row(page, 'attic')).toContainText('2 unread');
  await expect(row(page, 'attic')).toContainText('grace: two');
  await expect(page.locator('.room-row').first()).toContainText('attic');
  await expect(page).toHaveTitle('(2) Outvote');
  await row(page, 'attic').click();
  await expect(page.locator('.new')).toHaveCount(1);
  await expect(texts(page)).toHaveText(['one', 'two']);
  await expect(row(page, 'attic')).not.toContainText('unread');
  await expect(page).toHaveTitle('Outvote');
  await page.goBack();
  await expect(title(page)).toHaveText('Lobby');
  await page.reload();
  await expect(title(page)).toHaveText('Lobby');
  await expect(row(page, 'attic')).not.toContainText('unread');
});

test('a message read in one tab is not unread in another', async ({ page }) => {
  await addAttic(page);
  const grace = await gateways.addUser('grace');
  await grace('attic', 'one');
  await expect(row(page, 'attic')).toContainText('1 unread');
  const tab = await page.context().newPage();
  await openPage(tab, `${gateways.url(0)}/#attic`);
  await expect(texts(tab)).toHaveText('one');
  await expect(row(page, 'attic')).not.toContainText('unread');
});

// A replica that fetched a state executes none of the blocks before it, and its stream tells of
// none.
test('messages that the stream skips are loaded once the replica reports a later block', async ({ page }) => {
  await expect(page.locator('.log')).toContainText('Nobody has written here yet.');
  gateways.lies.forEach((lie) => {
    lie.isSilent = true;
  });
  await gateways.say('lobby', 'skipped');
  gateways.report();
  await expect(texts(page)).toHaveText('skipped');
});

test('a hundred thousand messages load by scrolling, and only the visible ones are in the document', async ({ page }) => {
  const count = 100_000;
  const messages = Array.from({ length: count }, (_, index): Shown => {
    return {
      index,
      sequence: index + 1,
      room: 'lobby',
      author: 'grace',
      key: 'ab'.repeat(32),
      text: `line ${index}`,
      receipt: '',
    };
  });
  await findOnReturn(page, messages);
  await expect(page.getByRole('button', { name: 'Go to first unread' })).toBeVisible();
  await expect(lines(page, `line ${count - 1}`)).toBeVisible();
  let top = count;
  const seen = async () => Number((await texts(page).first().textContent())?.slice('line '.length));
  for (let round = 0; round < 60 && top >= count - 2_000; round += 1) {
    // A page that comes in the same frame puts the list back where it was.
    await expect.poll(() => scrollTo(page, 0).then(seen)).toBeLessThan(top);
    top = await seen();
    expect(await page.locator('.log li').count()).toBeLessThan(250);
  }
  expect(top).toBeLessThan(count - 2_000);
  // What was read stays where it is while more comes above.
  const line = page.locator(`li[data-index="${top + 10}"]`);
  await line.scrollIntoViewIfNeeded();
  const before = (await line.boundingBox())?.y ?? 0;
  await expect.poll(async () => Math.abs(((await line.boundingBox())?.y ?? 0) - before)).toBeLessThan(2);
});

test('a room that stays open for weeks keeps the newest messages, and loads older ones on demand', async ({ page }) => {
  await fillAndRead(page, 150);
  await page.reload();
  await expect(lines(page, 'line 149')).toBeVisible();
  await expect(composer(page)).toBeFocused();
  await page.locator('.log').focus();
  await expect(async () => {
    await page.keyboard.press('Home');
    await expect(lines(page).first()).toContainText('line 0', { timeout: 200 });
  }).toPass();
});

test('messages load despite many edits and reactions, before and while the web app is open', async ({ page }) => {
  const said = 300;
  const done = 600;
  const react = toHex(encodeContent({ kind: 'reaction', index: said - 1, symbol: '👍', isOn: true }));
  const entry = (index: number): Shown => {
    const content = index < said ? {} : { content: react };
    return {
      index,
      sequence: index + 1,
      room: 'lobby',
      author: 'grace',
      key: index.toString(16).padStart(64, '0'),
      text: `line ${index}`,
      receipt: '',
      ...content,
    };
  };
  await findOnReturn(
    page,
    Array.from({ length: said + done }, (_, index) => entry(index)),
  );
  await expect(lines(page).first()).toContainText('line 0');
  await page.getByRole('button', { name: /\d+ new/ }).click();
  const latest = lines(page, `line ${said - 1}`);
  await expect(latest).toContainText(`${done}`);
  await expect(lines(page, `line ${said - 10}`)).toBeVisible();
  for (let index = said + done; index < 3_000; index += 1) {
    const next = entry(index);
    gateways.chat.messages.push(next);
    gateways.tell(next);
  }
  await expect(latest).toContainText(`${3_000 - said}`);
  await gateways.say('lobby', 'and so on');
  await expect(lines(page, 'and so on')).toBeInViewport();
  await expect(latest).toBeInViewport();
});

test('a room whose name looks like a relative path opens', async ({ page }) => {
  for (const name of ['.', '..']) {
    await createRoom(page, name);
    await post(page, `in ${name}`);
    await page.reload();
    await expect(texts(page)).toHaveText(`in ${name}`);
  }
});

test('a draft stays in its room, also after a reload', async ({ page }) => {
  await addAttic(page);
  await composer(page).fill('half a thought');
  await openRoom(page, 'attic');
  await expect(composer(page)).toHaveValue('');
  await expect(row(page, 'Lobby')).toContainText('Draft: half a thought');
  await openRoom(page, 'lobby');
  await expect(composer(page)).toHaveValue('half a thought');
  await page.reload();
  await expect(composer(page)).toHaveValue('half a thought');
  await composer(page).press('Enter');
  await expect(texts(page)).toHaveText('half a thought');
  await page.reload();
  await expect(composer(page)).toHaveValue('');
});

test('the Enter that ends a composition sends nothing', async ({ page }) => {
  await composer(page).fill('日本');
  // As Safari tells of it.
  await composer(page).dispatchEvent('keydown', { key: 'Enter', keyCode: 229 });
  await expect(composer(page)).toHaveValue('日本');
  await composer(page).press('Enter');
  await expect(texts(page)).toHaveText('日本');
});

test('a user who has scrolled up is told of new messages, and sees their own', async ({ page }) => {
  const grace = await gateways.addUser('grace');
  await fillAndRead(page, 60);
  await scrollTo(page, 100);
  await expect.poll(() => left(page)).toBeGreaterThan(100);
  const place = await lines(page).first().boundingBox();
  await grace('lobby', 'listen');
  await expect(page.getByRole('button', { name: '1 new' })).toBeVisible();
  expect(await lines(page).first().boundingBox()).toEqual(place);
  await page.getByRole('button', { name: '1 new' }).click();
  await expect(lines(page, 'listen')).toBeInViewport();
  await expect(page.locator('.jump')).toHaveCount(0);
  await scrollTo(page, 100);
  await post(page, 'I do');
  await expect(lines(page, 'I do')).toBeInViewport();
});

test('a room with many new messages opens at the first of them', async ({ page }) => {
  await addAttic(page);
  await fill('attic', 80);
  await expect(row(page, 'attic')).toContainText('unread');
  await row(page, 'attic').click();
  await expect(page.locator('.new')).toBeInViewport();
  await expect(lines(page, 'line 0')).toBeInViewport();
  await expect(page.getByRole('button', { name: /\d+ new/ })).toBeVisible();
  await page.getByRole('button', { name: /\d+ new/ }).click();
  await expect(lines(page, 'line 79')).toBeInViewport();
  await expect(row(page, 'attic')).not.toContainText('unread');
});

test('a long message shows its beginning first, and its links lead out of the page', async ({ page }) => {
  await post(page, `https://example.org/a.\n${'more\n'.repeat(30)}end`);
  const text = lines(page).first();
  await expect(text).not.toContainText('end');
  await page.getByRole('button', { name: 'Show all' }).click();
  await expect(text).toContainText('end');
  const link = text.getByRole('link');
  await expect(link).toHaveAttribute('href', 'https://example.org/a');
  await expect(link).toHaveAttribute('rel', 'noopener noreferrer nofollow');
});

test('a phone shows the room list or the room with a way back, and Enter inserts a line break', async ({ page }) => {
  await addAttic(page);
  await page.addInitScript(() => {
    const ask = window.matchMedia.bind(window);
    window.matchMedia = (query) => ask(query === '(pointer: coarse)' ? 'all' : query);
  });
  await page.setViewportSize({ width: 360, height: 740 });
  await page.goto('about:blank');
  await page.goto(gateways.url(0));
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Outvote');
  await expect(page.locator('.log')).toBeHidden();
  // The room behind the list has a field of full height, too.
  await page.locator('.room-row').first().click();
  await expect(composer(page)).toHaveCSS('height', '40px');
  await page.getByRole('button', { name: 'Back to the rooms' }).click();
  await row(page, 'attic').click();
  await expect(title(page)).toHaveText('attic');
  await expect(row(page, 'attic')).toBeHidden();
  await write(page, 'one');
  await page.keyboard.type('two');
  await expect(composer(page)).toHaveValue('one\ntwo');
  await page.getByRole('button', { name: 'Send' }).click();
  await expect(texts(page)).toHaveText('one\ntwo');
  // The keys on the screen stay.
  await expect(composer(page)).toBeFocused();
  // A finger that rests on a message asks for more, and presses nothing there when it is lifted.
  const devtools = await page.context().newCDPSession(page);
  const touch = (type: 'touchStart' | 'touchEnd', touchPoints: { x: number; y: number }[]) =>
    devtools.send('Input.dispatchTouchEvent', { type, touchPoints });
  const { x = 0, y = 0 } = (await texts(page).boundingBox()) ?? {};
  await touch('touchStart', [{ x: x + 5, y: y + 5 }]);
  await expect(page.getByRole('dialog')).toBeVisible();
  await touch('touchEnd', []);
  await page.getByRole('dialog').getByRole('button', { name: 'Info' }).click();
  await expect(page.getByRole('dialog')).toContainText('machines signed');
  await page.keyboard.press('Escape');
  await title(page).click();
  await expect(page.getByRole('heading', { level: 1 })).toHaveText('Details');
  // Back takes away what lies over the details, too.
  await page.getByRole('button', { name: 'Leave the room' }).click();
  await expect(page.getByRole('dialog')).toBeVisible();
  await page.goBack();
  await expect(page.getByRole('dialog')).toHaveCount(0);
  await expect(title(page)).toBeVisible();
  // A name too long for the empty field does not make it higher.
  await composer(page).evaluate((field) => field.setAttribute('placeholder', 'Message Tuesday Bouldering Crew and Friends'));
  await composer(page).fill('a');
  await composer(page).fill('');
  await expect(composer(page)).toHaveCSS('height', '40px');
  const back = page.getByRole('button', { name: 'Back to the rooms' });
  await expect(back).toHaveText('');
  await gateways.say('lobby', 'news');
  await expect(back).toHaveText('1');
  await back.click();
  await expect(row(page, 'attic')).toContainText('You: one two');
  await expect(page.locator('.log')).toBeHidden();
});

test('in a small window the newest message stays in sight', async ({ page }) => {
  for (const name of ['a', 'b', 'c', 'last']) {
    await post(page, `${name} ${'and so on '.repeat(60)}`);
  }
  for (const [width, height] of [
    [900, 900],
    [1280, 300],
    [360, 740],
  ] as const) {
    await page.setViewportSize({ width, height });
    await expect.poll(() => left(page)).toBeLessThan(2);
  }
});

test('the search finds rooms, people and loaded messages, and jumps to a result', async ({ page }) => {
  await addAttic(page);
  await fill('attic', 120);
  await expect(row(page, 'attic')).toContainText('99+ unread');
  await openRoom(page, 'attic');
  await expect(page.locator('.new')).toBeInViewport();
  await expect(composer(page)).toBeFocused();
  await page.locator('.log').focus();
  await page.keyboard.press('End');
  await openRoom(page, 'lobby');
  await search(page, 'line 4');
  await expect(page.getByRole('option').first()).toContainText('line 49');
  await page.keyboard.press('ArrowDown');
  await page.keyboard.press('Enter');
  await expect(title(page)).toHaveText('attic');
  await expect(page.locator('li[data-index="48"]')).toBeFocused();
  await search(page, 'nothing like this');
  await expect(page.getByRole('dialog')).toContainText('No messages found.');
  // One that is opened before the browser has told that the last was closed stays open.
  await page.locator('dialog').evaluate(async (dialog: HTMLDialogElement) => {
    const told = new Promise((resolve) => dialog.addEventListener('close', resolve));
    dialog.close();
    document.body.dispatchEvent(new KeyboardEvent('keydown', { key: 'k', ctrlKey: true, bubbles: true }));
    await told;
  });
  await expect(page.getByRole('dialog').getByRole('combobox')).toHaveValue('');
  await page.keyboard.press('Escape');
  await expect(page.getByRole('dialog')).toBeHidden();
  // At the next visit, too, without the room being opened.
  await page.goto('about:blank');
  await page.goto(`${gateways.url(0)}/#lobby`);
  await expect(title(page)).toHaveText('Lobby');
  await search(page, 'line 48');
  await page.getByRole('option', { name: 'line 48 Somebody in attic' }).click();
  await expect(page.locator('li.found[data-index="48"]')).toBeFocused();
});
