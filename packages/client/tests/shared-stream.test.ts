/** How a tab asks for the event stream's lock when the browser refuses it or takes it away. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { setImmediate } from 'node:timers/promises';
import { SharedStream } from '../src/browser/shared-stream.ts';

/** Starts a stream. `respond` stands for the browser's reaction to each request for the lock. */
function start(context: TestContext, respond: (hold: () => Promise<void>) => Promise<void>) {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const counts = { requests: 0, open: 0 };
  // The limit ends a busy loop, so that the test fails instead of hanging.
  const request = (_name: string, _options: unknown, hold: () => Promise<void>) =>
    (counts.requests += 1) > 100 ? new Promise(() => undefined) : respond(hold);
  Object.defineProperty(globalThis, 'navigator', { value: { locks: { request } }, configurable: true });
  Object.assign(globalThis, {
    BroadcastChannel: class {
      postMessage = () => undefined;
    },
  });
  const source = () => ((counts.open += 1), () => void (counts.open -= 1));
  const stream = new SharedStream({ name: 'stream', source, onEvent: () => undefined });
  stream.start();
  const after = async (ms: number) => (await setImmediate(), context.mock.timers.tick(ms), await setImmediate(), counts);
  return { stream, after };
}

const refuse = (name: string) => () => Promise.reject(new DOMException('refused', name));

test('a tab whose requests for the lock are rejected asks once a second, until it stops', async (context) => {
  const { stream, after } = start(context, refuse('InvalidStateError'));
  assert.deepEqual(await after(999), { requests: 1, open: 0 });
  assert.deepEqual(await after(1), { requests: 2, open: 0 });
  stream.stop();
  assert.deepEqual(await after(5_000), { requests: 2, open: 0 });
});

test('a tab whose lock is stolen closes its stream, and opens it again when the lock is free', async (context) => {
  let steal = (_: unknown): void => undefined;
  const { after } = start(context, (hold) => Promise.race([hold(), new Promise<void>((_, reject) => (steal = reject))]));
  assert.deepEqual(await after(0), { requests: 1, open: 1 });
  steal(new DOMException('stolen', 'AbortError'));
  assert.deepEqual(await after(0), { requests: 1, open: 0 });
  assert.deepEqual(await after(1_000), { requests: 2, open: 1 });
});

test('a browser that forbids locks gets a stream in each tab', async (context) => {
  const { stream, after } = start(context, refuse('SecurityError'));
  assert.deepEqual(await after(5_000), { requests: 1, open: 1 });
  stream.stop();
  assert.deepEqual(await after(0), { requests: 1, open: 0 });
});
