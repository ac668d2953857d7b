/** The parts of `outvote-client` that limit what a lying gateway can achieve. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { Caller, Purpose } from '../src/application/caller.ts';
import { StatusTracker } from '../src/application/status.ts';
import { Replicas } from '../src/client/replicas.ts';
import { Trust } from '../src/committee/trust.ts';
import { CoreClient } from '../src/core-client.ts';
import { keyFromSecret } from '../src/storage/keys.ts';
import { makeCluster } from './support/cluster.ts';

const HOUR_MS = 3_600_000;
/** The marker, the purpose, the caller, the kind of proof and the presenter come first. */
const EXPIRES_AT = 16 + 1 + 32 + 1 + 32;

/** Returns the hours for which a query stays valid, if the gateway claims to be this far ahead. */
async function validHours(aheadHours: number): Promise<number> {
  const origin = { id: 0, url: 'http://127.0.0.1:1' };
  const key = '00'.repeat(32);
  const gateway = { presenter: key, link_key: key, time_us: (Date.now() + aheadHours * HOUR_MS) * 1_000 };
  const replicas = new Replicas([origin], () => Promise.resolve(new Response(JSON.stringify(gateway))));
  const trust = new Trust(replicas, makeCluster('caller').committee);
  const core = new CoreClient({ key: keyFromSecret(new Uint8Array(32)), trust });
  const caller = new Caller(core, new StatusTracker(core, () => Promise.resolve(), HOUR_MS));
  const query = Buffer.from(await caller.sign(origin, Purpose.Query, new Uint8Array()));
  return Math.round((Number(query.readBigUInt64LE(EXPIRES_AT) / 1_000n) - Date.now()) / HOUR_MS);
}

test('a query follows the gateway’s clock, but cannot be postdated by more than 26 hours', async () => {
  assert.equal(await validHours(-48), -48);
  assert.equal(await validHours(12), 12);
  assert.equal(await validHours(24 * 365), 26);
});
