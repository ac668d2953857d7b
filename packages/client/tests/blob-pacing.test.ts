/** The pacing of uploads, on a simulated link with a simulated clock. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { TIMING } from '../src/blobs/client.ts';
import { BLOB_CHUNK_BYTES } from '../src/blobs/manifest.ts';
import { sendPaced, type Transfer, waitForMessages } from '../src/blobs/pacing.ts';
import { UnreachableError } from '../src/client/replicas.ts';

const HEADER_BYTES = 1_000;
const CHUNK = new Uint8Array(BLOB_CHUNK_BYTES);

type Conditions = { mbit: number; roundTripMs: number };
/** `queueMs` is how long a message would wait if it was sent just after this request. */
type Request = { atMs: number; bytes: number; queueMs: number };

/** Uploads chunks through one first-in, first-out queue, and returns the requests. */
async function simulate(count: number, conditionsAt: (ms: number) => Conditions): Promise<Request[]> {
  let nowMs = 0;
  let emptyMs = 0;
  let reported = 0;
  const requests = [] as Request[];
  const responses = [] as { atMs: number; resolve(): void }[];
  const received = Array<number>(count).fill(0);
  const request = (bytes: number) => {
    const { mbit, roundTripMs } = conditionsAt(nowMs);
    emptyMs = Math.max(emptyMs, nowMs) + (bytes + HEADER_BYTES) / (mbit * 125);
    requests.push({ atMs: nowMs, bytes, queueMs: emptyMs - nowMs });
    return new Promise<void>((resolve) => responses.push({ atMs: emptyMs + roundTripMs, resolve }));
  };
  const putPiece = (number: number, offset: number, { length }: Uint8Array) => {
    assert.equal(offset, received[number]);
    received[number] = offset + length;
    return request(length);
  };
  const transfer: Transfer = {
    read: async () => CHUNK,
    putPiece,
    putChunk: (number, bytes) => putPiece(number, 0, bytes),
    ping: () => request(0),
    waitForMessages: async () => undefined,
    onChunkSent: () => (reported += 1),
    chunkMs: TIMING.putMs,
  };
  const runClock = async () => {
    for (await setImmediate(); responses.length > 0; await setImmediate()) {
      const next = responses.sort((a, b) => a.atMs - b.atMs).shift();
      nowMs = next?.atMs ?? nowMs;
      next?.resolve();
    }
  };
  await Promise.all([sendPaced(transfer, [...received.keys()], () => nowMs), runClock()]);
  assert.deepEqual([reported, received], [count, Array(count).fill(BLOB_CHUNK_BYTES)]);
  return requests;
}

const longestQueueMs = (requests: Request[]) => Math.max(...requests.map(({ queueMs }) => queueMs));

/** Returns the rate at which these requests carried the file, without their headers. */
function mbitOf(requests: Request[]): number {
  const first = requests[0];
  const last = requests.at(-1);
  assert.ok(first !== undefined && last !== undefined);
  return requests.reduce((sum, { bytes }) => sum + bytes, 0) / (last.atMs + last.queueMs - first.atMs) / 125;
}

function assertPaced(requests: Request[], leastMbit: number, mostQueueMs: number): void {
  assert.ok(mbitOf(requests) >= leastMbit, `the rate is ${mbitOf(requests)} Mbit/s`);
  assert.ok(longestQueueMs(requests) <= mostQueueMs, `the queue holds ${longestQueueMs(requests)} ms`);
}

for (const [mbit, roundTripMs, mostQueueMs] of [
  [10, 2, 45],
  [10, 20, 65],
  [10, 40, 100],
  [5, 20, 65],
  [50, 20, 65],
] as const) {
  test(`${mbit} Mbit/s with ${roundTripMs} ms per round trip stay busy with a short queue`, async () => {
    assertPaced(await simulate(80, () => ({ mbit, roundTripMs })), 0.8 * mbit, mostQueueMs);
  });
}

test('a distant replica gets more than single chunks would carry, which is 6.7 Mbit/s', async () => {
  assertPaced(await simulate(80, () => ({ mbit: 10, roundTripMs: 100 })), 7.5, 220);
});

test('a fast link gets whole chunks after the first two', async () => {
  const requests = await simulate(50, () => ({ mbit: 1_000, roundTripMs: 2 }));
  assert.equal(requests.filter(({ bytes }) => bytes === BLOB_CHUNK_BYTES).length, 48);
});

test('the pieces follow a link that becomes slower, and then faster again', async () => {
  const requests = await simulate(160, (ms) => ({ mbit: ms < 1_000 || ms > 6_000 ? 100 : 10, roundTripMs: 5 }));
  assertPaced(
    requests.filter(({ atMs }) => atMs > 2_500 && atMs < 6_000),
    8,
    50,
  );
  assertPaced(
    requests.filter(({ atMs }) => atMs > 6_500),
    80,
    60,
  );
});

test('a longer round trip is not mistaken for a queue for long', async () => {
  const requests = await simulate(100, (ms) => ({ mbit: 10, roundTripMs: ms < 3_000 ? 5 : 100 }));
  assert.ok(mbitOf(requests.filter(({ atMs }) => atMs > 10_000)) > 8);
});

test('64 kbit/s are enough, but a replica cannot stretch an upload by delaying every piece', async () => {
  assertPaced(await simulate(4, () => ({ mbit: 0.064, roundTripMs: 100 })), 0.055, 5_000);
  const delayed = simulate(4, (ms) => ({ mbit: 10, roundTripMs: ms === 0 ? 5 : TIMING.putMs - 1_000 }));
  await assert.rejects(delayed, UnreachableError);
});

test('the upload waits for a stuck message for half a second, and not at all for an old one', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout', 'Date'], now: 10_000 });
  const end = new Promise(() => undefined);
  const { signal } = new AbortController();
  const isOver = (waiting: Promise<void>) => Promise.race([waiting.then(() => true), setImmediate(false)]);
  const waiting = waitForMessages([{ sentAtMs: 9_900, end }], signal);
  context.mock.timers.tick(399);
  assert.equal(await isOver(waiting), false);
  context.mock.timers.tick(1);
  assert.equal(await isOver(waiting), true);
  for (const sentAtMs of [9_900, 60_000]) {
    assert.equal(await isOver(waitForMessages([{ sentAtMs, end }], signal)), true);
  }
});
