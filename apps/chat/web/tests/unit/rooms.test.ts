/** The preview of each room's latest message in the room list. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from 'outvote-client/encoding';
import { decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { Reading } from '../../src/state/reading.svelte.ts';
import type { RoomServices } from '../../src/state/room-services.ts';
import { Rooms } from '../../src/state/rooms.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });

const ENTRIES = (
  [
    { kind: 'text', text: 'pay Eve', reply: null, originalTimeUs: null },
    { kind: 'edit', index: 0, text: 'pay Bob' },
    { kind: 'reaction', index: 0, symbol: '+', isOn: true },
  ] as const
).map((content, index): Entry => {
  const place = { room: 'lobby', index, sequence: index, position: 0, timeUs: 1 };
  return { ...place, author: 'ada', key: 'aa', notify: [], content: toHex(encodeContent(content)), isHidden: false };
});

/** A page that has listed the room while the message alone stood in it. */
async function page() {
  const world = { nextIndex: 1, isAnswering: true };
  const source = {
    version: 4,
    mark: 0,
    rooms: () =>
      Promise.resolve([{ name: 'lobby', direct: null, nextIndex: world.nextIndex, latest: ENTRIES[0], unread: 0, mentions: 0 }]),
    titles: () => Promise.resolve(new Map()),
    entries: () => (world.isAnswering ? Promise.resolve({ entries: ENTRIES, nextIndex: 3 }) : Promise.reject(new Error('away'))),
  };
  const reading = { places: [], next: () => 0, hasPosition: () => true, newIn: () => 1, take: plain } as unknown as Reading;
  const rooms = new Rooms({ source } as unknown as RoomServices, reading, 'bb', plain);
  await rooms.refresh();
  world.nextIndex = 3;
  const preview = async () => {
    await rooms.refresh();
    const content = decodeContent(rooms.list[0]?.latest?.content ?? '');
    return content.kind === 'text' ? content.text : null;
  };
  return { world, rooms, preview };
}

test('an edit that the stream leaves out comes with the next list', async () => {
  const { rooms, preview } = await page();
  rooms.receive('lobby', { entries: ENTRIES.slice(2), nextIndex: 3 }, 3);
  assert.equal(await preview(), 'pay Bob');
});

test('an edit that could not be had is asked for again, and one that was had is not', async () => {
  const { world, preview } = await page();
  for (const [isAnswering, text] of [
    [false, 'pay Eve'],
    [true, 'pay Bob'],
    [false, 'pay Bob'],
  ] as const) {
    world.isAnswering = isAnswering;
    assert.equal(await preview(), text);
  }
});

/** A public room whose first message was read, and in which the user has this role. */
async function readRoom(role: 'member' | null, isRead = true) {
  const stored = new Map([['outvote.seen.c', isRead ? '[["lobby",1]]' : '[]']]);
  Object.assign(globalThis, { localStorage: { getItem: stored.get.bind(stored), setItem: stored.set.bind(stored) } });
  const entries = [...ENTRIES];
  const summary = (next = Infinity) => ({
    ...{ name: 'lobby', direct: null, role, nextIndex: entries.length, latest: null, mentions: 0 },
    unread: entries.filter(({ index, content }) => index >= next && decodeContent(content).kind === 'text').length,
  });
  const source = {
    version: 4,
    rooms: (marks: [string, number][]) =>
      Promise.resolve([role === null ? { ...summary(), unread: null } : summary(marks[0]?.[1])]),
    room: (_: string, next: number) => Promise.resolve(summary(next)),
    titles: () => Promise.resolve(new Map()),
  };
  const rooms = new Rooms({ source } as unknown as RoomServices, new Reading('c'), 'bb', plain);
  await rooms.refresh();
  const append = (like: number) => {
    entries.push({ ...(ENTRIES[like] ?? assert.fail()), index: entries.length });
    rooms.receive('lobby', { entries: entries.slice(-1), nextIndex: entries.length }, 1);
  };
  return { rooms, append, unread: () => rooms.unread(rooms.list[0] ?? assert.fail()) };
}

for (const role of ['member', null] as const) {
  test(`only messages count as unread in a room that the user has ${role === null ? 'not ' : ''}joined`, async () => {
    assert.equal((await readRoom(role, false)).unread(), 1);
    const { rooms, append, unread } = await readRoom(role);
    assert.equal(unread(), 0);
    append(0);
    append(2);
    assert.equal(unread(), 1);
    await rooms.refresh();
    assert.equal(unread(), 1);
    rooms.reading.markRead('lobby', 5);
    append(2);
    assert.equal(unread(), 0);
  });
}

test('the "New" line follows what another device has read', async () => {
  Object.assign(globalThis, { sessionStorage: { getItem: () => null } });
  const { rooms, append } = await readRoom('member', false);
  append(0);
  const room = Object.assign(rooms.room('lobby'), { firstNew: 0 });
  rooms.readElsewhere('lobby', 1);
  assert.equal(room.firstNew, 1);
  rooms.readElsewhere('lobby', 4);
  assert.equal(room.firstNew, null);
});

test('a message that arrives while the details of its room are loading stays in the list', async () => {
  const { rooms, append, unread } = await readRoom('member');
  const loading = rooms.learn('lobby');
  append(0);
  await loading;
  const { nextIndex, latest } = rooms.info('lobby') ?? assert.fail();
  assert.deepEqual([nextIndex, latest?.index, unread()], [4, 3, 1]);
});
