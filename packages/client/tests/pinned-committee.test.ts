import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from '../src/encoding/bytes.ts';
import { checkPin, replacePin } from '../src/committee/pinned-committee.ts';
import { makeCluster } from './support/cluster.ts';

const cluster = makeCluster('pinned');
const shown = (of: typeof cluster) => ({ committee: toHex(of.bytes), cluster: toHex(of.committee.cluster) });

function store() {
  const kept = new Map<string, string>();
  return {
    getItem: (name: string) => kept.get(name) ?? null,
    setItem: (name: string, value: string) => void kept.set(name, value),
  };
}

test('the committee of the first visit is pinned, and another one is an alarm until it is trusted', () => {
  const pinned = store();
  const other = makeCluster('usurper');
  assert.equal(checkPin(shown(cluster), pinned).kind, 'pinned');
  const again = checkPin(shown(cluster), pinned);
  assert.ok(again.kind === 'pinned' && !again.isNew);
  assert.equal(checkPin(shown(other), pinned).kind, 'changed');
  assert.equal(checkPin(shown(cluster), pinned).kind, 'pinned');
  replacePin(shown(other), pinned);
  assert.equal(checkPin(shown(other), pinned).kind, 'pinned');
  assert.equal(checkPin(shown(cluster), pinned).kind, 'changed');
});
