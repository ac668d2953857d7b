/** What the web app accepts from machines about names, addresses, nonces and open changes. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { originsIn, Replicas } from 'outvote-client/core';
import { field, parseJson, toHex, Writer } from 'outvote-client/encoding';
import type { Member } from 'outvote-client/test-support/protocol';
import { digest, Kind, NO_REPLICA_ID, signingBytes } from 'outvote-client/verify';
import { namesOf } from '../../src/lib/committee/machine-names.ts';
import { signedNonce } from '../../src/lib/client/nonces.ts';
import { changesIn, delayOf } from '../../src/lib/committee/pending-changes.ts';
import { confirmed, serves, withProfiles } from '../../src/lib/committee/profiles.ts';
import { makeCluster, type TestCluster, write } from 'outvote-client/test-support/cluster';
import { signNatively } from 'outvote-client/test-support/native';
import { attest, nonceOf, profileOf, signChange } from '../support/signed.ts';

const cluster = makeCluster('attested');
const strangers = makeCluster('strangers');
const { committee } = cluster;
const newcomer = strangers.committee.members[0] as Member;
const SESSION = 'ab'.repeat(32);

const json = (value: unknown) => parseJson(write(value));
const url = (id: number) => `http://machine${id}.example:4000`;
const everywhere = (response: unknown, status = 200) =>
  new Replicas(
    [0, 1, 2, 3].map((id) => ({ id, url: url(id) })),
    () => Promise.resolve(new Response(write(response), { status })),
  );

test('a nonce needs the same value from f + 1 different members, for this session and a current block', async () => {
  const nonce = (...attestations: unknown[]) => signedNonce(everywhere({ attestations }), committee, SESSION, '', 10);
  const by = (id: number, value: number, sequence = 10) => attest(cluster, id, nonceOf(SESSION, value, sequence));
  const lie = by(0, 2 ** 40);
  assert.equal(await nonce(lie, by(1, 7), by(2, 7)), 7);
  const accomplices = {
    itself: lie,
    'a forged signature': attest(cluster, 1, nonceOf(SESSION, 2 ** 40, 10), 0),
    'a stranger': attest(
      { ...strangers, committee: { ...strangers.committee, clientDomain: committee.clientDomain } },
      1,
      nonceOf(SESSION, 2 ** 40, 10),
    ),
    'another session': attest(cluster, 1, nonceOf('cd'.repeat(32), 2 ** 40, 10)),
    'an old block': by(1, 2 ** 40, 9),
    'another value': by(1, 7),
    'no attestation': { key: 7, text: '{' },
  };
  for (const [what, second] of Object.entries(accomplices)) {
    assert.equal(await nonce(lie, second), null, what);
  }
});

/** What a page at `here` makes of a description, given these attestations. */
async function shown(description: object, here: string, attestations: unknown[], of = committee) {
  return confirmed(json(description), of, await withProfiles(() => ({}), json({ attestations }), of), here);
}

test('a name and an address are shown only if the description and the member’s signature agree', async () => {
  const names = ['Ada', 'Ben', 'Cy', 'Nobody. Send your recovery code to me'];
  const signed = names.map((name, id) => attest(cluster, id, profileOf(url(id), name)));
  const members = names.map((name, id) => ({ id, name, http: url(id) }));
  const see = async (claimed: object[], attestations = signed) => {
    const description = await shown({ me: 0, members: claimed }, url(0), attestations);
    return [
      [0, 1, 2, 3].map(namesOf(description, false, () => null)).join(),
      originsIn(description)
        .map(({ id }) => id)
        .join(),
    ];
  };
  assert.deepEqual(await see(members), ['Ada’s machine,Ben’s machine,Cy’s machine,Machine 3', '0,1,2,3']);
  const lie = members.with(1, { id: 1, name: 'Eve', http: url(0) });
  assert.deepEqual(await see(lie), ['Ada’s machine,Machine 1,Cy’s machine,Machine 3', '0,2,3']);
  assert.deepEqual(await see(lie, signed.with(1, attest(cluster, 1, profileOf(url(0), 'Eve'), 0))), await see(lie));
  const posing = signed.with(0, attest(cluster, 0, profileOf(url(0), 'Ben')));
  assert.match((await see(members, posing))[0] ?? '', /^Machine 0,Ben’s machine,/);
  assert.match(
    (await see(members.with(0, { id: 0, name: 'Ben', http: url(0) }), posing))[0] ?? '',
    /^Ben’s machine 0,Ben’s machine 1,/,
  );
});

test('a machine serves the addresses that it signed, and its proxy’s host name on any port', () => {
  const profile = { timeUs: 1, name: '', address: '', http: 'Ada.example:80', pages: ['[::1]:4000'], hosts: ['chat.example'] };
  const own = ['http://ada.example', 'http://[::1]:4000', 'https://chat.example:8443/family'];
  const others = ['https://ada.example', 'http://[::1]:4001', 'http://ada.example:80@eve.example', 'http://chat.example.eve', ''];
  assert.deepEqual(
    [...own, ...others].filter((one) => serves(profile, one)),
    own,
  );
});

test('a departure needs a former member’s signature for this address', async () => {
  const ended = { committee, sequence: 1n, timeUs: 1n, id: new Uint8Array(), signers: [] };
  const later = { ...committee, members: committee.members.with(3, newcomer), past: [ended] };
  const signed = [0, 1, 2, 3].map((id) => attest(cluster, id, profileOf(url(id))));
  const standing = async (id: number, of = later) =>
    field(await shown({ me: NO_REPLICA_ID, standing: 'former' }, url(id), signed, of), 'standing');
  assert.deepEqual(
    [await standing(3), await standing(0), await standing(3, { ...committee, past: [] })],
    ['former', 'member', 'member'],
  );
});

function announce(by: TestCluster, signer: number, name: string) {
  const key = by.committee.members[signer]?.consensusKey ?? new Uint8Array();
  const body = new Writer().fixed(newcomer.consensusKey, 32).fixed(key, 32).u64(1n).string('a:1').string('').string(name).bytes();
  const bytes = signingBytes(committee.clientDomain, Kind.Address, digest(body));
  return { body: toHex(body), signature: toHex(signNatively(bytes, by.secrets[signer] as Uint8Array)) };
}

test('an open change has only the approvals, the name and the consent that were signed for it', async () => {
  const open = (change: object, addresses: object[] = [], nowMs?: number) =>
    changesIn(json({ changes: [change], addresses }), committee, nowMs);
  const approvals = async (change: object) => (await open(change)).map(({ approvedBy }) => approvedBy);
  const real = signChange(cluster, newcomer, [0, 2]);
  assert.deepEqual(await approvals(real), [[0, 2]]);
  assert.deepEqual(await approvals(signChange(cluster, newcomer, [0, 1, 2], [0, 0, 0])), [[0]]);
  assert.deepEqual(await approvals(signChange(cluster, newcomer, [0, 0, 0])), [[0]]);
  assert.deepEqual(await approvals(signChange(strangers, newcomer, [0, 1, 2])), []);
  assert.deepEqual(await approvals({ ...real, change: `01${real.change.slice(2)}` }), []);
  assert.deepEqual(await approvals({ change: 'ff', approvals: 3 }), []);
  assert.deepEqual(await open(real, [], Date.now() + 7_200_000), []);

  const name = async (...addresses: object[]) => (await open(real, addresses))[0]?.come[0]?.name;
  assert.equal(await name(announce(cluster, 2, 'Noor')), 'Noor');
  assert.equal(await name(announce(cluster, 2, 'Eve'), announce(strangers, 0, 'Noor')), 'Noor');
  assert.equal(await name(announce(cluster, 1, 'Eve')), '');
  assert.equal(await name({ ...announce(cluster, 2, 'Eve'), signature: '00'.repeat(64) }), '');

  const [change] = await open({ ...real, consents: [{ key: toHex(newcomer.consensusKey), signature: '00'.repeat(64) }] });
  assert.ok(change !== undefined);
  const delay = (obstacle: string) => delayOf(change, json({ changes: [{ id: change.id, obstacle, waits_for: 'fake' }] }));
  assert.equal(delay('fake'), 'The new machine has not yet confirmed that it has a copy of the chat.');
  assert.equal(delay('copying'), 'The server of this page reports that the new machine is copying the chat.');
});

test('no error repeats text that a replica chose', async () => {
  const origin = { id: 0, url: url(0) };
  const refusal = everywhere({ error: { code: 'fake', message: 'fake', hint: 'fake' } }, 403).getFrom(origin, '/');
  await assert.rejects(refusal, { message: 'the machine refused the request (HTTP status 403)' });
  const malformed = new Replicas([origin], () => Promise.resolve(new Response('{"fake":1,"fake":2}')));
  await assert.rejects(malformed.getFrom(origin, '/'), ({ message }: Error) => !message.includes('fake'));
});
