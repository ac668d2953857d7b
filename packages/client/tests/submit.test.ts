import assert from 'node:assert/strict';
import test from 'node:test';
import * as ed25519 from '@noble/ed25519';
import { fromHex, toHex, utf8 } from '../src/encoding/bytes.ts';
import { committeeIn } from '../src/committee/current-committee.ts';
import { parseJson } from '../src/encoding/json.ts';
import { freeNonce, type OutboxEntry } from '../src/sending/outbox.ts';
import { different, originsIn, otherLoopback, reachableFrom, webUrl, type HttpError, Replicas } from '../src/client/replicas.ts';
import { requestBody, signRequest } from '../src/client/request.ts';
import { submit } from '../src/client/submit.ts';
import { digest } from '../src/verify/digest.ts';
import { isValidZip215 } from '../src/verify/ed25519.ts';
import type { Answer } from '../src/verify/format.ts';
import { Kind, signingBytes } from '../src/verify/signing.ts';
import { makeCluster, makeReceipt, write } from './support/cluster.ts';

const cluster = makeCluster('submit');
const { committee } = cluster;
const secret = new Uint8Array(32).fill(3);
const signer = {
  publicKey: ed25519.getPublicKey(secret),
  sign: (bytes: Uint8Array) => Promise.resolve(ed25519.sign(bytes, secret)),
};
const session = signer.publicKey;
const request = await signRequest(signer, committee.clientDomain, 1n, utf8('payload'));
/**
 * For gateways that never answer. Where an answer has to come in time, the page's own patience is
 * given.
 */
const PATIENCE_MS = 400;

type Gateway = (init: RequestInit) => Promise<string> | string;

/** Replicas whose gateways answer like this. */
function replicas(gateways: Gateway[]): { replicas: Replicas; asked: string[] } {
  const asked: string[] = [];
  const origins = gateways.map((_, id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
  const answer = async (url: string, init: RequestInit) => {
    const id = Number(new URL(url).port) - 4000;
    asked.push(`${id} ${String(init.body)}`);
    return new Response(await (gateways[id] as Gateway)(init));
  };
  return { replicas: new Replicas(origins, answer), asked };
}

function receipt(answer: Answer, of = cluster, wanted = request, kind: 'applied' | 'refused' = 'applied'): string {
  const operation = {
    session,
    nonce: wanted.nonce,
    index: 0,
    request: wanted.digest,
    author: session,
    query: false,
    payload: wanted.payload,
  };
  return makeReceipt(of, { operation, answer, kind });
}

const done = { done: utf8('done') };
const committed = (proof: string) => `{"outcome":"committed","sequence":12,"answer":{},"receipt":${proof}}`;
const dead: Gateway = () => Promise.reject(new Error('refused'));
const mute: Gateway = (init) =>
  new Promise((_, reject) => init.signal?.addEventListener('abort', () => reject(new Error('late'))));
/**
 * The same, and it does not hear that nobody waits any more: only the patience that the test
 * measures ends then.
 */
const silent: Gateway = () => new Promise(() => undefined);

// Faults: F-K15
test('a request is signed over domain, kind and digest of its body', async () => {
  const body = requestBody(session, 1n, utf8('payload'));
  assert.equal(toHex(body), `${toHex(session)}0100000000000000010000000000070000007061796c6f6164`);
  assert.equal(toHex(request.digest), toHex(digest(body)));
  const bytes = signingBytes(committee.clientDomain, Kind.Request, request.digest);
  assert.ok(isValidZip215(session, bytes, request.bytes.slice(-64)));
});

test('a proven outcome ends the wait', async (context) => {
  // However long it takes, no patience runs out.
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { replicas: all, asked } = replicas([() => committed(receipt(done)), dead, dead, dead]);
  const { outcome, liars } = await submit(all, committee, session, request);
  assert.equal(outcome.kind, 'agreed');
  assert.deepEqual(liars, []);
  assert.equal(asked.length, 1);
});

test('a proven refusal comes with its reason', async () => {
  const answer = { refused: { code: 'not-a-member', message: 'you are no member' } };
  const proof = receipt(answer, cluster, request, 'refused');
  const { replicas: all } = replicas([() => `{"outcome":"rejected","code":"x","reason":"y","receipt":${proof}}`]);
  const { outcome } = await submit(all, committee, session, request);
  assert.equal(outcome.kind === 'rejected' && outcome.reason, 'you are no member');
});

// Faults: F-R20
test('a forged receipt is not believed, whatever the gateway says', async () => {
  const forged = committed(receipt(done, makeCluster('forger')));
  const { replicas: all } = replicas([() => forged, dead, dead, dead]);
  const { outcome, liars } = await submit(all, committee, session, request);
  assert.equal(outcome.kind, 'unproven');
  assert.deepEqual(
    liars.map((liar) => liar.replica),
    [0],
  );
});

test('a sound receipt of another operation is not believed', async () => {
  const other = await signRequest(signer, committee.clientDomain, 2n, utf8('payload'));
  const { replicas: all } = replicas([() => committed(receipt(done, cluster, other))]);
  assert.equal((await submit(all, committee, session, request)).outcome.kind, 'unproven');
});

// Faults: F-K03
test('what was executed under the same nonce takes a request’s turn, and whoever proves it is no liar', async () => {
  const earlier = await signRequest(signer, committee.clientDomain, 1n, utf8('given up, and executed all the same'));
  const refused = { refused: { code: 'not-a-member', message: 'you are no member' } };
  for (const proof of [receipt(done, cluster, earlier), receipt(refused, cluster, earlier, 'refused')]) {
    const { replicas: all } = replicas([() => `{"outcome":"rejected","code":"x","reason":"y","receipt":${proof}}`]);
    const { outcome, liars } = await submit(all, committee, session, request);
    assert.equal(outcome.kind === 'rejected' && outcome.code, 'nonce-reused');
    assert.deepEqual(liars, []);
  }
});

test('that there was no room for a new session is no outcome: the same request may run yet', async () => {
  const later = { refused: { code: 'too-many-new-sessions', message: 'try again in a second' } };
  const proof = receipt(later, cluster, request, 'refused');
  const { replicas: all } = replicas([() => `{"outcome":"rejected","code":"x","reason":"y","receipt":${proof}}`]);
  assert.equal((await submit(all, committee, session, request)).outcome.kind, 'pending');
});

test('an outcome without a receipt is not believed, and whoever states it is no liar for that', async () => {
  for (const answer of ['{"outcome":"rejected","code":"no","reason":"because"}', '{"outcome":"committed","receipt":null}']) {
    const { replicas: all } = replicas([() => answer]);
    const { outcome, liars } = await submit(all, committee, session, request);
    assert.equal(outcome.kind, 'pending');
    assert.deepEqual(liars, []);
  }
});

// Faults: F-R20
test('when a gateway lies the next one is asked with the same bytes, and the liar is named', async () => {
  const forged = committed(receipt(done, makeCluster('forger')));
  const { replicas: all, asked } = replicas([() => forged, () => committed(receipt(done)), dead, dead]);
  const { outcome, liars } = await submit(all, committee, session, request);
  assert.equal(outcome.kind, 'agreed');
  assert.deepEqual(
    liars.map((liar) => liar.replica),
    [0],
  );
  assert.equal(new Set(asked.map((line) => line.slice(2))).size, 1);
});

/** What was answered has been heard. */
const heard = () => new Promise((resolve) => setImmediate(resolve));

test('when a gateway hangs the next one is asked after 300 ms, and then everybody', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { replicas: all, asked } = replicas([silent, silent, () => committed(receipt(done)), silent]);
  const report = submit(all, committee, session, request);
  for (const [ms, count] of [
    [299, 1],
    [1, 2],
    [1_999, 2],
    [1, 4],
  ] as const) {
    context.mock.timers.tick(ms);
    await heard();
    assert.equal(asked.length, count);
  }
  assert.equal((await report).outcome.kind, 'agreed');
});

test('what is read comes from the next replica when one hangs for 300 ms', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const { replicas: all, asked } = replicas([silent, () => '1', () => '2']);
  const answer = all.first((origin) => all.getFrom(origin, '/x'));
  context.mock.timers.tick(299);
  await heard();
  assert.equal(asked.length, 1);
  context.mock.timers.tick(1);
  assert.equal(await answer, 1n);
  assert.equal(asked.length, 2);
  assert.deepEqual(
    all.order().map(({ id }) => id),
    [1, 2, 0],
    'it is asked last from now on',
  );
});

test('requests that wait for an agreement leave the browser connections for everything else', async () => {
  const ends: (() => void)[] = [];
  const { replicas: all, asked } = replicas([() => new Promise((resolve) => ends.push(() => resolve('1')))]);
  const [origin] = all.origins;
  assert.ok(origin !== undefined);
  const posts = [1, 2, 3, 4, 5].map((body) => all.post(origin, '/x', body, 1_000));
  await heard();
  assert.equal(asked.length, 3);
  for (const count of [4, 5]) {
    ends.shift()?.();
    await heard();
    assert.equal(asked.length, count);
  }
  ends.forEach((end) => end());
  await Promise.all(posts);
});

test('when nobody answers, the outcome is pending and never a guess', async () => {
  for (const gateways of [[mute, mute, mute, mute], [dead, dead], [() => '{"outcome":"pending"}'], [() => 'no JSON']]) {
    const { replicas: all } = replicas(gateways);
    assert.equal((await submit(all, committee, session, request, PATIENCE_MS)).outcome.kind, 'pending');
  }
});

test('when all replicas fail, each one’s reason is there', async () => {
  const origins = [503, 404].map((status, id) => ({ id, url: `http://127.0.0.1:${4000 + status}` }));
  const all = new Replicas(origins, (url) => Promise.resolve(new Response('{}', { status: Number(new URL(url).port) - 4000 })));
  await assert.rejects(
    all.first((origin) => all.getFrom(origin, '/x')),
    (error) => error instanceof AggregateError && error.errors.map((one: HttpError) => one.status).join() === '503,404',
  );
});

const entry = (nonce: number, isSigned: boolean, reservedAtMs = 0): OutboxEntry => {
  const bytes = isSigned ? new Uint8Array(1) : null;
  return { nonce, reservedAtMs, bytes, digest: bytes, payload: bytes };
};

test('nonces leave no gap: what a closed tab only reserved is used again', () => {
  assert.equal(freeNonce(1, [], 0), 1);
  assert.equal(freeNonce(3, [entry(3, true), entry(4, true)], 0), 5);
  assert.equal(freeNonce(3, [entry(3, false), entry(4, true)], 1_000), 5);
  assert.equal(freeNonce(3, [entry(3, false), entry(4, true)], 60_000), 3);
  const full = Array.from({ length: 64 }, (_, at) => entry(at + 1, true));
  assert.equal(freeNonce(1, full, 0), null);
});

const shown = (of: typeof cluster, more: Record<string, unknown> = {}) =>
  parseJson(write({ committee: toHex(of.bytes), cluster: toHex(of.committee.cluster), me: 0, ...more }));

test('a replica whose words about its committee contradict it is refused', () => {
  const wrong = 'ab'.repeat(32);
  for (const name of ['cluster', 'client_domain', 'replica_domain']) {
    assert.throws(() => committeeIn(shown(cluster, { [name]: wrong })), /does not match/);
  }
  assert.throws(() => committeeIn(parseJson('{}')), /did not say which machines/);
  assert.throws(() => committeeIn(parseJson(`{"committee":"${toHex(cluster.bytes)}00"}`)), /too many/);
  assert.throws(() => makeCluster('small', 3), /too few/);
});

// Faults: F-O03
test('a committee with two equal keys, or with a key of small order, is refused', () => {
  const hex = toHex(cluster.bytes);
  const members = hex.slice(-4 * 128);
  const doubled = hex.slice(0, -4 * 128) + members.slice(0, 128).repeat(4);
  assert.throws(() => committeeIn(parseJson(`{"committee":"${doubled}"}`)), /share a key/);
  const weak = hex.slice(0, -64) + `01${'00'.repeat(31)}`;
  assert.ok(fromHex(weak) !== null);
  assert.throws(() => committeeIn(parseJson(`{"committee":"${weak}"}`)), /not usable/);
});

test('a visitor is sent to the replica’s own address only if it is another name of the same machine', () => {
  const own = 'http://127.0.0.1:4000';
  assert.equal(otherLoopback('http://localhost:4000/#lobby', own), 'http://127.0.0.1:4000/#lobby');
  for (const [here, there] of [
    ['http://127.0.0.1:4000/', own],
    ['http://localhost:5000/', own],
    ['http://192.0.2.7:4000/', own],
    ['http://localhost:4000/', 'http://evil.example:4000'],
    ['https://localhost:4000/', own],
    ['http://localhost:4000/', 'nonsense'],
  ] as const) {
    assert.equal(otherLoopback(here, there), null, `${here} ${there}`);
  }
});

test('a page that several members name is asked once', () => {
  const named = (...pages: string[]) =>
    originsIn(parseJson(`{"members":[${pages.map((http, id) => `{"id":${id},"http":${http}}`).join()}]}`));
  const one = different(named('"http://127.0.0.1:4000"', '"http://127.0.0.1:4000/"', 'null'));
  assert.deepEqual(one, [{ id: 0, url: 'http://127.0.0.1:4000' }]);
});

test('a page that came from elsewhere asks nothing of the visitor’s own computer', () => {
  const urls = ['http://127.0.0.1:4001', 'http://localhost:4002', 'http://[::1]:4003', 'http://127.0.0.1.example.org'];
  const origins = urls.map((url, id) => ({ id, url }));
  assert.deepEqual(reachableFrom('http://chat.example.org', origins), origins.slice(3));
  assert.deepEqual(reachableFrom('http://127.0.0.1:4000', origins), origins);
});

test('a web app on HTTPS contacts members only over HTTPS, starting with those that announced port 443', () => {
  const announced = [
    'ada.example:8443',
    '192.0.2.7:4000',
    '[2001:db8::1]:4000',
    'localhost:4000',
    'ben.example:443',
    '192.0.2.8:443',
  ];
  const origins = announced.map((address, id) => ({ id, url: webUrl(address) }));
  assert.deepEqual(reachableFrom('https://chat.example.org', origins), [
    { id: 4, url: 'https://ben.example' },
    { id: 5, url: 'https://192.0.2.8' },
    { id: 0, url: 'https://ada.example:8443' },
  ]);
});
