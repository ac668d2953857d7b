/** The page while replicas' HTTP sides come and go. */

import { type BrowserContext, expect, type Page } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages, newPage } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import {
  expectAnswers,
  expectUnanswered,
  lines,
  openMachines,
  openPage,
  openRoom,
  post,
  texts,
  title,
  waiting,
  write,
} from '../support/page.ts';
import { test } from '../support/test.ts';

let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(makeCluster('failures'));
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

/** From now on no gateway answers a submission, until what this returns is called. */
function holdAnswers(): () => void {
  let letGo: () => void = () => undefined;
  const held = new Promise<void>((resolve) => {
    letGo = resolve;
  });
  for (const lie of gateways.lies) {
    lie.submit = async (answer) => {
      await held;
      return answer;
    };
  }
  return letGo;
}

test('the web app reports that its replica died, uses another one, and returns later', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await post(page, 'before');
  const grace = await gateways.addUser('grace');
  await gateways.stopOne(0);
  await post(page, 'after');
  await expect(lines(page, 'after').locator('[data-check=checked]')).toBeVisible();
  await grace('lobby', 'seen elsewhere');
  await expect(lines(page, 'seen elsewhere')).toBeVisible();
  await expect(page.locator('.slot')).toContainText(
    /is\s+not\s+responding\.\s+You\s+are\s+now\s+connected\s+to\s+machine\s+[123],\s+and\s+no\s+messages\s+are\s+missing\./,
  );
  await expect(page.locator('.chip')).toHaveAccessibleName('Three of four machines are online, which is enough');
  await gateways.startOne(0);
  await expect(page.locator('.slot')).not.toContainText('is not responding');
  await expect(page.locator('.chip')).toHaveAttribute('title', 'All four machines agree');
  await post(page, 'home again');
  await expect(texts(page)).toHaveText(['before', 'after', 'seen elsewhere', 'home again']);
});

test('a device that was offline blames no machine, even if its stream returns through another one', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  const machines = await openMachines(page);
  const said = await page.evaluateHandle(() => {
    const said = new Set<string>();
    const note = () => said.add(document.querySelector('main')?.innerText ?? '');
    new MutationObserver(note).observe(document.body, { subtree: true, childList: true, characterData: true });
    return said;
  });
  await page.context().setOffline(true);
  await expect(machines).toHaveAccessibleName('You are offline');
  await expect(machines.locator('.rows')).toBeHidden();
  await page.route(`${gateways.url(0)}/api/v1/live*`, (route) => route.abort());
  await gateways.stop();
  await gateways.start();
  await page.context().setOffline(false);
  await expect(machines).toHaveAccessibleName('Four machines run this chat');
  await post(page, 'back again');
  expect(gateways.streams(0)).toBe(0);
  expect(await said.evaluate((all) => [...all].join())).not.toMatch(/responding|of (4|four)/);
});

test('the web app starts even if its replica responds slowly', async ({ page }) => {
  // Longer than anything else is waited for.
  const late = () => new Promise((resolve) => setTimeout(resolve, 6_000));
  await page.route('**/api/v1/cluster', (route) => late().then(() => route.continue()), { times: 1 });
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
});

test('a replica that answers nothing while the page opens is not waited for', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await post(page, 'before');
  // Without an end to patience, whoever waits for replica 0 waits for ever.
  await page.addInitScript(() => {
    AbortSignal.timeout = () => new AbortController().signal;
  });
  await page.route(`${gateways.url(0)}/api/**`, () => undefined);
  await page.reload();
  await expect(texts(page)).toHaveText('before');
  await gateways.say('lobby', 'after');
  await expect(texts(page)).toHaveText(['before', 'after']);
});

test('a message appears at once, and keeps its position when it is committed', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await expect(page.locator('.log')).toContainText('Nobody has written here yet.');
  const letGo = holdAnswers();
  for (const lie of gateways.lies) {
    lie.messages = () => [];
    lie.isSilent = true;
  }
  await write(page, 'on its way');
  const bubble = page.locator('.bubble', { hasText: 'on its way' });
  await expect(waiting(page)).toHaveCount(1);
  const before = await bubble.boundingBox();
  letGo();
  await expect(lines(page, 'on its way').locator('[data-check=checked]')).toBeVisible();
  await expect(waiting(page)).toHaveCount(0);
  expect(Math.abs((await bubble.boundingBox())?.x ?? 0) - (before?.x ?? 0)).toBeLessThan(1);
});

test('a message that arrives before its receipt is shown only once', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await expect(page.locator('.log')).toContainText('Nobody has written here yet.');
  const letGo = holdAnswers();
  await write(page, 'said once');
  const said = page.locator('.log li', { hasText: 'said once' });
  await expect(lines(page, 'said once')).toBeVisible();
  await expect(said).toHaveCount(1);
  letGo();
  await expect(said.locator('[data-check=checked]')).toBeVisible();
  await expect(said).toHaveCount(1);
});

// Faults: F-K04
test('a message written while no replica responds is pending, is retried, and appears once', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await gateways.stop();
  await write(page, 'anybody there?');
  await expect(page.locator('li[data-state=pending]')).toContainText('Will be sent when the connection is back');
  await gateways.start();
  await expect(lines(page, 'anybody there?').locator('[data-check=checked]')).toBeVisible();
  await expect(waiting(page)).toHaveCount(0);
  await post(page, 'good');
  expect(gateways.messages.map((message) => message.text)).toEqual(['anybody there?', 'good']);
});

test('a pending message survives its tab, and the next visit resends the same bytes', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  for (const lie of gateways.lies) {
    // Agreed, and the answer is lost on its way back.
    lie.submit = () => '{"outcome":"pending"}';
    lie.messages = () => [];
    lie.isSilent = true;
  }
  await write(page, 'once only');
  await expect(page.locator('li[data-state=pending]')).toBeVisible();
  await page.goto('about:blank');
  gateways.lies.forEach((lie) => {
    delete lie.submit;
    delete lie.messages;
    delete lie.isSilent;
  });
  await page.goto(gateways.url(0));
  await expect(lines(page, 'once only').locator('[data-check=checked]')).toBeVisible();
  await expect(waiting(page)).toHaveCount(0);
  await post(page, 'and on');
  expect(gateways.messages.map((message) => message.text)).toEqual(['once only', 'and on']);
});

test('a late response to an old request does not load all later messages', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  const letGo = holdAnswers();
  await write(page, 'long ago');
  await expect(lines(page)).toHaveCount(1);
  await page.goto('about:blank');
  for (let at = 0; at < 150; at += 1) {
    await gateways.say('lobby', `since ${at}`);
  }
  await page.goto(gateways.url(0));
  // It opens where the visitor stopped reading.
  await page.locator('.jump button').click();
  await expect(lines(page, 'since 149')).toBeVisible();
  letGo();
  await expectAnswers(page);
  await page.waitForTimeout(500);
  await expect(lines(page, 'long ago')).toHaveCount(0);
  await expect(lines(page, 'since 149')).toBeVisible();
});

test('once a pending request is committed, its room opens or its message appears once', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  for (const lie of gateways.lies) {
    lie.submit = () => '{"outcome":"pending"}';
  }
  await page.getByRole('button', { name: 'New room' }).click();
  await page.getByLabel('Name', { exact: true }).fill('attic');
  await page.getByRole('radio', { name: 'Everybody in the lobby' }).check();
  await page.getByRole('button', { name: 'Create room' }).click();
  await expect(page.getByRole('button', { name: 'Create room' })).toBeDisabled();
  await expectUnanswered(page, 1);
  gateways.lies.forEach((lie) => delete lie.submit);
  await expect(title(page)).toHaveText('attic');
  for (const lie of gateways.lies) {
    lie.submit = () => '{"outcome":"pending"}';
  }
  await write(page, 'agreed all the same');
  await expect(lines(page, 'agreed all the same').locator('[data-check=checked]')).toBeVisible();
  await expect(waiting(page)).toHaveCount(0);
});

test('while one replica delays the startup, each request is sent once to each replica', async ({ page }) => {
  let goOn: () => void = () => undefined;
  const slow = new Promise<void>((resolve) => {
    goOn = resolve;
  });
  await page.route(`${gateways.url(3)}/api/v1/nonces/*`, (route) => slow.then(() => route.continue()));
  const sent: (string | null)[] = [];
  page.on('request', (request) => {
    if (request.url() === `${gateways.url(0)}/api/v1/submit`) {
      sent.push(request.postData());
    }
  });
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  const letGo = holdAnswers();
  await write(page, 'hello');
  await expect(lines(page, 'hello')).toBeVisible();
  goOn();
  letGo();
  await expectAnswers(page);
  expect(new Set(sent).size).toBe(sent.length);
});

// Faults: F-K03
test('two tabs share one key and never one nonce', async ({ context }) => {
  const one = await context.newPage();
  const two = await context.newPage();
  await openPage(one, gateways.url(0));
  await gateways.register(one, 'ada');
  await openPage(two, gateways.url(0));
  await expect(two.getByRole('button', { name: 'Your profile, ada' })).toBeVisible();
  await openRoom(two, 'lobby');
  const rounds = 4;
  for (let round = 0; round < rounds; round += 1) {
    await Promise.all([write(one, `one ${round}`), write(two, `two ${round}`)]);
  }
  for (const tab of [one, two]) {
    await expect(tab.locator('[data-check=checked]')).toHaveCount(2 * rounds);
    await expect(waiting(tab)).toHaveCount(0);
  }
  const nonces = gateways.messages.map(
    (message) =>
      (JSON.parse(message.receipt.replace(/:(\d{17,})/g, ':"$1"')) as { operation: { nonce: number } }).operation.nonce,
  );
  expect(new Set(nonces).size).toBe(nonces.length);
  expect(Math.max(...nonces) - Math.min(...nonces)).toBe(nonces.length - 1);
});

// Faults: F-K03
test('eight tabs all receive new messages, also after the tab that held the stream is closed', async ({ context }) => {
  const grace = await gateways.addUser('grace');
  const tabs: Page[] = [];
  for (let at = 0; at < 8; at += 1) {
    const tab = await context.newPage();
    await openPage(tab, gateways.url(0));
    if (at === 0) {
      await gateways.register(tab, 'ada');
    }
    await expect(tab.locator('.chip')).toHaveAttribute('title', 'All four machines agree');
    tabs.push(tab);
  }
  await expect.poll(() => gateways.streams(0)).toBe(1);
  await grace('lobby', 'hello');
  for (const tab of tabs) {
    await expect(lines(tab, 'hello').locator('[data-check=checked]')).toBeVisible();
  }
  await tabs[0]?.close();
  await grace('lobby', 'still there?');
  await expect(lines(tabs[7] as Page, 'still there?')).toBeVisible();
  await expect.poll(() => gateways.streams(0)).toBe(1);
});

/** Two tabs of one person, in one room. */
async function twoTabs(context: BrowserContext): Promise<[Page, Page]> {
  const one = await context.newPage();
  const two = await context.newPage();
  await openPage(one, gateways.url(0));
  await gateways.register(one, 'ada');
  await openPage(two, gateways.url(0));
  await openRoom(two, 'lobby');
  // A starting tab submits all stored requests, including the other tab's. Its own message waits
  // for that startup, so afterwards it leaves the other tab's requests alone.
  await post(two, 'started');
  return [one, two];
}

/** Replicas hold what was sent after this text until they have it. */
function holdBack(text: string): () => boolean {
  const isThere = () => gateways.messages.some((message) => message.text === text);
  for (const lie of gateways.lies) {
    lie.submit = (answer) => (isThere() ? answer : '{"outcome":"pending"}');
  }
  return isThere;
}

// Faults: F-K03
test('another tab sends a closed tab’s pending message, which would block its own', async ({ context }) => {
  const [one, two] = await twoTabs(context);
  holdBack('left behind');
  await one.route('**/api/v1/submit', (route) => route.abort());
  await write(one, 'left behind');
  await expect(one.locator('li[data-state=pending]')).toBeVisible();
  await one.close();
  await write(two, 'goes on');
  await expect(lines(two, 'left behind').locator('[data-check=checked]')).toBeVisible();
  await expectAnswers(two);
});

// Faults: F-K03
test('a message that may have left the device keeps its nonce when it is deleted', async ({ context }) => {
  const [one, two] = await twoTabs(context);
  const isThere = holdBack('given up');
  // The second tab has no answer yet, and does not know what it waits for.
  await two.route('**/api/v1/submit', () => undefined);
  await one.route('**/api/v1/submit', (route) => route.abort());
  await write(one, 'given up');
  await expect(one.locator('li[data-state=pending]')).toBeVisible();
  await write(two, 'written since');
  await expect(two.locator('li[data-state=sending]')).toBeVisible();
  // It says so before it has its place behind the first one.
  await expectUnanswered(two, 2);
  await one.getByRole('button', { name: 'Delete' }).click();
  await expect(waiting(one).first()).toContainText('Will be deleted');
  await one.unroute('**/api/v1/submit');
  await expect.poll(isThere).toBe(true);
});

test('neither a proof nor the first room waits for a silent replica', async ({ page }) => {
  const grace = await gateways.addUser('grace');
  await grace('lobby', 'hello');
  // Without an end to patience, whoever waits for replica 3 waits for ever.
  await page.addInitScript(() => {
    AbortSignal.timeout = () => new AbortController().signal;
  });
  await page.route(
    (url) => url.origin === gateways.url(3) && /answers|statements|nonces/.test(url.pathname),
    () => undefined,
  );
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await expect(lines(page, 'hello').locator('[data-check=checked]')).toBeVisible();
});

test('a hung replica is abandoned within two seconds and is not called honest, and the status does not flicker', async ({
  browser,
}) => {
  // A clock stays in its context, so no later test may get this one.
  const page = await browser.newPage();
  // With a fixed date, `pauseAt` stops the page's timers and monotonic clock without a jump.
  const date = new Date();
  await page.clock.setFixedTime(date);
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  const other = await newPage(browser);
  await openPage(other, gateways.url(1));
  await gateways.register(other, 'grace');
  await post(page, 'before');
  await expect(page.locator('.chip')).toHaveAttribute('title', 'All four machines agree');
  const words = await page.evaluateHandle(() => {
    const seen: string[] = [];
    const look = () =>
      seen.push(
        `${document.querySelector('.chip')?.textContent} ${document.querySelector('.slot')?.textContent}`.replace(/\s+/g, ' '),
      );
    new MutationObserver(look).observe(document.body, { subtree: true, childList: true, characterData: true });
    return seen;
  });
  gateways.hang(0);
  await page.clock.pauseAt(date);
  await post(other, 'during');
  // The page gets two seconds and one periodic check by its own clock, however slow the machine is.
  await page.clock.runFor(2_250);
  await expect(lines(page, 'during')).toBeVisible();
  await page.clock.resume();
  await expect(page.locator('.chip')).toHaveAccessibleName('Three of four machines are online, which is enough');
  await post(page, 'after');
  expect(new Set((await words.jsonValue()).map((line) => /Offline|No connection|demo is not responding/.test(line)))).toEqual(
    new Set([false]),
  );
});
