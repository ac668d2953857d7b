/**
 * Friends keep talking while two of four real replicas sleep
 * (docs/reference/unconfirmed-messages.md).
 */

import { readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { Engines, missingPrograms, Tunnel } from '../support/engines.ts';
import { createCertificate } from '../support/https.ts';
import { NightGateway } from '../support/night-gateway.ts';
import { freePorts } from '../support/ports.ts';
import { type PrivateCluster, test as base } from '../support/private.ts';
import { inEach, read, write } from '../support/scenes.ts';
import type { Session } from '../support/webdriver.ts';

/** Chromium uses replica 0 and WebKit uses replica 1. Neither can reach any other replica. */
type World = { cluster: PrivateCluster; gateways: [NightGateway, NightGateway]; browsers: [Session, Session] };

const HOSTS = ['zero.test', 'one.test'];
const UNCONFIRMED = 'li[data-unconfirmed=waiting]';

const test = base.extend<{ world: World }>({
  world: async ({ cluster }, use) => {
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
      await use({ cluster, gateways, browsers: (await engines.start(port + 1, ['Chromium', 'WebKit'])) as World['browsers'] });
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

/** Returns the confirmed texts that contain a word, as the command-line client reads them. */
async function history(cluster: PrivateCluster, room: string, word: string): Promise<string[]> {
  const { messages } = JSON.parse(await ada(cluster, 'history', room, '--output', 'json')) as { messages: { text?: string }[] };
  return messages.flatMap(({ text }) => (text?.includes(word) ? text : []));
}

const shown = (browser: Session, selector: string) =>
  browser.evaluate(
    (rows) =>
      [...document.querySelectorAll(`${rows} .words`)]
        .map((one) => one.textContent.trim())
        .filter((text) => !text.startsWith('hello')),
    selector,
  );

async function enter({ cluster, browsers }: World, room: string, isFirst: boolean): Promise<void> {
  for (const [id, browser] of browsers.entries()) {
    const link = await invitation(cluster, room);
    await inEach([browser], async () => {
      await browser.goTo(`https://${HOSTS[id]}/${link}`);
      await (isFirst ? browser.type('[aria-label="Your name"]', browser.name) : undefined);
      await browser.press(isFirst ? '' : 'Join', isFirst ? 'form .btn.main' : '.btn.main');
      await browser.find('main h1', room === 'lobby' ? 'Lobby' : room);
      await write(browser, `hello from ${browser.name}`);
      await read(browser, `hello from ${browser.name}`);
    });
  }
}

async function night({ cluster, browsers }: World, room: string): Promise<void> {
  const [chromium, webKit] = browsers;
  const [said, reply] = [['true one', 'true two', 'true three'], 'true reply'];
  signalSleepers(cluster, 'SIGSTOP');
  await inEach(browsers, async (browser) => {
    if (browser === chromium) {
      for (const text of said) {
        await write(chromium, text);
      }
      await chromium.find(UNCONFIRMED, reply);
    } else {
      await expect.poll(() => shown(webKit, UNCONFIRMED)).toEqual(said);
      await write(webKit, reply);
    }
    await browser.find('.awaited', 'waiting for machine 2 or machine 3');
  });
  await inEach([webKit], async () => {
    await write(webKit, 'true mistake');
    await chromium.find(UNCONFIRMED, 'true mistake');
    await webKit.find('li[data-state]:has(+ .awaited)', 'Handed to a machine');
    await webKit.press('Delete', 'li[data-state] button');
    await chromium.find('li[data-unconfirmed=deleted]', 'Withdrawn by its author');
  });
  expect(await shown(webKit, '[data-unconfirmed]')).toEqual(said);
  expect(await history(cluster, room, 'true'), 'programs see only confirmed messages').toEqual([]);

  const addresses = new Map<Session, string>();
  await inEach(browsers, async (browser) => {
    addresses.set(browser, await browser.evaluate(() => location.href));
    await browser.goTo('about:blank');
  });
  await cluster.startReplica(cluster.home(0));
  signalSleepers(cluster, 'SIGCONT');
  const arrived = async () => (await history(cluster, room, 'true').catch(() => [])).sort();
  await expect.poll(arrived, 'the messages arrive while the apps are closed').toEqual([...said, reply, 'true mistake'].sort());

  await inEach(browsers, (browser) => browser.goTo(addresses.get(browser) ?? ''));
  await expect.poll(arrived, 'the queued deletion follows').toEqual([...said, reply].sort());
  const agreed = await history(cluster, room, 'true');
  expect(agreed.filter((text) => text !== reply)).toEqual(said);
  await inEach(browsers, async (browser) => {
    await expect.poll(() => shown(browser, '.log li')).toEqual(agreed);
    await expect.poll(() => shown(browser, 'li[data-index]')).toEqual(agreed);
  });
}

/**
 * WebKit's gateway saves a message that Chromium then deletes, and the proof that its nonce was
 * unused.
 */
async function prepareLies({ cluster, gateways: [honest, liar], browsers: [chromium, webKit] }: World): Promise<void> {
  const device = honest.submitted.at(-1)?.slice(0, 64) ?? '';
  liar.oldNonces.set(device, await (await fetch(`${cluster.url(1)}/api/v1/nonces/${device}`)).text());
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

test('nothing is lost or doubled in a night, in Chromium and WebKit, also behind a lying gateway', async ({ world }) => {
  const { cluster, gateways, browsers } = world;
  await ada(cluster, 'register', 'Ada');
  await ada(cluster, 'create', 'plans', '--invite-only');
  await test.step('in an encrypted room', async () => {
    await enter(world, 'plans', true);
    await night(world, 'plans');
  });
  await test.step('in a public room, behind a lying gateway', async () => {
    await enter(world, 'lobby', false);
    await prepareLies(world);
    await night(world, 'lobby');
    expect([...gateways[1].lies].sort()).toEqual(['nonces', 'unconfirmed']);
    expect(await browsers[1].evaluate(() => localStorage.getItem('deceived'))).toBeNull();
  });
});
