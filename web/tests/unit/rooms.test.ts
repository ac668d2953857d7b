/** The latest line of a room in the list. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from '../../src/lib/bytes.ts';
import { decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import type { Reading } from '../../src/state/reading.svelte.ts';
import type { RoomServices } from '../../src/state/room-services.ts';
import { Rooms } from '../../src/state/rooms.svelte.ts';

// Outside of a page nothing follows these values.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });

const ENTRIES = (
  [
    { kind: 'text', text: 'pay Eve', reply: null, saidUs: null },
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
  const reading = { places: [], next: () => 0, take: plain } as unknown as Reading;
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
  rooms.hear('lobby', { entries: ENTRIES.slice(2), nextIndex: 3 }, 3);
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
