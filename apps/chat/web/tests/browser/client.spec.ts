/**
 * The package `outvote-client` and `Program::web_api`, with real replicas of the tutorial's
 * application. `engines.spec.ts` plays the scenes with a faulty gateway in three browsers.
 */

import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdir, readFile, symlink, writeFile } from 'node:fs/promises';
import { createServer, get, type IncomingMessage } from 'node:http';
import type { AddressInfo } from 'node:net';
import { resolve } from 'node:path';
import { expect, type Page } from '@playwright/test';
import type * as Package from 'outvote-client';
import { ALONE, ApplicationCluster, CLIENT, MODULES, run } from '../support/application.ts';
import { type DistantGateway, distantGateway } from '../support/distant-gateway.ts';
import { faultyGateways } from '../support/faulty-gateway.ts';
import { test as base } from '../support/test.ts';

type Scene = (server: string, user: string, userKey: Uint8Array) => Promise<void>;

/** A test that stops a replica gets a cluster of its own. */
const test = base.extend<{ ownCluster: ApplicationCluster }>({
  // eslint-disable-next-line no-empty-pattern
  ownCluster: async ({}, use) => {
    const own = await ApplicationCluster.start('my-chat');
    await use(own);
    await own.stop();
  },
});

let cluster: ApplicationCluster;
test.beforeAll(async () => void (cluster = await ApplicationCluster.start('my-chat')));
test.afterAll(() => cluster.stop());

const hex = (text: string) => Buffer.from(text).toString('hex');

/** Node closes each connection, because a replica may close an idle one just as it is reused. */
const post = (route: string, body: unknown, url = cluster.url(0)) =>
  fetch(`${url}/api/v1/${route}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', connection: 'close' },
    body: JSON.stringify(body),
  });

async function refusal(route: string, body: unknown, url?: string): Promise<string> {
  const response = await post(route, body, url);
  const { error } = (await response.json()) as { error?: { code: string; message: string } };
  return `${response.status} ${error?.code}: ${error?.message}`;
}

/** Unlike `fetch`, this sends the path as it is written. */
async function statusOf(url: string, path: string, headers = {}): Promise<number | undefined> {
  const [response] = (await once(get(url, { path, headers, agent: false }), 'response')) as [IncomingMessage];
  return response.resume().statusCode;
}

test('in Node, the client outlasts a gateway that lies, stalls and dies', async () => {
  const server = createServer(faultyGateways(cluster));
  await once(server.listen(0, '127.0.0.1'), 'listening');
  try {
    const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
    const userKey = randomBytes(32);
    const scenes = await cluster.load<{ beforeReload: Scene; afterReload: Scene }>('scenes.js');
    await scenes.beforeReload(url, 'node', userKey);
    await scenes.afterReload(url, 'node', userKey);
  } finally {
    server.close().closeAllConnections();
  }
});

/** Sends a stranger's own requests, and copies of `question`, which the key `author` has signed. */
async function pry(url: string, question: string, author: string, stranger: string): Promise<void> {
  const read = (path: string) => fetch(url + path, { headers: { connection: 'close' } });
  const readEveryRoute = async () => {
    const { paths } = (await (await read('/openapi.json')).json()) as { paths: Record<string, object> };
    expect(Object.keys(paths)).toEqual(expect.arrayContaining(['/status', '/metrics', '/api/v1/cluster']));
    await Promise.all(Object.keys(paths).map(async (path) => (await read(path)).text()));
  };
  // Unlike `answers`, a watch waits for the replicas without a time limit.
  const watchAnonymously = async () => {
    let text = '';
    for await (const bytes of (await post('watch', { questions: ['026379'] }, url)).body as AsyncIterable<Uint8Array>) {
      text += Buffer.from(bytes).toString();
      if (/"answer":\s*"\w+"/.test(text)) break;
    }
    expect(text, 'a query without a caller is rejected').toContain(hex('application-error'));
  };
  const chatRoutes = [`nonces/${author}`, `sessions/${author}`, 'receipts?sequence=1&position=0', 'events'];
  await Promise.all([
    readEveryRoute(),
    watchAnonymously(),
    post('answers', { question: '026379' }, url).then((response) => response.text()),
    expect(refusal('answers', { question }, url)).resolves.toMatch(/^400 replayed/),
    expect(refusal('watch', { questions: [question] }, url)).resolves.toMatch(/^400 replayed/),
    expect(refusal('answers', { question: question.replace(author, stranger) }, url)).resolves.toMatch(/^400 /),
    ...chatRoutes.map((route) => expect(statusOf(cluster.url(1), `/api/v1/${route}`), route).resolves.toBe(404)),
  ]);
}

/** Both users have the same gateway, so its caches and its connections serve both of them. */
async function keepSecret(own: DistantGateway, strangers: DistantGateway, [cyName, eveName]: [string, string]): Promise<void> {
  const [cy, eve] = await Promise.all([cluster.connect({ gateways: [own.url] }), cluster.connect({ gateways: [strangers.url] })]);
  try {
    const secret = 'meet me at the lighthouse';
    const watched = [] as unknown[];
    await Promise.all([cy.execute({ Join: cyName }), eve.execute({ Join: eveName })]);
    eve.watch(cyName, (messages) => watched.push(messages));
    const expire = { Expire: { conversation: [cyName, cyName], time: new Date(), position: 0 } };
    await Promise.all([
      cy.execute({ Send: { to: cyName, text: secret, seconds: 3600 } }),
      expect(eve.execute(expire)).rejects.toMatchObject({ error: 'NotAllowed' }),
      expect.poll(() => watched.length).toBe(1),
    ]);
    expect(await Promise.all([cy.queryStale(cyName), eve.queryStale(cyName)])).toEqual([[{ sender: cyName, text: secret }], []]);

    const question = [...own.traffic.sent.matchAll(/"question":"(\w+)"/g)].at(-1)?.[1] ?? '';
    await Promise.all([
      pry(strangers.url, question, cy.publicKey, eve.publicKey),
      eve.execute({ Send: { to: cyName, text: 'hello', seconds: 3600 } }),
    ]);
    await expect.poll(() => watched).toEqual([[], [{ sender: eveName, text: 'hello' }]]);
    // Receipts and streams carry bytes in hexadecimal, and responses to queries carry them raw.
    for (const hidden of [hex(secret), cy.publicKey]) {
      const forms = [hidden, Buffer.from(hidden, 'hex').toString('latin1')];
      const hasPassed = ({ traffic }: DistantGateway) => forms.some((form) => traffic.received.includes(form));
      expect([hasPassed(own), hasPassed(strangers)], hidden).toEqual([true, false]);
    }
    expect(own.traffic.received).toContain(secret);
  } finally {
    [cy, eve].forEach((client) => client.close());
  }
}

test('a stranger learns nothing through any route, also with 200 ms of delay each way', async () => {
  const withDelay = async (delayMs: number) => {
    const gateways = [await distantGateway(cluster.url(1), delayMs), await distantGateway(cluster.url(1), delayMs)] as const;
    await keepSecret(...gateways, delayMs === 0 ? ['cy', 'eve'] : ['cyrus', 'evelyn']).finally(() =>
      gateways.forEach((one) => one.close()),
    );
  };
  await Promise.all([0, 200].map(withDelay));
});

test('the routes and the client refuse bad input, and say why', async () => {
  expect(await refusal('submit', { request: '00' })).toMatch(/^400 bad-input/);
  expect(await refusal('submit-batch', { requests: [{ request: '00' }] })).toMatch(/^400 bad-input/);
  for (const count of [0, 33]) {
    expect(await refusal('submit-batch', { requests: Array(count).fill({ request: '00' }) })).toContain('1 to 32 requests');
  }
  expect(await refusal('answers', { question: 'xy' })).toMatch(/^400 bad-input: question/);
  expect(await refusal('answers', { question: '00'.repeat(65_537) })).toContain('exceeds 64 KiB');
  expect(await refusal('watch', { questions: [] })).toContain('1 to 32 queries');
  expect(await refusal('watch', { questions: Array(33).fill('00') })).toContain('1 to 32 queries');
  expect(await refusal('watch', { questions: ['00'.repeat(4_097)] })).toContain('exceeds 4 KiB');
  const streams = await Promise.all(Array.from({ length: 16 }, () => post('watch', { questions: Array(32).fill('00') })));
  expect(await refusal('watch', { questions: ['00'] })).toMatch(/^429 busy: .*512 watches/);
  await Promise.all(streams.map(({ body }) => body?.cancel()));
  // Other tests use this replica too, so its watches must be free again.
  const watchStatus = async () => {
    const { status, body } = await post('watch', { questions: ['00'] });
    await body?.cancel();
    return status;
  };
  await expect.poll(watchStatus).toBe(200);

  await expect(cluster.connect({ cluster: 'ab'.repeat(32) })).rejects.toThrow('no gateway serves the cluster abab');
  await expect(cluster.connect({ cluster: 'my cluster' })).rejects.toThrow('64 hexadecimal digits');
  await expect(cluster.connect({ gateways: ['localhost:4000'] })).rejects.toThrow('gateways must list');
  const client = await cluster.connect();
  await expect(client.execute({ Send: { to: 5, text: '', seconds: 1 } })).rejects.toThrow('command.Send.to');
  await expect(client.execute({ Join: 'x'.repeat(70_000) })).rejects.toThrow('at most 69632 bytes');
  await expect(client.queryStale('ada')).rejects.toMatchObject({ error: 'NotJoined' });
});

test('static files are served, but nothing hidden, huge or outside their directory', async () => {
  await mkdir(cluster.path('web/.git'));
  for (const name of ['.env', '.git/config', 'two words.txt', '../outside.txt']) {
    await writeFile(cluster.path(`web/${name}`), 'text');
  }
  await writeFile(cluster.path('web/huge'), new Uint8Array((8 << 20) + 1));
  await symlink('../outside.txt', cluster.path('web/outward'));
  await symlink('.env', cluster.path('web/inward'));
  const refused = ['.env', '%2eenv', '.git/config', '../outside.txt', '%2e%2e%2foutside.txt', 'outward', 'inward', '%00', '%ff'];
  for (const path of [...refused, cluster.path('outside.txt')]) {
    expect(await statusOf(cluster.url(0), `/${path}`), path).toBe(404);
  }
  expect(await statusOf(cluster.url(0), '/two%20words.txt')).toBe(200);
  expect(await statusOf(cluster.url(0), '/huge')).toBe(403);
});

test('the packed archive works outside the checkout, with types and a key from a file', async () => {
  const project = cluster.path('project');
  await mkdir(project);
  await run('npm', ['pack', '--silent', '--pack-destination', project], CLIENT);
  await writeFile(`${project}/package.json`, '{"type": "module"}');
  await run('sh', ['-c', 'npm install --offline --no-audit --no-fund ./outvote-client-*.tgz'], project);
  await writeFile(`${project}/user.key`, randomBytes(32));
  const program = `import { readFileSync } from 'node:fs';
    import { connect } from 'outvote-client';
    import { app, cluster } from '../web/types.js';
    const chat = await connect({ app, cluster, gateways: ['${cluster.url(3)}'], userKey: readFileSync('user.key') });
    await chat.execute({ Join: 'dee' }).catch(() => undefined);
    await chat.execute({ Send: { to: 'dee', text: 'again', seconds: 3600 } });
    console.log((await chat.queryStale('dee')).map(({ text }) => text).join());
    // @ts-expect-error: the query is a string.
    export const wrong = () => chat.queryStale(5);`;
  await writeFile(`${project}/main.ts`, program);
  const types = ['--types', 'node', '--typeRoots', resolve(MODULES, '@types'), '--lib', 'es2023', '--skipLibCheck'];
  await run(resolve(MODULES, '.bin/tsc'), ['--strict', '--module', 'nodenext', ...types, 'main.ts'], project);
  expect(await run('node', ['main.js'], project)).toBe('again\n');
  expect(await run('node', ['main.js'], project), 'a new process is the same user').toBe('again,again\n');

  const [, example] = /```js(.*?)```/s.exec(await readFile('../../../docs/reference/javascript-core.md', 'utf8')) ?? [];
  const usage = `import { encode } from 'outvote-client';
    import { app, cluster } from '../web/types.js';
    console.log(await send('${cluster.url(3)}', cluster, encode(app, 'command', { Join: 'core' })));
    await Promise.all(['audit', 'blobs', 'browser'].map((name) => import('outvote-client/' + name)));
    await import('outvote-client/sending/outbox').catch(({ code }) => console.log(code));`;
  await writeFile(`${project}/core.js`, example + usage);
  expect(await run('node', ['core.js'], project)).toBe('agreed\nERR_PACKAGE_PATH_NOT_EXPORTED\n');
});

test('files stay private, and the client follows a membership change', async () => {
  const files = await ApplicationCluster.start('examples/private_files', ...ALONE);
  const owner = await files.connect();
  const stranger = await files.connect();
  try {
    const { describeBlob } = await files.load<typeof Package>('outvote-client.js');
    const store = async (bytes: Uint8Array<ArrayBuffer>) => {
      const id = (await owner.execute({ Reserve: await describeBlob(new Blob([bytes])) })) as string;
      await owner.execute({ Post: { id, certificate: await owner.uploadBlob(id, new Blob([bytes]), null) } });
      const downloaded = new Blob([await owner.downloadBlob(id, null)]);
      expect(Buffer.from(await downloaded.arrayBuffer()).equals(bytes)).toBe(true);
      return id;
    };
    const id = await store(randomBytes(300_000));
    await expect(stranger.downloadBlob(id, null)).rejects.toThrow('no longer have access');
    expect(await statusOf(files.url(0), '/api/v1/gateway', { origin: 'https://files.example.org' })).toBe(200);
    expect(await statusOf(files.url(0), '/api/v1/gateway', { origin: 'https://other.example.org' })).toBe(403);
    await files.addMember();
    expect(await stranger.queryStale(null)).toBeNull();
    await store(randomBytes(1_000));
  } finally {
    [owner, stranger].forEach((client) => client.close());
    await files.stop();
  }
});

test('the tutorial’s page chats live, lets a message disappear, and outlives its server', async ({ context, ownCluster }) => {
  const submit = async (page: Page, fields: Record<string, string>, button: string, status: string) => {
    for (const [name, value] of Object.entries(fields)) {
      await page.fill(`[name=${name}]`, value);
    }
    await page.getByRole('button', { name: button }).click();
    await expect(page.locator('#status')).toHaveText(status);
  };
  const ada = await context.newPage();
  const ben = await context.newPage();
  for (const [id, page, user, other] of [
    [0, ada, 'ada', 'ben'],
    [1, ben, 'ben', 'ada'],
  ] as const) {
    await page.goto(ownCluster.url(id));
    await expect(page.locator('#status')).toHaveText('Connected.');
    await submit(page, { user }, 'Join', `Welcome, ${user}.`);
    await submit(page, { other }, 'Open', `Talking to ${other}.`);
  }
  await submit(ben, { user: 'ada' }, 'Join', 'NameTaken');
  await submit(ben, { text: 'Soon gone.', seconds: '1' }, 'Send', 'Sent.');
  await submit(ada, { text: '<b>Hello</b>' }, 'Send', 'Sent.');
  await expect(ben.locator('li')).toHaveText(['ada: <b>Hello</b>']);

  const isExtractable = () =>
    new Promise((resolve) => {
      const opening = indexedDB.open('outvote');
      opening.onsuccess = () => {
        const keys = opening.result.transaction('keys').objectStore('keys').getAll();
        keys.onsuccess = () => resolve(keys.result.map(({ key }) => key.extractable));
      };
    });
  expect(await ada.evaluate(isExtractable)).toEqual([false]);

  await ownCluster.kill('replica-0');
  await submit(ada, { text: 'Three are enough.' }, 'Send', 'Sent.');
  for (const page of [ada, ben]) {
    await expect(page.locator('li')).toHaveText(['ada: Three are enough.', 'ada: <b>Hello</b>']);
  }
});
