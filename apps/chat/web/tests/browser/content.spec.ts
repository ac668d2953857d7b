/**
 * What people do beside writing: answers, reactions, other texts, deletion and pictures.
 */

import { expect, type Page } from '@playwright/test';
import { toHex } from 'outvote-client/encoding';
import { encodeContent } from '../../src/lib/chat/content.ts';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages, newPage } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { act, composer, createRoom, lines, openPage, post, search, texts, title, waiting, write } from '../support/page.ts';
import { test as base } from '../support/test.ts';

let gateways: Gateways;

const test = base.extend<{ other: Page }>({
  other: async ({ browser }, use) => {
    const page = await newPage(browser);
    await openPage(page, gateways.url(1));
    await gateways.register(page, 'grace');
    await use(page);
  },
});

test.beforeEach(async ({ page }) => {
  gateways = new Gateways(makeCluster('content'));
  // What was written long ago stays as it is.
  gateways.clockUs = BigInt(Date.now()) * 1_000n;
  await gateways.start();
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

test('a message keeps its buttons when a new message moves it away from a resting mouse', async ({ page, other }) => {
  await post(page, 'first');
  await post(other, 'second');
  const first = lines(other, 'first');
  await first.locator('.words').hover();
  await expect(first.getByRole('toolbar')).toBeVisible();
  await post(page, 'third\nwith a second line');
  await expect(lines(other, 'third')).toBeVisible();
  // The browser updates the hovered element some time after the layout has changed.
  await expect(other.locator('li[data-index]:hover')).not.toContainText('first');
  await expect(first.getByRole('toolbar')).toBeVisible();
  const third = lines(other, 'third');
  await third.locator('.words').hover({ position: { x: 5, y: 5 } });
  await expect(third.getByRole('toolbar')).toBeVisible();

  // A small movement within the same row does not undo a choice made with the keyboard.
  await third.focus();
  await other.keyboard.press('ArrowUp');
  await third.locator('.words').hover({ position: { x: 6, y: 5 } });
  await other.keyboard.press('Enter');
  await expect(other.getByRole('dialog')).toContainText('second');
});

test('all users see a reply’s quote and a reaction’s count', async ({ page, other }) => {
  await post(page, 'who is in?');
  await lines(other, 'who is in?').locator('.words').hover();
  await other.getByRole('button', { name: 'Thumbs up' }).click();
  await expect(page.getByRole('button', { name: 'Thumbs up, 1' })).toBeVisible();
  await page.getByRole('button', { name: 'Thumbs up, 1' }).click();
  await expect(other.getByRole('button', { name: 'Thumbs up, 2, one is yours' })).toBeVisible();
  await act(other, 'who is in?', 'Reply');
  await expect(composer(other)).toBeFocused();
  // What takes the quote away stands above what sends it.
  const right = (name: string) =>
    other.getByRole('button', { name, exact: true }).evaluate((button) => button.getBoundingClientRect().right);
  expect((await right('Send')) - (await right('Cancel reply'))).toBeLessThan(10);
  await other.keyboard.type('me');
  await other.keyboard.press('Enter');
  const quote = lines(page, 'me').locator('.quote');
  await expect(quote).toHaveText('ada who is in?');
  // It follows what it quotes, and ends where the window does.
  await act(page, 'who is in?', 'Edit');
  await composer(page).fill('who is coming along '.repeat(7));
  await composer(page).press('Enter');
  await expect(quote).toContainText('ada who is coming');
  await page.setViewportSize({ width: 360, height: 740 });
  expect(await page.locator('.log').evaluate((log) => log.scrollWidth - log.clientWidth)).toBe(0);
  await page.setViewportSize({ width: 1280, height: 720 });
  await act(page, 'who is coming', 'Delete');
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await expect(quote).toHaveText('A deleted message');
});

test('an edited message shows only its new text, and a deleted message is gone', async ({ page, other }) => {
  await post(page, 'at sevn');
  await act(page, 'at sevn', 'Edit');
  await composer(page).press('Enter');
  await expect(composer(page)).toHaveValue('');
  await act(page, 'at sevn', 'Edit');
  await composer(page).fill('at seven');
  await composer(page).press('Enter');
  await expect(lines(other, 'at seven')).toContainText('edited');
  expect(gateways.messages, 'an unchanged text is no edit').toHaveLength(2);
  await expect(other.locator('body')).not.toContainText('at sevn');
  // So it stands in the list of rooms, also at the next visit.
  const row = other.locator('.room-row');
  await expect(row).toContainText('ada: at seven');
  await other.reload();
  await expect(row).toContainText('ada: at seven');
  await act(page, 'at seven', 'Delete');
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  await expect(lines(page)).toContainText(['You deleted this']);
  await expect(lines(other)).toContainText(['Deleted by ada']);
  await other.reload();
  await expect(lines(other)).toContainText(['Deleted by ada']);
  await expect(texts(other)).toHaveCount(0);
});

test('a deleted message leaves the room list and the search, also if the web app was closed', async ({ page, other }) => {
  const expectFound = async (found: number) => {
    await search(other, 'gate');
    await expect(other.getByRole('option')).toHaveCount(found);
  };
  const remove = async (text: string) => {
    await act(page, text, 'Delete');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await expect(lines(page, text)).toHaveCount(0);
  };
  await post(page, 'the gate opens with walnut');
  await post(page, 'the gate opens with sesame');
  await expectFound(2);
  await remove('sesame');
  await expect(other.getByRole('option')).toHaveText([/walnut/]);
  await expect(other.locator('.room-row')).not.toContainText('sesame');
  await other.goto('about:blank');
  await remove('walnut');
  await other.goto(`${gateways.url(1)}/#elsewhere`);
  await expect(other.locator('.room-row', { hasText: 'Lobby' })).toBeVisible();
  await expectFound(0);
  await expect(other.getByRole('dialog')).toContainText('No messages found.');
  await expect(other.locator('body')).not.toContainText('walnut');
});

test('a mention that an edit adds notifies the user, also in capitals', async ({ page }) => {
  const grace = await gateways.addUser('grace');
  await post(page, 'can you come?');
  await act(page, 'can you come?', 'Edit');
  await composer(page).fill('can you come, @GRACE?');
  await expect(lines(page, 'can you come')).toBeVisible();
  await page.reload();
  await expect(page.locator('.tray')).toContainText('Edit your message.');
  await grace('lobby', 'who, me?');
  await expect(lines(page, 'who, me?')).toBeVisible();
  await composer(page).press('Enter');
  await expect(lines(page, 'can you come').locator('.at')).toHaveText('@GRACE');
  expect(gateways.chat.messages.at(-1)?.notify).toHaveLength(1);
});

test('searches and drafts find a user who never wrote, without sending the typed text', async ({ page }) => {
  await gateways.addUser('grace');
  const sent: string[] = [];
  page.on('request', (request) => sent.push(request.url() + (request.postData() ?? '')));
  await composer(page).fill('@secret');
  await search(page, 'secret plan');
  await page.getByRole('dialog').getByRole('combobox').fill('gra');
  await expect(page.getByRole('option', { name: /grace.*Write a message/ })).toBeVisible();
  expect(sent.filter((request) => request.includes(Buffer.from('ecret').toString('hex')))).toEqual([]);
});

test('typing @ suggests a name, and the mentioned user is notified', async ({ page, other }) => {
  await post(other, 'hello');
  await expect(lines(page, 'hello')).toBeVisible();
  await composer(page).pressSequentially('ask @gr');
  await expect(page.getByRole('option', { name: 'grace' })).toBeVisible();
  await page.keyboard.press('Enter');
  await expect(composer(page)).toHaveValue('ask @grace ');
  await createRoom(other, 'attic');
  await page.keyboard.press('Enter');
  await expect(other.locator('.room-row', { hasText: 'Lobby' })).toContainText('You are mentioned');
  await expect(lines(page, 'ask').locator('.at')).toHaveText('@grace');
});

test('a picture is seen by all in a smaller size; a file is saved', async ({ page, other }) => {
  const png = await page.evaluate(async () => {
    const canvas = document.createElement('canvas');
    canvas.width = 2_400;
    canvas.height = 1_200;
    const drawing = canvas.getContext('2d');
    for (let at = 0; drawing !== null && at < 400; at += 1) {
      drawing.fillStyle = `hsl(${at} 60% 60%)`;
      drawing.fillRect((at * 97) % 2_400, (at * 31) % 1_200, 300, 200);
    }
    const blob = await new Promise<Blob | null>((resolve) => canvas.toBlob(resolve, 'image/png'));
    return [...new Uint8Array((await blob?.arrayBuffer()) ?? new ArrayBuffer(0))];
  });
  const chooser = page.locator('input[type=file]');
  await chooser.setInputFiles({ name: 'wall.png', mimeType: 'image/png', buffer: Buffer.from(png) });
  await expect(page.locator('.tray')).toContainText('wall.png');
  await expect(composer(page)).toBeFocused();
  await composer(page).fill('this is the one');
  await composer(page).press('Enter');
  await expect(waiting(page)).toHaveCount(0);
  const picture = lines(other, 'this is the one').getByRole('button', { name: 'Open the picture: wall.png' });
  await expect(picture.locator('img')).toBeVisible();
  expect(await picture.locator('img').evaluate((image: HTMLImageElement) => image.naturalWidth)).toBe(1_960);
  await picture.click();
  await expect(other.getByRole('dialog').getByRole('img')).toBeVisible();
  await other.keyboard.press('Escape');
  await chooser.setInputFiles({ name: 'notes.txt', mimeType: 'text/plain', buffer: Buffer.from('hello') });
  await composer(page).press('Enter');
  const [download] = await Promise.all([
    other.waitForEvent('download'),
    lines(other, 'notes.txt')
      .getByRole('button', { name: /Download/ })
      .click(),
  ]);
  expect(download.suggestedFilename()).toBe('notes.txt');
  // Several leave at once, and nobody waits for them to write on.
  const notes = ['one.txt', 'two.txt'].map((name) => ({ name, mimeType: 'text/plain', buffer: Buffer.from(name) }));
  await chooser.setInputFiles(notes);
  await composer(page).press('Enter');
  await expect(page.locator('.tray')).toHaveCount(0);
  await expect(lines(other, '.txt').getByRole('button', { name: /txt/ })).toHaveCount(3);
});

test('a caption survives a reload during its file’s upload', async ({ page, other }) => {
  await post(other, 'which wall?');
  await act(page, 'which wall?', 'Reply');
  await page.route(/submit|unconfirmed/, (route) => route.abort());
  await page.locator('input[type=file]').setInputFiles({ name: 'wall.txt', mimeType: 'text/plain', buffer: Buffer.from('high') });
  await composer(page).fill('this one');
  await composer(page).press('Enter');
  await expect(page.locator('li[data-state=waiting]')).toContainText('this one');
  await expect(composer(page)).toHaveValue('');
  await page.reload();
  await expect(waiting(page)).toContainText('this one');
  await page.unroute(/submit|unconfirmed/);
  await expect(lines(other, 'this one').locator('.quote')).toContainText('which wall?');
  await page.reload();
  await expect(texts(page)).toHaveText(['which wall?', 'this one']);
  await expect(composer(page)).toHaveValue('');
});

test('the Stage and the details stay open when the room changes, and Back leads to the room before', async ({ page }) => {
  await post(page, 'hello');
  await createRoom(page, 'attic');
  await title(page).click();
  await expect(page.locator('.panel')).toContainText('attic');
  await page.locator('.room-row', { hasText: 'Lobby' }).click();
  await expect(page.locator('.panel')).toContainText('Lobby');
  await page.getByRole('button', { name: 'Close details' }).click();
  await expect(page.locator('.panel')).toHaveCount(0);
  await page.goBack();
  await expect(title(page)).toHaveText('attic');
});

// Faults: F-W11
test('twins always have their tags, and a name that looks like another is refused', async ({ page, other, browser }) => {
  await post(page, 'here is ada');
  // The twin is from before the current rules, and has never written.
  const { names, twins } = gateways.chat;
  const ada = gateways.messages.at(-1)?.key ?? '';
  names.set('07'.repeat(32), '\u0430da');
  twins.push(ada, '07'.repeat(32));
  await other.reload();
  await expect(lines(other, 'here is ada').locator('.by b')).toHaveText(new RegExp(`^ada · ${ada.slice(0, 4)}`));
  const late = await newPage(browser);
  await openPage(late, gateways.url(2));
  await gateways.invite(late);
  await late.getByRole('textbox', { name: 'Your name' }).fill('  Gr\u0430ce ');
  await late.keyboard.press('Enter');
  await expect(late.locator('.answer')).toContainText('A name like Gr\u0430ce is taken. Is that you?');
  await expect(late.getByRole('button', { name: 'Yes, that is me' })).toBeVisible();
  await late.getByRole('button', { name: 'Gr\u0430ce2' }).click();
  await expect(title(late)).toHaveText('Lobby');
});

test('a room is saved as a folder, with its files and a receipt for each message', async ({ page }) => {
  await post(page, 'one');
  await page
    .locator('input[type=file]')
    .setInputFiles({ name: 'jelly.txt', mimeType: 'text/plain', buffer: Buffer.from('quinces') });
  await post(page, 'two');
  await title(page).click();
  await page.getByLabel('Include a proof of each message').check();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Export messages and files' }).click(),
  ]);
  expect(download.suggestedFilename()).toBe('Lobby.zip');
  const chunks: Buffer[] = [];
  for await (const chunk of await download.createReadStream()) {
    chunks.push(chunk as Buffer);
  }
  const bytes = Buffer.concat(chunks).toString('latin1');
  for (const part of [
    'messages.txt',
    'ada: [file jelly.txt] two',
    'files/1-jelly.txt',
    'quinces',
    'messages.json',
    'receipts/0.json',
    'receipts/1.json',
    'outvote-receipt/1',
  ]) {
    expect(bytes).toContain(part);
  }
});

test('an old quote, a date and the beginning open directly, with later edits and reactions', async ({ page }) => {
  const count = 6_000;
  const key = 'ab'.repeat(32);
  const contents = new Map([
    [2_000, encodeContent({ kind: 'edit', index: 1_000, text: 'the aardvark sleeps' })],
    [4_000, encodeContent({ kind: 'reaction', index: 1_000, symbol: '👍', isOn: true })],
    [count - 1, encodeContent({ kind: 'text', text: 'remember this?', reply: 1_000, originalTimeUs: null })],
  ]);
  await page.goto('about:blank');
  for (let index = 0; index < count; index += 1) {
    const content = contents.get(index);
    const timeUs = 1_000n * BigInt(new Date(2020, 0, index < 3_000 ? 1 : 3).getTime());
    const message = { index, sequence: index + 1, room: 'lobby', author: 'eve', key, text: `line ${index}`, receipt: '', timeUs };
    gateways.chat.messages.push({ ...message, ...(content && { content: toHex(content) }) });
  }
  await page.goto(`${gateways.url(0)}/#lobby`);
  await lines(page, 'remember this?').getByRole('button', { name: 'eve the aardvark sleeps' }).click();
  const found = page.locator('li.found');
  await expect(found).toContainText('the aardvark sleeps');
  await expect(found.getByRole('button', { name: 'Thumbs up, 1' })).toBeInViewport();
  // Scrolling on loads the next pages, and does not skip to the newest messages.
  const lastShown = async () => {
    await page.locator('.log').evaluate((log) => log.scrollBy(0, 1_000));
    return Number(await lines(page).last().getAttribute('data-index'));
  };
  await expect.poll(lastShown, { intervals: [50] }).toBeGreaterThan(1_200);
  expect(await lastShown()).toBeLessThan(2_000);

  await page.keyboard.press('Control+k');
  await page.getByLabel('Go to a date').fill('2020-01-02');
  await page.getByRole('button', { name: 'Go', exact: true }).click();
  await expect(lines(page, 'line 3000')).toBeFocused();
  await page.keyboard.press('Home');
  await expect(lines(page, 'line 0')).toBeInViewport();
  await post(page, 'back again');
  await expect(lines(page, 'back again')).toBeInViewport();
});

test('a message says that it waits for disk space, and is sent once there is some', async ({ page, other }) => {
  const refusal = { status: 507, json: { error: { code: 'disk-full' } } };
  await page.route(/submit|unconfirmed/, (route) => route.fulfill(refusal));
  await write(page, 'is there room?');
  await expect(waiting(page)).toContainText('disks are nearly full');
  await page.unroute(/submit|unconfirmed/);
  await expect(lines(other, 'is there room?')).toBeVisible();
});

test('without a quorum, a file says that it needs the app to stay open', async ({ page }) => {
  await Promise.all([2, 3].map((id) => gateways.stopOne(id)));
  await page.route(/submit|unconfirmed/, (route) => route.abort());
  await page.locator('input[type=file]').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('a') });
  await composer(page).press('Enter');
  await expect(waiting(page)).toContainText('Keep the app open');
});
