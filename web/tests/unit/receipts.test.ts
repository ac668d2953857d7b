import assert from 'node:assert/strict';
import test from 'node:test';
import { utf8 } from '../../src/lib/bytes.ts';
import { ReceiptChecker } from '../../src/lib/receipts.ts';
import { Replicas } from '../../src/lib/replicas.ts';
import { makeCluster, makeReceipt } from '../support/cluster.ts';

const cluster = makeCluster('receipts');
const bytes = new Uint8Array(32).fill(7);
const operation = { session: bytes, nonce: 1n, index: 0, request: bytes, author: bytes, query: false, payload: utf8('x') };
const sound = makeReceipt(cluster, { operation, answer: { done: utf8('done') } });
const forged = makeReceipt(makeCluster('forger'), { operation, answer: { done: utf8('done') } });

/** A checker whose replicas answer like this, in their order. */
function checker(answers: string[]): ReceiptChecker {
  const origins = answers.map((_, id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
  const answer = (url: string) => Promise.resolve(new Response(answers[Number(new URL(url).port) - 4000]));
  return new ReceiptChecker(new Replicas(origins, answer), cluster.committee);
}

// Faults: F-R20
test('who proves what stands in a place is no liar if somebody else showed another thing there', async () => {
  const check = await checker([sound, forged, sound]).check(
    { sequence: 12, position: 2 },
    () => Promise.resolve(''),
    () => 'the proof shows another text',
  );
  assert.equal(check.kind === 'failed' && check.why, 'the proof shows another text');
  assert.deepEqual(check.kind === 'failed' && check.liars.map((liar) => liar.replica), [1]);
});

test('the first sound proof ends the search', async () => {
  assert.equal(
    (
      await checker([forged, sound]).check(
        { sequence: 12, position: 2 },
        () => Promise.resolve(''),
        () => null,
      )
    ).kind,
    'checked',
  );
  const failed = await checker([forged]).check(
    { sequence: 12, position: 2 },
    () => Promise.resolve(''),
    () => null,
  );
  assert.ok(failed.kind === 'failed' && /another cluster/.test(failed.why));
});
