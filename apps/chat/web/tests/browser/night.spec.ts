/**
 * Friends keep talking while two of four real replicas sleep
 * (apps/chat/docs/spec/unconfirmed-messages.md).
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, type Page } from '@playwright/test';
import { Engines, missingPrograms, Tunnel } from '../support/engines.ts';
import { createCertificate } from '../support/https.ts';
import { NightGateway } from '../support/night-gateway.ts';
import * as tab from '../support/page.ts';
import { freePorts } from '../support/ports.ts';
import { type PrivateCluster, test as base } from '../support/private.ts';
import { inEach, read, write } from '../support/scenes.ts';
import type { Session } from '../support/webdriver.ts';

/**
 * Chromium uses replica 0 and WebKit uses replica 1. Neither can reach any other replica. Kim is
 * the third person, and can reach all of them.
 */
type World = { cluster: PrivateCluster; gateways: [NightGateway, NightGateway]; browsers: [Session, Session]; kim: Page };

const HOSTS = ['zero.test', 'one.test'];
const GREETINGS = ['hello from Chromium', 'hello from WebKit', 'hello from Kim'];
/** Each author waits for the message before, and some write twice in a row. */
const TALK = [
  [0, 'true: great'],
  [0, 'true: shall I invite your ex?'],
  [1, 'true: no!'],
  [0, 'true: shall I bring a cake?'],
  [2, 'true: yes please'],
  [2, 'true: at noon?'],
  [1, 'true: too early'],
  [0, 'true: at four'],
] as const;
const DAY_MS = 24 * 3_600_000;

const test = base.extend<{ world: World }>({
  world: async ({ cluster, page: kim }, use) => {
    const { cert, key } = await createCertificate(cluster.folder, HOSTS);
    const tls = { cert: await readFile(cert), key: await readFile(key) };
    const gateways: World['gateways'] = [new NightGateway(cluster.url(0), tls), new NightGateway(cluster.url(1), tls)];
    const port = await freePorts();
    const tunnel = await Tunnel.start(port);
    const engines = new Engines(join(cluster.folder, 'browsers'), tunnel.port);
    try {
      for (const [id, gateway] of gateways.entries()) {
        tunnel.ports.set(`${HOSTS[id]}:443`, await gateway.listen());
      }
      await use({
        cluster,
        gateways,
        kim,
        browsers: (await engines.start(port + 1, ['Chromium', 'WebKit'])) as World['browsers'],
      });
    } finally {
      await engines.stop();
      tunnel.stop();
      gateways.forEach((gateway) => gateway.stop());
    }
  },
});

const ada = (cluster: PrivateCluster, ...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
const invitation = async (cluster: PrivateCluster, room: string) =>
  new URL((await ada(cluster, 'invite', room)).split('\n')[0] ?? '').hash;
const signalSleepers = (cluster: PrivateCluster, signal: NodeJS.Signals) => [2, 3].forEach((id) => cluster.signal(id, signal));

type Exported = { messages: { text?: string }[] };

/** A deleted message has no text. */
const textsIn = (json: string) => (JSON.parse(json) as Exported).messages.flatMap(({ text }) => text || []);

/** Returns all confirmed texts, as the command-line client reads them. */
const history = async (cluster: PrivateCluster, room: string) => textsIn(await ada(cluster, 'history', room, '--output', 'json'));

const wordsIn = (rows: string) => [...document.querySelectorAll(`${rows} .words`)].map((one) => one.textContent.trim());

/** Waits until all three people see exactly these texts in the rows that match the selector. */
async function expectShown({ browsers, kim }: World, rows: string, texts: readonly string[]): Promise<void> {
  await inEach(browsers, (browser) => expect.poll(() => browser.evaluate(wordsIn, rows)).toEqual(texts));
  await expect(kim.locator(`${rows} .words`)).toHaveText(texts);
}

/** Kim may read the room, but has left it, and so is not a member when the night begins. */
async function onlyRead(cluster: PrivateCluster, kim: Page, room: string): Promise<void> {
  await ada(cluster, 'invite', room, 'Kim');
  await tab.openRoom(kim, room);
  await tab.title(kim).click();
  await kim.getByRole('button', { name: 'Leave the room' }).click();
  await kim.getByRole('button', { name: 'Leave', exact: true }).click();
  await expect(kim.locator('.app')).toHaveAttribute('data-at', 'list');
  await tab.openRoom(kim, room);
}

async function enter({ cluster, browsers, kim }: World, room: string, isFirst: boolean): Promise<void> {
  for (const [id, browser] of browsers.entries()) {
    const link = await invitation(cluster, room);
    await inEach([browser], async () => {
      await browser.goTo(`https://${HOSTS[id]}/${link}`);
      await (isFirst ? browser.type('[aria-label="Your name"]', browser.name) : undefined);
      await browser.press(isFirst ? '' : 'Join', isFirst ? 'form .btn.main' : '.btn.main');
      await (isFirst ? browser.press('I have saved it') : undefined);
      await browser.find('main h1', room === 'lobby' ? 'Lobby' : room);
    });
  }
  await (isFirst ? tab.openPage(kim, `${cluster.url(0)}/${await invitation(cluster, room)}`) : onlyRead(cluster, kim, room));
  await (isFirst ? tab.register(kim, 'Kim') : undefined);
  for (const browser of browsers) {
    await inEach([browser], async () => {
      await write(browser, `hello from ${browser.name}`);
      await read(browser, `hello from ${browser.name}`);
    });
  }
  await (isFirst ? tab.post(kim, 'hello from Kim') : undefined);
}

/** Kim's browser has known the room key for a month, and would replace it if it could. */
async function ageKey({ kim }: World): Promise<void> {
  await kim.evaluate(
    (atMs) => {
      const names = Object.keys(localStorage).filter((name) => name.startsWith('outvote.sealed.'));
      names.forEach((name) =>
        localStorage.setItem(name, localStorage.getItem(name)?.replace(/"atMs":\d+/g, `"atMs":${atMs}`) ?? ''),
      );
    },
    Date.now() - 30 * DAY_MS,
  );
  await kim.reload();
}

async function exportedByWebApp(kim: Page): Promise<string[]> {
  await tab.title(kim).click();
  const [download] = await Promise.all([
    kim.waitForEvent('download'),
    kim.getByRole('button', { name: 'Export messages and files' }).click(),
  ]);
  await tab.title(kim).click();
  // The archive is not compressed.
  return textsIn(/\{\n {2}"access"[^]*?\n\}\n/.exec(await readFile(await download.path(), 'utf8'))?.[0] ?? '');
}

async function night(world: World, room: string, evening: readonly string[]): Promise<void> {
  const { cluster, browsers, kim } = world;
  const [chromium, webKit] = browsers;
  const talk = [...evening];
  await expectShown(world, 'li[data-index]', evening);
  signalSleepers(cluster, 'SIGSTOP');
  for (const [author, text] of TALK) {
    const browser = browsers[author as 0 | 1] as Session | undefined;
    await (browser === undefined ? tab.write(kim, text) : write(browser, text));
    talk.push(text);
    await expectShown(world, '.log li', talk);
  }
  await inEach(browsers, (browser) => browser.find('.awaited', 'waiting for machine 2 or machine 3'));
  await inEach([webKit], async () => {
    await write(webKit, 'true mistake');
    await chromium.find('li[data-unconfirmed=waiting]', 'true mistake');
    await webKit.find('li[data-state]:has(+ .awaited)', 'Handed to a machine');
    await webKit.press('Delete', 'li[data-state]:has(+ .awaited) .state button');
    await chromium.find('li[data-unconfirmed=deleted]', 'Withdrawn by its author');
    await webKit.find('li[data-state]', 'when the machines are back. Others');
  });
  await write(chromium, 'true: good night');
  talk.push('true: good night');
  await expect(kim.locator('.log li .words')).toHaveText(talk);
  expect(await history(cluster, room), 'programs see only confirmed messages').toEqual(evening);

  const addresses = new Map<Session, string>();
  await inEach(browsers, async (browser) => {
    addresses.set(browser, await browser.evaluate(() => location.href));
    await browser.goTo('about:blank');
  });
  const address = kim.url();
  await kim.goto('about:blank');
  await cluster.startReplica(cluster.home(0));
  signalSleepers(cluster, 'SIGCONT');
  await expect.poll(() => history(cluster, room).catch(() => []), 'the night arrives while the apps are closed').toEqual(talk);
  const folder = join(cluster.folder, `export-${room}`);
  await ada(cluster, 'export', room, '-o', folder);
  expect(textsIn(await readFile(join(folder, 'messages.json'), 'utf8'))).toEqual(talk);

  await inEach(browsers, (browser) => browser.goTo(addresses.get(browser) ?? ''));
  await kim.goto(address);
  await expectShown(world, '.log li', talk);
  await expectShown(world, 'li[data-index]', talk);
  expect(await exportedByWebApp(kim)).toEqual(talk);
}

/**
 * WebKit's gateway saves a message that Chromium then deletes, and the proof that its nonce was
 * unused.
 */
async function prepareLies({ cluster, gateways: [honest, liar], browsers: [chromium, webKit] }: World): Promise<void> {
  const device = honest.submitted.at(-1)?.slice(0, 64) ?? '';
  const token = await readFile(join(cluster.home(1), 'keys/http.token'), 'utf8');
  const headers = { authorization: `Bearer ${token.trim()}` };
  const attestations = await fetch(`${cluster.url(1)}/api/v1/nonces/${device}`, { headers });
  expect(attestations.status).toBe(200);
  liar.oldNonces.set(device, await attestations.text());
  await write(chromium, 'fake, because it was deleted');
  await read(webKit, 'fake, because');
  const index = await webKit.evaluate(
    () => [...document.querySelectorAll<HTMLElement>('li[data-index]')].at(-1)?.dataset['index'],
  );
  await ada(cluster, 'delete', 'lobby', String(index));
  await webKit.find('li[data-index]', 'Deleted by');
  await webKit.waitFor('the deletion in the room list', () => !document.body.textContent.includes('fake'));
  liar.replayed = honest.submitted.filter((one) => one.startsWith(device)).slice(-1);
  await webKit.evaluate(() => {
    const check = () => document.body.textContent.includes('fake') && localStorage.setItem('deceived', document.body.textContent);
    new MutationObserver(check).observe(document.body, { subtree: true, childList: true, characterData: true });
  });
}

const missing = missingPrograms().join(', ');
test.skip(missing !== '', `needs a host with ${missing}; cargo xtask check prints the install command`);
// This limit only ends a test that hangs.
test.describe.configure({ timeout: 900_000 });

test('a night keeps its order and nothing is lost, doubled or revived, in Chromium and WebKit, also behind a lying gateway', async ({
  world,
}) => {
  const { cluster, gateways, browsers } = world;
  await ada(cluster, 'register', 'Ada');
  await ada(cluster, 'create', 'plans');
  await test.step('in an encrypted room with an old key', async () => {
    await enter(world, 'plans', true);
    await ageKey(world);
    await night(world, 'plans', GREETINGS);
  });
  await test.step('in a public room, behind a lying gateway', async () => {
    await enter(world, 'lobby', false);
    await prepareLies(world);
    await night(world, 'lobby', GREETINGS.slice(0, 2));
    expect([...gateways[1].lies].sort()).toEqual(['nonces', 'unconfirmed']);
    expect(await browsers[1].evaluate(() => localStorage.getItem('deceived'))).toBeNull();
  });
});
