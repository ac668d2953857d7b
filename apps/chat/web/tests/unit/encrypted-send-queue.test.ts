/**
 * Queued encrypted messages that two tabs share. One tab is a `ChatSender`, and the other is
 * represented only by its outbox.
 */

import assert from 'node:assert/strict';
import test, { mock } from 'node:test';
import { CoreClient, Replicas, Trust } from 'outvote-client/core';
import { fromHex, toHex } from 'outvote-client/encoding';
import { Outbox } from 'outvote-client/test-support/protocol';
import { digest } from 'outvote-client/verify';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { encodeOperation, isExclusion } from '../../src/lib/chat/operations.ts';
import type { Cluster } from '../../src/state/cluster.svelte.ts';
import { type Connection, encryptingQueue, type Encryptor } from '../../src/state/encrypted-send-queue.ts';
import { ChatSender } from '../../src/state/sender.ts';
import { makeCluster, makeReceipt } from 'outvote-client/test-support/cluster';
import { keyOf, PAYLOAD_AT, until } from '../support/sender.ts';

// What waits after a test would be handed in again for ever.
mock.timers.enable({ apis: ['setTimeout'] });

const cluster = makeCluster('letters');
const LETTER = { kind: 'post-content', room: 'plans', notify: [], content: contentOfText('at seven') } as const;

/** The replicas refuse the request with the number 1, and leave all others waiting. */
function answerTo(request: string): string {
  const body = fromHex(request.slice(0, -128)) as Uint8Array;
  const session = body.slice(0, 32);
  const payload = body.slice(PAYLOAD_AT);
  const operation = { session, nonce: 1n, index: 0, request: digest(body), author: session, query: false, payload };
  const receipt = makeReceipt(cluster, { operation, answer: { refused: { code: 'key-outdated', message: '' } } });
  return body[32] === 1 ? `{"outcome":"rejected","receipt":${receipt}}` : '{"outcome":"pending"}';
}

async function tabs(seed: number, seal: Encryptor['seal'], connection?: Connection) {
  const key = { ...keyOf(seed), isNew: true };
  const replicas = new Replicas([{ id: 0, url: 'http://127.0.0.1:4000' }], (_, { body }) =>
    Promise.resolve(new Response(answerTo((JSON.parse(String(body)) as { request: string }).request))),
  );
  const encryptor = { mayBeEncrypted: () => true, isUrgent: () => false, isCurrent: () => Promise.resolve(true), seal };
  const client = new CoreClient({ key, trust: new Trust(replicas, cluster.committee) });
  const tab = new ChatSender(client, {} as Cluster, { queue: encryptingQueue(encryptor, connection) });
  await tab.resume();
  return { tab, other: new Outbox(`${toHex(cluster.committee.cluster)}/${toHex(key.publicKey)}`) };
}

test('a letter leaves the page whenever another tab clears it away', async (context) => {
  const { tab, other } = await tabs(31, async ({ content }) => {
    // The other tab is faster, and has its answer.
    const [letter = assert.fail()] = (await other.letters()).waiting;
    await other.claim(letter, letter.payload, 0);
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
  await other.claim({ id, room: LETTER.room, payload }, payload, 0);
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
  await other.reserve(0, removal);
  tab.send(LETTER);
  await until(() => known.length > 0);
  assert.deepEqual(known, [[removal]]);
});
