/**
 * The page against gateways that lie to it. What is signed comes from a made-up cluster; the page
 * is the built one.
 */

import { expect, type Page, type Request, test } from '@playwright/test';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { toHex } from '../../src/lib/bytes.ts';
import { makeCluster } from '../support/cluster.ts';
import { forged, Gateways, type Shown, type Status } from '../support/gateway.ts';
import {
  closePages,
  ENTRIES,
  expectNoProblems,
  lines,
  openMachines,
  openPage,
  post,
  register,
  reload,
  texts,
  waiting,
  write,
} from '../support/page.ts';

let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(makeCluster('hostile'));
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
  expectNoProblems();
});

/** Somebody called ada, in the lobby. */
async function ada(page: Page): Promise<void> {
  await openPage(page, gateways.url(0));
  await register(page, 'ada');
}

const checked = (page: Page) => page.locator('.m[data-check=checked]');

/** What this page caught a replica at. */
async function expectCaught(page: Page, replica: number, what: string | RegExp): Promise<void> {
  const machines = await openMachines(page);
  await expect(machines.locator(`[data-facts="${replica}"]`)).toContainText(what);
}

async function expectNobodyCaught(page: Page): Promise<void> {
  const machines = await openMachines(page);
  await expect(machines.locator('[data-facts]')).toHaveCount(4);
  await expect(machines).not.toContainText('Caught');
}

for (const version of [1, 2]) {
  test(`gateways that tell the truth are believed, under the rules of version ${version}`, async ({ page }) => {
    gateways.version = version;
    await ada(page);
    await post(page, 'hello');
    await expect(checked(page)).toHaveCount(1);
    await page.getByRole('button', { name: 'Sent' }).click();
    await expect(page.getByRole('dialog')).toContainText('Agreed by three of four');
    await expect(page.locator('[data-vote=signed]')).toHaveText([/Replica 1/, /Replica 2/, /Replica 3/]);
  });
}

// Faults: F-R20
test('a forged receipt for a message of one’s own is not believed', async ({ page }) => {
  await ada(page);
  gateways.lies.forEach((lie) => {
    lie.submit = forged;
    lie.messages = () => [];
    lie.isSilent = true;
  });
  await write(page, 'is this agreed?');
  await expect(waiting(page)).toContainText('cannot prove it');
  await expect(page.getByRole('button', { name: 'Sent' })).toHaveCount(0);
  await expectCaught(page, 0, 'without a proof that holds');
});

// Faults: F-R20
test('when one gateway forges, the proof comes from another one and the liar is named', async ({ page }) => {
  await ada(page);
  const lie = gateways.lies[0] ?? {};
  lie.submit = forged;
  lie.receipt = forged;
  await post(page, 'hello');
  await expect(checked(page)).toHaveCount(1);
  await expectCaught(page, 0, 'Caught');
  await expect(page.locator('[data-facts="1"]')).not.toContainText('Caught');
  await expect(page.locator('.slot')).toContainText('showed something wrong. The others set it right.');
});

/** Somebody says this in the lobby, and no stream tells of it. */
async function sayUnheard(said: readonly string[]): Promise<void> {
  gateways.lies.forEach((lie) => {
    lie.isSilent = true;
  });
  for (const text of said) {
    await gateways.say('lobby', text);
  }
  gateways.lies.forEach((lie) => delete lie.isSilent);
}

const saying = (message: Shown, text: string): Shown => ({ ...message, text, content: toHex(contentOfText(text)) });

// Faults: F-R20
test('a text that a replica changed gives way to the one that is proven', async ({ page }) => {
  await ada(page);
  await sayUnheard(['pay Bob']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) => messages.map((message) => saying(message, 'pay Eve'));
  await reload(page);
  await expect(texts(page)).toHaveText('pay Bob');
  await expect(page.locator('.log')).not.toContainText('Eve');
  await expectCaught(page, 0, 'it showed another line 0 of lobby than the proven one');
  await expect(page.locator('[data-facts="1"]')).not.toContainText('Caught');
});

// Faults: F-R20
test('messages that a replica swapped, or put into another’s mouth, stand as they are proven', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two', 'three']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) =>
    messages.map((message) => {
      const other = messages.find(({ index }) => index === [1, 0][message.index]);
      return other === undefined ? { ...message, key: 'ab'.repeat(32), author: 'eve' } : { ...other, index: message.index };
    });
  await reload(page);
  await expect(texts(page)).toHaveText(['one', 'two', 'three']);
  await expect(page.locator('.log')).not.toContainText('eve');
  await expectCaught(page, 0, 'Caught');
});

test('a withheld message is noticed and fetched from the other replicas', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two', 'three']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) => messages.filter((message) => message.text !== 'two');
  await reload(page);
  await expect(texts(page)).toHaveText(['one', 'two', 'three']);
  await expect(lines(page, 'two').locator('.m')).toHaveAttribute('data-check', 'checked');
  await expectCaught(page, 0, 'it held back 1 line of lobby');
});

/**
 * Answers of this gateway to such questions wait until what this returns is called, which ends when
 * the page has them, or has given them up.
 */
async function hold(page: Page, replica: number, question: RegExp): Promise<() => Promise<void>> {
  const asked: Request[] = [];
  let letGo: () => void = () => undefined;
  const held = new Promise<void>((resolve) => {
    letGo = resolve;
  });
  await page.route(
    (url) => url.origin === gateways.url(replica) && question.test(url.href),
    (route) => {
      asked.push(route.request());
      return held.then(() => route.continue());
    },
  );
  return async () => {
    letGo();
    await Promise.all(asked.map((request) => request.response().then((response) => response?.finished())));
  };
}

test('a proven message stays, though the check of a lie in its place ends later', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two', 'three']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) =>
    messages.map((message) => saying(message, { one: 'two', two: 'one' }[message.text] ?? message.text));
  const letGo = await hold(page, 3, /receipts/);
  await reload(page);
  await expect(texts(page)).toHaveText(['two', 'one', 'three']);
  gateways.messages.slice(0, 2).forEach((message) => gateways.tell(message));
  await expect(texts(page)).toHaveText(['one', 'two', 'three']);
  await letGo();
  // The check ends now, if its patience has not ended it: before one that begins later.
  await gateways.say('lobby', 'four');
  await expect(checked(page)).toHaveCount(4);
  await expect(texts(page)).toHaveText(['one', 'two', 'three', 'four']);
  await expectCaught(page, 0, 'it showed another line 0 of lobby than the proven one');
});

test('who withholds a message is named, though it came from elsewhere meanwhile', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two', 'three']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) => messages.filter((message) => message.text !== 'two');
  await reload(page);
  const letGo = await hold(page, 0, ENTRIES);
  gateways.messages.slice(1, 2).forEach((message) => gateways.tell(message));
  await expect(texts(page)).toHaveText(['one', 'two', 'three']);
  await letGo();
  await expectCaught(page, 0, 'it held back 1 line of lobby');
});

test('newest messages that are held back come from the other replicas', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) => messages.filter((message) => message.text !== 'two');
  await reload(page);
  await expect(texts(page)).toHaveText(['one', 'two']);
  await expectCaught(page, 0, 'it does not show the newest 1 line');
  // It may only have been far behind.
  delete lie.messages;
  gateways.report();
  await expect(page.locator('.pop.machines')).not.toContainText('Caught');
});

test('a page that missed more than comes at once has all of it, and accuses nobody', async ({ page }) => {
  await ada(page);
  await post(page, 'first');
  const missed = Array.from({ length: 120 }, (_, at) => `missed ${at}`);
  await sayUnheard(missed);
  await gateways.say('lobby', 'last');
  await expect(texts(page).last()).toHaveText('last');
  await page.locator('.log').focus();
  await page.keyboard.press('Home');
  await expect(texts(page).first()).toHaveText('first');
  await expect(texts(page).nth(1)).toHaveText('missed 0');
  await expectNobodyCaught(page);
});

test('a replica that does not answer a question has withheld nothing', async ({ page }) => {
  await ada(page);
  await post(page, 'first');
  await page.route(
    (url) => url.origin === gateways.url(0) && url.pathname.endsWith('/ask'),
    (route) => route.abort(),
  );
  await sayUnheard(['missed']);
  await gateways.say('lobby', 'last');
  await expect(texts(page)).toHaveText(['first', 'missed', 'last']);
  await expectNobodyCaught(page);
});

// Faults: F-R20
test('a name that one gateway alone gives the visitor is not taken for theirs', async ({ page }) => {
  const lie = gateways.lies[0] ?? {};
  lie.identity = () => '{"name":"eve"}';
  await openPage(page, gateways.url(0));
  await expect(page.getByRole('textbox', { name: 'Your name' })).toBeFocused();
  await register(page, 'ada');
  await page.getByRole('button', { name: 'Your profile, ada' }).click();
  await expect(page.getByTestId('own-name')).toHaveText('ada');
});

test('what is written while the replicas are asked is held back by nobody', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two', 'three', 'four', 'five']);
  // The room grows whenever replica 1 is asked, and each of the others shows what replica 1 has
  // shown.
  let newest = 0;
  gateways.lies.forEach((lie, id) => {
    lie.messages = (messages) => {
      newest += id === 1 ? 1 : 0;
      return messages.filter(({ index }) => index <= newest);
    };
  });
  await page.reload();
  await expect(texts(page).first()).toHaveText('one');
  // Longer than a replica may lag.
  await page.waitForTimeout(4_000);
  await expectNobodyCaught(page);
});

// Faults: F-R20
test('what one gateway makes up accuses no other one, takes no message’s place and does not stop the page', async ({ page }) => {
  await ada(page);
  await post(page, 'one');
  const [one] = gateways.messages as [Shown];
  const lie = gateways.lies[3] ?? {};
  lie.messages = (messages) => [
    ...messages,
    { ...saying(one, 'never said'), index: 1 },
    { ...saying(one, 'never said'), index: 2 ** 50 },
  ];
  await page.reload();
  await expect(texts(page)).toHaveText('one');
  // Longer than a replica may lag.
  await page.waitForTimeout(4_000);
  await post(page, 'two');
  await expect(texts(page)).toHaveText(['one', 'two']);
  await expect(checked(page)).toHaveCount(2);
  await expectNobodyCaught(page);
});

test('an absurd number scares nobody', async ({ page }) => {
  await ada(page);
  await post(page, 'one');
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) => messages.flatMap((message) => [message, { ...saying(message, 'never said'), index: 2 ** 50 }]);
  lie.status = (status) => ({
    ...status,
    replicas: status.replicas.map((replica) => ({ ...replica, view: 2 ** 50, committed: 2 ** 50 })),
  });
  await reload(page);
  await expect(texts(page)).toHaveText(['one']);
  await post(page, 'two');
  await expect(texts(page)).toHaveText(['one', 'two']);
});

test('a report of any shape leaves the page whole', async ({ page }) => {
  const evidence = [
    null,
    { id: 'ab', accused: 1, rule: {}, view: null, sequence: [], proof: '0100' },
    { id: 'ab', accused: 1, proof: '0200' },
  ];
  for (const lie of gateways.lies) {
    lie.status = (status) =>
      ({ ...status, replicas: [null, 7, ...status.replicas, ...status.replicas], evidence }) as unknown as Status;
  }
  await ada(page);
  const machines = await openMachines(page);
  await expect(machines.locator('[data-replica]')).toHaveCount(4);
  await expect(machines.getByRole('button', { name: 'See the evidence' })).toHaveCount(0);
  await post(page, 'still here');
});

test('another committee at a known address is an alarm, and nothing is sent to it', async ({ page }) => {
  await ada(page);
  await page.goto('about:blank');
  await gateways.stop();
  gateways = new Gateways(makeCluster('usurper'), gateways.port);
  await gateways.start();
  const asked: string[] = [];
  page.on('request', (request) => asked.push(new URL(request.url()).pathname));
  await page.goto(gateways.url(0));
  await expect(page.getByRole('alert')).toContainText('These are not the machines that you know');
  expect(asked.filter((path) => path.startsWith('/api/'))).toEqual(['/api/v1/cluster']);
  await page.getByRole('button', { name: 'I know these machines' }).click();
  await expect(page.getByRole('textbox', { name: 'Your name' })).toBeVisible();
});

test('a page that is open while its demonstration is started over asks about the new committee, too', async ({ page }) => {
  await ada(page);
  await gateways.stop();
  gateways = new Gateways(makeCluster('started over'), gateways.port);
  await gateways.start();
  await expect(page.getByRole('alert')).toContainText('These are not the machines that you know');
  await page.getByRole('button', { name: 'I know these machines' }).click();
  await register(page, 'ada');
});

test('a replica whose description contradicts its committee is not used', async ({ page }) => {
  const lie = gateways.lies[0] ?? {};
  lie.cluster = (json) => ({ ...json, cluster: 'ab'.repeat(32) });
  await page.goto(gateways.url(0));
  await expect(page.locator('main')).toContainText('does not belong to its committee');
});
