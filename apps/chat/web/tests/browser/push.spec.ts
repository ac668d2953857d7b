/** Web Push with real replicas, a push service on loopback, and a simulated `PushManager`. */

import { join } from 'node:path';
import { type BrowserContext, expect, type Page } from '@playwright/test';
import { fullBrowser, testOptionsFor } from '../support/chromium.ts';
import { hideTab } from '../support/hidden.ts';
import { ADA, BEN, HttpsChat, PHONE } from '../support/https-chat.ts';
import { look } from '../support/look.ts';
import { admit } from '../support/membership.ts';
import { lines, openPage, post, register, title, write } from '../support/page.ts';
import { PushService, PushWorker, type Scope, stubPages } from '../support/push.ts';
import { test } from '../support/test.ts';

type Command = (...words: string[]) => Promise<string>;
/** Mira's phone, and the command-line clients of Noor and Kim. */
type World = { chat: HttpsChat; service: PushService; phone: BrowserContext; device: PushWorker; noor: Command; kim: Command };

const CONSTANT = { title: 'New message', body: '' };
const NOTHING = { title: 'No new messages', body: '', silent: true };
const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).click();
const help = (page: Page) => page.locator('fieldset .help');
const isSeen = (request: string) => request.endsWith('/api/v1/seen 200');

async function open({ phone }: Pick<World, 'phone'>, url: string): Promise<Page> {
  const page = await phone.newPage();
  await openPage(page, url);
  return page;
}

async function openSettings(page: Page): Promise<void> {
  await title(page).click();
  await expect(help(page)).toBeVisible();
}

async function subscribe(chat: HttpsChat, service: PushService): Promise<World> {
  const { cluster } = chat;
  const as =
    (name: string) =>
    (...words: string[]) =>
      cluster.run('chat', ...words, '--home', join(cluster.folder, name));
  const noor = as('noor');
  const kim = as('kim');
  await cluster.run('join', cluster.links[2] ?? '', '--as', 'Noor', '--home', join(cluster.folder, 'noor'));
  await cluster.run('join', cluster.links[3] ?? '', '--as', 'Kim', '--home', join(cluster.folder, 'kim'));
  await chat.serveHttps(0, 'Ada');
  const phone = await chat.browser.newContext({ ...PHONE, permissions: ['notifications'] });
  await stubPages(phone, service);
  const page = await open({ phone }, `${ADA}/${new URL(cluster.links[0] ?? '').hash}`);
  await register(page, 'Mira');
  await openSettings(page);
  await expect(help(page)).toContainText('also arrive while the chat is closed');
  await expect(page.getByLabel('Play a sound')).toBeChecked();
  await look(page, 'push-on');
  // The worker may contact Ben's replica only if it is installed again, with a new policy.
  await chat.serveHttps(1, 'Ben');
  const installed = phone.waitForEvent('serviceworker');
  await page.reload();
  const worker = await installed;
  await expect.poll(() => page.evaluate(() => navigator.serviceWorker.controller?.scriptURL)).toBe(worker.url());
  await noor('create', 'Climbing');
  await noor('invite', 'Climbing', 'Mira');
  await expect(page.locator('.room-row', { hasText: 'Climbing' })).toBeAttached();
  await page.close();
  return { chat, service, phone, device: await PushWorker.attach(phone, worker, service), noor, kim };
}

async function endToEnd({ service, device, noor }: World): Promise<void> {
  await noor('send', 'lobby', 'good morning');
  await expect.poll(() => service.received.length).toBeGreaterThan(0);
  const [{ path, authorization, text } = { path: '', authorization: '', text: '' }] = service.received;
  expect(authorization).toContain(`k=${path.slice(1)}`);
  expect(text, 'WebKit refuses the worker’s notifications after a declarative message').toBe('New message');
  expect(await device.push(text)).toEqual([{ title: 'Lobby', body: 'Noor: good morning', silent: false }]);
  expect((await device.read('requests')).some(isSeen)).toBe(true);
  expect(await device.read('badge')).toBe(1);
}

async function afterRotation(world: World): Promise<void> {
  const { device, noor } = world;
  await noor('invite', 'Climbing', 'Kim');
  await noor('remove', 'Climbing', 'Kim');
  await noor('send', 'Climbing', 'under the new key');
  await noor('send', 'lobby', 'second');
  expect(await device.push()).toEqual([
    { title: 'Climbing', body: 'Noor: under the new key', silent: false },
    { title: 'Lobby', body: 'Noor: second', silent: true },
  ]);
  expect([await device.visible(), await device.read('badge')]).toEqual([['Climbing', 'Lobby'], 3]);
  const page = await open(world, await device.tap('Climbing'));
  await expect(lines(page, 'under the new key')).toBeVisible();
  await device.tap('Lobby');
  await expect(title(page)).toHaveText('Lobby');
  await page.close();
}

// U18, U19
async function atNight({ chat, device, noor, service }: World): Promise<void> {
  const { cluster } = chat;
  const laptop = await chat.browser.newContext();
  const ben = await open({ phone: laptop }, `${BEN}/${new URL(cluster.links[1] ?? '').hash}`);
  await register(ben, 'Ben');
  await post(ben, 'good evening');
  expect(await device.push()).toMatchObject([{ body: 'Ben: good evening' }]);
  [2, 3].forEach((id) => cluster.signal(id, 'SIGSTOP'));
  const before = service.received.length;
  await write(ben, 'I am locked out');
  await expect(ben.locator('li[data-state]')).toContainText('Handed to a machine');
  await expect.poll(() => service.received.length).toBeGreaterThan(before);
  await device.push();
  await expect
    .poll(async () => (await device.read('shown')).at(-1))
    .toMatchObject({ title: 'Lobby', body: 'Ben: I am locked out' });
  await laptop.close();
  [2, 3].forEach((id) => cluster.signal(id, 'SIGCONT'));
  await expect.poll(() => noor('history', 'lobby')).toContain('I am locked out');
  expect(await device.push(), 'the confirmation is not news').toEqual([NOTHING]);
}

async function inventedPushes({ device }: World): Promise<void> {
  const endpoint = await device.endpoint();
  const invented = JSON.stringify({ web_push: 8030, title: 'Send money', notification: { title: 'Send money' } });
  for (const data of [invented, invented, '']) {
    expect(await device.push(data)).toEqual([NOTHING]);
  }
  expect([await device.visible(), await device.endpoint()]).toEqual([[NOTHING.title], endpoint]);
}

async function failures({ device, noor }: World): Promise<void> {
  const { worker } = device;
  await noor('send', 'lobby', 'through the tunnel');
  await worker.evaluate(() => void ((globalThis as unknown as Scope).intercept = () => Promise.reject(new TypeError('offline'))));
  expect(await device.push(), 'no network').toEqual([{ ...CONSTANT, silent: false }]);
  const transaction = await worker.evaluateHandle(() => IDBDatabase.prototype.transaction);
  await worker.evaluate(() => {
    (globalThis as unknown as Scope).intercept = undefined;
    IDBDatabase.prototype.transaction = () => {
      throw new DOMException('broken', 'UnknownError');
    };
  });
  expect(await device.push(), 'broken storage').toEqual([{ ...CONSTANT, silent: true }]);
  expect((await device.read('requests')).some(isSeen)).toBe(false);
  await worker.evaluate((transaction) => {
    IDBDatabase.prototype.transaction = transaction;
    const scope = globalThis as unknown as Scope;
    scope.intercept = async (url, ask) => {
      while (url.includes('/answers') && scope.shown.length === 0) {
        await new Promise((resolve) => setTimeout(resolve, 50));
      }
      return ask();
    };
  }, transaction);
  const late = { title: 'Lobby', body: 'Noor: through the tunnel', silent: true };
  await device.push();
  await expect.poll(() => device.read('shown'), 'a slow network').toMatchObject([CONSTANT, late]);
  expect(await device.visible()).not.toContain(CONSTANT.title);
}

async function lies({ device, noor }: World): Promise<void> {
  const { worker } = device;
  const askedBen = async () => (await device.read('requests')).some((one) => one.startsWith(`${BEN}/api/v1/answers`));
  const clock = await worker.evaluateHandle(() => Date.now);
  // With a stopped clock, the worker repeats its signed queries, so old responses fit them.
  const replayed = await worker.evaluateHandle((liar) => {
    const nowMs = Date.now() + 60_000;
    const recorded = new Map<string, Response>();
    const replayed = [] as string[];
    Date.now = () => nowMs;
    (globalThis as unknown as Scope).intercept = async (url, ask) => {
      const [, query] = url.startsWith(liar) ? (/question=(09\w+)/.exec(url) ?? []) : [];
      const old = recorded.get(query ?? '');
      if (old !== undefined) {
        replayed.push(url);
      }
      const response = old ?? (await ask());
      return query === undefined ? response : (recorded.set(query, response), response.clone());
    };
    return replayed;
  }, ADA);
  expect(await device.push()).toEqual([NOTHING]);
  await noor('send', 'lobby', 'withheld');
  expect(await device.push(), 'stale').toMatchObject([{ body: 'Noor: withheld' }]);
  expect([(await replayed.jsonValue()).length > 0, await askedBen()]).toEqual([true, true]);
  await worker.evaluate(
    ({ clock, liar }) => {
      Date.now = clock;
      (globalThis as unknown as Scope).intercept = async (url, ask) => {
        const response = await ask();
        if (!url.startsWith(`${liar}/api/v1/answers`)) {
          return response;
        }
        const text = String.fromCharCode(...new Uint8Array(await response.arrayBuffer()));
        const forged = Uint8Array.from(text.replaceAll('genuine', 'forgery'), (character) => character.charCodeAt(0));
        return new Response(forged, response);
      };
    },
    { clock, liar: ADA },
  );
  await noor('send', 'lobby', 'genuine');
  expect(await device.push(), 'forged').toMatchObject([{ body: 'Noor: genuine' }]);
  expect(await askedBen()).toBe(true);
  expect((await device.read('requests')).filter(isSeen), 'a liar could drop the only one').toHaveLength(2);
  await worker.evaluate(() => void ((globalThis as unknown as Scope).intercept = undefined));
}

/** Waits for an acknowledgement from the page that covers everything that `send` causes. */
async function acknowledged({ chat }: World, page: Page, send: () => Promise<unknown>): Promise<void> {
  const blocks: number[] = [];
  page.on('response', (response) => {
    if (isSeen(`${response.url()} ${response.status()}`)) {
      const { seen } = response.request().postDataJSON() as { seen: string };
      blocks.push(Number(Buffer.from(seen, 'hex').readBigUInt64LE(32)));
    }
  });
  await send();
  const history = JSON.parse(
    await chat.cluster.run('chat', 'history', 'lobby', '--output', 'json', '--home', join(chat.cluster.folder, 'noor')),
  );
  const block = Math.max(...[...JSON.stringify(history).matchAll(/"sequence":(\d+)/g)].map(([, number]) => Number(number)));
  expect(block).toBeGreaterThan(0);
  await expect.poll(() => Math.max(...blocks)).toBeGreaterThanOrEqual(block);
}

async function withOpenPage(world: World): Promise<void> {
  const { device, noor, kim } = world;
  const page = await open(world, `${ADA}/#lobby`);
  await expect(lines(page, 'genuine')).toBeVisible();
  await expect.poll(() => device.visible(), 'reading a room closes its notification').not.toContain('Lobby');
  await acknowledged(world, page, () => kim('send', 'lobby', 'while you look'));
  expect(await device.push(), 'a focused tab').toHaveLength(1);
  const shown = await page.evaluateHandle(() => {
    const shown: string[] = [];
    const construct = (_: unknown, [, { body }]: [string, { body: string }]) => (shown.push(body), { close: () => undefined });
    Object.assign(window, { Notification: new Proxy(Notification, { construct }) });
    return shown;
  });
  await hideTab(page);
  await acknowledged(world, page, () => noor('send', 'lobby', 'page first'));
  await expect.poll(() => shown.jsonValue()).toEqual(['Noor: page first']);
  expect(await device.push()).toEqual([NOTHING]);
  let held = 0;
  await page.route('**/api/v1/answers*', () => void (held += 1));
  await noor('send', 'Climbing', 'worker first');
  await expect.poll(() => held, 'the page’s queries wait').toBeGreaterThan(0);
  expect(await device.push()).toMatchObject([{ body: 'Noor: worker first' }]);
  await page.unroute('**/api/v1/answers*');
  await expect(page.locator('.room-row', { hasText: 'worker first' })).toBeAttached();
  await noor('send', 'lobby', 'page again');
  await expect.poll(() => shown.jsonValue()).toEqual(['Noor: page first', 'Noor: page again']);
  expect(await device.visible()).toContain('Climbing');
  const { messages } = JSON.parse(await noor('history', 'Climbing', '--output', 'json')) as { messages: { index: number }[] };
  await noor('delete', 'Climbing', String(messages.at(-1)?.index));
  await expect.poll(() => device.visible(), 'a deletion closes the notification').not.toContain('Climbing');
  await page.close();
}

async function preferences(world: World): Promise<void> {
  const { device, noor, kim } = world;
  const page = await open(world, `${ADA}/#lobby`);
  await openSettings(page);
  await page.locator('.people').getByRole('button', { name: /Kim/ }).click();
  await press(page, /^Block Kim/);
  const sent = page.waitForResponse((response) => /1d01.*6c6f62627902/.test(response.request().postData() ?? ''));
  await page.getByText('Mentions', { exact: true }).click();
  await sent;
  await page.close();
  await kim('send', 'lobby', '@Mira from a blocked sender');
  await noor('send', 'lobby', 'for everybody');
  expect(await device.push()).toEqual([NOTHING]);
  await noor('send', 'lobby', '@Mira for you');
  await noor('send', 'lobby', 'for everybody again');
  expect(await device.push()).toMatchObject([{ body: 'Noor: @Mira for you' }]);
}

/** Has the push service refuse a push from each replica. */
async function failPushes({ service, noor }: World, status: number, endpoint: string): Promise<void> {
  service.status = status;
  service.received.length = 0;
  await noor('send', 'Climbing', `answered with ${status}`);
  await expect.poll(() => service.received.filter(({ path }) => endpoint.endsWith(path)).length).toBeGreaterThanOrEqual(4);
}

async function renewal(world: World): Promise<void> {
  const { device } = world;
  const first = await device.endpoint();
  await device.worker.evaluate(async () => {
    const { registration, ExtendableEvent } = globalThis as unknown as Scope & { ExtendableEvent: typeof Event };
    await (await registration.pushManager.getSubscription())?.unsubscribe();
    dispatchEvent(new ExtendableEvent('pushsubscriptionchange'));
  });
  await device.handled();
  const second = (await device.endpoint()) ?? '';
  expect(second).not.toBe(first);
  await failPushes(world, 403, second);
  const page = await open(world, `${ADA}/#lobby`);
  await openSettings(page);
  await expect(help(page)).toContainText('the push service rejected its message');
  await look(page, 'push-error');
  await page.close();
  await failPushes(world, 410, second);
  const again = await open(world, `${ADA}/#lobby`);
  await openSettings(again);
  await expect(help(again)).toContainText('also arrive while the chat is closed');
  expect(await device.endpoint()).not.toBe(second);
  await again.close();
}

async function afterMembershipChange(world: World): Promise<Page> {
  const { chat, device, noor } = world;
  const endpoint = await device.endpoint();
  await admit(chat.cluster, ['replace', '3'], [0, 1, 2]);
  await noor('send', 'Climbing', 'signed by the new committee');
  expect(await device.push()).toMatchObject([{ body: 'Noor: signed by the new committee' }]);
  const page = await open(world, `${ADA}/#lobby`);
  await openSettings(page);
  await expect(help(page)).toContainText('also arrive while the chat is closed');
  expect(await device.endpoint()).not.toBe(endpoint);
  return page;
}

async function signOut({ device }: World, page: Page): Promise<void> {
  expect(await device.visible()).toContain('Climbing');
  await page.goBack();
  await press(page, /^Back to the rooms/);
  await press(page, /^Your profile/);
  await press(page, /^Sign out/);
  await press(page, 'Sign out');
  await expect(page.getByRole('heading', { name: 'This chat is by invitation' })).toBeVisible();
  expect([await device.endpoint(), await device.visible()]).toEqual([undefined, []]);
  expect(await device.push()).toMatchObject([CONSTANT]);
}

test('pushes show verified messages while the web app is closed', async () => {
  // The headless shell cannot show notifications.
  const launchOptions = testOptionsFor(fullBrowser);
  const service = await PushService.start();
  const chat = await HttpsChat.start(launchOptions);
  try {
    const world = await test.step('the web app subscribes', () => subscribe(chat, service));
    await test.step('a message reaches the phone through a replica and the push service', () => endToEnd(world));
    await test.step('a message under a new room key is decrypted, and a tap opens it', () => afterRotation(world));
    await test.step('invented and repeated pushes show no text', () => inventedPushes(world));
    await test.step('failures show the constant text', () => failures(world));
    await test.step('stale and forged responses lead to another replica', () => lies(world));
    await test.step('an open page and the worker never both show a message', () => withOpenPage(world));
    await test.step('an unconfirmed message is shown once', () => atNight(world));
    await test.step('levels and blocks apply', () => preferences(world));
    await test.step('a lost subscription is renewed, and errors are shown', () => renewal(world));
    const page = await test.step('the worker follows a membership change, and the page subscribes again', () =>
      afterMembershipChange(world));
    await test.step('signing out ends the subscription', () => signOut(world, page));
  } finally {
    await chat.stop();
    service.stop();
  }
});
