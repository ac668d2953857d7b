import assert from 'node:assert/strict';
import test from 'node:test';
import { browserKey } from '../src/application/user-key.ts';
import { toHex } from '../src/encoding/bytes.ts';
import { transact } from '../src/storage/database.ts';
import { ownKey } from '../src/storage/keys.ts';

const keyOf = async (cluster: string, ...replaced: string[]) =>
  toHex((await browserKey({ cluster, replaced, visited: [] })).publicKey);

test('a cluster without a key of its own keeps the key of the first earlier cluster that has one', async () => {
  const old = await keyOf('old');
  const other = await keyOf('other');
  assert.equal(await keyOf('new', 'skipped', 'old', 'other'), old);
  assert.equal(await keyOf('new', 'other'), old);
  assert.equal(await keyOf('other', 'old'), other);
});

test('an unreadable key is an error, unless an earlier release has already stored a substitute', async () => {
  await transact(['keys'], 'readwrite', (store, wait) => wait(store('keys').put(null, 'broken')));
  await assert.rejects(keyOf('broken'), { name: 'KeyUnreadableError' });
  await assert.rejects(keyOf('successor', 'broken'), { name: 'KeyUnreadableError' });
  const substitute = await ownKey('broken');
  assert.equal(await keyOf('successor', 'broken'), toHex(substitute.publicKey));
});

test('a user of the first key never falls back to a substitute', async () => {
  await Promise.all([ownKey('flaky'), ownKey('flaky/2')]);
  await keyOf('flaky');
  await transact(['keys'], 'readwrite', (store, wait) => wait(store('keys').put(null, 'flaky')));
  await assert.rejects(keyOf('flaky'), { name: 'KeyUnreadableError' });
});

test('without a handover, the client reuses an origin’s only key, but does not choose between two', async () => {
  const keys = [await keyOf('one'), await keyOf('two')];
  const after = async (cluster: string, ...visited: string[]) => (await browserKey({ cluster, replaced: [], visited })).person;
  assert.equal(await after('three', 'one'), keys[0]);
  assert.ok(!keys.includes(await after('four', 'one', 'two')));
});
