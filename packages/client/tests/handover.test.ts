import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import * as ed25519 from '@noble/ed25519';
import { Writer } from '../src/encoding/borsh.ts';
import { concat, fromHex, utf8 } from '../src/encoding/bytes.ts';
import { decodeCommittee } from '../src/verify/committee.ts';
import { digest } from '../src/verify/digest.ts';
import { clustersBefore } from '../src/verify/handover.ts';
import { leads, leadsFromCluster } from '../src/verify/succession.ts';
import { Kind, signingBytes } from '../src/verify/signing.ts';
import { makeCluster } from './support/cluster.ts';

/**
 * What the real program tells after two moves: from four replicas to three that trust each other,
 * and back.
 */
type Moves = { first: string; second: string; third: string; handovers: string[] };
const moves = JSON.parse(readFileSync('tests/support/handovers.json', 'utf8')) as Moves;
const bytes = (hex: string) => fromHex(hex) ?? new Uint8Array();
const [first, second, third] = [moves.first, moves.second, moves.third].map(bytes) as [Uint8Array, Uint8Array, Uint8Array];
const handovers = moves.handovers.map(bytes);

test('a browser follows from committee to committee, however many moves it missed', async () => {
  assert.equal(await leads(handovers, first, third), true);
  assert.equal(await leads(handovers, second, third), true);
  assert.equal(await leads(handovers.slice(1), first, second), true);
});

test('nobody follows a committee that was not named', async () => {
  assert.equal(await leads([], first, third), false);
  assert.equal(await leads(handovers.slice(1), first, third), false, 'one step is missing');
  assert.equal(await leads([...handovers].reverse(), first, third), false);
  assert.equal(await leads(handovers, third, third), false);
  const other = third.slice();
  other[other.length - 1] = (other.at(-1) ?? 0) ^ 1;
  assert.equal(await leads(handovers, first, other), false, 'another member');
});

test('no byte of a handover can be changed, nor left out', async () => {
  const [latest = new Uint8Array()] = handovers;
  for (let at = 0; at < latest.length; at += 5) {
    const changed = latest.slice();
    changed[at] = (changed[at] ?? 0) ^ 1;
    assert.equal(await leads([changed], second, third), false, `byte ${at}`);
  }
  assert.equal(await leads([latest.slice(0, -1)], second, third), false);
  assert.equal(await leads([Uint8Array.of(...latest, 0)], second, third), false);
});

/** These members as a later committee under the name of another one's cluster. */
function claiming(members: Uint8Array, named: Uint8Array): Uint8Array {
  return concat(members.subarray(0, 32), new Writer().u64(1n).bytes(), members.subarray(40), decodeCommittee(named).cluster);
}

// H12
test('the name in a later committee leads nowhere, and that very committee does', async () => {
  assert.equal(await leads(handovers, second, claiming(third, third)), false);

  const { bytes: strangers, secrets } = makeCluster('strangers');
  const later = claiming(strangers, first);
  const checkpoint = new Uint8Array(72);
  const [secret = new Uint8Array()] = secrets;
  const approve = (replica: number, timeUs: bigint, statement: Uint8Array) => {
    const body = digest(new Writer().u16(replica).u64(timeUs).fixed(statement, 32).bytes());
    return ed25519.sign(signingBytes(decodeCommittee(later).replicaDomain, Kind.Approval, body), secrets[replica] ?? secret);
  };
  const what = new Writer().u64(9n).u64(7n).fixed(ed25519.getPublicKey(secret), 32).bytes();
  const statement = digest(utf8('outvote/handover'), checkpoint, what);
  const approvals = new Writer().list([0, 1, 2], (writer, id) => writer.u16(id).fixed(approve(id, 7n, statement), 64)).bytes();
  const record = concat(later, checkpoint, new Uint8Array(4), what, approvals, new Uint8Array(32));
  const next = concat(digest(utf8('outvote/successor'), record), strangers.subarray(32));
  const handover = concat(record, Uint8Array.of(1), approve(0, 0n, digest(utf8('outvote/named'), decodeCommittee(next).cluster)));

  assert.equal(await leads([handover], later, next), true);
  assert.equal(await leads([handover], first, next), false);
  assert.equal(await leadsFromCluster([handover], decodeCommittee(first).cluster, next), false);
  assert.equal(await leadsFromCluster(handovers, decodeCommittee(first).cluster, third), true);
});

test('earlier clusters are known across a change of members, but only through the first committee', () => {
  // All fields after the committee are zero or empty.
  const recordOf = (committee: Uint8Array) => concat(committee, new Uint8Array(72 + 4 + 48 + 4 + 32));
  const entry = (committee: Uint8Array) => concat(recordOf(committee), Uint8Array.of(0));
  const later = claiming(third, second);
  const next = concat(digest(utf8('outvote/successor'), recordOf(later)), third.subarray(32));
  const idsOf = (...committees: Uint8Array[]) => committees.map((one) => decodeCommittee(one).cluster);
  const earlier = handovers.slice(1);

  assert.deepEqual(clustersBefore([entry(later), entry(second), ...earlier], next), idsOf(second, second, first));
  assert.deepEqual(clustersBefore([entry(later), ...earlier], next), idsOf(second));
  assert.deepEqual(clustersBefore([entry(later), entry(third), ...handovers], next), idsOf(second));
});
