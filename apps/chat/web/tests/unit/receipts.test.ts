import assert from 'node:assert/strict';
import test from 'node:test';
import { Replicas } from 'outvote-client/core';
import { formatJson, type Json, parseJson, Writer } from 'outvote-client/encoding';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { encodeOperation } from '../../src/lib/chat/operations.ts';
import { Receipts } from '../../src/lib/client/receipts.ts';
import { makeCluster, makeReceipt } from 'outvote-client/test-support/cluster';

const cluster = makeCluster('receipts');
const bytes = new Uint8Array(32).fill(7);
const payload = encodeOperation({ kind: 'post', room: 'lobby', text: 'hello' });
const operation = { session: bytes, nonce: 1n, index: 0, request: bytes, author: bytes, query: false, payload };
const receiptOf = (index: bigint, by = cluster) =>
  makeReceipt(by, { operation, answer: { done: new Writer().u8(6).string('lobby').u64(index).u64(12n).u32(2).u64(1n).bytes() } });
const EARLIER = '{"error":{"code":"earlier-committee"}}';

/** The receipt of line 7 from replicas that answer like this, and who was named for its answer. */
async function ask(...answers: string[]) {
  const origins = answers.map((_, id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
  const replicas = new Replicas(origins, (url) => {
    const answer = answers[Number(new URL(url).port) - 4000];
    return Promise.resolve(new Response(answer, { status: answer === EARLIER ? 404 : 200 }));
  });
  const liars: number[] = [];
  const receipts = new Receipts(replicas, cluster.committee, (id) => void liars.push(id));
  return { check: await receipts.of({ room: 'lobby', index: 7, sequence: 12, position: 2 } as Entry, ''), liars };
}

// Faults: F-R20
test('a forged receipt and that of another line are passed over, and who sent them is named', async () => {
  const { check, liars } = await ask(receiptOf(7n, makeCluster('forger')), receiptOf(8n), receiptOf(7n));
  assert.deepEqual([check.kind, liars], ['checked', [0, 1]]);
});

test('only the handover shows that an earlier committee agreed on a message, however many replicas claim it', async () => {
  assert.deepEqual((await ask(EARLIER, EARLIER)).check, { kind: 'absent', isEarlier: false });
  const after = new Receipts(new Replicas([]), cluster.committee, () => undefined, 12);
  assert.deepEqual(await after.of({ sequence: 12 } as Entry, ''), { kind: 'absent', isEarlier: true });
});

test('a receipt counts as forgotten only if every replica that responds says so', async () => {
  const kindAfter = async (...codes: string[]) => {
    const origins = codes.map((_, id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
    const replicas = new Replicas(origins, () =>
      Promise.resolve(new Response(JSON.stringify({ error: { code: codes.pop() } }), { status: 410 })),
    );
    return (await new Receipts(replicas, cluster.committee, () => undefined).of({ sequence: 12 } as Entry, '')).kind;
  };
  assert.equal(await kindAfter('receipt-forgotten', 'receipt-forgotten'), 'forgotten');
  assert.equal(await kindAfter('receipt-forgotten', 'busy'), 'absent');
});

/** A page in which the receipt of entry `receiptIndex` claims to be that of entry 7. */
function pageWith(receiptIndex: bigint): string {
  const { operation, payload_path, result, result_path, ...shared } = parseJson(receiptOf(receiptIndex)) as Record<string, Json>;
  const own = { operation, payload_path, result, result_path } as Json;
  return formatJson({ shared: [{}, shared], receipts: [{ index: 7n, shared: 1n, own }] });
}

test('a page takes one request, and each of its receipts is verified like a single one', async () => {
  const entries = [7, 9].map((index) => ({ room: 'lobby', index, sequence: 12, position: 2 }) as Entry);
  const after = async (...pages: string[]) => {
    const asked: number[] = [];
    const liars: number[] = [];
    const origins = pages.map((_, id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
    const replicas = new Replicas(origins, (url) => {
      asked.push(Number(new URL(url).port) - 4000);
      return Promise.resolve(new Response(pages[asked.at(-1) ?? 0]));
    });
    const page = await new Receipts(replicas, cluster.committee, (id) => void liars.push(id)).page(entries, '');
    return { page, asked, liars };
  };
  const page = new Map([[7, { ...(parseJson(receiptOf(7n)) as object) }]]);
  assert.deepEqual(await after(pageWith(7n), pageWith(7n)), { page, asked: [0], liars: [] });
  assert.deepEqual(await after(pageWith(8n), pageWith(7n)), { page, asked: [0, 1], liars: [0] });
  assert.deepEqual(await after('{"receipts":[{"index":7,"shared":5,"own":"x"}]}'), { page: new Map(), asked: [0], liars: [0] });
});
