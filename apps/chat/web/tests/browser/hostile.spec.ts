/**
 * The page against gateways that lie to it. What is signed comes from a made-up cluster; the page
 * is the built one.
 */

import { expect, type Page } from '@playwright/test';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { toHex } from 'outvote-client/encoding';
import type { Member } from 'outvote-client/test-support/protocol';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { forged, Gateways, type Shown } from '../support/gateway.ts';
import { expectAnswers, lines, openMachines, openPage, post, texts, waiting, write } from '../support/page.ts';
import { attest, nonceOf, signChange } from '../support/signed.ts';
import { test } from '../support/test.ts';

const cluster = makeCluster('hostile');
let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(cluster);
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

/** Somebody called ada, in the lobby. */
async function ada(page: Page): Promise<void> {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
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

test('gateways that tell the truth are believed', async ({ page }) => {
  await ada(page);
  await post(page, 'hello');
  await expect(checked(page)).toHaveCount(1);
  await page.getByRole('button', { name: 'Sent' }).click();
  await expect(page.getByRole('dialog')).toContainText('Three machines signed');
  await expect(page.getByRole('dialog')).toContainText('outvote receipt verify receipt-');
  await expect(page.locator('[data-vote=signed]')).toHaveText([/Machine 1/, /Machine 2/, /Machine 3/]);
});

// Faults: F-R20
test('a forged receipt for a message of one’s own is not believed', async ({ page }) => {
  await ada(page);
  gateways.lies.forEach((lie) => {
    lie.submit = forged;
    lie.messages = () => [];
    lie.isSilent = true;
  });
  await write(page, 'is this agreed?');
  await expect(waiting(page)).toContainText('Not confirmed yet');
  await expect(page.getByRole('button', { name: 'Sent' })).toHaveCount(0);
  await expectCaught(page, 0, 'with an invalid proof');
});

// Faults: F-R20
test('when one gateway forges, the proof comes from another one and the liar is named', async ({ page }) => {
  await ada(page);
  const lie = gateways.lies[0] ?? {};
  lie.submit = forged;
  lie.receipt = forged;
  // A lie that comes after the proof is not looked at.
  const others = gateways.lies.slice(1);
  others.forEach((other) => (other.submit = () => '{"outcome":"pending"}'));
  await write(page, 'hello');
  await expectCaught(page, 0, 'Caught');
  others.forEach((other) => delete other.submit);
  await expectAnswers(page);
  await expect(checked(page)).toHaveCount(1);
  await expect(page.locator('[data-facts="1"]')).not.toContainText('Caught');
  await expect(page.locator('.slot')).toContainText('sent false data. The other machines corrected it.');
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

/** Opens the page anew. Whichever replica it asks first for the lines, 0 is first to answer. */
async function hearLiarFirst(page: Page): Promise<void> {
  const isForLines = (url: string, isLiars: boolean) =>
    /answers\?question=(09[0-9a-f]{88})?0b/.test(url) && url.startsWith(gateways.url(0)) === isLiars;
  await page.goto('about:blank');
  const lied = page.waitForEvent('requestfinished', (request) => isForLines(request.url(), true));
  await page.route(
    ({ href }) => isForLines(href, false),
    (route) => lied.then(() => route.continue()),
  );
  await page.goto(`${gateways.url(0)}/#lobby`);
}

const saying = (message: Shown, text: string): Shown => ({ ...message, text, content: toHex(contentOfText(text)) });

// Faults: F-R20
test('a text that a replica altered is replaced by the verified text', async ({ page }) => {
  await ada(page);
  await sayUnheard(['pay Bob']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) => messages.map((message) => saying(message, 'pay Eve'));
  await hearLiarFirst(page);
  await expect(texts(page)).toHaveText('pay Bob');
  await expect(page.locator('.log')).not.toContainText('Eve');
  await expectCaught(page, 0, 'it signed a response that contradicts the verified one');
  await expect(page.locator('[data-facts="1"]')).not.toContainText('Caught');
});

// Faults: F-R20
test('messages that a replica reordered or misattributed are shown as verified', async ({ page }) => {
  await ada(page);
  await sayUnheard(['one', 'two', 'three']);
  const lie = gateways.lies[0] ?? {};
  lie.messages = (messages) =>
    messages.map((message) => {
      const other = messages.find(({ index }) => index === [1, 0][message.index]);
      return other === undefined ? { ...message, key: 'ab'.repeat(32), author: 'eve' } : { ...other, index: message.index };
    });
  await hearLiarFirst(page);
  await expect(texts(page)).toHaveText(['one', 'two', 'three']);
  await expect(page.locator('.log')).not.toContainText('eve');
  await expectCaught(page, 0, 'Caught');
});

test('the web app loads more missed messages than fit in one response, and accuses nobody', async ({ page }) => {
  await ada(page);
  await post(page, 'first');
  const missed = Array.from({ length: 120 }, (_, at) => `missed ${at}`);
  await sayUnheard(missed);
  await gateways.say('lobby', 'last');
  await expect(lines(page, 'missed 0').locator('.new')).toBeInViewport();
  await expect(async () => {
    await page.locator('.log').press('End');
    await expect(texts(page).last()).toHaveText('last', { timeout: 200 });
  }).toPass();
  await page.keyboard.press('Home');
  await expect(texts(page).first()).toHaveText('first');
  await expect(texts(page).nth(1)).toHaveText('missed 0');
  await expectNobodyCaught(page);
});

test('a replica that ignores a query is not accused of withholding messages', async ({ page }) => {
  await ada(page);
  await post(page, 'first');
  await page.route(
    (url) => url.origin === gateways.url(0) && url.pathname.endsWith('/answers'),
    (route) => route.abort(),
  );
  await sayUnheard(['missed']);
  await gateways.say('lobby', 'last');
  await expect(texts(page)).toHaveText(['first', 'missed', 'last']);
  await expectNobodyCaught(page);
});

test('absurd numbers in a member’s own status cause no warning', async ({ page }) => {
  gateways.lies[0] = { says: { view: 2 ** 60, committed: 2 ** 60, executed: 2 ** 60, accuses: [1, 2, 999] } };
  await ada(page);
  await gateways.say('lobby', 'one');
  await post(page, 'two');
  await expect(texts(page)).toHaveText(['one', 'two']);
  await expect(page.locator('.chip')).toHaveAttribute('title', 'All four machines agree');
  await expect((await openMachines(page)).locator('[data-facts="1"]')).toContainText('leader, view 5, up to date');
});

test('a different committee at a known address raises an alarm, and nothing is sent to it', async ({ page }) => {
  await ada(page);
  await page.goto('about:blank');
  await gateways.stop();
  gateways = new Gateways(makeCluster('usurper'), gateways.port);
  await gateways.start();
  const asked: string[] = [];
  page.on('request', (request) => asked.push(new URL(request.url()).pathname));
  await page.goto(gateways.url(0));
  await expect(page.getByRole('alert')).toContainText('This chat’s identity has changed');
  // If one replica takes its time, the others are asked the same.
  expect(new Set(asked.filter((path) => path.startsWith('/api/')))).toEqual(new Set(['/api/v1/cluster']));
  await page.getByRole('button', { name: 'Trust these machines' }).click();
  await expect(page.getByRole('heading', { name: 'This chat is by invitation' })).toBeVisible();
});

test('an open web app also asks about the new committee when its demo is reset', async ({ page }) => {
  await ada(page);
  await gateways.stop();
  gateways = new Gateways(makeCluster('started over'), gateways.port);
  await gateways.start();
  await expect(page.getByRole('alert')).toContainText('This chat’s identity has changed');
  await page.getByRole('button', { name: 'Trust these machines' }).click();
  await gateways.register(page, 'ada');
});

test('a replica whose description contradicts its committee is not used', async ({ page }) => {
  const lie = gateways.lies[0] ?? {};
  lie.cluster = (json) => ({ ...json, cluster: 'ab'.repeat(32) });
  await page.goto(gateways.url(0));
  await expect(page.locator('main')).toContainText('does not match its list of machines');
});

/** Gateway 0 claims that these members are at addresses that lead to itself. */
async function poseAs(page: Page, ids: number[]): Promise<void> {
  const own = gateways.url(0);
  const members = [0, 1, 2, 3].map((id) => ({ id, http: ids.includes(id) ? `${own}/as${id}` : gateways.url(id) }));
  Object.assign(gateways.lies[0] ?? {}, { cluster: (json: object) => ({ ...json, members }) });
  await page.route(`${own}/as*/**`, (route) =>
    route.continue({
      url: route
        .request()
        .url()
        .replace(/\/as\d/, ''),
    }),
  );
}

test('one machine at four addresses cannot set the next nonce', async ({ page }) => {
  await ada(page);
  await poseAs(page, [1, 2, 3]);
  await page.evaluate(async () => {
    const opening = indexedDB.open('outvote');
    await new Promise((resolve) => (opening.onsuccess = resolve));
    const clearing = opening.result.transaction('sessions', 'readwrite');
    clearing.objectStore('sessions').clear();
    await new Promise((resolve) => (clearing.oncomplete = resolve));
  });
  const lie = gateways.lies[0] ?? {};
  let told = 0;
  lie.routes = {
    nonces: ({ pathname }) => {
      told += 1;
      const facts = nonceOf(pathname.slice(-64), 2 ** 40, 1_000);
      return { next_nonce: 2 ** 40, attestations: [0, 0, 1, 2].map((id) => attest(cluster, id, facts, 0)) };
    },
  };
  await page.reload();
  await expect.poll(() => told).toBeGreaterThanOrEqual(4);
  await expect(await openMachines(page)).toContainText('This page can reach only one machine.');
  await page.keyboard.press('Escape');
  lie.routes = {};
  const [sent] = await Promise.all([page.waitForRequest('**/submit'), post(page, 'hello')]);
  expect((sent.postDataJSON() as { request: string }).request.slice(64, 80)).toBe('0100000000000000');
});

test('an honest member is not blamed for what is sent from an address that it did not sign', async ({ page }) => {
  await poseAs(page, [1]);
  await page.route(`${gateways.url(0)}/as1/api/v1/statements?*`, (route) =>
    route.fulfill({ json: { statements: [{ body: '0200', signature: '00' }] } }),
  );
  await ada(page);
  await expect(page.locator('.slot')).toContainText('A server sent false data, which was ignored.');
  await expect((await openMachines(page)).locator('[data-address]')).toContainText('it sent a status report for another machine');
  await expectNobodyCaught(page);
});

test('a machine cannot pass for another one, rename one, or announce a departure', async ({ page }) => {
  await ada(page);
  await expect((await openMachines(page)).locator('[data-replica="0"]')).toContainText('Your machine');
  const members = [0, 1, 2, 3].map((id) => ({ id, name: 'fake', http: `${gateways.url(0)}/fake${id}` }));
  Object.assign(gateways.lies[0] ?? {}, { cluster: (json: object) => ({ ...json, members, me: 2, standing: 'former' }) });
  await Promise.all([page.waitForResponse('**/profiles'), page.reload()]);
  await post(page, 'hello');
  const machines = await openMachines(page);
  await expect(machines.locator('[data-replica] .grow')).toHaveText(['Machine 0', 'Machine 1', 'Machine 2', 'Machine 3']);
  await expect(machines.getByRole('link')).toHaveCount(0);
  await expect(page.locator('body')).not.toContainText(/fake|has left/);
});

test('an invented change shows no approval but its inventor’s, and a phone’s room list shows the request', async ({ page }) => {
  const [one, two] = makeCluster('newcomers').committee.members as [Member, Member];
  const changes = [signChange(cluster, one, [1, 2, 3], [0, 0, 0]), signChange(cluster, two, [1, 2, 3], [1, 1, 1])];
  Object.assign(gateways.lies[0] ?? {}, { routes: { changes: () => ({ changes }) } });
  const invented = { id: 'ab', leave: [3], come: [{ name: 'fake' }], approved_by: [1, 2, 3], needed: 3, waits_for: 'fake' };
  await page.route('**/status', (route) => route.fulfill({ json: { epoch: 0, changes: [invented] } }));
  await page.setViewportSize({ width: 390, height: 780 });
  await ada(page);
  await page.evaluate(() => (location.hash = ''));
  const look = page.locator('.rooms').getByRole('button', { name: 'Review', exact: true });
  await expect(look).toBeVisible();
  const folder = process.env['OUTVOTE_PICTURES'];
  await (folder === undefined ? undefined : page.screenshot({ path: `${folder}/asked-on-a-phone.png` }));
  await look.click();
  await expect(page.getByRole('dialog').locator('[data-vote=yes]')).toHaveText(/Machine 1/);
  await expect(page.getByRole('dialog')).toContainText('will lose their account');
  await page.keyboard.press('Escape');
  await expect(page.locator('body')).not.toContainText('fake');
});
