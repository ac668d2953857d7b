/** The JavaScript client's commands, reads and status, with four real replicas. */

import { randomBytes } from 'node:crypto';
import { readFile, writeFile } from 'node:fs/promises';
import { mock } from 'node:test';
import { expect, type Page } from '@playwright/test';
import type * as Package from 'outvote-client';
import { ApplicationCluster, CLIENT } from '../support/application.ts';
import { connectIn, note, textsIn } from '../support/client-page.ts';
import { newPage } from '../support/contexts.ts';
import { test } from '../support/test.ts';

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
  const fake: typeof fetch = (url, init) =>
    new URL(String(url)).pathname.endsWith(route) ? handle(() => real(url, init)) : real(url, init);
  return mock.method(globalThis, 'fetch', fake).mock;
}

// R13
test('devices with one userKey store equal commands, in turns and at the same moment', async () => {
  const userKey = randomBytes(32);
  const laptop = await join('kim', { userKey }, 'laptop');
  const phone = await join('kim', { userKey, gateways: [cluster.url(1)] }, 'phone');
  // Both devices sign before either request arrives.
  const held: (() => void)[] = [];
  const holding = intercept('/submit', (send) => new Promise<void>((release) => held.push(release)).then(send));
  const written = Promise.all([laptop, phone].map((device) => write(device, 'kim', ['ok'])));
  await expect.poll(() => held.length).toBeGreaterThan(1);
  holding.restore();
  held.forEach((release) => release());
  await written;
  for (const device of [laptop, phone, laptop]) {
    await write(device, 'kim', ['ok']);
  }
  expect(textsIn(await phone.queryLatest('kim'))).toEqual(Array(5).fill('ok'));
});

test('the guide’s recipe makes a second browser the same user', async ({ page, browser }) => {
  const [, recipe] = /## Use a second device.*?```js(.*?)```/s.exec(await readFile(`${CLIENT}/README.md`, 'utf8')) ?? [];
  const imports = "import { connect } from './outvote-client.js'; import { app, cluster } from './types.js';";
  await writeFile(cluster.path('web/recipe.js'), `${imports}${recipe}export { signIn };`);
  const signIn = async (device: Page, code?: string) => {
    await device.goto(`${cluster.url(0)}/empty.html`);
    return device.evaluateHandle<Package.Client>(`import('/recipe.js').then(({ signIn }) => signIn(${JSON.stringify(code)}))`);
  };
  await (await signIn(page)).evaluate((client) => client.execute({ Join: 'hal' }));
  const phone = await newPage(browser);
  await expect(signIn(phone, 'mistyped')).rejects.toThrow('64 hexadecimal digits');
  await signIn(phone, await page.evaluate(() => localStorage['account']));
  await expect(signIn(phone, '0'.repeat(64))).rejects.toThrow('already has another account');
  await (await signIn(phone)).evaluate((client, command) => client.execute(command), note('hal', 'from the phone'));
  expect(textsIn(await (await signIn(page)).evaluate((client) => client.queryStale('hal')))).toEqual(['from the phone']);
  await phone.close();
});

// E3
test('if batches are refused, commands keep their order if they arrive in reverse and lose a receipt', async ({ page }) => {
  const tab = await connectIn(page, cluster);
  const texts = numbered('note', 30);
  const held = [] as (() => void)[];
  await tab.execute({ Join: 'bea' });
  await page.route('**/submit-batch', (route) => route.fulfill({ status: 429 }));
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

test('thirty waiting commands share one HTTP request, and settle in order', async () => {
  const client = await join('lee');
  const texts = numbered('note', 30);
  const settled: number[] = [];
  client.onSettled(({ id }) => settled.push(id));
  const batches: { results: { outcome?: string }[] }[] = [];
  intercept('/submit-batch', async (send) => {
    const response = await send();
    batches.push(await response.clone().json());
    return response;
  });
  const written = write(client, 'lee', texts);
  const pending = client.pending();
  expect(pending.map(({ command }) => command)).toEqual(texts.map((text) => note('lee', text)));
  await written;
  expect(batches[0]?.results).toEqual(Array(30).fill(expect.objectContaining({ outcome: expect.any(String) })));
  expect(textsIn(await client.queryStale('lee'))).toEqual(texts);
  expect([settled, client.pending()]).toEqual([pending.map(({ id }) => id), []]);
});

test('a batch reports a bad signature beside the other results, and swapped receipts do not count', async () => {
  const client = await join('jo');
  const real = fetch;
  const errors: unknown[] = [];
  const gateway: typeof fetch = async (url, init) => {
    if (!String(url).endsWith('/submit-batch')) {
      return real(url, init);
    }
    const { requests } = JSON.parse(String(init?.body));
    requests.push({ request: requests[0].request.slice(0, -128) + '0'.repeat(128) });
    const { results } = await (await real(url, { ...init, body: JSON.stringify({ requests }) })).json();
    errors.push(results.pop());
    return Response.json({ results: results.reverse() });
  };
  mock.method(globalThis, 'fetch', gateway);
  const results = await Promise.allSettled(['jo', 'nobody'].map((to) => client.execute(note(to, 'hello'))));
  expect(results).toMatchObject([{ status: 'fulfilled' }, { reason: { error: 'NoSuchUser' } }]);
  expect(errors[0]).toEqual({ error: 'bad-signature' });
});

test('a command that a crash has lost keeps the rest of its batch from ever being executed', async () => {
  const userKey = randomBytes(32);
  const crashing = await join('ida', { userKey }, 'crashing');
  const real = fetch;
  const lost = Buffer.from('lost').toString('hex');
  const committed = async () =>
    ((await (await real(`${cluster.url(0)}/status`)).json()) as { replicas: [{ committed: number }] }).replicas[0].committed;
  const gateway: typeof fetch = async (url, init) => (String(init?.body).includes(lost) ? Response.error() : real(url, init));
  mock.method(globalThis, 'fetch', gateway);
  const before = await committed();
  void write(crashing, 'ida', ['lost', 'later']).catch(() => undefined);
  await expect.poll(committed).toBeGreaterThan(before);
  crashing.close();
  const restarted = await join('ida', { userKey }, 'restarted');
  await write(restarted, 'ida', ['new']);
  expect(textsIn(await restarted.queryStale('ida'))).toEqual(['new']);
});

// R10
test('queryLatest sees another user’s command, and needs new status statements as proof', async () => {
  const reader = await join('cy');
  const writer = await join('dee');
  await write(writer, 'cy', ['hello']);
  const responses = await Promise.all([reader.queryLatest('dee'), reader.queryLatest('cy')]);
  expect(responses.map(textsIn)).toEqual([['hello'], []]);

  const call = new AbortController();
  const dropping = intercept('/statements', async () => (call.abort(new Error('no statements')), Response.error()));
  await expect(reader.queryLatest('dee', call)).rejects.toThrow('no statements');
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
  await expect(client.queryStale(encode(types.app, 'query', 'fay'))).rejects.toMatchObject({ code: 'application-error' });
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

/** Watches a new user's notes, and returns the texts of each response once there is a first. */
async function watchNotes(name: string) {
  const client = await join(name, { checkMs: 2_000 });
  const shown = [] as string[][];
  await write(client, name, ['one']);
  client.watch(name, (response) => shown.push(textsIn(response)));
  await expect.poll(() => shown).toEqual([['one']]);
  return { client, shown };
}

test('new signatures alone confirm a response, but neither replayed ones nor those on another response do', async () => {
  const real = fetch;
  const routes: string[] = [];
  let recorded = new ArrayBuffer(0);
  let isReplaying = false;
  const gateway: typeof fetch = async (url, init) => {
    const route = String(url).split('/').at(-1) ?? '';
    if (route === 'watch') {
      // The stream withholds everything, so only the checks can find a change.
      return new Promise(() => undefined);
    }
    const response = route === 'confirm' && isReplaying ? new Response(recorded) : await real(url, init);
    if (response.ok) {
      recorded = route === 'confirm' ? await response.clone().arrayBuffer() : recorded;
      routes.push(route);
    }
    return response;
  };
  mock.method(globalThis, 'fetch', gateway);
  const { client, shown } = await watchNotes('idle');
  await expect.poll(() => routes.slice(-2)).toEqual(['confirm', 'confirm']);
  expect(recorded.byteLength).toBe(2 * 74);
  isReplaying = true;
  await expect.poll(() => routes.at(-1)).toBe('answers');
  isReplaying = false;
  await write(client, 'idle', ['two']);
  await expect.poll(() => shown).toEqual([['one'], ['one', 'two']]);
});

test('a reopened stream leaves out the known response, and still delivers the next one', async () => {
  const real = fetch;
  const streams: { text: string; end(): void }[] = [];
  const gateway: typeof fetch = async (url, init) => {
    const response = await real(url, init);
    if (!String(url).endsWith('/watch')) {
      return response;
    }
    const stream = { text: '', end: (): void => undefined };
    streams.push(stream);
    const recorder = new TransformStream<Uint8Array, Uint8Array>({
      start: (controller) => void (stream.end = () => controller.terminate()),
      transform: (bytes, controller) => ((stream.text += Buffer.from(bytes).toString()), controller.enqueue(bytes)),
    });
    return new Response(response.body?.pipeThrough(recorder));
  };
  mock.method(globalThis, 'fetch', gateway);
  // With so rare a check, a change can arrive only through the stream.
  const client = await join('reopened', { checkMs: 3_600_000 });
  const shown = [] as string[][];
  client.watch('reopened', (response) => shown.push(textsIn(response)));
  await expect.poll(() => shown).toEqual([[]]);
  await write(client, 'reopened', ['one']);
  await expect.poll(() => shown.at(-1)).toEqual(['one']);
  streams.at(-1)?.end();
  await expect.poll(() => streams.at(-1)?.text).toContain('"answer":""');
  await write(client, 'reopened', ['two']);
  await expect.poll(() => shown).toEqual([[], ['one'], ['one', 'two']]);
  expect(streams.at(-1)?.text).toMatch(/"answer":"".*"answer":"\w/s);
});

test('the routes for confirmations refuse malformed and unsigned requests', async () => {
  const refusal = async (route: string, body: string) => {
    const init = { method: 'POST', headers: { 'content-type': 'application/json' }, body };
    return (await fetch(`${cluster.url(0)}/api/v1/${route}`, init)).text();
  };
  expect(await refusal('confirm', 'x'.repeat(119))).toContain('too short');
  expect(await refusal('confirm', 'x'.repeat(120 + 4_097))).toContain('too long');
  expect(await refusal('confirm', 'x'.repeat(120))).toContain('bad-signature');
  for (const known of [['00'], [null, null]]) {
    expect(await refusal('watch', JSON.stringify({ questions: ['00'], known }))).toContain('`known` is invalid');
  }
});
