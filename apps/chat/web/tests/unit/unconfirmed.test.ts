/** The recipient's checks of unconfirmed messages, and the texts about waiting. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { Replicas } from 'outvote-client/core';
import { toHex, Writer } from 'outvote-client/encoding';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { signRequest } from 'outvote-client/test-support/protocol';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { type CheckContext, Checks } from '../../src/lib/chat/unconfirmed-checks.ts';
import { readUnconfirmed, type UnconfirmedRequest, worthChecking } from '../../src/lib/chat/unconfirmed-request.ts';
import { withdrawalIndex } from '../../src/lib/chat/withdrawal.ts';
import { DeviceChain } from '../../src/lib/devices/lists.ts';
import { awaitedMachines } from '../../src/lib/status/awaited-machines.ts';
import { keyOf } from '../support/sender.ts';
import { attest, nonceOf } from '../support/signed.ts';

const cluster = makeCluster('unconfirmed');
const { clientDomain } = cluster.committee;
const ada = keyOf(51);
const eve = keyOf(52);
const ADA = toHex(ada.publicKey);
const POST: Operation = { kind: 'post-content', room: 'lobby', notify: [], content: contentOfText('hello') };

const signed = async (operation: Operation, key = ada, author: typeof ada | null = null) =>
  toHex((await signRequest(key, clientDomain, 7n, encodeOperation(operation), author)).bytes);
const read = async (hex: string) => (await readUnconfirmed(hex, clientDomain)) as UnconfirmedRequest;

test('only the author’s device can write or withdraw an unconfirmed message', async () => {
  const hex = await signed(POST);
  assert.equal(await read(hex.replace('68656c6c6f', '68616c6c6f')), 'forged');
  assert.equal(await readUnconfirmed(hex, makeCluster('other').committee.clientDomain), 'forged');
  assert.equal(await read(await signed(POST, eve, ada)), null, 'the rules would act for another key');
  assert.equal(await read('0102'), null);
  const withdrawal: Operation = { kind: 'hide-message', room: 'lobby', index: withdrawalIndex(encodeOperation(POST)) };
  assert.equal((await read(await signed(withdrawal))).withdrawalId, (await read(hex)).withdrawalId);
  assert.notEqual((await read(await signed(withdrawal, eve))).withdrawalId, (await read(hex)).withdrawalId);
});

// U7, M19
test('a salted request is read like any other, and its signature covers the salt', async () => {
  const salt = new Uint8Array(16).fill(0xab);
  const hex = toHex((await signRequest(ada, clientDomain, 7n, encodeOperation(POST), null, salt)).bytes);
  assert.deepEqual(await read(hex), await read(await signed(POST)));
  assert.equal(await read(hex.replace(toHex(salt), 'cd'.repeat(16))), 'forged');
  const withCount = (count: string) => hex.replace(`01000040${toHex(salt)}`, count + toHex(salt));
  assert.equal(await read(withCount('01000000')), null, 'the salt is not announced');
  assert.equal(await read(withCount('02000040')), null, 'there are two operations');
  assert.equal(await read(withCount('010000c0')), null, 'the request is nested');
  assert.equal(await read(hex.replace(toHex(salt), '')), null, 'the salt is missing');
});

/**
 * Replica 0 is honest and has executed this block. Replica 1 claims block 0, and so decides the
 * mark.
 */
function checksAt(
  executed: number,
  { next = 7, member = ADA, devicesOf = ADA, access = 'invite-only', banned = [] as string[] } = {},
): Checks {
  const attestations = [0, 1].map((id) => attest(cluster, id, { ...nonceOf(ADA, next), sequence: 10 }));
  const people = new Writer()
    .u8(137)
    .u32(1)
    .fixed(Buffer.from(member, 'hex'), 32)
    .string('ada')
    .u8(0)
    .u64(0n)
    .u64(0n)
    .u32(banned.length);
  banned.forEach((key) => people.fixed(Buffer.from(key, 'hex'), 32).string('ada').u64(2n));
  return new Checks({
    committee: cluster.committee,
    replicas: new Replicas([{ id: 1, url: 'http://127.0.0.1:4001' }], async () => Response.json({ attestations })),
    freshStatements: [executed, 0].map((block, replica) => ({ replica, executed: block })),
    cluster: { currentBlock: async () => 0 },
    source: { mark: 0, nowUs: 1, askFresh: async () => people.bytes(), nameOf: async () => 'ada', nonceAccess: async () => '' },
    rooms: { info: () => ({ access }) },
    lists: { fresh: async () => new DeviceChain(devicesOf) },
    encryption: { mayBeEncrypted: () => false },
    people: { noteName: () => undefined },
    reached: () => undefined,
  } as unknown as CheckContext);
}

// U12
test('a message needs an unused nonce, a current device and a member as its author', async () => {
  const request = await read(await signed(POST));
  const other = toHex(eve.publicKey);
  assert.equal(await checksAt(10).contentOf(request, ADA), toHex(contentOfText('hello')));
  for (const state of [{ next: 8 }, { member: other }, { devicesOf: other }]) {
    assert.equal(await checksAt(10, state).contentOf(request, ADA), null, JSON.stringify(state));
  }
});

// U12
test('in a public room, the author need not be a member, but must not be banned', async () => {
  const request = await read(await signed(POST));
  const state = { member: toHex(eve.publicKey), access: 'public' };
  assert.equal(await checksAt(10, state).contentOf(request, ADA), toHex(contentOfText('hello')));
  assert.equal(await checksAt(10, { ...state, banned: [ADA] }).contentOf(request, ADA), null);
});

// U12
test('one liar cannot revive a message with an honest replica’s old attestation', async () => {
  await assert.rejects(checksAt(11).contentOf(await read(await signed(POST)), ADA), /too few machines/);
});

test('the missing machines are named, with how many of them are needed', () => {
  const awaited = (online: number) =>
    awaitedMachines(
      [0, 1, 2, 3].map((id) => (id < online ? 'agrees' : 'away')),
      3,
      (id) => `Machine ${id}`,
    );
  assert.deepEqual([3, 2, 1].map(awaited), ['', 'machine 2 or machine 3', 'two of machine 1, machine 2 and machine 3']);
});

// U19
test('a busy room hides neither a quiet room nor a mention from a push', () => {
  const direct = { room: '@direct', notify: [] };
  const mention = { room: 'lobby', notify: [ADA] };
  const chatter = Array.from({ length: 60 }, () => ({ room: 'lobby', notify: [] }));
  assert.deepEqual(worthChecking([direct, mention, ...chatter], ADA, 50), [direct, mention, ...chatter.slice(10)]);
});
