/** The JavaScript client's commands, reads and status, with four real replicas. */

import { randomBytes } from 'node:crypto';
import { mock } from 'node:test';
import { expect, test } from '@playwright/test';
import type * as Package from 'outvote-client/index';
import { ApplicationCluster } from '../support/application.ts';
import { connectIn, note, textsIn } from '../support/client-page.ts';

let cluster: ApplicationCluster;
const clients: Pick<Package.Client, 'close'>[] = [];
test.beforeAll(async () => void (cluster = await ApplicationCluster.start('my-chat')));
test.afterAll(() => cluster.stop());
test.afterEach(() => (clients.splice(0).forEach((client) => client.close()), mock.restoreAll()));

const numbered = (name: string, length: number) => Array.from({ length }, (_, at) => `${name} ${at}`);
const write = (client: Package.Client, to: string, texts: string[]) =>
  Promise.all(texts.map((text) => client.execute(note(to, text))));

async function join(name: string, ...options: Parameters<ApplicationCluster['connect']>) {
  const client = await cluster.connect(...options);
  clients.push(client);
  await client.execute({ Join: name });
  return client;
}

/** Passes this process's requests for one route through `handle`. */
function intercept(route: string, handle: (send: () => Promise<Response>) => Promise<Response>) {
  const real = fetch;
  const fake: typeof fetch = (url, init) => (String(url).endsWith(route) ? handle(() => real(url, init)) : real(url, init));
  return mock.method(globalThis, 'fetch', fake).mock;
}

test('two devices with one key store equal commands in turns, and different ones at the same time', async () => {
  const secretKey = randomBytes(32);
  const [laptop, phone] = [
    await join('ada', { secretKey }, 'laptop'),
    await join('ada', { secretKey, gateways: [cluster.url(1)] }, 'phone'),
  ];
  for (const device of [laptop, phone, laptop]) {
    await write(device, 'ada', ['ok']);
  }
  await phone.queryLatest('ada');
  await write(laptop, 'ada', ['ok']);
  await Promise.all([laptop, phone].map((device, at) => write(device, 'ada', numbered(`device ${at}`, 3))));
  expect(textsIn(await phone.query('ada'))).toHaveLength(10);

  // E5: the laptop falls further behind than the replicas remember.
  await write(phone, 'ada', numbered('phone', 70));
  await write(laptop, 'ada', numbered('laptop', 3));
  expect(textsIn(await laptop.query('ada'))).toEqual([...numbered('phone', 70), ...numbered('laptop', 3)].slice(-50));
});

// E3
test('a browser’s waiting commands go together, and keep their order if they arrive in reverse and lose a receipt', async ({
  page,
}) => {
  const [tab, texts, held] = [await connectIn(page, cluster), numbered('note', 30), [] as (() => void)[]];
  await tab.execute({ Join: 'bea' });
  await page.route('**/submit', async (route) => {
    const isLost = held.length === 1;
    if (held.length < 4) {
      await new Promise<void>((release) => held.push(release));
    }
    const response = await route.fetch();
    await (isLost ? route.abort() : route.fulfill({ response }));
  });
  const commands = texts.map((text) => note('bea', text));
  const written = tab.client.evaluate((client, all) => Promise.all(all.map((one) => client.execute(one))), commands);
  await expect.poll(() => held.length).toBe(4);
  held.reverse().forEach((release) => release());
  await written;
  expect(await tab.texts('bea')).toEqual(texts);
  await page.unrouteAll({ behavior: 'wait' });
});

test('without a durable outbox, each command is sent only after the previous one has settled', async () => {
  const [client, texts] = [await join('ben'), numbered('note', 5)];
  const settled: number[] = [];
  client.onSettled(({ id }) => settled.push(id));
  const sentAfter = new Set<number>();
  intercept('/submit', (send) => (sentAfter.add(settled.length), send()));
  const written = write(client, 'ben', texts);
  const pending = client.pending();
  expect(pending.map(({ command }) => command)).toEqual(texts.map((text) => note('ben', text)));
  await written;
  expect([...sentAfter]).toEqual([0, 1, 2, 3, 4]);
  expect(textsIn(await client.query('ben'))).toEqual(texts);
  expect([settled, client.pending()]).toEqual([pending.map(({ id }) => id), []]);
});

// R10
test('queryLatest sees another user’s command, and needs a new receipt as proof', async () => {
  const [reader, writer] = [await join('cy'), await join('dee')];
  await write(writer, 'cy', ['hello']);
  const responses = await Promise.all([reader.queryLatest('dee'), reader.queryLatest('cy')]);
  expect(responses.map(textsIn)).toEqual([['hello'], []]);

  const call = new AbortController();
  const dropping = intercept('/submit', async () => (call.abort(new Error('no receipt')), Response.error()));
  await expect(reader.queryLatest('dee', call)).rejects.toThrow('no receipt');
  expect(reader.pending()).toEqual([]);
  dropping.restore();
  await write(reader, 'dee', ['hi']);
  expect(textsIn(await writer.queryLatest('cy'))).toEqual(['hello', 'hi']);
});

test('equal watches count once', async () => {
  const client = await join('eve');
  const shown: string[] = [];
  const stops = numbered('watch', 40).map((_, at) => client.watch('eve', (response) => (shown[at] = textsIn(response).join())));
  await expect.poll(() => shown).toEqual(Array(40).fill(''));
  stops[0]?.();
  await write(client, 'eve', ['hello']);
  await expect.poll(() => shown).toEqual(['', ...Array(39).fill('hello')]);
  numbered('other', 31).forEach((other) => client.watch(other, () => undefined));
  expect(() => client.watch('more', () => undefined)).toThrow('at most 32 queries');
});

test('the client on bytes passes commands, results and rejections unchanged', async () => {
  const { connectBytes, encode } = await cluster.load<typeof Package>('outvote-client.js');
  const types = await cluster.load<{ app: Package.App; cluster: string }>('types.js');
  const client = await connectBytes({ cluster: types.cluster, gateways: [cluster.url(0)] });
  clients.push(client);
  await expect(client.query(encode(types.app, 'query', 'fay'))).rejects.toMatchObject({ code: 'application-error' });
  expect(await client.execute(encode(types.app, 'command', { Join: 'fay' }))).toEqual(Uint8Array.of(0));
  await expect(client.execute('text' as never)).rejects.toThrow('must be a Uint8Array');
});

test('an idle client reports that it is offline, and delivers a command once it is online again', async () => {
  const client = await join('gus', { checkMs: 2_000 });
  const changes = [client.status];
  client.onStatus((status) => changes.push(status));
  await cluster.kill('replica-0');
  await expect.poll(() => client.status).toBe('offline');
  const written = write(client, 'gus', ['later']);
  cluster.startReplica('net/replica-0');
  await written;
  client.close();
  await expect.poll(() => changes).toEqual(['online', 'offline', 'online', 'closed']);
});
