/** What the offline copy stores, what it shows, and how current responses replace it. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as ed25519 from '@noble/ed25519';
import { RejectedError, UnreachableError } from 'outvote-client/core';
import { bytesOf, toHex, Writer } from 'outvote-client/encoding';
import { contentOfText, FIRST_NOTE, decodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import type { Range } from '../../src/lib/chat/queries.ts';
import type { RoomInfo } from '../../src/lib/chat/rooms.ts';
import { Keyring } from '../../src/lib/encryption/keyring.ts';
import { seal } from '../../src/lib/encryption/message.ts';
import { unsealed, type VerifiedRoster } from '../../src/lib/encryption/roster.ts';
import 'outvote-client/core';
import { SavedRooms } from '../../src/lib/storage/saved-rooms.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';
import { EncryptedRooms } from '../../src/state/encryption/encrypted-rooms.svelte.ts';
import { OfflineCopy } from '../../src/state/offline-copy.ts';
import { People } from '../../src/lib/chat/people.ts';
import { Reading } from '../../src/state/reading.svelte.ts';
import type { RoomServices } from '../../src/state/room-services.ts';
import { Rooms } from '../../src/state/rooms.svelte.ts';

// Outside a browser these values are not reactive, and all storage is in memory.
const plain = (value: unknown) => value;
const storage = { getItem: () => null, setItem: () => undefined };
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), addEventListener: plain, sessionStorage: storage });
Object.defineProperty(globalThis, 'localStorage', { value: storage, configurable: true });

const CLUSTER = '00'.repeat(32);
const BOB = '0b'.repeat(32);
const text = (words: string) => toHex(contentOfText(words));
const textsOf = (entries: readonly Entry[] = []) =>
  entries.map(({ content }) => decodeContent(content)).flatMap((one) => (one.kind === 'text' ? one.text : []));
const entryAt = (index: number, content: string, room = 'lobby'): Entry => {
  const place = { room, index, sequence: index, position: 0, timeUs: 1 };
  return { ...place, author: 'Bob', key: BOB, notify: [], content, isHidden: false };
};

/** The replicas' state, with a lobby of this many messages, and a browser that visits them. */
class World {
  readonly device = toHex(crypto.getRandomValues(new Uint8Array(32)));
  readonly store = new SavedRooms(CLUSTER, this.device);
  readonly log: Entry[];
  readonly downloads: number[] = [];
  readonly notified: Entry[] = [];
  block = 5;
  isOnline = true;
  isMember = true;

  constructor(count: number) {
    this.log = Array.from({ length: count }, (_, index) => entryAt(index, text(`line ${index}`)));
  }

  get listed(): RoomInfo[] {
    const latest = this.log.findLast(({ isHidden, content }) => !isHidden && decodeContent(content).kind === 'text') ?? null;
    const info = { name: 'lobby', access: 'public', role: 'member', direct: null, nextIndex: this.log.length, latest };
    return this.isMember ? [{ ...info, unread: 0, mentions: 0 } as RoomInfo] : [];
  }

  write(words: string): void {
    this.log.push(entryAt(this.log.length, text(words)));
  }

  delete(index: number): void {
    this.log[index] = { ...entryAt(index, '00'), isHidden: true };
    this.log.push(entryAt(this.log.length, toHex(new Writer().u8(FIRST_NOTE).u64(BigInt(index)).bytes())));
  }

  #respond<T>(response: () => T): Promise<T> {
    return this.isOnline ? Promise.resolve().then(response) : Promise.reject(new UnreachableError('offline'));
  }

  readonly #entries = (_: string, { after, limit }: Range) =>
    this.#respond(() => {
      if (!this.isMember) {
        throw new RejectedError({ code: 'not-a-member', message: 'not a member' });
      }
      const entries = after === undefined ? this.log.slice(-limit) : this.log.slice(after + 1, after + 1 + limit);
      this.downloads.push(entries.length);
      return { entries, nextIndex: this.log.length };
    });

  visit() {
    const source = {
      ...{ version: 5, mark: this.block, entries: this.#entries, storedEntries: this.#entries },
      ...{ rooms: () => this.#respond(() => this.listed), titles: () => Promise.resolve(new Map()) },
    };
    const chat = {
      ...{ me: this.device, device: this.device, name: 'Ada', hasDevices: true, devices: {}, source },
      committee: { cluster: bytesOf(CLUSTER) },
      people: new People({ nameOf: () => Promise.resolve(null), keyOf: () => Promise.resolve(null) }),
      reached: ({ sequence }: { sequence: bigint }) => (source.mark = Math.max(source.mark, Number(sequence))),
    } as unknown as Chat;
    const copy = new OfflineCopy(chat);
    const services = { source, offlineCopy: Promise.resolve(copy) } as unknown as RoomServices;
    const rooms = new Rooms(services, new Reading(CLUSTER), this.device, (_, entry) => this.notified.push(entry));
    Object.assign(chat, { rooms, encryption: new EncryptedRooms(chat) });
    return { chat, copy, rooms, save: () => copy.update(this.listed, this.block) };
  }

  async saved(): Promise<string[]> {
    return textsOf((await this.store.page('lobby'))?.entries);
  }

  /** Saves the lobby, and opens it in a later visit without a connection. */
  async startOffline() {
    await this.visit().save();
    this.isOnline = false;
    this.block = 0;
    const visit = this.visit();
    await visit.rooms.restore();
    await visit.rooms.open('lobby');
    return { ...visit, room: visit.rooms.room('lobby') };
  }
}

test('the latest 100 entries are saved, and only new ones are downloaded', async () => {
  const world = new World(150);
  const { save } = world.visit();
  await save();
  world.write('new');
  await save();
  await world.visit().save();
  const saved = await world.saved();
  assert.deepEqual([saved.length, saved[0], saved.at(-1), world.downloads], [100, 'line 51', 'new', [100, 1]]);
});

test('all rooms together take at most 16 MiB, and the least recently active ones give way', async () => {
  const world = new World(0);
  // Every room has this one entry of 250 KiB, so 65 rooms fit.
  world.log.push(entryAt(0, '00'.repeat(250 * 1_024)));
  const { copy } = world.visit();
  const [lobby = assert.fail()] = world.listed;
  const room = (number: number, timeUs: number) => ({ ...lobby, name: `${number}`, latest: { ...entryAt(0, ''), timeUs } });
  const rooms = Array.from({ length: 67 }, (_, number) => room(number, number + 1));
  const unsaved = async () => {
    const pages = await Promise.all(rooms.map(({ name }) => world.store.page(name)));
    return pages.flatMap((page, number) => (page === undefined ? number : []));
  };
  await copy.update(rooms, world.block);
  assert.deepEqual(await unsaved(), [0, 1]);
  await copy.update(rooms.with(0, room(0, 100)), world.block);
  assert.deepEqual(await unsaved(), [1, 2]);
});

test('the preview is the newest saved message, even if that arrived after the room list', async () => {
  const world = new World(3);
  const { copy } = world.visit();
  const { listed } = world;
  world.write('after the list');
  await copy.update(listed, world.block);
  assert.deepEqual(textsOf((await copy.list())?.rooms.flatMap(({ latest }) => latest ?? [])), ['after the list']);
});

test('an unchanged chat causes no writes', async (context) => {
  const { save } = new World(3).visit();
  await save();
  const writes = (['saveList', 'savePage'] as const).map((name) => context.mock.method(SavedRooms.prototype, name));
  await save();
  assert.deepEqual(
    writes.map(({ mock }) => mock.callCount()),
    [0, 0],
  );
});

test('a deleted message leaves the storage, even if that is full', async (context) => {
  const world = new World(3);
  const { save } = world.visit();
  await save();
  world.delete(1);
  await save();
  assert.deepEqual(await world.saved(), ['line 0', 'line 2']);
  context.mock.method(SavedRooms.prototype, 'savePage', () => Promise.reject(new Error('quota exceeded')));
  world.delete(2);
  await save();
  assert.deepEqual(await world.saved(), []);
});

test('entries that the replicas refuse to update leave the storage', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const world = new World(3);
  const { copy, save } = world.visit();
  await save();
  world.delete(1);
  const { listed } = world;
  world.isMember = false;
  await copy.update(listed, world.block);
  assert.deepEqual(await world.saved(), []);
});

test('a failed download keeps no deleted message, delays no other room, and is retried', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const world = new World(3);
  const { chat, copy, save } = world.visit();
  await save();
  world.delete(1);
  const { storedEntries } = chat.source;
  const failing = context.mock.method(chat.source, 'storedEntries', (room: string, range: Range) =>
    room === 'lobby' && range.after === undefined ? Promise.reject(new UnreachableError('slow')) : storedEntries(room, range),
  );
  const listed = world.listed.flatMap((info) => [info, { ...info, name: 'attic' }]);
  await copy.update(listed, world.block);
  assert.deepEqual([await world.saved(), (await world.store.page('attic'))?.nextIndex], [[], 4]);
  failing.mock.restore();
  context.mock.timers.tick(60_000);
  await new Promise((resolve) => setImmediate(resolve));
  assert.deepEqual(await world.saved(), ['line 0', 'line 2']);
});

test('long messages take at most 256 KiB per room', async () => {
  const world = new World(0);
  Array.from({ length: 20 }, (_, index) => world.write(String(index).padEnd(16_000)));
  await world.visit().save();
  const saved = await world.saved();
  assert.deepEqual([saved.length, saved.at(-1)?.trim()], [16, '19']);
});

test('broken storage leaves the chat working', async (context) => {
  for (const name of ['list', 'page', 'saveList', 'savePage', 'clear'] as const) {
    context.mock.method(SavedRooms.prototype, name, () => Promise.reject(new Error('the disk has failed')));
  }
  const world = new World(2);
  const { rooms, room } = await world.startOffline();
  world.isOnline = true;
  await Promise.all([rooms.refresh(), room.refresh()]);
  assert.deepEqual([rooms.list.length, room.items.length], [1, 2]);
});

test('a room that the user has left is deleted, and a tab that is behind cannot bring it back', async () => {
  const world = new World(3);
  const { save } = world.visit();
  const behind = world.visit();
  const { listed } = world;
  await save();
  const page = (await world.store.page('lobby')) ?? assert.fail();
  world.isMember = false;
  world.block = 6;
  await save();
  await behind.copy.update(listed, 5);
  await world.store.savePage('lobby', page);
  assert.deepEqual((await world.store.list())?.rooms, []);
  await world.store.saveList({ rooms: [{ info: { ...listed[0], latest: null } } as never], block: 7, savedMs: 0 });
  assert.deepEqual(await world.saved(), []);
});

test('the copy of an earlier cluster is neither shown nor kept', async () => {
  const world = new World(3);
  await world.visit().save();
  const list = (await world.store.list()) ?? assert.fail();
  const next = new SavedRooms('01'.repeat(32), world.device);
  assert.deepEqual([await next.list(), await next.page('lobby')], [undefined, undefined]);
  assert.ok(await next.saveList({ ...list, block: 1 }));
  assert.equal(await next.page('lobby'), undefined);
});

test('entries that are behind the saved list keep their own age', async (context) => {
  context.mock.timers.enable({ apis: ['Date', 'setTimeout'], now: 1_000 });
  const world = new World(3);
  const { save } = world.visit();
  const ageAfter = async (ms: number) => {
    context.mock.timers.tick(ms);
    await save();
    return (await world.store.page('lobby'))?.savedMs;
  };
  assert.deepEqual([await ageAfter(0), await ageAfter(60_000)], [1_000, 61_000]);
  world.write('never downloaded');
  world.isOnline = false;
  assert.ok(((await ageAfter(60_000)) ?? Infinity) <= 61_000);
});

test('the copy is labelled, never counts as current, and is replaced completely', async () => {
  const world = new World(3);
  const { chat, rooms, room } = await world.startOffline();
  assert.deepEqual([room.items.length, textsOf(rooms.list.flatMap(({ latest }) => latest ?? []))], [3, ['line 2']]);
  assert.ok(rooms.savedMs !== null && room.savedMs !== null);
  assert.deepEqual([rooms.block, room.block, chat.source.mark], [-1, -1, 5]);
  world.delete(1);
  world.write('meanwhile');
  world.isOnline = true;
  await Promise.all([rooms.refresh(), room.refresh()]);
  assert.deepEqual([rooms.savedMs, room.savedMs, room.entries.at(1)?.entry.content, world.notified], [null, null, '00', []]);
  assert.deepEqual([room.firstNew, room.isLoaded], [3, true], 'the entries after the copy are unread');
});

test('a user who was removed meanwhile sees neither the room nor its saved messages', async () => {
  const world = new World(3);
  const { rooms, room } = await world.startOffline();
  world.isOnline = true;
  world.isMember = false;
  await Promise.all([rooms.refresh(), room.refresh()]);
  assert.deepEqual([rooms.list, room.items, room.isLost], [[], [], true]);
});

test('a jump to a message before the saved ones fails', async () => {
  const { room } = await new World(150).startOffline();
  await room.jumpTo(50);
  await assert.rejects(room.jumpTo(49), /not saved/);
  assert.equal(room.hasEarlier, false);
});

test('K10: a saved encrypted message is shown only if a device of its author signed it', async () => {
  const world = new World(0);
  const name = 'ab'.repeat(16);
  const id = '09'.repeat(32);
  const key = new Uint8Array(32).fill(8);
  const [phone, stranger] = [2, 3].map((seed) => {
    const secret = new Uint8Array(32).fill(seed);
    return { publicKey: ed25519.getPublicKey(secret), sign: (bytes: Uint8Array) => Promise.resolve(ed25519.sign(bytes, secret)) };
  });
  assert.ok(phone && stranger);
  const keyring = new Keyring(CLUSTER, world.device, name);
  const rotations = [{ id, person: BOB, commitment: '', index: 0, timeUs: 0 }];
  await keyring.keep({ ...unsealed(name), rotations, sat: new Map([[BOB, [[1, 1]]]]) } as VerifiedRoster);
  await keyring.keys(new Map([[id, key]]));
  const sealed = async (signer: typeof phone, words: string) =>
    toHex(await seal(key, bytesOf(id), signer, contentOfText(words), crypto.getRandomValues(new Uint8Array(32))));
  const contents = [await sealed(phone, 'genuine'), await sealed(stranger, 'forged'), text('not encrypted')];
  await world.store.saveList({ rooms: [{ info: { name, nextIndex: 3 } } as never], block: 1, savedMs: 1 });
  await world.store.savePage(name, {
    entries: contents.map((content, index) => entryAt(index, content, name)),
    ...{ nextIndex: 3, savedMs: 1, encryption: null },
    devices: { [BOB]: [[BOB], [BOB, toHex(phone.publicKey)]] },
  });
  const { chat, copy } = world.visit();
  assert.deepEqual(textsOf((await copy.entries(name))?.entries), ['genuine']);
  assert.equal(chat.encryption.room(name).number, 0, 'the state that sending uses is untouched');
});
