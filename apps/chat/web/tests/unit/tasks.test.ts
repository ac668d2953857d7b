import assert from 'node:assert/strict';
import test from 'node:test';
import { coalesced } from 'outvote-client/browser';
import { Backlog } from '../../src/lib/browser/tasks.ts';

test('calls that come during a run share one more run, also after a failure', async () => {
  const ends: (() => void)[] = [];
  const run = coalesced(() => new Promise((resolve, reject) => ends.push(ends.length === 0 ? reject : resolve)));
  const first = run();
  await new Promise(setImmediate);
  const later = Array.from({ length: 1_000 }, run);
  ends[0]?.();
  await assert.rejects(first);
  await new Promise(setImmediate);
  ends[1]?.();
  await Promise.all(later);
  assert.equal(ends.length, 2);
});

test('of a flood only the latest items are handled, and none in the task that brought them', async () => {
  const handled: number[] = [];
  await new Promise<void>((resolve) => {
    const backlog = new Backlog<number>(3, (item) => Promise.resolve(handled.push(item) === 3 ? resolve() : undefined));
    for (let item = 0; item < 20_000; item += 1) {
      backlog.add(item);
    }
    assert.deepEqual(handled, []);
  });
  assert.deepEqual(handled, [19_997, 19_998, 19_999]);
});
