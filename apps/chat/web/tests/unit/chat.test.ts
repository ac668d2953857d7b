import assert from 'node:assert/strict';
import test from 'node:test';
import { RejectedError } from 'outvote-client/core';
import { fromHex, toHex, utf8, Writer } from 'outvote-client/encoding';
import type { QueryClient } from 'outvote-client/test-support/protocol';
import type { VerifiedReceipt } from 'outvote-client/verify';
import { notShownYet } from '../../src/lib/chat/local-echo.ts';
import { contentOfText, encodeContent } from '../../src/lib/chat/content.ts';
import { type Entry, isReceiptOf, provenEntry, readPosted } from '../../src/lib/chat/entries.ts';
import { decodeWritten, encodeOperation } from '../../src/lib/chat/operations.ts';
import { latestFirst, type RoomInfo } from '../../src/lib/chat/rooms.ts';
import { ChatSource } from '../../src/lib/chat/source.ts';
import { makeCluster } from 'outvote-client/test-support/cluster';

const key = new Uint8Array(32).fill(0xab);

test('operations have the numbers and fields of the state machine', () => {
  const room = '050000006c6f626279';
  const hex = 'ab'.repeat(32);
  assert.equal(toHex(encodeOperation({ kind: 'register', name: 'ada' })), '0003000000616461');
  assert.equal(toHex(encodeOperation({ kind: 'create-room', room: 'lobby', access: 'public' })), `01${room}00`);
  assert.equal(toHex(encodeOperation({ kind: 'create-room', room: 'lobby', access: 'invite-only' })), `01${room}01`);
  assert.equal(toHex(encodeOperation({ kind: 'join', room: 'lobby' })), `02${room}`);
  assert.equal(toHex(encodeOperation({ kind: 'leave', room: 'lobby' })), `03${room}`);
  assert.equal(toHex(encodeOperation({ kind: 'invite', room: 'lobby', member: key })), `04${room}${hex}`);
  assert.equal(toHex(encodeOperation({ kind: 'remove', room: 'lobby', member: key })), `05${room}${hex}`);
  assert.equal(toHex(encodeOperation({ kind: 'post', room: 'lobby', text: 'hé' })), `06${room}0300000068c3a9`);
  assert.equal(toHex(encodeOperation({ kind: 'open-direct', person: key })), `13${hex}`);
  assert.equal(toHex(encodeOperation({ kind: 'hide-message', room: 'lobby', index: 258 })), `14${room}0201000000000000`);
  const content = encodeContent({ kind: 'text', text: 'hé', reply: 7, originalTimeUs: null });
  assert.equal(toHex(content), '000300000068c3a901070000000000000000');
  const written = encodeOperation({ kind: 'post-content', room: 'lobby', notify: [hex], content });
  assert.equal(toHex(written), `15${room}01000000${hex}12000000${toHex(content)}`);
  assert.equal(toHex(encodeOperation({ kind: 'drop-file', room: 'lobby', author: key, file: key })), `17${room}${hex}${hex}`);
  assert.equal(toHex(encodeOperation({ kind: 'set-role', room: 'lobby', person: key, role: 'owner' })), `18${room}${hex}02`);
  const banned = { kind: 'restrict', room: 'lobby', person: key, what: 'ban', untilUs: 1 } as const;
  assert.equal(toHex(encodeOperation(banned)), `19${room}${hex}010100000000000000`);
  assert.equal(toHex(encodeOperation({ kind: 'claim-room', room: 'lobby' })), `1a${room}`);
});

test('a post is read back, and nothing else passes for one', () => {
  const bytes = encodeOperation({ kind: 'post', room: 'lobby', text: '<b>\u202e😀' });
  const content = contentOfText('<b>\u202e😀');
  assert.deepEqual(decodeWritten(bytes), { room: 'lobby', notify: [], content });
  const newer = encodeOperation({ kind: 'post-content', room: 'lobby', notify: ['ab'.repeat(32)], content });
  assert.deepEqual(decodeWritten(newer), { room: 'lobby', notify: ['ab'.repeat(32)], content });
  assert.equal(decodeWritten(encodeOperation({ kind: 'join', room: 'lobby' })), null);
  assert.equal(decodeWritten(Uint8Array.from([...bytes, 0])), null);
  assert.equal(decodeWritten(new Uint8Array()), null);
});

function posted(index: bigint): Uint8Array {
  return new Writer().u8(6).string('lobby').u64(index).u64(12n).u32(2).u64(1_790_000_000_000_000n).bytes();
}

test('the answer to a post says where it landed', () => {
  assert.deepEqual(readPosted(posted(7n)), {
    room: 'lobby',
    index: 7,
    sequence: 12n,
    position: 2,
    timeUs: 1_790_000_000_000_000n,
  });
  assert.equal(readPosted(Uint8Array.of(5)), null);
  assert.equal(readPosted(Uint8Array.from([...posted(7n), 0])), null);
});

const message: Entry = {
  room: 'lobby',
  index: 7,
  sequence: 12,
  position: 2,
  author: 'ada',
  key: 'ab'.repeat(32),
  timeUs: 1_790_000_000_000_000,
  notify: [],
  content: toHex(contentOfText('hello')),
  isHidden: false,
};

const signer = { publicKey: key, sign: () => Promise.resolve(new Uint8Array(64)) };

/** A chat under the first rules that lists such pages of rooms. */
function listing(page: (asked: number) => { rooms: string[]; next: string | null }) {
  const asked = { count: 0 };
  const ask = (query: Uint8Array) => {
    if (query[0] === 8) {
      return Promise.reject(new RejectedError({ code: 'bad-operation', message: '' }));
    }
    const { rooms, next } = page((asked.count += 1));
    const room = (writer: Writer, name: string) => writer.string(name).u8(0).fixed(key, 32).string('ada').u64(1n).u64(0n).u64(1n);
    return Promise.resolve(
      new Writer()
        .u8(128)
        .list(rooms, room)
        .option(next, (writer, name) => writer.string(name))
        .bytes(),
    );
  };
  return { source: new ChatSource({ ask } as unknown as QueryClient, signer, key), asked };
}

test('rooms that stand behind a thousand of others’ own are listed, and a list without end has one', async () => {
  const pages = listing((asked) => (asked === 1 ? { rooms: [], next: 'a & b' } : { rooms: ['lobby'], next: null }));
  assert.deepEqual(
    (await pages.source.rooms([])).map(({ name }) => name),
    ['lobby'],
  );
  const endless = listing(() => ({ rooms: [], next: 'a' }));
  await endless.source.rooms([]);
  assert.equal(endless.asked.count, 20);
});

test('a replica that keeps back which rules hold gets no query by the first ones', async () => {
  const asked: number[] = [];
  const ask = (query: Uint8Array) => Promise.reject(new Error(`no answer ${asked.push(query[0] ?? -1)}`));
  await assert.rejects(new ChatSource({ ask } as unknown as QueryClient, signer, key).entries('lobby', { limit: 1 }));
  assert.deepEqual(asked, [8]);
});

test('rooms stand by their latest message, or else by their beginning', () => {
  const room = (name: string, createdUs: number, timeUs: number | null) =>
    ({ name, createdUs, latest: timeUs === null ? null : { ...message, timeUs } }) as RoomInfo;
  const rooms = [room('b', 1, null), room('old', 0, 2), room('a', 1, null), room('new', 0, 4), room('just made', 5, null)];
  assert.deepEqual(
    latestFirst(rooms).map(({ name }) => name),
    ['just made', 'new', 'old', 'a', 'b'],
  );
});

function verdict(change: Partial<VerifiedReceipt> = {}): VerifiedReceipt {
  return {
    sequence: 12n,
    timeUs: 1_790_000_000_000_000n,
    ordered: 12n,
    view: 0n,
    leader: 0,
    block: key,
    author: key,
    session: key,
    nonce: 1n,
    index: 0,
    query: false,
    request: key,
    payload: encodeOperation({ kind: 'post', room: 'lobby', text: 'hello' }),
    kind: 'applied',
    answer: { done: posted(7n) },
    committers: [0, 1, 2],
    repliers: [0, 1],
    committee: makeCluster('chat').committee,
    answeredIn: 0n,
    ...change,
  };
}

// Faults: F-R20
test('a receipt is the one of the entry at its place, and of no other', () => {
  assert.ok(isReceiptOf(message, verdict()));
  assert.ok(!isReceiptOf({ ...message, index: 8 }, verdict()));
  assert.ok(!isReceiptOf({ ...message, room: 'attic' }, verdict()));
  for (const other of [
    { kind: 'duplicate' as const },
    { payload: utf8('x') },
    { answer: { refused: { code: 'a', message: 'b' } } },
  ]) {
    assert.ok(!isReceiptOf(message, verdict(other)));
  }
});

test('what is proven to stand in a place can be shown, whatever a replica shows there', () => {
  assert.deepEqual(provenEntry(verdict(), 'ada'), message);
  assert.equal(provenEntry(verdict({ payload: utf8('x') })), null);
});

test('keys in hexadecimal are 32 bytes', () => {
  assert.equal(fromHex('ab'.repeat(32))?.length, 32);
});

test('a post that a replica shows before its proof is in has one line', () => {
  const post = (content: string, after: number | null = 4, isUnanswered = true) => ({ content, after, isUnanswered });
  const own = (index: number, content: string) => ({ index, content });
  assert.deepEqual(notShownYet([post('a'), post('b')], [own(5, 'a')]), [post('b')]);
  assert.deepEqual(notShownYet([post('a'), post('a')], [own(5, 'a')]), [post('a')], 'each stands for one');
  assert.deepEqual(notShownYet([post('a')], [own(4, 'a')]), [post('a')], 'that one was there before');
  assert.deepEqual(notShownYet([post('a', null)], [own(5, 'a')]), [post('a', null)], 'sent in an earlier visit');
  const answered = post('a', 4, false);
  assert.deepEqual(notShownYet([answered, post('a')], [own(5, 'a'), own(6, 'a')]), [answered], 'what came of it is shown');
});
