/** Jumping to old messages and searching long rooms. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex, Writer } from 'outvote-client/encoding';
import type { EntryPage } from '../../src/lib/chat/responses.ts';
import { encodeContent, FIRST_NOTE } from '../../src/lib/chat/content.ts';
import { deleteRemainingEdits } from '../../src/lib/chat/deleted-edits.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { transcript } from '../../src/lib/chat/export-format.ts';
import { findDate, startOfDayUs } from '../../src/lib/chat/find-date.ts';
import type { Range } from '../../src/lib/chat/queries.ts';
import type { ChatSource } from '../../src/lib/chat/source.ts';
import type { MessageItem } from '../../src/lib/chat/timeline.ts';
import { loadQuoted } from '../../src/state/old-quotes.ts';
import type { RoomServices } from '../../src/state/room-services.ts';
import { Room } from '../../src/state/room.svelte.ts';
import type { Rooms } from '../../src/state/rooms.svelte.ts';
import { Searching } from '../../src/state/searching.svelte.ts';
import { waitingRow } from '../../src/state/unconfirmed/waiting-row.ts';

// Outside a browser these values need no reactivity.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), sessionStorage: { getItem: () => null } });

const HOUR_US = 3_600e6;
const text = (words: string, originalTimeUs: number | null = null) =>
  encodeContent({ kind: 'text', text: words, reply: null, originalTimeUs });
const edit = (index: number, words: string) => encodeContent({ kind: 'edit', index, text: words });
const settled = () => ({ waiting: [], withdrawn: [] });
const delayed = (words: string, writtenUs: number) =>
  encodeContent({ kind: 'text', text: words, reply: null, originalTimeUs: null, writtenUs });
const reaction = (index: number) => encodeContent({ kind: 'reaction', index, symbol: 'x', isOn: true });

/** A room on a replica. "Encryption" prepends the outer kind, which the opener removes again. */
function encryptedRoom(count: number, contentAt = (index: number) => text(`line ${index}`), pageLimit = 500) {
  const stored: Entry[] = [];
  const world = { requests: 0, decrypted: 0, keysFrom: 0, keyArrivals: 0, isOffline: false };
  const put = (index: number, content: Uint8Array, timeUs = index) => {
    const outer = content[0] === FIRST_NOTE ? '' : content[0] === 0 ? '04' : '05';
    const place = { room: 'r', index, sequence: index, position: 0, timeUs };
    stored[index] = { ...place, author: 'ada', key: 'aa', notify: [], content: outer + toHex(content), isHidden: false };
  };
  const hide = (index: number) => {
    const entry = stored[index] ?? assert.fail();
    stored[index] = { ...entry, content: entry.content.slice(0, 2), isHidden: true };
    put(stored.length, new Writer().u8(FIRST_NOTE).u64(BigInt(index)).bytes());
  };
  Array.from({ length: count }, (_, index) => put(index, contentAt(index)));
  const decrypt = (entry: Entry): Entry => {
    if (entry.isHidden || !entry.content.startsWith('0')) {
      return entry;
    }
    world.decrypted += 1;
    return entry.index < world.keysFrom
      ? { ...entry, locked: entry.content }
      : { ...entry, content: entry.content.slice(2), secret: `${entry.index}` };
  };
  const open = (_: string, page: EntryPage) => Promise.resolve({ ...page, entries: page.entries.map(decrypt) });
  const storedEntries = async (_: string, { before, after, limit }: Range) => {
    world.requests += 1;
    await new Promise(setImmediate);
    assert.ok(!world.isOffline);
    const found = stored.slice((after ?? -1) + 1, before);
    const most = Math.min(limit, pageLimit);
    return { entries: after === undefined ? found.slice(-most) : found.slice(0, most), nextIndex: stored.length };
  };
  const entries = async (name: string, range: Range) => open(name, await storedEntries(name, range));
  const source = { mark: 1, opener: { open }, storedEntries, entries } as unknown as ChatSource;
  const room = new Room('r', { source } as RoomServices);
  const rooms = {
    get list() {
      return [{ name: 'r', nextIndex: stored.length }];
    },
    current: room,
    opened: [room],
    keyArrivals: () => world.keyArrivals,
  } as unknown as Rooms;
  const message = (index: number) => room.items.find((item) => item.index === index) as MessageItem;
  const append = (content: Uint8Array) => put(stored.length, content);
  return { room, rooms, source, world, put, append, hide, message };
}

const found = (searching: Searching) => searching.matches.map((match) => match.text);

test('a jump decrypts only the messages around its target, and later changes still apply', async () => {
  const { room, world, put, append, hide, message } = encryptedRoom(20_000);
  put(3_000, edit(1_000, 'edited'));
  put(9_000, reaction(1_000));
  put(9_001, reaction(900));
  put(9_002, edit(1_002, 'withdrawn'));
  hide(9_002);
  hide(1_001);
  await room.refresh();
  world.decrypted = 0;
  await room.jumpTo(1_000);
  assert.deepEqual([message(1_000).text, message(1_001).isDeleted, room.hasLater], ['line 1000', true, true]);
  await room.history?.scan();
  assert.deepEqual([message(1_000).text, message(1_000).reactions.length, message(1_002).text], ['edited', 1, 'line 1002']);
  assert.ok(world.decrypted < 110, `${world.decrypted} decrypted`);

  await room.loadPage('earlier');
  assert.equal(message(900).reactions.length, 1);
  append(reaction(999));
  hide(998);
  await room.refresh();
  assert.deepEqual([message(999).reactions.length, message(998).isDeleted], [1, true]);

  // A second jump into the scanned part needs no second scan.
  world.requests = 0;
  await room.jumpTo(5_000);
  await room.history?.scan();
  assert.deepEqual([world.requests, message(1_000)], [1, undefined]);
  room.closeWindow();
  assert.deepEqual([room.items.at(-1)?.index, room.hasLater], [19_999, false]);
});

test('an old quote loads with its edits but without the messages in between, and follows a deletion', async () => {
  const { room, source, world, put, hide } = encryptedRoom(20_000);
  const quoted = (index: number) => room.entries.item(index) as MessageItem | undefined;
  put(1_700, edit(1_000, 'edited'));
  hide(2_000);
  await room.refresh();
  const shown = room.items.length;
  world.requests = 0;
  world.decrypted = 0;
  loadQuoted(source, room, 9_000).cancel();
  await Promise.all([1_000, 1_000, 2_000].map((index) => loadQuoted(source, room, index).done));
  assert.deepEqual([quoted(1_000)?.text, quoted(2_000)?.isDeleted, quoted(9_000)], ['edited', true, undefined]);
  assert.deepEqual([room.items.length, world.requests, world.decrypted], [shown, 6, 2]);
  hide(1_000);
  await room.refresh();
  assert.equal(quoted(1_000)?.isDeleted, true);

  world.isOffline = true;
  await loadQuoted(source, room, 5_000).done;
  world.isOffline = false;
  assert.equal(quoted(5_000), undefined);
  await loadQuoted(source, room, 5_000).done;
  assert.equal(quoted(5_000)?.text, 'line 5000');
});

test('paging from a jump reaches both ends without a gap, even with short pages', async () => {
  const { room } = encryptedRoom(600, undefined, 7);
  await room.refresh();
  await room.jumpTo(300);
  while (room.hasLater) {
    await room.loadPage('later');
  }
  while (room.hasEarlier) {
    await room.loadPage('earlier');
  }
  assert.deepEqual(
    room.items.map(({ index }) => index),
    Array.from({ length: 600 }, (_, index) => index),
  );
});

test('a cancelled or failed jump leaves the newest messages on screen', async () => {
  const { room, world } = encryptedRoom(1_000);
  await room.refresh();
  await room.jumpTo(5, () => false);
  world.isOffline = true;
  await assert.rejects(room.jumpTo(5));
  assert.deepEqual([room.items.at(-1)?.index, room.hasLater, room.isFollowed], [999, false, true]);
});

test('a reaction whose key arrives after the scan is applied then', async () => {
  const { room, world, put, message } = encryptedRoom(3_000);
  put(1_500, reaction(10));
  world.keysFrom = 2_000;
  await room.refresh();
  await room.jumpTo(10);
  await room.history?.scan();
  world.keysFrom = 0;
  await room.reopen();
  await room.history?.scan();
  assert.deepEqual([message(10).text, message(10).reactions.length], ['line 10', 1]);
});

test('the edits of a deleted message are deleted, however often the connection fails', async () => {
  const { source, world, put, hide } = encryptedRoom(3_000);
  put(2_000, edit(10, 'edited'));
  put(2_500, edit(10, 'deleted already'));
  put(2_600, edit(12, 'of a message that stays'));
  [10, 2_500].forEach(hide);
  const notes = { 'due.1': '{"room":"r","index":10}', 'due.2': '{"room":"r","index":11}' };
  const storage = {
    getItem: (name: keyof typeof notes) => notes[name],
    removeItem: (name: string) => Reflect.deleteProperty(notes, name),
  };
  Object.assign(globalThis, { localStorage: Object.setPrototypeOf(notes, storage) });
  const asked: number[] = [];
  const attempt = async (isDeleted: boolean) => {
    await deleteRemainingEdits(source, 'due.', {
      submit: ({ index }) => (asked.push(index), Promise.resolve(isDeleted)),
      seal: () => assert.fail('only deletions are due'),
    });
    return Object.keys(notes);
  };
  world.isOffline = true;
  assert.deepEqual(await attempt(true), ['due.1', 'due.2']);
  world.isOffline = false;
  assert.deepEqual(await attempt(false), ['due.1']);
  assert.deepEqual(await attempt(true), []);
  assert.deepEqual(asked, [2_000, 2_000]);
});

test('a date is found with a few requests, by the original time of imported messages', async () => {
  const firstUs = 1_000 * Date.UTC(2020, 0, 1);
  const { source, world } = encryptedRoom(20_000, (index) =>
    index % 3 === 1 ? reaction(0) : text('x', firstUs + index * HOUR_US),
  );
  const find = (day: string) => findDate(source, 'r', { from: 0, end: 20_000 }, day);
  assert.equal(await find('2021-01-01'), 366 * 24);
  assert.ok(world.requests < 30, `${world.requests} requests`);
  assert.deepEqual([await find('2019-05-05'), await find('2020-01-01'), await find('2030-01-01')], [0, 0, 19_999]);
});

/** Two messages that were written before midnight are confirmed in the morning. One still waits. */
function roomAfterNight() {
  const midnightUs = startOfDayUs('2027-01-05');
  const world = encryptedRoom(0);
  world.put(0, text('tea at noon'), midnightUs - 12 * HOUR_US);
  world.put(1, delayed('tea at night', midnightUs - 2 * HOUR_US), midnightUs + 7 * HOUR_US);
  world.put(2, delayed('tea, withdrawn', midnightUs - HOUR_US), midnightUs + 7 * HOUR_US);
  world.put(3, text('good morning'), midnightUs + 8 * HOUR_US);
  world.put(4, delayed('a false claim', 1), midnightUs + 9 * HOUR_US);
  const message = { room: 'r', key: 'bb', timeUs: midnightUs + 10 * HOUR_US, notify: [], content: toHex(text('more tea?')) };
  return { ...world, midnightUs, waiting: { ...waitingRow(message, {}, null), author: 'ben' } };
}

test('a day begins after the messages that were written in the night before it', async () => {
  const { source } = roomAfterNight();
  assert.equal(await findDate(source, 'r', { from: 0, end: 5 }, '2027-01-05'), 3);
});

test('the search has the time of writing, finds unconfirmed messages and skips withdrawn ones', async () => {
  const { rooms, source, midnightUs, waiting } = roomAfterNight();
  const searching = new Searching(rooms, source, () => ({ waiting: [waiting], withdrawn: [2] }));
  await searching.setQuery('tea');
  assert.deepEqual(
    searching.matches.map((match) => `${match.text} ${(match.timeUs - midnightUs) / HOUR_US}`),
    ['more tea? 10', 'tea at night -2', 'tea at noon -12'],
  );
});

test('a transcript says that a message is waiting for its key', async () => {
  const { room, message } = roomAfterNight();
  await room.refresh();
  const locked = { ...message(1), isUnknown: true };
  assert.match(transcript([locked], undefined, new Set([1])), /^#1 \d\d:\d\d \(waiting for a message from ada, [^:]*\)\n$/m);
  assert.match(transcript([locked]), /takes a newer version/);
});

test('a transcript numbers its messages, dates the delayed ones and marks the unconfirmed ones', async () => {
  const { room, waiting, message, midnightUs } = roomAfterNight();
  await room.refresh();
  const utc = (hours: number) => new Date((midnightUs + hours * HOUR_US) / 1_000).toISOString();
  const lines = transcript([message(1), { ...waiting, reply: 1 }]).split('\n');
  assert.deepEqual(
    lines.filter((line) => /^(?!---)./.test(line)),
    [
      `#1 ${utc(7).slice(11, 16)} ada: tea at night`,
      `  ~ (written ${utc(-2).slice(0, 10)} ${utc(-2).slice(11, 16)})`,
      `${utc(10).slice(11, 16)} ben: more tea?`,
      '  ~ (to message 1)',
      '  ~ (not confirmed yet)',
    ],
  );
});

test('one request searches the whole room, which can be stopped and needs no second reading', async () => {
  const { room, rooms, source, world, put } = encryptedRoom(25_000);
  put(20_000, edit(3, 'an aardvark'));
  put(24_000, text('another aardvark'));
  const searching = new Searching(rooms, source, settled);
  await searching.setQuery('aardvark');
  assert.deepEqual([found(searching), searching.unfinished.length], [['another aardvark'], 1]);
  const stopped = searching.searchAll();
  await new Promise(setImmediate);
  searching.stop();
  await stopped;
  assert.ok(searching.progress > 0.4 && searching.progress < 0.5, `${searching.progress}`);
  await searching.searchAll();
  assert.deepEqual([found(searching), searching.unfinished, searching.progress], [['another aardvark', 'an aardvark'], [], 1]);

  await room.refresh();
  world.requests = 0;
  await searching.setQuery('line 1234');
  assert.deepEqual([searching.matches.length, world.requests], [11, 0]);
  await room.jumpTo(3);
  assert.deepEqual([(room.items[3] as MessageItem).text, world.requests], ['an aardvark', 1]);
});

test('a search whose cache is full still finds old messages, and keeps a limited number', async () => {
  const { rooms, source } = encryptedRoom(6_000);
  const searching = new Searching(rooms, source, settled, 10_000);
  await searching.setQuery('line');
  assert.equal(searching.matches.length, 2_000);
  await searching.setQuery('line 7');
  assert.deepEqual([found(searching).length, found(searching).at(-1)], [111, 'line 7']);
});

test('a search follows new messages, edits and deletions', async () => {
  const { rooms, source, append, hide } = encryptedRoom(3);
  const searching = new Searching(rooms, source, settled);
  await searching.setQuery('line');
  append(text('line 3'));
  append(edit(1, 'changed'));
  hide(0);
  await searching.refresh();
  assert.deepEqual(found(searching), ['line 3', 'line 2']);
  hide(4);
  await searching.refresh();
  assert.deepEqual(found(searching), ['line 3', 'line 2', 'line 1']);
});

test('a search reports missing keys and failures, and catches up afterwards', async () => {
  const { rooms, source, world } = encryptedRoom(5);
  const searching = new Searching(rooms, source, settled);
  world.isOffline = true;
  world.keysFrom = 3;
  await searching.setQuery('line 1');
  assert.equal(searching.unfinished[0]?.hasFailed, true);
  world.isOffline = false;
  await searching.refresh();
  assert.deepEqual([found(searching), searching.locked, searching.unfinished], [[], 3, []]);
  world.keysFrom = 0;
  world.keyArrivals = 1;
  await searching.refresh();
  assert.deepEqual([found(searching), searching.locked], [['line 1'], 0]);
});

/** Closes the search dialog, lets `meanwhile` happen, and opens the dialog again. */
async function reopen(searching: Searching, meanwhile: () => unknown = () => undefined): Promise<void> {
  searching.end();
  meanwhile();
  await searching.refresh();
  searching.begin();
}

test('a second search reads only what was added, and never shows a message that was deleted meanwhile', async () => {
  const { rooms, source, world, append, hide } = encryptedRoom(5_000);
  const searching = new Searching(rooms, source, settled);
  await searching.setQuery('zebra');
  assert.equal(world.requests, 10);
  await reopen(searching);
  await searching.setQuery('line 4999');
  assert.deepEqual([found(searching), world.requests, world.decrypted], [['line 4999'], 10, 5_000]);

  await reopen(searching, () => {
    hide(4_999);
    append(text('line 4999, again'));
  });
  assert.equal(world.requests, 10);
  const searched = searching.setQuery('line 4999');
  assert.deepEqual([found(searching), searching.isBusy], [[], true]);
  await searched;
  assert.deepEqual([found(searching), world.requests], [['line 4999, again'], 12]);
});

test('a later search forgets a room that the user has lost', async () => {
  const { room, rooms, source, world } = encryptedRoom(5);
  const searching = new Searching(rooms, source, settled);
  await searching.setQuery('line');
  await reopen(searching, () => Object.defineProperty(room, 'isClosed', { value: true }));
  world.isOffline = true;
  await searching.setQuery('line');
  assert.deepEqual(found(searching), []);
});

test('a later search starts again if the room has grown too much for catching up, or for the cache', async () => {
  for (const { added, cacheBytes, requests } of [
    { added: 30_000, cacheBytes: undefined, requests: 20 },
    { added: 400, cacheBytes: 10_000, requests: 1 },
  ]) {
    const { rooms, source, world, append } = encryptedRoom(5);
    const searching = new Searching(rooms, source, settled, cacheBytes);
    await searching.setQuery('line');
    await reopen(searching, () => Array.from({ length: added }, () => append(text('more'))));
    if (cacheBytes !== undefined) {
      await searching.setQuery('line');
      await reopen(searching);
    }
    world.requests = 0;
    await searching.setQuery('line');
    assert.equal(world.requests, requests);
  }
});

test('loading a whole room, as an export does, takes large pages and builds its rows once', async (context) => {
  const { room, world } = encryptedRoom(5_100);
  room.isDisplayed = false;
  await room.refresh();
  world.requests = 0;
  const builds = context.mock.method(room.entries, 'show');
  assert.ok(await room.reach(0));
  assert.deepEqual([room.items.length, world.requests, builds.mock.callCount()], [5_100, 10, 1]);
});
