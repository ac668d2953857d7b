import assert from 'node:assert/strict';
import test from 'node:test';
import type { Services } from '../src/application/services.ts';
import { Watches } from '../src/application/watches.ts';

// H21
test('a watch ignores a response that was verified with an earlier committee', async () => {
  const epochs = [1n, 2n];
  const reached = [] as number[];
  const stop = new AbortController();
  const ask = async () => {
    const epoch = epochs.shift();
    return { epoch, id: String(epoch), block: epoch === 1n ? 999 : 5, answer: { done: Uint8Array.of(Number(epoch)) } };
  };
  const caller = {
    neededBlock: 0,
    delivered: () => undefined,
    ask,
    reached: (block: number) => reached.push(block),
    signWatches: () => new Promise(() => undefined),
  };
  const services = { caller, replicas: { origins: [] }, membership: { committee: { epoch: 2n } } };
  const watches = new Watches(services as unknown as Services, 'stream', 1);
  const shown = await new Promise((resolve) => watches.add(new Uint8Array(), resolve, stop.signal));
  stop.abort();
  assert.deepEqual([shown, reached], [{ done: Uint8Array.of(2) }, [5]]);
});
