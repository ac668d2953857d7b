/** U28 to U35: read marks and typing. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { Replicas } from 'outvote-client/core';
import { bytesOf, toHex } from 'outvote-client/encoding';
import { clientDomain } from 'outvote-client/verify';
import { MarkChecks, type MarkContext } from '../../src/lib/read-marks/checks.ts';
import { decodeMark, hasValidSignature, type ReadMark, signMark } from '../../src/lib/read-marks/format.ts';
import { isMarkDue, MarkTable, positionsOf } from '../../src/lib/read-marks/table.ts';
import { MarkTransport } from '../../src/lib/read-marks/transport.ts';
import { keyOf } from '../support/sender.ts';

const vectors = JSON.parse(readFileSync('../vectors/profiles.json', 'utf8')) as Record<'cluster' | 'user' | 'mark', string>;
const domain = clientDomain(bytesOf(vectors.cluster));
const NOW_MS = 4_000_000_000;
const mark: ReadMark = {
  device: toHex(keyOf(2).publicKey),
  user: vectors.user,
  room: 'lobby',
  timeUs: NOW_MS * 1_000,
  next: 12,
  waiting: 2 ** 52 + 5,
  isShared: true,
  isTyping: false,
};

test('U33: a mark has the bytes of the vectors, and no byte of it can be changed', async () => {
  assert.equal(await signMark(mark, keyOf(2), domain), vectors.mark);
  assert.deepEqual(decodeMark(vectors.mark), mark);
  assert.equal(await hasValidSignature(vectors.mark, domain), true);
  assert.equal(await hasValidSignature(vectors.mark, clientDomain(new Uint8Array(32))), false);
  for (let at = 0; at < vectors.mark.length / 2; at += 1) {
    const altered = toHex(bytesOf(vectors.mark).map((byte, position) => (position === at ? byte ^ 1 : byte)));
    assert.ok(decodeMark(altered) === null || !(await hasValidSignature(altered, domain)), `byte ${at}`);
  }
  assert.deepEqual(['', 'no hex', vectors.mark.slice(0, -2), `${vectors.mark}00`].map(decodeMark), [null, null, null, null]);
});

test('U33: only a current device of a member counts, and forged marks cost one query per block', async () => {
  const asked: string[] = [];
  let devices = [mark.device];
  const chain = () => ({ number: 1, at: () => new Set(devices), ever: new Map(devices.map((key) => [key, { isCode: false }])) });
  const members = [{ key: mark.user, name: 'ada', bannedUntilUs: 0 }];
  const checks = new MarkChecks({
    me: '',
    committee: { clientDomain: domain },
    source: { mark: 1, people: () => (asked.push('people'), Promise.resolve(members)) },
    lists: { fresh: () => (asked.push('devices'), Promise.resolve(chain())), known: chain },
    people: { noteName: () => undefined },
  } as unknown as MarkContext);
  const isGenuine = async (seed: number, user: string) => {
    const claimed = { ...mark, device: toHex(keyOf(seed).publicKey), user };
    return checks.isGenuine(claimed, await signMark(claimed, keyOf(seed), domain));
  };
  assert.equal(await isGenuine(2, mark.user), true);
  for (const seed of [3, 4, 5]) {
    assert.deepEqual([await isGenuine(seed, mark.user), await isGenuine(seed, toHex(keyOf(seed).publicKey))], [false, false]);
  }
  assert.deepEqual(asked, ['people', 'devices']);
  assert.equal(checks.isRevoked(mark), false);
  devices = [];
  assert.equal(checks.isRevoked(mark), true);
});

test('U34: a user has read as far as any device, and an older mark moves nothing back', () => {
  const table = new MarkTable();
  table.take(mark, NOW_MS);
  table.take({ ...mark, timeUs: mark.timeUs - 1, next: 3 }, NOW_MS);
  table.take({ ...mark, device: 'phone', next: 7, waiting: null }, NOW_MS);
  table.take({ ...mark, room: 'other', next: 99 }, NOW_MS);
  assert.deepEqual(positionsOf(table.marksIn('lobby')), [{ user: mark.user, next: 12, waiting: [mark.waiting] }]);
});

test('U35: typing lasts six seconds from its first arrival, and cannot be replayed', () => {
  const typing = { ...mark, isTyping: true };
  const table = new MarkTable();
  const isTyping = (afterMs: number) => table.typingIn('lobby', NOW_MS + afterMs).length > 0;
  table.take(typing, NOW_MS);
  table.take(typing, NOW_MS + 5_000);
  assert.deepEqual([isTyping(5_999), isTyping(6_000)], [true, false]);
  table.take({ ...mark, timeUs: mark.timeUs + 1 }, NOW_MS);
  assert.equal(isTyping(0), false);
  table.take({ ...typing, timeUs: mark.timeUs + 2 }, NOW_MS + 61_000);
  assert.equal(isTyping(61_000), false);
  table.take({ ...typing, timeUs: mark.timeUs + 61_000_000 }, NOW_MS);
  assert.equal(isTyping(0), false);
});

test('U28, U29: a mark is due only if it says something that the user’s marks do not', () => {
  const phone = { ...mark, device: 'phone' };
  assert.equal(isMarkDue(mark, []), true);
  assert.equal(isMarkDue({ ...mark, next: 0, waiting: null }, []), false);
  assert.equal(isMarkDue(mark, [phone]), false);
  assert.equal(isMarkDue({ ...mark, next: 13 }, [phone]), true);
  assert.equal(isMarkDue({ ...mark, waiting: 2 ** 52 }, [phone]), true);
  assert.equal(isMarkDue(mark, [{ ...phone, isShared: false }]), true);
  assert.equal(isMarkDue({ ...mark, isShared: false }, [phone]), false);
  assert.equal(isMarkDue({ ...mark, isShared: false }, [mark]), true);
});

test('a replica without the route is asked once, and the next one takes over', async () => {
  const origins = ['http://old', 'http://new'].map((url, id) => ({ id, url }));
  const asked: string[] = [];
  const respond = (url: string) => {
    asked.push(new URL(url).host);
    return Promise.resolve(
      url.startsWith('http://old') ? new Response('{}', { status: 404 }) : new Response('{"marks": ["ab"]}'),
    );
  };
  const transport = new MarkTransport(() => origins, new Replicas(origins, respond));
  assert.deepEqual([await transport.send('ab'), await transport.list('09'), await transport.send('ab')], [true, ['ab'], true]);
  assert.deepEqual(asked, ['old', 'new', 'new', 'new']);
  const alone = new MarkTransport(() => origins.slice(0, 1), new Replicas(origins, respond));
  assert.deepEqual([await alone.list('09'), await alone.send('ab'), asked.length], [null, false, 5]);
});
