/** Pending requests when the committee changes. Each `ChatSender` represents a browser tab. */

import assert from 'node:assert/strict';
import test, { mock } from 'node:test';
import { collectOutbox, CoreClient, orphanOutbox, Replicas, rewriteOutbox, sendOnce, Trust } from 'outvote-client/core';
import { bytesOf, fromHex, Reader, toHex } from 'outvote-client/encoding';
import { deliveryOf, Outbox, signRequest } from 'outvote-client/test-support/protocol';
import { digest, readRequestHead } from 'outvote-client/verify';
import { encodeContent } from '../../src/lib/chat/content.ts';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { withoutReference } from '../../src/state/pending-after-move.ts';
import { ChatSender } from '../../src/state/sender.ts';
import { makeCluster, makeReceipt, type TestCluster } from 'outvote-client/test-support/cluster';
import { keyOf, payloadIn, turn, unsignedEntry, until } from '../support/sender.ts';
import { attest, nonceOf } from '../support/signed.ts';

// For the whole file: what waits after a test would be handed in again for ever.
mock.timers.enable({ apis: ['setTimeout'] });

const before = makeCluster('before');
const after = makeCluster('after');
const unmoved = makeCluster('unmoved');

const idOf = (cluster: TestCluster) => toHex(cluster.committee.cluster);
const says = (text: string): Operation => ({ kind: 'post', room: 'lobby', text });

/** A browser with its own key, in which b and c wait since the chat went on; a was executed. */
async function browser(seed: number) {
  const key = keyOf(seed);
  /** How many replicas answer. */
  const up = { count: 4 };
  /** What the first replica says where a session stands, as JSON. */
  const first = { nonce: '2' };
  const heard = new Map<TestCluster, Set<string>>([
    [before, new Set()],
    [after, new Set()],
    [unmoved, new Set()],
  ]);
  /** The numbers of the requests that are agreed on. */
  const agreed = new Set<number>();
  const clientOf = (cluster: TestCluster, sign = key.sign) => {
    const replicas = new Replicas(
      [0, 1, 2, 3].map((id) => ({ id, url: `http://127.0.0.1:${4000 + id}` })),
      (url, init) => {
        if (Number(new URL(url).port) - 4000 >= up.count) {
          return Promise.reject(new Error('refused'));
        }
        if (init.method === 'POST') {
          const { request } = JSON.parse(String(init.body)) as { request: string };
          heard.get(cluster)?.add(request.slice(0, -128));
          const body = fromHex(request.slice(0, -128)) as Uint8Array;
          if (cluster === after && agreed.has(Number(body[32]))) {
            return Promise.resolve(new Response(committed(key.publicKey, body)));
          }
        }
        const id = Number(new URL(url).port) - 4000;
        const attestations = [attest(cluster, id, nonceOf(toHex(key.publicKey), JSON.parse(id === 0 ? first.nonce : '2')))];
        return Promise.resolve(new Response(JSON.stringify({ attestations, outcome: 'pending' })));
      },
    );
    return new CoreClient({ key: { ...key, sign }, trust: new Trust(replicas, cluster.committee) });
  };
  const tab = (cluster: TestCluster, sign = key.sign, from = cluster === after ? idOf(before) : null) =>
    new ChatSender(clientOf(cluster, sign), { currentBlock: () => Promise.resolve(0) }, { previousCluster: from });
  /** The distinct bodies that the replicas got, in hexadecimal. */
  const bodies = (cluster: TestCluster) => [...(heard.get(cluster) ?? [])];
  const outboxIn = (cluster: TestCluster) => new Outbox(`${idOf(cluster)}/${toHex(key.publicKey)}`);
  /** The requests that the replicas got, by their numbers. */
  const sent = (cluster = after) =>
    [...(heard.get(cluster) ?? [])].map((hex) => `${Number(fromHex(hex)?.[32])} ${toHex(payloadIn(bytesOf(hex)))}`).sort();
  const old = tab(before);
  ['a', 'b', 'c'].forEach((text) => old.send(says(text)));
  await until(() => sent(before).length === 3);
  return { key, up, first, agreed, clientOf, tab, sent, bodies, outboxIn, old };
}

/** That this request was agreed on, and its proof. */
function committed(session: Uint8Array, body: Uint8Array): string {
  const operation = {
    session,
    nonce: BigInt(body[32] ?? 0),
    index: 0,
    request: digest(body),
    author: session,
    query: false,
    payload: payloadIn(body),
  };
  return `{"outcome":"committed","sequence":12,"answer":{},"receipt":${makeReceipt(after, { operation, answer: { done: new Uint8Array() } })}}`;
}

const numbered = (...texts: string[]) => texts.map((text, at) => `${at + 2} ${toHex(encodeOperation(says(text)))}`);

test('what waits when a chat moves is sent once, however many tabs take it along', async () => {
  const { tab, sent } = await browser(21);
  const tabs = [tab(after), tab(after), tab(after)];
  await Promise.all(tabs.map((one) => one.resume()));
  await until(() => sent().length >= 2);
  // Whatever else a tab took along comes before this.
  tabs.forEach((one, at) => one.send(says(`${at}`)));
  await until(() => sent().length >= 5);
  assert.deepEqual(sent().slice(0, 2), numbered('b', 'c'));
  assert.equal(sent().length, 5);
});

const saltIn = (body: string) => readRequestHead(new Reader(bytesOf(body))).salt;

// R13, R16
test('each request has its own salt, keeps it in a move, and is stored whole for tabs that know no salts', async () => {
  const { clientOf, tab, bodies, outboxIn } = await browser(60);
  await tab(before).resume();
  await sendOnce(clientOf(before), encodeOperation(says('a')));
  const all: string[] = [];
  for (const cluster of [before, after]) {
    await tab(cluster).resume();
    const stored = (await outboxIn(cluster).waiting()).map(({ bytes }) => toHex(bytes?.slice(0, -64) ?? assert.fail()));
    await until(() => bodies(cluster).length >= stored.length);
    assert.deepEqual(bodies(cluster).sort(), stored.sort());
    all.push(...stored);
  }
  assert.equal(new Set(all.map((body) => toHex(saltIn(body) ?? assert.fail()))).size, 4);
  // E3: the new cluster may hold an old request, so each that keeps its nonce stays the same.
  assert.deepEqual(bodies(after).sort(), all.slice(1, 4).sort());
});

// E4
test('a request that an earlier release has stored is sent without a salt, as that release sends it', async () => {
  const { key, tab, bodies, outboxIn } = await browser(61);
  const payload = encodeOperation(says('b'));
  await outboxIn(unmoved).advance(2);
  await outboxIn(unmoved).storeSigned([unsignedEntry(2, payload)]);
  await tab(unmoved).resume();
  await until(() => bodies(unmoved).length > 0);
  const { bytes } = await signRequest(key, unmoved.committee.clientDomain, 2n, payload);
  assert.deepEqual(bodies(unmoved), [toHex(bytes.slice(0, -64))]);
});

// E4
test('after an interrupted move, the same requests are signed for the cluster that remains', async () => {
  const { tab, bodies, outboxIn } = await browser(62);
  await collectOutbox(idOf(before), idOf(after));
  assert.ok((await outboxIn(after).waiting()).every(({ bytes }) => bytes === null));
  await tab(after).resume();
  await until(() => bodies(after).length >= 3);
  assert.deepEqual(bodies(after).sort(), bodies(before).sort());
});

test('rewriting keeps a stored request only if its operation is unchanged', async () => {
  const { key, outboxIn } = await browser(63);
  const changed = toHex(encodeOperation(says('c')));
  await rewriteOutbox(key.publicKey, idOf(before), idOf(after), (one) => (toHex(one) === changed ? Uint8Array.of(1) : one));
  assert.deepEqual(
    (await outboxIn(before).waiting()).map(({ bytes }) => bytes !== null),
    [true, true, false],
  );
});

test('a tab that is closed before it has signed leaves what waits to the next one', async () => {
  const { tab, sent } = await browser(22);
  let isSigning = false;
  const closed = tab(after, () => {
    isSigning = true;
    return new Promise(() => undefined);
  });
  void closed.resume();
  await until(() => isSigning);
  await tab(after).resume();
  await until(() => sent().length >= 2);
  assert.deepEqual(sent(), numbered('b', 'c'));
});

test('what could not be signed is there at the next visit', async () => {
  const { tab, sent } = await browser(23);
  await tab(after, () => Promise.reject(new Error('no key')))
    .resume()
    .catch(() => undefined);
  await tab(after).resume();
  await until(() => sent().length >= 2);
  assert.deepEqual(sent(), numbered('b', 'c'));
});

test('nothing is numbered before more replicas than can lie say where the session stands', async () => {
  const { up, tab, sent } = await browser(24);
  up.count = 1;
  const one = tab(after);
  void one.resume();
  one.send(says('d'));
  for (let turns = 0; turns < 100; turns += 1) {
    await turn();
  }
  assert.deepEqual(sent(), []);
  up.count = 2;
  mock.timers.tick(2_000);
  await until(() => sent().length >= 3);
  assert.deepEqual(sent(), numbered('b', 'c', 'd'));
});

test('what a tab wrote for the old replicas after the others had moved is taken along, too', async () => {
  const { key, tab, sent, old } = await browser(25);
  await tab(after).resume();
  await until(() => sent().length >= 2);
  old.send(says('d'));
  await until(() => sent(before).length === 4);
  // Meanwhile more was executed here than was ever numbered there.
  await new Outbox(`${toHex(after.committee.cluster)}/${toHex(key.publicKey)}`).advance(9);
  await tab(after).resume();
  await until(() => sent().some((request) => request.startsWith('9')));
  assert.deepEqual(sent().at(-1), `9 ${toHex(encodeOperation(says('d')))}`);
});

test('what found no number when the chat moved gets one when others have used up theirs', async () => {
  const { agreed, tab, sent, old } = await browser(26);
  await tab(after).resume();
  await until(() => sent().length === 2);
  for (let at = 0; at < 64; at += 1) {
    old.send(says(`${at}`));
  }
  await until(() => sent(before).length === 3 + 64);
  await tab(after).resume();
  await until(() => sent().length === 64);
  agreed.add(2).add(3);
  await until(() => {
    mock.timers.tick(1_000);
    return sent().length === 66;
  });
  const ofTheRest = sent().filter((request) => request.startsWith('66 ') || request.startsWith('67 '));
  assert.equal(ofTheRest.length, 2);
});

test('a visitor whose browser forgot its numbers asks for the next one before it sends', async () => {
  const { tab, sent } = await browser(27);
  const one = tab(unmoved);
  void one.resume();
  one.send(says('b'));
  await until(() => sent(unmoved).length === 1);
  assert.deepEqual(sent(unmoved), numbered('b'));
});

test('what is sent after a tab was closed while it signed does not wait for that tab', async () => {
  const { tab, sent } = await browser(30);
  let isSigning = false;
  const closed = tab(unmoved, () => {
    isSigning = true;
    return new Promise(() => undefined);
  });
  const open = tab(unmoved);
  await Promise.all([closed.resume(), open.resume()]);
  let isKept = false;
  void closed.send(says('b')).kept.then(() => (isKept = true));
  await until(() => isSigning);
  open.send(says('c'));
  await until(() => sent(unmoved).length === 1);
  assert.deepEqual(sent(unmoved), numbered('c'));
  assert.equal(isKept, false, 'the text must stay in the stored draft');
});

test('a tab that closes while a second key signs does not block later requests', async () => {
  const { tab, sent } = await browser(40);
  let finishSigning: (() => void) | undefined;
  const link = keyOf(41);
  const sign = async (bytes: Uint8Array) => {
    await (finishSigning === undefined ? new Promise<void>((resolve) => (finishSigning = resolve)) : undefined);
    return link.sign(bytes);
  };
  const stalled = tab(unmoved);
  const open = tab(unmoved);
  await Promise.all([stalled.resume(), open.resume()]);
  const redeeming = stalled.send(says('b'), null, { ...link, sign });
  await until(() => finishSigning !== undefined);
  open.send(says('c'));
  await until(() => sent(unmoved).length === 1);
  assert.deepEqual(sent(unmoved), numbered('c'));
  // If the tab was only slow, it signs again with the next nonce.
  finishSigning?.();
  await until(() => sent(unmoved).length === 2);
  assert.equal(redeeming.nonce, 3);
});

test('what a tab signs while another takes it along is sent once', async () => {
  const { key, tab, sent } = await browser(32);
  let signed: (() => void) | undefined;
  // Only its first signature is slow.
  const slow = tab(before, async (bytes) => {
    await (signed === undefined ? new Promise<void>((resolve) => (signed = resolve)) : undefined);
    return key.sign(bytes);
  });
  slow.send(says('d'));
  await until(() => signed !== undefined);
  await tab(after).resume();
  signed?.();
  await until(() => sent(before).length === 4);
  const next = tab(after);
  await next.resume();
  next.send(says('e'));
  await until(() => sent().length >= 4);
  assert.deepEqual(sent(), numbered('b', 'c', 'd', 'e'));
});

test('what is cancelled before it has a number is not sent', async () => {
  const { tab, sent } = await browser(33);
  const one = tab(unmoved);
  void one.resume();
  one.dismiss(one.send(says('b')));
  one.send(says('c'));
  await until(() => sent(unmoved).length === 1);
  assert.deepEqual(sent(unmoved), numbered('c'));
});

test('what is said not to be sent is not sent at the next visit', async () => {
  const { tab, sent } = await browser(31);
  const keyless = tab(unmoved, () => Promise.reject(new Error('no key')));
  await keyless.resume();
  assert.equal((await keyless.send(says('b')).end).kind, 'unsent');
  const next = tab(unmoved);
  await next.resume();
  next.send(says('c'));
  await until(() => sent(unmoved).length === 1);
  assert.deepEqual(sent(unmoved), numbered('c'));
});

test('a replica whose next number is no number keeps nobody from writing', async () => {
  const { first, tab, sent } = await browser(28);
  first.nonce = '{}';
  const one = tab(unmoved);
  await one.resume();
  one.send(says('b'));
  await until(() => sent(unmoved).length === 1);
  assert.deepEqual(sent(unmoved), numbered('b'));
});

test('news ends the long pauses of what waits, also if the attempt that it brings fails', async () => {
  const { old } = await browser(29);
  const sending = deliveryOf(old.waiting[0] ?? assert.fail());
  const attempt = async (afterMs: number) => {
    mock.timers.tick(afterMs);
    assert.ok(sending.isAsking, `after ${afterMs} ms`);
    await until(() => !sending.isAsking);
  };
  await until(() => sending.attempts === 1);
  for (const pauseMs of [3_000, 6_000, 12_000]) {
    await attempt(pauseMs);
  }
  old.retryNow();
  await attempt(2_000);
  await attempt(3_000);
});

// H40
test('a successor gets no pending reference to a message, and no gap in the numbers', async () => {
  const { key, tab, sent, old } = await browser(50);
  const post = (content: Parameters<typeof encodeContent>[0]): Operation => ({
    kind: 'post-content',
    room: 'lobby',
    notify: [],
    content: encodeContent(content),
  });
  const text = { kind: 'text', text: 'yes', reply: null, originalTimeUs: null, writtenUs: 5 } as const;
  const operations: Operation[] = [
    post({ kind: 'edit', index: 7, text: 'edited' }),
    post({ kind: 'reaction', index: 7, symbol: '+1', isOn: true }),
    post({ ...text, reported: { room: 'lobby', index: 7 } }),
    { kind: 'hide-message', room: 'lobby', index: 7 },
    post({ ...text, reply: 7 }),
  ];
  operations.forEach((operation) => old.send(operation));
  await until(() => sent(before).length === 8);
  // In an encrypted room, the reply already has a request, and the others wait behind it.
  const outbox = new Outbox(`${idOf(before)}/${toHex(key.publicKey)}`);
  const queued = operations.toReversed().map((one) => ({ lane: 'lobby', payload: encodeOperation(one), isUrgent: false }));
  await outbox.enqueue(queued, 0);
  assert.ok(await outbox.storeSigned([unsignedEntry(9, Uint8Array.of(1), (await outbox.letters()).waiting[0])]));
  const ofOtherChat = new Outbox('club/device');
  await ofOtherChat.enqueue(queued, 0);

  await rewriteOutbox(key.publicKey, idOf(before), idOf(after), withoutReference);
  await tab(after).resume();
  await until(() => sent().length >= 3);
  const detached = toHex(encodeOperation(post(text)));
  assert.deepEqual(sent(), [...numbered('b', 'c'), `4 ${detached}`]);
  assert.deepEqual(
    (await outbox.letters()).waiting.map(({ payload }) => toHex(payload)),
    [detached],
  );

  // A second tab that agrees later leaves the commands for the successor alone.
  await outbox.enqueue(queued, 0);
  await rewriteOutbox(key.publicKey, idOf(before), idOf(after), withoutReference);
  assert.equal((await outbox.letters()).waiting.length, 6);
  assert.equal((await ofOtherChat.letters()).waiting.length, 5);
});

for (const hasStarted of [false, true]) {
  test(`two moves leave no request behind if the first cluster was ${hasStarted ? '' : 'never '}reached`, async () => {
    const { key, tab, sent, old } = await browser(hasStarted ? 51 : 52);
    if (hasStarted) {
      await tab(after).resume();
    }
    old.send(says('d'));
    await until(() => sent(before).length === 4);
    await collectOutbox(idOf(before), idOf(after));
    await tab(unmoved, key.sign, idOf(after)).resume();
    await until(() => sent(unmoved).length >= 3);
    assert.deepEqual(sent(unmoved), numbered('b', 'c', 'd'));
    for (const cluster of [before, after]) {
      assert.deepEqual(await new Outbox(`${idOf(cluster)}/${toHex(key.publicKey)}`).waiting(), []);
    }
  });
}

/** Returns the operations that a key's outbox reports as unsent. */
async function unsentOf(publicKey: Uint8Array): Promise<string[]> {
  const { waiting } = await new Outbox(`any/${toHex(publicKey)}`).letters();
  return waiting.filter(({ refusal }) => refusal !== undefined).map(({ payload }) => toHex(payload));
}

// H40
for (const isCollected of [false, true]) {
  test(`a second successor reports a request whose number it has used${isCollected ? ', even after another move' : ''}`, async () => {
    const { key, tab, sent } = await browser(isCollected ? 53 : 54);
    await orphanOutbox(idOf(before));
    const cluster = isCollected ? unmoved : after;
    if (isCollected) {
      await collectOutbox(idOf(before), idOf(after));
    }
    await tab(cluster, key.sign, idOf(isCollected ? after : before)).resume();
    await until(() => sent(cluster).length >= 2);
    assert.deepEqual(sent(cluster), numbered('b', 'c'));
    assert.deepEqual(await unsentOf(key.publicKey), [toHex(encodeOperation(says('a')))]);
  });
}

test('a failed message survives a move, and an executed one is not reported', async () => {
  for (const hasFailed of [false, true]) {
    const { key, tab } = await browser(hasFailed ? 55 : 56);
    if (hasFailed) {
      await new Outbox(`${idOf(before)}/${toHex(key.publicKey)}`).settle({ nonce: 1, isKept: true });
    }
    const next = tab(after);
    await next.resume();
    assert.deepEqual(await unsentOf(key.publicKey), hasFailed ? [toHex(encodeOperation(says('a')))] : []);
    await until(() => next.waiting.filter(({ isOver }) => isOver).length === Number(hasFailed));
  }
});
