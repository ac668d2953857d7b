import assert from 'node:assert/strict';
import test from 'node:test';
import { Writer } from '../../src/lib/borsh.ts';
import { fromHex, toHex, utf8 } from '../../src/lib/bytes.ts';
import { notShownYet } from '../../src/lib/chat/echoes.ts';
import { contentOfText, encodeContent } from '../../src/lib/chat/content.ts';
import { contradiction, gaps, isSamePlace, provenEntry, readEntries, readEntry, readPosted } from '../../src/lib/chat/entries.ts';
import { decodeWritten, encodeOperation } from '../../src/lib/chat/operations.ts';
import { latestFirst, readPeople, readRooms } from '../../src/lib/chat/rooms.ts';
import { Source } from '../../src/lib/chat/source.ts';
import { type Json, parseJson } from '../../src/lib/json.ts';
import { Replicas } from '../../src/lib/replicas.ts';
import type { VerifiedReceipt } from '../../src/lib/verify/receipt.ts';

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
  const content = encodeContent({ kind: 'text', text: 'hé', reply: 7, saidUs: null });
  assert.equal(toHex(content), '000300000068c3a901070000000000000000');
  const written = encodeOperation({ kind: 'post-content', room: 'lobby', notify: [hex], content });
  assert.equal(toHex(written), `15${room}01000000${hex}12000000${toHex(content)}`);
  const piece = { kind: 'put-piece', room: 'lobby', file: key, size: 3, number: 1, data: utf8('abc') } as const;
  assert.equal(toHex(encodeOperation(piece)), `16${room}${hex}03000000010003000000616263`);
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

const json = `{"index":7,"sequence":12,"position":2,"room":"lobby","author":"ada","key":"${'ab'.repeat(32)}","time_us":1790000000000000,"text":"hello","edited":false,"deleted":false}`;

test('a message is read from what a replica shows, and what lacks a field is none', () => {
  assert.equal(readEntry(parseJson(json))?.content, toHex(contentOfText('hello')));
  for (const name of ['index', 'sequence', 'position', 'room', 'author', 'key', 'time_us', 'text']) {
    const part = Object.entries(JSON.parse(json) as Record<string, unknown>).filter(([other]) => other !== name);
    assert.equal(readEntry(parseJson(JSON.stringify(Object.fromEntries(part)))), null, name);
  }
  assert.equal(readEntry(parseJson(json.replace('"index":7', '"index":-1'))), null);
  assert.equal(readEntry(parseJson(json.replace('"index":7', '"index":7.5'))), null);
});

test('rooms that stand behind a thousand of others’ own are listed, each once, and a list without end has one', async () => {
  const asked: string[] = [];
  const answering = (answer: (after: string | null) => string) => {
    const fetching = (url: string) => {
      const after = new URL(url).searchParams.get('after');
      asked.push(String(after));
      return Promise.resolve(new Response(answer(after)));
    };
    const signer = { publicKey: key, sign: () => Promise.resolve(new Uint8Array(64)) };
    return new Source(new Replicas([{ id: 0, url: 'http://127.0.0.1:4000' }], fetching), signer, key);
  };
  const lobby = '{"room":"lobby","access":"public"}';
  const pages = answering((after) => (after === null ? '{"rooms":[],"next":"a & b"}' : `{"rooms":[${lobby}],"next":null}`));
  assert.deepEqual(
    (await pages.rooms([])).map(({ name }) => name),
    ['lobby'],
  );
  assert.deepEqual(asked.splice(0), ['null', 'a & b']);
  const endless = answering(() => `{"rooms":[${lobby}],"next":"a"}`);
  assert.equal((await endless.rooms([])).length, 1);
  assert.equal(asked.length, 20);
});

test('a page of messages is sorted by index and drops what is no message', () => {
  const page = parseJson(`{"messages":[${json.replace('"index":7', '"index":9')},null,${json}],"next":10}`);
  assert.deepEqual(
    readEntries(page, 'lobby').map((message) => message.index),
    [7, 9],
  );
  assert.deepEqual(readEntries(parseJson('{"messages":7}'), 'lobby'), []);
  assert.deepEqual(readEntries(parseJson('null'), 'lobby'), []);
});

test('a gap in the dense index is found, and its size', () => {
  assert.deepEqual(gaps([3, 4, 7, 8, 10]), [
    { after: 4, before: 7, count: 2 },
    { after: 8, before: 10, count: 1 },
  ]);
  assert.deepEqual(gaps([5, 6]), []);
  assert.deepEqual(gaps([]), []);
});

test('rooms are read in either form', () => {
  const room = '{"room":"lobby","access":"invite-only","owner":"ab","next_index":3,"members":2}';
  const rest = { direct: null, role: null, latest: null, unread: null, mentions: 0 };
  const read = {
    name: 'lobby',
    access: 'invite-only',
    owner: 'ab',
    moderators: ['ab'],
    nextIndex: 3,
    members: 2,
    createdUs: 0,
    ...rest,
  };
  assert.deepEqual(readRooms(parseJson(`{"rooms":[${room},7,{}]}`)), [read]);
  assert.deepEqual(readRooms(parseJson(`{"rooms":[{"room":${room}}]}`)), [read]);
  assert.deepEqual(readRooms(parseJson(`{"rooms":[${room},${room}]}`)), [read], 'each once');
});

test('rooms stand by their latest message, or else by their beginning', () => {
  const room = (name: string, created: number, time: number | null) =>
    `{"room":"${name}","created_us":${created},"latest":${time === null ? 'null' : json.replace(/"time_us":\d+/, `"time_us":${time}`)}}`;
  const rooms = readRooms(
    parseJson(
      `{"rooms":[${[room('b', 1, null), room('old', 0, 2), room('a', 1, null), room('new', 0, 4), room('just made', 5, null)].join()}]}`,
    ),
  );
  assert.deepEqual(
    latestFirst(rooms).map(({ name }) => name),
    ['just made', 'new', 'old', 'a', 'b'],
  );
});

test('members are read, and what lacks a field is none', () => {
  const rest = { role: 'member', mutedUntilUs: 0, bannedUntilUs: 0 };
  const members = parseJson('{"members":[{"key":"ab","name":"ada","since_us":1},7,{"key":"cd"}],"next":null}');
  assert.deepEqual(readPeople(members), [{ key: 'ab', name: 'ada', ...rest }]);
  const twice = '{"key":"ab","name":"ada"}';
  assert.deepEqual(readPeople(parseJson(`{"members":[${twice},${twice}]}`)), [{ key: 'ab', name: 'ada', ...rest }], 'each once');
  assert.deepEqual(readPeople(parseJson('{}')), []);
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
    ...change,
  };
}

// Faults: F-R20
test('a proof proves the very message that is shown, and no other', () => {
  const message = readEntry(parseJson(json) as Json);
  assert.ok(message !== null);
  assert.equal(contradiction(message, verdict()), null);
  assert.match(contradiction({ ...message, content: toHex(contentOfText('hello!')) }, verdict()) ?? '', /another text/);
  assert.match(contradiction({ ...message, room: 'attic' }, verdict()) ?? '', /another room/);
  assert.match(contradiction({ ...message, key: 'cd'.repeat(32) }, verdict()) ?? '', /another author/);
  assert.match(contradiction({ ...message, sequence: 13 }, verdict()) ?? '', /place in the order/);
  assert.match(contradiction({ ...message, position: 3 }, verdict()) ?? '', /place in the order/);
  assert.match(contradiction({ ...message, timeUs: 1 }, verdict()) ?? '', /another time/);
  assert.match(contradiction({ ...message, index: 8 }, verdict()) ?? '', /another index/);
  assert.match(contradiction(message, verdict({ kind: 'duplicate' })) ?? '', /not about a message/);
  assert.match(contradiction(message, verdict({ payload: utf8('x') })) ?? '', /not about a message/);
  assert.match(contradiction(message, verdict({ answer: { refused: { code: 'a', message: 'b' } } })) ?? '', /not about/);
});

test('a proof convicts whoever shows something else in its place, and nobody who shows another place', () => {
  const message = readEntry(parseJson(json) as Json);
  assert.ok(message !== null);
  assert.ok(isSamePlace(message, verdict()));
  assert.ok(!isSamePlace({ ...message, index: 8 }, verdict()));
  assert.ok(!isSamePlace({ ...message, room: 'attic' }, verdict()));
  assert.ok(!isSamePlace(message, verdict({ answer: { done: Uint8Array.of(5) } })));
});

test('what is proven to stand in a place can be shown, whatever a replica shows there', () => {
  const message = readEntry(parseJson(json) as Json);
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
