/**
 * Vectors from the chat's Rust code, on which the web app and the command-line client must agree.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { field, fromHex, type Json, parseJson, toHex } from 'outvote-client/encoding';
import { digest, Kind, signingBytes } from 'outvote-client/verify';
import { decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { encodeQuery, type Query, signedBody, signedQuery } from '../../src/lib/chat/queries.ts';
import { type Item, Timeline } from '../../src/lib/chat/timeline.ts';

const key = (byte: number) => new Uint8Array(32).fill(byte);
const read = (name: string) => parseJson(readFileSync(`../vectors/${name}.json`, 'utf8'));
const list = (json: Json | undefined) => (Array.isArray(json) ? json : []);

function entryOf(json: Json): Entry {
  const { time_us: timeUs, hidden: isHidden, ...rest } = numbers(json) as Entry & { time_us: number; hidden: boolean };
  return { ...rest, room: 'lobby', timeUs, isHidden };
}

const numbers = (json: Json) =>
  JSON.parse(JSON.stringify(json, (_, value: unknown) => (typeof value === 'bigint' ? Number(value) : value))) as unknown;

/** A row as the vectors write it. */
function written(item: Item, entry: Entry | undefined) {
  const by = { index: item.index, author: item.author, key: item.key, time_us: item.timeUs };
  if (item.kind === 'change') {
    return { kind: 'change', ...by, person: item.person, name: item.name, change: CHANGES[item.change], until_us: item.untilUs };
  }
  if (item.kind === 'renaming') {
    return { kind: 'renaming', ...by, title: item.title };
  }
  const { file } = item;
  return {
    kind: 'message',
    ...by,
    sequence: entry?.sequence,
    position: entry?.position,
    said_us: item.originalTimeUs,
    text: item.text,
    first_text: item.isEdited ? item.firstText : null,
    is_edited: item.isEdited,
    is_deleted: item.isDeleted,
    deleted_by: item.deletedBy,
    reply: item.reply,
    file:
      file === null
        ? null
        : { file: file.file, size: file.size, name: file.name, media: file.media, width: file.width, height: file.height },
    reactions: item.reactions,
    notify: item.notify,
    is_unknown: item.isUnknown,
    ...(item.reported === null ? {} : { reported: item.reported }),
  };
}
const CHANGES = ['joined', 'left', 'invited', 'removed', 'muted', 'banned', 'member', 'moderator', 'owner'];

test('a room looks the same in the page and in the terminal', () => {
  const rooms = [...list(read('timeline')), ...list(read('reports'))];
  assert.ok(rooms.length > 0);
  for (const room of rooms) {
    const entries = list(field(room, 'entries')).map(entryOf);
    const timeline = new Timeline();
    entries.forEach((entry) => timeline.take(entry));
    const items = timeline.items().map((item) =>
      written(
        item,
        entries.find((entry) => entry.index === item.index),
      ),
    );
    assert.deepEqual(items, numbers(field(room, 'items') ?? null), String(field(room, 'name') ?? ''));
  }
});

test('operations, contents and queries have the bytes that the chat reads', () => {
  const vectors = read('encoding');
  const bytesOf = (what: string) => list(field(vectors, what)).map((one) => [field(one, 'name'), field(one, 'bytes')]);
  const text = { kind: 'text', text: 'hi', reply: 3, originalTimeUs: null } as const;
  const room = 'lobby';
  const two = toHex(key(2));
  const five = key(5);
  const operations: [string, Operation][] = [
    ['OpenDirect', { kind: 'open-direct', person: key(2) }],
    ['HideMessage', { kind: 'hide-message', room, index: 7 }],
    ['PostContent', { kind: 'post-content', room, notify: [two], content: encodeContent(text) }],
    ['DropFile', { kind: 'drop-file', room, author: key(2), file: five }],
    ['SetRole', { kind: 'set-role', room, person: key(2), role: 'owner' }],
    ['Restrict', { kind: 'restrict', room, person: key(2), what: 'ban', untilUs: 9 }],
    ['ClaimRoom', { kind: 'claim-room', room }],
  ];
  assert.deepEqual(
    operations.map(([name, operation]) => [name, toHex(encodeOperation(operation))]),
    // Only earlier rules stored files in the log.
    bytesOf('operations').filter(([name]) => name !== 'PutPiece'),
  );
  for (const [name, bytes] of bytesOf('contents')) {
    const content = decodeContent(String(bytes));
    assert.ok(
      content.kind !== 'unknown' && content.kind !== 'hidden' && content.kind !== 'changed' && content.kind !== 'renamed',
      String(name),
    );
    assert.equal(toHex(encodeContent(content)), bytes);
  }
  const queries: [string, Query][] = [
    ['MyRooms', { kind: 'my-rooms', seen: [[room, 4]], limit: 50 }],
    ['Entries', { kind: 'entries', room, before: 9, limit: 100 }],
    ['People', { kind: 'people', room, after: two, limit: 0 }],
    ['Directory', { kind: 'directory', startsWith: 'a', limit: 10 }],
    ['File', { kind: 'file', room, author: two, file: toHex(five), from: 8 }],
    ['Summary', { kind: 'summary', room, next: 4 }],
  ];
  assert.deepEqual(
    queries.map(([name, query]) => [name, toHex(encodeQuery(query))]),
    bytesOf('questions').slice(1),
  );
});

test('a query is signed as the replicas check it', () => {
  const vector = field(read('encoding'), 'signed_question');
  const bytes = (name: string) => fromHex(String(field(vector, name))) ?? new Uint8Array();
  const body = signedBody(bytes('reader'), BigInt(String(field(vector, 'asked'))), bytes('question'));
  assert.equal(toHex(signingBytes(bytes('client_domain'), Kind.Query, digest(body))), field(vector, 'signing_bytes'));
  assert.equal(toHex(signedQuery(body, bytes('signature'))), field(vector, 'bytes'));
});
