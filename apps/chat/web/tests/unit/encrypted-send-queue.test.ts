/**
 * Queued encrypted messages that two tabs share. One tab is a `ChatSender`, and the other is
 * represented only by its outbox.
 */

import assert from 'node:assert/strict';
import test, { mock } from 'node:test';
import { CoreClient, Replicas, Trust } from 'outvote-client/core';
import { bytesOf, fromHex, Reader, toHex } from 'outvote-client/encoding';
import { Outbox, signRequest } from 'outvote-client/test-support/protocol';
import { digest, readRequestHead } from 'outvote-client/verify';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { encodeOperation, isExclusion } from '../../src/lib/chat/operations.ts';
import { type Connection, encryptingQueue, type Encryptor } from '../../src/state/encrypted-send-queue.ts';
import { ChatSender } from '../../src/state/sender.ts';
import { makeCluster, makeReceipt } from 'outvote-client/test-support/cluster';
import { keyOf, payloadIn, unsignedEntry, until } from '../support/sender.ts';
import { attest, nonceOf } from '../support/signed.ts';

// What waits after a test would be handed in again for ever.
mock.timers.enable({ apis: ['setTimeout'] });

const cluster = makeCluster('letters');
const LETTER = { kind: 'post-content', room: 'plans', notify: [], content: contentOfText('at seven') } as const;

/** The replicas refuse the request with the number 1, and leave all others waiting. */
function answerTo(request: string): string {
  const body = fromHex(request.slice(0, -128)) as Uint8Array;
  const session = body.slice(0, 32);
  const payload = payloadIn(body);
  const operation = { session, nonce: 1n, index: 0, request: digest(body), author: session, query: false, payload };
  const receipt = makeReceipt(cluster, { operation, answer: { refused: { code: 'key-outdated', message: '' } } });
  return body[32] === 1 ? `{"outcome":"rejected","receipt":${receipt}}` : '{"outcome":"pending"}';
}

async function tabs(seed: number, seal: Encryptor['seal'], connection?: Connection, isCurrent = true, previousCluster = '') {
  const key = { ...keyOf(seed), isNew: true };
  /** The requests that this tab has submitted. */
  const sent: string[] = [];
  const replicas = new Replicas([{ id: 0, url: 'http://127.0.0.1:4000' }], (_, { body }) => {
    if (body === undefined) {
      return Promise.resolve(
        Response.json({ attestations: [0, 1].map((id) => attest(cluster, id, nonceOf(toHex(key.publicKey), 2))) }),
      );
    }
    const { request } = JSON.parse(String(body)) as { request: string };
    sent.push(request);
    return Promise.resolve(new Response(answerTo(request)));
  });
  const encryptor = { mayBeEncrypted: () => true, isUrgent: () => false, isCurrent: () => Promise.resolve(isCurrent), seal };
  const client = new CoreClient({ key, trust: new Trust(replicas, cluster.committee) });
  const tab = new ChatSender(
    client,
    { currentBlock: () => Promise.resolve(0) },
    { queue: encryptingQueue(encryptor, connection), previousCluster },
  );
  await tab.resume();
  return { key, tab, sent, other: new Outbox(`${toHex(cluster.committee.cluster)}/${toHex(key.publicKey)}`) };
}

const saltIn = (request = '') => readRequestHead(new Reader(bytesOf(request))).salt;
const SUBSTITUTE = encodeOperation({ kind: 'hide-message', room: LETTER.room, index: Number.MAX_SAFE_INTEGER });

// R13, R16
test('a letter is stored as a finished request, and gets a new salt if it comes back', async () => {
  const { tab, sent, other } = await tabs(34, async ({ content }) => ({ content, isFresh: () => true }));
  tab.send(LETTER);
  await until(() => sent.length === 2);
  assert.notDeepEqual(saltIn(sent[0]) ?? assert.fail(), saltIn(sent[1]) ?? assert.fail());
  assert.deepEqual(
    (await other.waiting()).map(({ bytes }) => bytes && toHex(bytes)),
    [sent[1]],
  );
});

// E3, R13
test('a letter that moves to a successor keeps its salt for as long as it keeps its nonce', async () => {
  const key = keyOf(39);
  const { committee } = makeCluster('lost');
  const previous = toHex(committee.cluster);
  const old = new Outbox(`${previous}/${toHex(key.publicKey)}`);
  const payload = encodeOperation(LETTER);
  const [id = 0] = await old.enqueue([{ lane: LETTER.room, payload, isUrgent: false }], 0);
  const request = await signRequest(key, committee.clientDomain, 1n, payload, null, new Uint8Array(16).fill(7));
  assert.ok(await old.claim({ id, room: LETTER.room, payload }, request, 0));
  const { sent } = await tabs(39, async ({ content }) => ({ content, isFresh: () => true }), undefined, true, previous);
  await until(() => sent.length === 2);
  // Only the signature, which covers the cluster's ID, differs from the old request.
  assert.equal(sent[0]?.slice(0, -128), toHex(request.bytes.slice(0, -64)));
  assert.notDeepEqual(saltIn(sent[1]) ?? assert.fail(), saltIn(sent[0]));
});

test('a letter is signed again if another request takes its nonce meanwhile', async (context) => {
  const { tab, sent, other } = await tabs(35, async ({ content }) => ({ content, isFresh: () => true }));
  await other.advance(2);
  const peek = context.mock.method(Outbox.prototype, 'peekNonce', async () => {
    peek.mock.restore();
    await other.storeSigned([unsignedEntry(2, Uint8Array.of(1))]);
    return 2;
  });
  const sending = tab.send(LETTER);
  await until(() => sent.length > 0);
  assert.equal(sending.nonce, 3);
  assert.deepEqual(
    (await other.waiting()).map(({ payload }) => payload),
    [Uint8Array.of(1), encodeOperation(LETTER)],
  );
});

// K8, R16
test('every tab signs the same substitute for an outdated letter, as earlier releases do', async () => {
  const open = () => tabs(36, async ({ content }) => ({ content, isFresh: () => false }), undefined, false);
  const first = await open();
  await first.other.advance(2);
  first.tab.send(LETTER);
  await until(() => first.sent.length > 0);
  const second = await open();
  await until(() => second.sent.length > 0);
  assert.deepEqual(second.sent, first.sent);
  assert.deepEqual(payloadIn(bytesOf(first.sent[0] ?? '').slice(0, -64)), SUBSTITUTE);
  assert.equal(saltIn(first.sent[0]), null);
});

for (const isCurrent of [true, false]) {
  test(`an earlier release’s ${isCurrent ? 'letter is sent' : 'outdated letter is replaced'} without a salt`, async () => {
    const { key, tab, sent, other } = await tabs(isCurrent ? 37 : 38, () => assert.fail(), undefined, isCurrent);
    const payload = encodeOperation(LETTER);
    const [id = 0] = await other.enqueue([{ lane: LETTER.room, payload, isUrgent: false }], 0);
    await other.advance(2);
    await other.storeSigned([unsignedEntry(2, payload, { id, room: LETTER.room, payload })]);
    await tab.resume();
    await until(() => sent.length > 0);
    const { bytes } = await signRequest(key, cluster.committee.clientDomain, 2n, isCurrent ? payload : SUBSTITUTE);
    assert.deepEqual(sent, [toHex(bytes)]);
  });
}

test('a letter leaves the page whenever another tab clears it away', async (context) => {
  const { tab, other } = await tabs(31, async ({ content }) => {
    // The other tab is faster, and has its answer.
    const [letter = assert.fail()] = (await other.letters()).waiting;
    await other.storeSigned([unsignedEntry(1, letter.payload, letter)]);
    await other.advance(2);
    const look = context.mock.method(Outbox.prototype, 'waiting', async () => {
      look.mock.restore();
      await other.drop(1);
      return other.waiting();
    });
    return { content, isFresh: () => true };
  });
  const sending = tab.send(LETTER);
  await until(() => tab.waiting.length === 0);
  assert.equal(sending.state.kind, 'elsewhere');
});

test('a closed tab’s letter that comes back is sealed anew by a tab that never wrote in its room', async () => {
  const sealed: string[] = [];
  const { tab, other } = await tabs(32, ({ room, content }) => {
    sealed.push(room);
    return Promise.resolve({ content, isFresh: () => true });
  });
  const payload = encodeOperation(LETTER);
  const [id = 0] = await other.enqueue([{ lane: LETTER.room, payload, isUrgent: false }], 0);
  await other.storeSigned([unsignedEntry(1, payload, { id, room: LETTER.room, payload })]);
  tab.send({ ...LETTER, room: 'hut' });
  await until(() => sealed.length === 2);
  assert.deepEqual(sealed, ['hut', 'plans']);
});

// U3
test('a letter is not encrypted before its tab knows of a removal that another tab has sent', async () => {
  const known: Uint8Array[][] = [];
  const { tab, other } = await tabs(33, () => assert.fail('the letter was encrypted'), {
    mustWait: () => false,
    isUpgrading: () => false,
    upgraded: () => Promise.resolve(),
    isNotebook: () => false,
    check: () => Promise.resolve(),
    precedes: isExclusion,
    exclusions: (room) => {
      known.push(tab.waiting.map(({ payload }) => payload).filter((payload) => isExclusion(payload, room)));
      return new Promise(() => undefined);
    },
  });
  const removal = encodeOperation({ kind: 'remove', room: LETTER.room, member: new Uint8Array(32) });
  await other.advance(2);
  await other.storeSigned([unsignedEntry(2, removal)]);
  tab.send(LETTER);
  await until(() => known.length > 0);
  assert.deepEqual(known, [[removal]]);
});
