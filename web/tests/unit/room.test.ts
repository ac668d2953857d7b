/** Which of a room's entries a page has, and for how long. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from '../../src/lib/bytes.ts';
import { contentOfText, encodeContent } from '../../src/lib/chat/content.ts';
import { type Entry, readEntries } from '../../src/lib/chat/entries.ts';
import { Source } from '../../src/lib/chat/source.ts';
import { parseJson } from '../../src/lib/json.ts';
import { Replicas } from '../../src/lib/replicas.ts';
import type { RoomServices } from '../../src/state/room-services.ts';
import { Room } from '../../src/state/room.svelte.ts';
import type { Rooms } from '../../src/state/rooms.svelte.ts';
import { Searching } from '../../src/state/searching.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
const stored = new Map<string, string>();
const store = {
  getItem: (place: string) => stored.get(place) ?? null,
  setItem: (place: string, value: string) => stored.set(place, value),
  removeItem: (place: string) => stored.delete(place),
};
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), sessionStorage: store });

const origin = { id: 0, url: 'http://127.0.0.1:4000' };
const reaction = toHex(encodeContent({ kind: 'reaction', index: 0, symbol: 'x', isOn: true }));

/** Entries that say something, or react to the first one. */
function entries(from: number, end: number, content = (index: number) => toHex(contentOfText(`line ${index}`))): Entry[] {
  const shown = Array.from({ length: end - from }, (_, at) => {
    return {
      index: from + at,
      sequence: from + at + 1,
      position: 0,
      author: 'ada',
      key: `${from + at}`,
      time_us: 1,
      content: content(from + at),
    };
  });
  return readEntries(parseJson(JSON.stringify({ messages: shown })), 'lobby');
}

/** A room of which the only replica shows these entries, and how often that was asked. */
function opened(stored: readonly Entry[]) {
  const asked = { count: 0 };
  const replicas = new Replicas([origin], (url) => {
    asked.count += 1;
    const query = new URL(url).searchParams;
    const before = Number(query.get('before') ?? stored.length);
    const page = stored.slice(Math.max(0, before - Number(query.get('limit'))), before);
    return Promise.resolve(
      new Response(JSON.stringify({ messages: page.map(({ timeUs, ...entry }) => ({ ...entry, time_us: timeUs })) })),
    );
  });
  const signer = { publicKey: new Uint8Array(32), sign: () => Promise.resolve(new Uint8Array(64)) };
  const source = new Source(replicas, signer, new Uint8Array(32));
  const make = () => new Room('lobby', { replicas, source } as RoomServices);
  return { room: make(), copy: () => Object.assign(make(), { isFollowed: false }), asked };
}

test('who is led far back gets there, whoever is led elsewhere meanwhile', async () => {
  const { room, asked } = opened(entries(0, 6_000));
  await room.refresh(undefined, false);
  const isThere = room.reach(3);
  assert.equal(await room.reach(5_950), true);
  assert.equal(await isThere, true);
  assert.equal(room.items.find(({ index }) => index === 3)?.index, 3);
  assert.ok(asked.count <= 1 + 6_000 / 500 + 1, `${asked.count} questions`);
});

test('messages stay, however much is done to them, until there are too many', async () => {
  const { room } = opened(entries(0, 100));
  await room.refresh(undefined, false);
  entries(100, 3_100, () => reaction).forEach((entry) => room.add([entry], origin));
  room.lines.show(true);
  assert.equal(room.items.length, 100);
  assert.equal(room.items[0]?.kind === 'message' && room.items[0].reactions[0]?.keys.length, 3_000);
  room.add(entries(3_100, 5_100), origin);
  room.lines.show(true);
  room.add(entries(5_100, 5_101), origin);
  room.lines.show(true);
  assert.deepEqual([room.items.length, room.items[0]?.index, room.hasEarlier], [1_001, 4_100, true]);
});

test('a room of which the newest entries are no messages is read back to the latest one, by large pages', async () => {
  const { room, asked } = opened([...entries(0, 300), ...entries(300, 1_300, () => reaction)]);
  await room.refresh(undefined, false);
  assert.deepEqual([room.isLoaded, room.items.at(-1)?.index, asked.count], [true, 299, 1 + 2]);
});

test('a search reads far back, says how far, and goes on from there', async () => {
  const { room, copy } = opened(entries(0, 12_000));
  const list = [{ name: 'lobby', nextIndex: 12_000 }];
  const searching = new Searching({ list, current: room, opened: [room], copyOf: copy } as unknown as Rooms);
  const has = (text: string) => searching.messages.some(({ item }) => item.text === text);
  await searching.step();
  assert.deepEqual([has('line 2000'), has('line 0'), searching.unfinished.length], [true, false, 1]);
  await searching.step();
  assert.deepEqual([has('line 0'), searching.messages.length, searching.unfinished.length], [true, 12_000, 0]);
});
