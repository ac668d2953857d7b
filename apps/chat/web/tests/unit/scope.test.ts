/** Several chats below different paths of one host, and the data that earlier versions stored. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { checkPin } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { inheritSettings, Pins, scoped } from '../../src/lib/storage/scope.ts';
import { makeCluster, type TestCluster } from 'outvote-client/test-support/cluster';

const family = makeCluster('family');
const club = makeCluster('club');

/** Like the browser's storage, it has its items as its own properties. */
function storage(items: Record<string, string> = {}): Pick<Storage, 'getItem' | 'setItem'> {
  const methods = {
    getItem: (name: string) => items[name] ?? null,
    setItem: (name: string, value: string) => (items[name] = value),
  };
  return Object.setPrototypeOf(items, methods) as typeof methods;
}

const check = (pins: Pins, { bytes }: TestCluster) => checkPin({ committee: toHex(bytes) }, pins).kind;

test('each path pins its own committee', () => {
  const store = storage();
  const root = new Pins(store, '/');
  const below = new Pins(store, '/club/');
  assert.deepEqual([check(root, family), check(below, club), check(root, family)], ['pinned', 'pinned', 'pinned']);
  assert.deepEqual([check(root, club), check(below, family)], ['changed', 'changed']);
});

test('the pin of an earlier version protects every path until one adopts it', () => {
  const store = storage({ 'outvote.committee': toHex(family.bytes), 'outvote.description': '{}' });
  const own = new Pins(store, '/family/');
  const other = new Pins(store, '/');
  assert.deepEqual([check(own, club), check(other, club), check(own, family)], ['changed', 'changed', 'pinned']);
  assert.equal(own.getItem('outvote.description'), '{}');
  own.adopt(toHex(family.bytes));
  assert.deepEqual([check(own, club), check(other, club), check(own, family)], ['changed', 'pinned', 'pinned']);
});

test('settings and drafts of an earlier version move below a path, and a later chat gets none', () => {
  const local = storage({ 'outvote.committee': toHex(family.bytes), 'outvote.blocked': '["ab"]' });
  const session = storage({ 'outvote.draft.lobby': 'half a sentence' });
  const read = (path: string) => {
    inheritSettings(local, session, path);
    return [local.getItem(scoped('outvote.blocked', path)), session.getItem(scoped('outvote.draft.lobby', path))];
  };
  assert.deepEqual(read('/family/'), ['["ab"]', 'half a sentence']);
  local.setItem(scoped('outvote.blocked', '/family/'), '[]');
  assert.deepEqual(read('/family/'), ['[]', 'half a sentence']);
  new Pins(local, '/family/').adopt(toHex(family.bytes));
  assert.deepEqual(read('/club/'), [null, null]);
});
