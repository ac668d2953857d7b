/** The JavaScript client's key, outbox and stream, across visits and tabs. */

import * as ed25519 from '@noble/ed25519';
import { expect, type Page } from '@playwright/test';
import type * as Package from 'outvote-client';
import { toHex } from 'outvote-client/encoding';
import { ALONE, ApplicationCluster } from '../support/application.ts';
import { connectIn, note, storedIn, textsIn } from '../support/client-page.ts';
import { newPage } from '../support/contexts.ts';
import { test as base } from '../support/test.ts';

/** A test that changes the committee gets a cluster of its own. */
const test = base.extend<{ ownCluster: ApplicationCluster }>({
  // eslint-disable-next-line no-empty-pattern
  ownCluster: async ({}, use) => {
    const own = await ApplicationCluster.start('my-chat', ...ALONE);
    await use(own);
    await own.stop();
  },
});

let cluster: ApplicationCluster;
test.beforeAll(async () => void (cluster = await ApplicationCluster.start('my-chat', ...ALONE)));
test.afterAll(() => cluster.stop());

test('the first command asks the browser for persistent storage', async ({ page }) => {
  await page.addInitScript(() => (StorageManager.prototype.persist = async () => Boolean((document.title += 'asked'))));
  const tab = await connectIn(page, cluster);
  expect(await page.title()).toBe('');
  await tab.execute({ Join: 'ada' });
  await tab.execute(note('ada', 'hello'));
  expect(await page.title()).toBe('asked');
});

test('an unreadable key or database is an error, and the key works again afterwards', async ({ page, context }) => {
  const { key } = await connectIn(page, cluster);
  for (const broken of ['SubtleCrypto.prototype.sign', 'IDBFactory.prototype.open']) {
    const other = await context.newPage();
    await other.addInitScript(`${broken} = () => { throw new DOMException('broken', 'UnknownError'); };`);
    await expect(connectIn(other, cluster)).rejects.toThrow('cannot read the stored key');
  }
  expect((await connectIn(page, cluster)).key).toBe(key);
  expect(await storedIn(page, 'keys')).toHaveLength(1);
});

test('a tab gets the results of its commands when another tab delivers them', async ({ page, context }) => {
  await page.route('**/submit*', (route) => route.abort());
  const tab = await connectIn(page, cluster);
  const sent = page.waitForRequest('**/submit*');
  const joined = tab.execute({ Join: 'ben' });
  await sent;
  const rejected = expect(tab.execute(note('nobody', 'lost'))).rejects.toThrow('NoSuchUser');
  await expect.poll(() => storedIn(page, 'outbox')).toHaveLength(2);
  await (await connectIn(await context.newPage(), cluster)).settled(2);
  await page.unrouteAll();
  await Promise.all([joined, rejected]);
});

test('a delivery outlasts a storage failure, and its rejection waits for a visit that listens', async ({ page }) => {
  await page.route('**/submit*', (route) => route.abort());
  await Promise.all([page.waitForRequest('**/submit*'), (await connectIn(page, cluster)).start(note('ada', 'early'))]);
  const { client } = await connectIn(page, cluster);
  await page.evaluate(() => {
    const { put } = IDBObjectStore.prototype;
    let failures = 0;
    IDBObjectStore.prototype.put = function (...row) {
      // The database repeats a failed transaction once by itself.
      if ((failures += 1) <= 2) throw new DOMException('full', 'QuotaExceededError');
      return put.apply(this, row);
    };
  });
  await page.unrouteAll();
  await expect.poll(() => client.evaluate((client) => client.pending())).toEqual([]);
  expect(await (await connectIn(page, cluster)).settled(1)).toEqual([[note('ada', 'early'), 'NotJoined']]);
});

test('a command that an earlier release queued under a separate session of the browser’s key is sent', async ({ page }) => {
  const { key } = await connectIn(page, cluster);
  const { encode } = await cluster.load<typeof Package>('outvote-client.js');
  const types = await cluster.load<{ app: Package.App; cluster: string }>('types.js');
  const secret = new Uint8Array(32).fill(4);
  const letter = { id: 1_000, room: types.cluster, payload: encode(types.app, 'command', { Join: 'gil' }) };
  await page.evaluate(
    async ({ key, secret, session, letter }) => {
      const opening = indexedDB.open('outvote');
      await new Promise((resolve) => (opening.onsuccess = resolve));
      const storing = opening.result.transaction(['sessions', 'outbox'], 'readwrite');
      storing.objectStore('sessions').put(secret, `session/${key}`);
      storing.objectStore('outbox').put(letter, [`letters/${session}`, letter.id]);
      await new Promise((resolve) => (storing.oncomplete = resolve));
    },
    { key, secret, session: toHex(await ed25519.getPublicKeyAsync(secret)), letter },
  );
  const tab = await connectIn(page, cluster);
  await tab.execute(note('gil', 'after joining'));
  expect(await tab.settled(1)).toEqual([[{ Join: 'gil' }, 'done']]);
});

// E5
test('commands whose numbers are already used return to the queue in order', async ({ page }) => {
  const tab = await connectIn(page, cluster);
  const write = (...texts: string[]) =>
    tab.client.evaluate(
      (client, all) => Promise.all(all.map((one) => client.execute(one))),
      texts.map((text) => note('eve', text)),
    );
  await tab.execute({ Join: 'eve' });
  await write('a', 'b', 'c');
  // The browser's data is restored from an old copy.
  const session = `${(await cluster.load<{ cluster: string }>('types.js')).cluster}/${tab.key}`;
  await page.evaluate(async (session) => {
    const opening = indexedDB.open('outvote');
    await new Promise((resolve) => (opening.onsuccess = resolve));
    opening.result.transaction('sessions', 'readwrite').objectStore('sessions').put(2, session);
  }, session);
  await write('d', 'e');
  expect(await tab.texts('eve')).toEqual(['a', 'b', 'c', 'd', 'e']);
});

test('a command whose receipt is gone has an unknown outcome, and is not repeated', async ({ page }) => {
  const tab = await connectIn(page, cluster);
  await tab.execute({ Join: 'fay' });
  await page.route('**/submit*', (route) => route.fetch().then(() => route.fulfill({ json: { outcome: 'committed' } })));
  await expect(tab.execute(note('fay', 'once'))).rejects.toThrow('no longer have the result');
  await page.unrouteAll({ behavior: 'wait' });
  await tab.execute(note('fay', 'next'));
  expect(await tab.texts('fay')).toEqual(['once', 'next']);
});

test('eight tabs share one stream, which outlives the tab that holds it', async ({ context }) => {
  const holders = new Set<Page>();
  context.on('request', (request) => request.url().endsWith('/watch') && holders.add(request.frame().page()));
  const open = async (other: string) => {
    const page = await context.newPage();
    // Without repeated queries, only the stream can deliver a change.
    const tab = await connectIn(page, cluster, { checkMs: 3_600_000 });
    await tab.execute({ Join: 'cy' });
    const shown = await tab.client.evaluateHandle(
      (client, other) =>
        new Promise<unknown[]>((resolve) => {
          const responses: unknown[] = [];
          client.watch(other, (response) => (responses.push(response), resolve(responses)));
        }),
      other,
    );
    return { ...tab, page, shown: async () => textsIn((await shown.jsonValue()).at(-1)) };
  };
  const holder = await open('nobody');
  const writer = await open('cy');
  const tabs = [writer];
  while (tabs.length < 7) {
    tabs.push(await open('cy'));
  }
  await writer.execute(note('cy', 'one'));
  await Promise.all(tabs.map(({ shown }) => expect.poll(shown).toEqual(['one'])));
  expect(holders.size).toBe(1);
  await holder.page.close();
  await writer.execute(note('cy', 'two'));
  await Promise.all(tabs.map(({ shown }) => expect.poll(shown).toEqual(['one', 'two'])));
  expect(holders.size).toBe(2);
});

test('a user keeps the key and the unsent commands in a new cluster', async ({ page, browser, ownCluster }) => {
  const misled = await newPage(browser);
  const before = await connectIn(page, ownCluster);
  const { key } = await connectIn(misled, ownCluster);
  await before.execute({ Join: 'dee' });
  await page.route('**/submit*', (route) => route.abort());
  const sent = note('dee', 'sent');
  const unsent = note('dee', 'unsent');
  await Promise.all([page.waitForRequest('**/submit*'), before.start(sent)]);
  await before.start(unsent);
  await expect.poll(() => storedIn(page, 'outbox')).toHaveLength(2);

  await ownCluster.moveToNewCluster();
  const after = await connectIn(page, ownCluster);
  await page.unrouteAll();
  expect(after.key).toBe(before.key);
  expect(await after.settled(2)).toEqual([
    [sent, 'OutcomeUnknownError'],
    [unsent, 'done'],
  ]);
  expect(textsIn(await after.client.evaluate((client) => client.queryLatest('dee')))).toEqual(['unsent']);
  expect(await storedIn(page, 'outbox')).toEqual([]);

  const describe = async () => (await fetch(`${ownCluster.url(0)}/api/v1/cluster`)).json();
  await misled.route('**/cluster', async (route) => route.fulfill({ json: { ...(await describe()), handovers: [] } }));
  expect((await connectIn(misled, ownCluster)).key, 'the gateway hides the handover').toBe(key);
  await misled.close();

  // The new cluster is given up, and another one starts from the same snapshot.
  await page.route('**/submit*', (route) => route.abort());
  await Promise.all([page.waitForRequest('**/submit*'), after.start(sent)]);
  await after.start(unsent);
  await expect.poll(() => storedIn(page, 'outbox')).toHaveLength(2);
  await ownCluster.moveToNewCluster(true);
  const last = await connectIn(page, ownCluster);
  await page.unrouteAll();
  expect(await last.settled(2)).toEqual([
    [sent, 'OutcomeUnknownError'],
    [unsent, 'done'],
  ]);
});

test('a user keeps the key when the page pins a later committee, even offline', async ({ page, ownCluster: growing }) => {
  await growing.addMember();
  const { key } = await connectIn(page, growing);
  const { config_digest: pin } = await (await fetch(`${growing.url(0)}/api/v1/cluster`)).json();
  for (const directory of ['config', 'data']) {
    const module = `${directory}.js`;
    const committee = `net/replica-0/${directory}/committee.toml`;
    await growing.run('generate', 'typescript', '-o', `web/${module}`, '--committee', committee);
    expect((await growing.load<{ cluster: string }>(module)).cluster, committee).toBe(pin);
  }
  await page.route('**/api/**', (route) => route.abort());
  const pinned = await connectIn(page, growing, { cluster: pin });
  expect([pinned.key, await pinned.client.evaluate(({ status }) => status)]).toEqual([key, 'offline']);
});
