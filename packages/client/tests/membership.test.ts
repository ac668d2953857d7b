import assert from 'node:assert/strict';
import test from 'node:test';
import { Membership } from '../src/application/membership.ts';
import { Replicas } from '../src/client/replicas.ts';
import { toHex } from '../src/encoding/bytes.ts';
import { makeCluster, type TestCluster } from './support/cluster.ts';

test('an outdated anchor is explained, also if the client can start from its stored committee', async ({ mock }) => {
  const old = makeCluster('old');
  const restored = makeCluster('restored');
  const warn = mock.method(console, 'warn', () => undefined).mock;
  const open = ({ bytes }: TestCluster) => {
    const replicas = new Replicas([{ id: 0, url: 'http://127.0.0.1:1' }], async () => Response.json({ committee: toHex(bytes) }));
    return Membership.open(replicas, toHex(old.committee.digest), false);
  };
  await assert.rejects(open(restored), /generate typescript/);
  await open(old);
  assert.equal(warn.callCount(), 0);
  assert.equal((await open(restored)).wasReached, false);
  assert.match(String(warn.calls[0]?.arguments), /generate typescript/);
});
