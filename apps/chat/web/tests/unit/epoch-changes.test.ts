/** The web app follows membership changes from the committee that it has pinned. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { followEpochChanges } from 'outvote-client/audit';
import { checkPin, COMMITTEE, continueFrom, originsIn } from 'outvote-client/core';
import { bytesOf, field, toHex } from 'outvote-client/encoding';
import { latestCommitteeOf, readEpochChangeProof } from 'outvote-client/test-support/protocol';
import { CommitteeError, lineageOf, NO_REPLICA_ID, placeIn, verifyCommitteeChain } from 'outvote-client/verify';
import { keeps } from '../../src/lib/committee/handover.ts';

type Vector = { about: string; first: string; proofs: string[]; holds: boolean; present?: string; digest?: string };
const vectors: Vector[] = JSON.parse(readFileSync('../../../testing/vectors/border-vectors.json', 'utf8'));

const follow = async ({ first, proofs }: Vector) =>
  followEpochChanges(bytesOf(first), proofs.map(bytesOf).map(readEpochChangeProof));
const described = ({ first, proofs, present = '' }: Vector) => ({ committee: present, first_committee: first, borders: proofs });

function named(about: string): Vector {
  const vector = vectors.find((one) => one.about === about);
  assert.ok(vector !== undefined, about);
  return vector;
}

function storeWith(pinned: Uint8Array) {
  const kept = new Map([[COMMITTEE, toHex(pinned)]]);
  return { getItem: (key: string) => kept.get(key) ?? null, setItem: (key: string, value: string) => void kept.set(key, value) };
}

// H12
test('a browser follows from any committee on the way, and never by a name alone', async () => {
  const description = described(named('one, three, four that outvote a liar, three'));
  const proven = await verifyCommitteeChain(description);
  for (const { bytes, clientDomain } of lineageOf(proven)) {
    const store = storeWith(bytes);
    assert.deepEqual(checkPin(description, store, proven), { kind: 'pinned', committee: proven, isNew: false });
    assert.equal(store.getItem(COMMITTEE), description.committee);
    assert.deepEqual(clientDomain, proven.clientDomain);
    assert.throws(() => checkPin(description, storeWith(bytes)), /sent no proof/);
  }
  await assert.rejects(verifyCommitteeChain({ committee: description.committee }), CommitteeError);
  await assert.rejects(
    verifyCommitteeChain({ ...description, borders: description.borders.slice(0, -1) }),
    /could not prove which machines/,
  );
});

// H20
test('if an epoch has two final blocks, neither is followed', async () => {
  const replaced = named('one is replaced');
  const second = vectors.find(({ holds, first, digest }) => holds && first === replaced.first && digest !== replaced.digest);
  assert.ok(second !== undefined);
  const [first, one, other] = await Promise.all([follow({ ...replaced, proofs: [] }), follow(replaced), follow(second)]);
  assert.equal(latestCommitteeOf(first, [first, one, first]), one);
  const latest = latestCommitteeOf(first, [one, other]);
  assert.ok('fork' in latest && latest.fork.committee.epoch === 0n && latest.fork.signedBoth.length > first.f);
  assert.equal(checkPin(described(second), storeWith(one.bytes), other).kind, 'changed');
});

// H22, H30
test('a second final block of a past epoch neither stops a browser nor satisfies a later link', async () => {
  const replaced = named('one is replaced');
  const forged = vectors.find(({ holds, first, digest }) => holds && first === replaced.first && digest !== replaced.digest);
  assert.ok(forged !== undefined);
  const [real, other] = await Promise.all([follow(replaced), follow(forged)]);
  assert.equal(latestCommitteeOf(real, [other]), real);
  assert.equal(await keeps(described(replaced), real.digest), true);
  assert.equal(await keeps(described(replaced), real.cluster), true);
  assert.equal(await keeps(described(forged), real.digest), false);
  assert.equal(await keeps({ committee: replaced.first }, real.digest), false);
});

// H12, H22
test('without its own replica, the web app starts from a later committee only if that is proven', async () => {
  const replaced = named('one is replaced');
  const [first, later] = await Promise.all([follow({ ...replaced, proofs: [] }), follow(replaced)]);
  const left = later.members.findIndex((_, id) => placeIn(first, later, id) === NO_REPLICA_ID);
  const membersAt = (domain: string) => first.members.map((_, id) => ({ id: BigInt(id), http: `https://${id}.${domain}` }));
  const stored = { committee: replaced.first, me: BigInt(left), members: membersAt('example') };
  const reported = { ...described(replaced), me: 0n, committee_file: 'forged', members: membersAt('liar.example') };
  const here = `https://${left}.example`;

  assert.equal(await continueFrom(stored, { committee: replaced.first }, here), stored);
  const continued = await continueFrom(stored, reported, here);
  assert.deepEqual(
    ['committee', 'me', 'standing'].map((name) => field(continued, name)),
    [replaced.present, BigInt(NO_REPLICA_ID), 'former'],
  );
  assert.equal(field(continued, 'committee_file'), undefined, 'unsigned fields are not taken over');
  assert.deepEqual(await verifyCommitteeChain(continued), later);
  const invented = originsIn(continued).filter(({ url }) => url.includes('liar'));
  assert.deepEqual(invented, [{ id: left, url: `https://${left}.liar.example` }], 'known members keep their addresses');
  const takenOver = await continueFrom(stored, { ...reported, members: membersAt('example') }, here);
  assert.deepEqual([field(takenOver, 'me'), field(takenOver, 'standing')], [BigInt(left), 'member']);

  await assert.rejects(continueFrom(stored, { ...reported, borders: [] }, here), CommitteeError);
  await assert.rejects(continueFrom(reported, stored, here), /different set of machines/);
  const otherCluster = described(named('one, three, four that outvote a liar, three'));
  await assert.rejects(continueFrom(stored, otherCluster, here), /different set of machines/);
});
