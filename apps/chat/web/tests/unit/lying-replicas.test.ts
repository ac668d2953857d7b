/** Encrypted rooms when all replicas lie. Each new object represents a new visit. */

import assert from 'node:assert/strict';
import test from 'node:test';
import * as ed25519 from '@noble/ed25519';
import type { QueryClient } from 'outvote-client/core';
import { bytesOf, toHex, Writer } from 'outvote-client/encoding';
import { contentOfText, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import type { RoomInfo } from '../../src/lib/chat/rooms.ts';
import { ChatSource } from '../../src/lib/chat/source.ts';
import { carry } from '../../src/lib/committee/carry.ts';
import type { EncryptionState } from '../../src/lib/encryption/responses.ts';
import { directRoom, NO_ID, rosterDigest, rotationBytes, rotationId } from '../../src/lib/encryption/digests.ts';
import { Keyring } from '../../src/lib/encryption/keyring.ts';
import { seal } from '../../src/lib/encryption/message.ts';
import { unsealed } from '../../src/lib/encryption/roster.ts';
import { voteTag } from '../../src/lib/polls/format.ts';
import { encodeVote } from '../../src/lib/polls/tally.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';
import { freshness } from '../../src/state/encrypted-send-queue.ts';
import { LoadedEntries } from '../../src/state/loaded-entries.svelte.ts';
import { People } from '../../src/lib/chat/people.ts';
import { findInvitee } from '../../src/state/encryption/inviting.ts';
import type { EncryptedRoom } from '../../src/lib/encryption/room.ts';
import { MessageEncryptor } from '../../src/state/encryption/message-encryptor.ts';
import { EncryptedRooms } from '../../src/state/encryption/encrypted-rooms.svelte.ts';

// Outside of a page nothing follows these values, and the storage is in memory.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), addEventListener: () => undefined });
test.beforeEach(() => {
  // As in a browser, the stored items are the object's own properties.
  const kept = Object.create({
    getItem: (place: string) => kept[place],
    setItem: (place: string, value: string) => (kept[place] = value),
  }) as Record<string, string>;
  Object.defineProperty(globalThis, 'localStorage', { value: kept, configurable: true });
});

const secret = new Uint8Array(32).fill(2);
const signer = {
  publicKey: ed25519.getPublicKey(secret),
  sign: (bytes: Uint8Array) => Promise.resolve(ed25519.sign(bytes, secret)),
};
const alice = '01'.repeat(32);
const bob = toHex(signer.publicKey);
const mallory = '03'.repeat(32);

/** Alice's page. Replicas call every room public, and none sealed. */
function visit(more = {}): EncryptedRooms {
  const none = () => Promise.resolve(new Writer().u8(153).u32(0).bytes());
  const chat = {
    ...{
      me: alice,
      device: alice,
      name: null,
      devices: { addedMs: null },
      committee: { cluster: new Uint8Array(32), demo: true },
    },
    ...{ source: { version: 5, ask: none, askFresh: none }, rooms: { info: () => ({ access: 'public' }) } },
    people: new People({ nameOf: () => Promise.resolve(null), keyOf: () => Promise.resolve(null) }),
  };
  const sealed = new EncryptedRooms(Object.assign(chat, more) as unknown as Chat);
  return Object.assign(chat, { encryption: sealed }).encryption;
}

test('K3: a room is Bob’s direct room only if his key makes its name', async () => {
  const withBob = (name: string) => ({ name, access: 'invite-only', direct: { key: bob, name: 'Bob' } }) as RoomInfo;
  const told = [directRoom(alice, mallory), 'plans', directRoom(alice, bob), directRoom(bob, mallory)].map(withBob);
  assert.deepEqual(await visit().list(told), [withBob(directRoom(alice, bob))]);
});

test('replicas cannot make a direct room or the room of a link with a title a plain one', async () => {
  const sealed = visit();
  assert.deepEqual([sealed.mustBeEncrypted(directRoom(alice, bob)), sealed.mustBeEncrypted('lobby')], [true, false]);
  const redeem = (title: string, maker = bob) => sealed.redeeming(signer, 'plans', { inviter: bob, title, maker });
  await assert.rejects(redeem('Plans'), /private room for this invitation could not be loaded/);
  await assert.rejects(redeem('Plans', ''), /private room for this invitation could not be loaded/);
  assert.deepEqual(await redeem(''), { previous: NO_ID });
  // A link that is over still leads whoever came by it.
  sealed.marks.set('plans');
  assert.deepEqual(await redeem('Plans', ''), { previous: NO_ID });
});

test('rules that seal hold at the next visit, whatever replicas say then', async () => {
  const learnt = async (version: number, chat: number) => {
    const ask = () => Promise.resolve(new Writer().u8(134).u16(version).u64(0n).bytes());
    const source = new ChatSource({ ask } as unknown as QueryClient, signer, new Uint8Array(32).fill(chat));
    await source.learnVersion();
    return source.version;
  };
  assert.deepEqual([await learnt(4, 1), await learnt(5, 1), await learnt(4, 1), await learnt(4, 2)], [4, 5, 5, 4]);
});

test('K10: no plain line counts behind a sealed one, wherever replicas put the first rotation', async () => {
  const name = directRoom(alice, bob);
  const id = '09'.repeat(32);
  const key = new Uint8Array(32).fill(8);
  const hello = new Writer().u8(0).string('hello').bytes();
  const line = toHex(await seal(key, bytesOf(id), signer, hello, new Uint8Array(32)));
  const shown = async (...told: [number, string][]) => {
    const sealed = visit();
    sealed.marks.set(name);
    const rotations = [{ id, person: bob, commitment: '', index: 2 ** 50, timeUs: 0 }];
    const checked = { ...unsealed(name), rotations, sat: new Map([[bob, [[1, 0]]]]) };
    Object.assign(sealed.room(name), { checked, keys: new Map([[id, key]]), seal: { firstKey: 1 } });
    const entries = told.map(([index, content]) => ({ room: name, index, key: bob, content, isHidden: false }) as Entry);
    const page = await sealed.open(name, { entries, nextIndex: 10 });
    return page.entries.filter(({ content }) => content === toHex(hello)).map(({ index }) => index);
  };
  assert.deepEqual(await shown([1, toHex(hello)], [2, line], [3, toHex(hello)]), [1, 2]);
  assert.deepEqual(await shown([1, toHex(hello)], [4, toHex(hello)]), [1]);
});

/** Decrypts entries that Bob's device has encrypted, all with the same salt. */
async function decrypted(...written: { key: string; content: Uint8Array; notify?: string[] }[]): Promise<Entry[]> {
  const name = directRoom(alice, bob);
  const id = '09'.repeat(32);
  const roomKey = new Uint8Array(32).fill(8);
  const rooms = visit();
  rooms.marks.set(name);
  rooms.devices.isDeviceOf = (person) => Promise.resolve(person !== mallory);
  const rotations = [{ id, person: bob, commitment: '', index: 0, timeUs: 0 }];
  const checked = { ...unsealed(name), rotations, sat: new Map([alice, bob, mallory].map((key) => [key, [[1, 0]]])) };
  Object.assign(rooms.room(name), { checked, keys: new Map([[id, roomKey]]), seal: { firstKey: 1 } });
  const encrypt = async ({ key, content, notify = [] }: (typeof written)[number], index: number): Promise<Entry> => {
    const line = toHex(await seal(roomKey, bytesOf(id), signer, content, new Uint8Array(32)));
    return { room: name, index, sequence: 0, position: 0, author: '', key, timeUs: 0, notify, content: line, isHidden: false };
  };
  return (await rooms.open(name, { entries: await Promise.all(written.map(encrypt)), nextIndex: written.length })).entries;
}

test('K10: a copy of a message is hidden, but somebody else’s use of its salt hides nothing', async () => {
  const loaded = new LoadedEntries();
  const genuine = { key: bob, content: contentOfText('genuine') };
  loaded.add(await decrypted({ key: alice, content: contentOfText('same salt') }, genuine, genuine));
  loaded.show();
  assert.deepEqual(
    loaded.items.map(({ index }) => index),
    [0, 1],
  );
});

test('G78, G81: an entry with a vote tag is a vote or nothing, and a vote from an unlisted device is marked', async () => {
  const vote = encodeVote({ poll: 5, choice: 1 });
  const notify = [voteTag(5)];
  const entries = await decrypted(
    { key: bob, content: vote, notify },
    { key: mallory, content: vote, notify },
    { key: mallory, content: vote },
    { key: bob, content: encodeContent({ kind: 'edit', index: 4, text: 'cannot be deleted' }), notify },
  );
  assert.deepEqual(
    entries.map(({ content, isUnverified }) => [content, isUnverified]),
    [
      [toHex(vote), undefined],
      [toHex(vote), true],
      ['ff', undefined],
      ['ff', undefined],
    ],
  );
});

test('K4: a page that was just loaded writes under no key that a struck-off device has', async () => {
  const id = '09'.repeat(32);
  const phone = '04'.repeat(32);
  const known = new Map<string, unknown>();
  const second = { number: 2, at: () => new Set([bob]) };
  const lists = { known: known.get.bind(known), of: (person: string) => Promise.resolve(known.set(person, second).get(person)) };
  const chat = {
    encryption: visit({ lists }),
    source: { version: 11 },
    devices: { addedMs: null },
    committee: { cluster: new Uint8Array(32) },
  };
  const sealing = new MessageEncryptor(chat as unknown as Chat);
  const told = { id, number: 1, isOutdated: false, untilUs: Infinity } as EncryptionState;
  const checked = { seats: [{ person: bob, list: 1, keys: [bob, phone] }] };
  const room = { checked, number: 1, refresh: () => told, checkOrigin: () => undefined } as unknown as EncryptedRoom;
  assert.ok(sealing.isOutdated(room, (await sealing.refresh(room)) ?? assert.fail()));
});

test('K13: a verified name outlasts the visit, and no response overrides it in either direction', async () => {
  const load = () => {
    const people = new People({ nameOf: () => Promise.resolve('Eve'), keyOf: () => Promise.resolve(bob) });
    people.recall('cluster');
    return people;
  };
  const first = load();
  first.noteName(mallory, 'Bob');
  first.noteName(bob, 'Eve');
  assert.ok(first.isDisputed(bob, 'Bob'));
  first.verify(bob, 'Bob');
  for (const people of [first, load()]) {
    people.noteName(mallory, 'Bob');
    people.verify(alice, 'Bob');
    assert.deepEqual([people.shown(bob, 'Eve'), people.nameOf(mallory), people.nameOf(alice)], ['Bob', '(unverified)', '']);
    assert.deepEqual([await people.keyOf('Bob'), await people.keyOf('Eve')], [bob, null]);
    // A look-alike gets a tag even though Bob has written nothing.
    assert.equal(people.shown(alice, 'B\u043eb'), 'B\u043eb · 0101');
  }
});

/** Returns the responses for a room whose only rotation was made with this secret key. */
function foundedBy(founder: Uint8Array, room: string) {
  const person = toHex(ed25519.getPublicKey(founder));
  const commitment = '08'.repeat(32);
  const rosterEntry = { person, name: person.slice(0, 8), firstKey: 1, list: 0, keys: [person] };
  const id = rotationId({ device: person, room, previous: NO_ID, roster: rosterDigest([rosterEntry], []), commitment });
  const answer = new Writer().u8(155).u32(1).u32(0).u32(0).u32(1);
  answer.fixed(bytesOf(person), 32).string(rosterEntry.name).u64(1n).u32(0).u32(1).fixed(bytesOf(person), 32).u32(0);
  answer.fixed(bytesOf(person + person + commitment), 96).fixed(ed25519.sign(rotationBytes(id, commitment), founder), 64);
  return {
    rotations: answer.u64(0n).u64(0n).u8(0).bytes(),
    seal: { room, id, number: 1, firstKey: 1, shares: 0 } as EncryptionState,
  };
}

test('K3, K13: after a move to a new cluster a room keeps its founder, and names are free again', async () => {
  const room = 'ab'.repeat(16);
  const cluster = (number: number) => new Uint8Array(32).fill(number);
  const follow = async (number: number, founder: Uint8Array) => {
    const { rotations, seal } = foundedBy(founder, room);
    const source = { ask: () => Promise.resolve(rotations) };
    const rooms = { reopen: () => undefined };
    const shown = visit({ committee: { cluster: cluster(number) }, key: signer, source, rooms }).room(room);
    await shown.follow(seal);
    return [shown.number, shown.lie];
  };
  const isTaken = (number: number) => {
    const people = new People({ nameOf: () => Promise.resolve(null), keyOf: () => Promise.resolve(null) });
    people.recall(toHex(cluster(number)));
    return people.contradicts(mallory, bob.slice(0, 8));
  };
  assert.deepEqual(await follow(1, secret), [1, '']);
  await carry(toHex(cluster(1)), toHex(cluster(2)));
  assert.deepEqual([isTaken(1), isTaken(2)], [true, false]);
  assert.deepEqual(await follow(2, new Uint8Array(32).fill(3)), [0, 'fork']);
  assert.deepEqual(await follow(2, secret), [1, '']);
});

test('K13: an invitation pins the registered form of a name, which the roster will have', async () => {
  const invite = async (registered: string) => {
    const source = { nameOf: () => Promise.resolve(registered), keyOf: () => Promise.resolve(bob) };
    const people = new People(source);
    const chat = { people, source } as unknown as Chat;
    return [typeof (await findInvitee(chat, 'Ren\u00e9')), people.verifiedName(bob)];
  };
  assert.deepEqual(await invite('Rene\u0301'), ['object', 'Rene\u0301']);
  assert.deepEqual(await invite('Eve'), ['string', undefined]);
});

test('a slower tab overwrites neither newer rotations nor a newer title', async () => {
  const chain = (...ids: string[]) => ({
    ...unsealed('plans'),
    rotations: ids.map((id) => ({ id, person: bob, commitment: '', index: 0, timeUs: 0 })),
  });
  const fast = new Keyring('cluster', alice, 'plans');
  const slow = new Keyring('cluster', alice, 'plans');
  const accepted = await Promise.all([fast.keep(chain('a', 'b')), slow.keep(chain('a')), slow.keep(chain('a', 'x', 'y'))]);
  assert.deepEqual([accepted, await slow.checked()], [[true, true, false], chain('a', 'b')]);

  const title = (number: number) => ({ title: `title ${number}`, sign: '', hue: null, number, index: 0, rotation: 0 });
  const one = visit().marks;
  const other = visit().marks;
  other.set('plans');
  one.set('plans', { title: title(2), since: 3 });
  other.set('plans', { title: title(1), since: 7 });
  assert.deepEqual(visit().marks.of('plans'), { title: title(2), since: 3 });
});

test('K4: a response is stale once five seconds have passed by either clock', (context) => {
  const clocks = { wall: 0, monotonic: 0 };
  context.mock.method(Date, 'now', () => clocks.wall);
  context.mock.method(performance, 'now', () => clocks.monotonic);
  const isFresh = freshness();
  const after = (wall: number, monotonic: number) => (Object.assign(clocks, { wall, monotonic }), isFresh());
  assert.deepEqual([after(4_000, 4_000), after(60_000, 10), after(10, 60_000), after(-10, 10)], [true, false, false, false]);
});
