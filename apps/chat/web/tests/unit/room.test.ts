/** Which of a room's entries the web app keeps loaded, and for how long. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from 'outvote-client/encoding';
import { contentOfText, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import type { Range } from '../../src/lib/chat/queries.ts';
import type { RoomServices } from '../../src/state/room-services.ts';
import { MAX_KEPT, Room } from '../../src/state/room.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
const stored = new Map<string, string>();
const store = {
  getItem: (place: string) => stored.get(place) ?? null,
  setItem: (place: string, value: string) => stored.set(place, value),
  removeItem: (place: string) => stored.delete(place),
};
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), sessionStorage: store });

const reaction = toHex(encodeContent({ kind: 'reaction', index: 0, symbol: 'x', isOn: true }));

/** Entries that say something, or react to the first one. */
function entries(from: number, end: number, content = (index: number) => toHex(contentOfText(`line ${index}`))): Entry[] {
  return Array.from({ length: end - from }, (_, at) => {
    const index = from + at;
    const place = { room: 'lobby', index, sequence: index + 1, position: 0 };
    return { ...place, author: 'ada', key: `${index}`, timeUs: 1, notify: [], content: content(index), isHidden: false };
  });
}

/** A room in which these entries stand, how often it asked, and how many it was given. */
function opened(stored: Entry[]) {
  const asked = { count: 0, entries: 0 };
  const page = (_: string, { before, after, limit }: Range) => {
    const found = stored.slice((after ?? -1) + 1, before);
    const given = after === undefined ? found.slice(-limit) : found.slice(0, limit);
    asked.count = asked.count + 1;
    asked.entries = asked.entries + given.length;
    return Promise.resolve({ entries: given, nextIndex: stored.length });
  };
  const room = new Room('lobby', { source: { entries: page, mark: 1 } } as unknown as RoomServices);
  /** These are written, and the stream tells of them. */
  const write = (news: Entry[]) => room.receive({ entries: news, nextIndex: stored.push(...news) }, 2);
  return { room, asked, write };
}

test('who is led far back gets there, whoever is led elsewhere meanwhile', async () => {
  const { room, asked } = opened(entries(0, 6_000));
  await room.refresh();
  const isThere = room.reach(3);
  assert.equal(await room.reach(5_950), true);
  assert.equal(await isThere, true);
  assert.equal(room.items.find(({ index }) => index === 3)?.index, 3);
  assert.ok(asked.count <= 1 + 6_000 / 500 + 1, `${asked.count} queries`);
});

test('messages stay, however much is done to them, until there are too many', async () => {
  const { room, write } = opened(entries(0, 100));
  await room.refresh();
  entries(100, 3_100, () => reaction).forEach((entry) => write([entry]));
  assert.equal(room.items.length, 100);
  assert.equal(room.items[0]?.kind === 'message' && room.items[0].reactions[0]?.keys.length, 3_000);
  write(entries(3_100, 5_100));
  write(entries(5_100, 5_101));
  assert.deepEqual([room.items.length, room.items[0]?.index, room.hasEarlier], [1_001, 4_100, true]);
});

test('of 20,000 lines that come at once, a page that follows them fetches the last few', async () => {
  const stored = entries(0, 100);
  const { room, asked, write } = opened(stored);
  await room.refresh();
  stored.push(...entries(100, 20_000));
  write(entries(20_000, 20_100));
  await room.refresh();
  assert.deepEqual([room.items.at(-1)?.index, room.items.length, room.hasEarlier, room.isLoaded], [20_099, 100, true, true]);
  assert.ok(asked.entries < 1_000, `${asked.entries} entries`);
});

test('while 20,000 lines come, the rows stay few, and a reader further up keeps theirs', async () => {
  for (const isFollowed of [true, false]) {
    const { room, write } = opened(entries(0, 100));
    await room.refresh();
    room.isFollowed = isFollowed;
    for (let from = 100; from < 20_100; from += 100) {
      write(entries(from, from + 100));
      await new Promise(setImmediate);
      assert.ok(room.items.length <= MAX_KEPT + 100, `${room.items.length} rows`);
    }
    assert.equal(room.entries.first === 0, !isFollowed);
    room.isFollowed = true;
    await new Promise(setImmediate);
    assert.equal(room.items.at(-1)?.index, 20_099);
  }
});

test('entries that the stream tells of behind a gap are not shown before it is filled', async () => {
  const stored = entries(0, 3);
  const { room, write } = opened(stored);
  await room.refresh();
  stored.push(...entries(3, 5));
  write(entries(5, 6));
  assert.equal(room.items.length, 3);
  await room.refresh();
  assert.deepEqual(
    room.items.map(({ index }) => index),
    [0, 1, 2, 3, 4, 5],
  );
});

test('a room of which the newest entries are no messages is read back to the latest one, by large pages', async () => {
  const { room, asked } = opened([...entries(0, 300), ...entries(300, 1_300, () => reaction)]);
  await room.refresh();
  assert.deepEqual([room.isLoaded, room.items.at(-1)?.index, asked.count], [true, 299, 1 + 2]);
});
