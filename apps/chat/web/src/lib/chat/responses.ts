/**
 * Decodes the chat's query responses from the bytes that the replicas signed. This mirrors
 * `ChatAnswer`. Each function also accepts the format of rules version 1, if there is one.
 */

import { BorshError, Reader, toHex } from 'outvote-client/encoding';
import { contentOfText } from './content.ts';
import type { Entry } from './entries.ts';
import { type Access, type Role, ROLES } from './operations.ts';
import type { Appearance, Named, Person, RoomInfo } from './rooms.ts';
import type { IssuedInvitation } from './issued-invitations.ts';

/** The maximum length of a list or a string. No response is longer than this. */
export const LIMITS = 1 << 20;
const ACCESS: readonly Access[] = ['public', 'invite-only'];
const STATES = ['open', 'used-up', 'expired', 'withdrawn', 'unknown'] as const;

/**
 * Consecutive entries, oldest first, and the index of the room's next entry. This user may not read
 * entries below `floor`.
 */
export type EntryPage = { entries: Entry[]; nextIndex: number; floor?: number };
/** An invitation. If it has a room but no creator, a replica issued it for the replica's owner. */
export type Invitation = { state: string; room: string; by: Named | null };

export const text = (reader: Reader) => reader.string(LIMITS);
export const number = (reader: Reader) => Number(reader.u64());
export const key = (reader: Reader) => toHex(reader.fixed(32));
const named = (reader: Reader): Named => ({ key: key(reader), name: text(reader) });
const role = (reader: Reader): Role => oneOf(ROLES, reader);

export function oneOf<T>(values: readonly T[], reader: Reader): T {
  const value = values[reader.u8()];
  if (value === undefined) {
    throw new BorshError('this data needs a newer version of the app. Reload the page');
  }
  return value;
}

/**
 * Decodes a response with the reader in `forms` that matches its variant number. Trailing fields
 * that the web app does not use are ignored.
 */
export function read<T>(answer: Uint8Array, forms: Record<number, (reader: Reader) => T>): T {
  const reader = new Reader(answer);
  const form = forms[reader.u8()];
  if (form === undefined) {
    throw new BorshError('this data needs a newer version of the app. Reload the page');
  }
  return form(reader);
}

const place = (reader: Reader) => ({ index: number(reader), sequence: number(reader), position: reader.u32() });
const writer = (reader: Reader) => ({ author: text(reader), key: key(reader), timeUs: number(reader) });

export function readEntry(reader: Reader, room: string): Entry {
  const head = { room, ...place(reader), ...writer(reader) };
  return { ...head, notify: reader.list(LIMITS, key), content: toHex(reader.blob(LIMITS)), isHidden: reader.bool() };
}

function message(reader: Reader, room: string): Entry {
  const at = place(reader);
  text(reader); // Skip the room's name.
  const head = { room, ...at, ...writer(reader) };
  const bytes = text(reader);
  reader.bool(); // Skip the flag that says whether it was edited.
  const isHidden = reader.bool();
  return { ...head, notify: [], content: isHidden ? '00' : toHex(contentOfText(bytes)), isHidden };
}

export function readEntries(answer: Uint8Array, room: string): EntryPage {
  const page = (one: typeof readEntry) => (reader: Reader) => ({
    entries: reader.list(LIMITS, () => one(reader, room)),
    nextIndex: number(reader),
  });
  return read(answer, { 131: page(message), 136: page(readEntry) });
}

/** Decodes the description of a room that is the same for all users. */
function view(reader: Reader): RoomInfo {
  const name = text(reader);
  const access = oneOf(ACCESS, reader);
  const { key: owner } = named(reader);
  const sizes = { createdUs: number(reader), nextIndex: number(reader), members: number(reader) };
  return {
    name,
    access,
    owner,
    moderators: [owner],
    ...sizes,
    direct: null,
    role: null,
    latest: null,
    unread: null,
    mentions: 0,
  };
}

/** Decodes a room summary, which includes the querying user's role and unread count. */
function summary(reader: Reader): RoomInfo {
  const head = { name: text(reader), access: oneOf(ACCESS, reader), direct: reader.option(named) };
  const sizes = { createdUs: number(reader), nextIndex: number(reader), members: number(reader), role: reader.option(role) };
  reader.fixed(16); // Skip the end times of the user's mute and ban.
  const owners = reader.list(LIMITS, named);
  const moderators = reader.list(LIMITS, named);
  return {
    ...head,
    ...sizes,
    owner: owners[0]?.key ?? null,
    moderators: [...owners, ...moderators].map((one) => one.key),
    latest: reader.option(() => readEntry(reader, head.name)),
    unread: reader.u32(),
    mentions: reader.u32(),
  };
}

/** Decodes a page of rooms. `next` is the cursor for the following page. */
export function readRooms(answer: Uint8Array): { rooms: RoomInfo[]; next: string | null } {
  return read(answer, {
    128: (reader) => ({ rooms: reader.list(LIMITS, view), next: reader.option(text) }),
    135: (reader) => ({ rooms: reader.list(LIMITS, summary), next: null }),
  });
}

export function readRoom(answer: Uint8Array): RoomInfo {
  return read(answer, { 129: view, 140: summary });
}

const PLAIN = { role: 'member', mutedUntilUs: 0, bannedUntilUs: 0 } as const;
const member = (reader: Reader) => ({ ...named(reader), sinceUs: number(reader) });

function personInRoom(reader: Reader): Person {
  const person = named(reader);
  const may = role(reader);
  reader.u64(); // Skip the time at which the person joined.
  return { ...PLAIN, ...person, role: may, mutedUntilUs: number(reader) };
}

/** Decodes a room's members, followed by its banned users. */
export function readPeople(answer: Uint8Array): Person[] {
  const banned = (reader: Reader): Person => ({ ...PLAIN, ...named(reader), bannedUntilUs: number(reader) });
  return read(answer, {
    130: (reader) => reader.list(LIMITS, member).map(({ key, name }): Person => ({ ...PLAIN, key, name })),
    137: (reader) => [...reader.list(LIMITS, personInRoom), ...reader.list(LIMITS, banned)],
  });
}

function identity(reader: Reader): Named {
  const person = { name: text(reader), key: key(reader) };
  reader.u64(); // Skip the registration time.
  return person;
}

export function readIdentity(answer: Uint8Array): Named {
  return read(answer, { 133: identity });
}

export function readDirectory(answer: Uint8Array): Named[] {
  return read(answer, { 138: (reader) => reader.list(LIMITS, identity) });
}

export function readRules(answer: Uint8Array): { version: number; timeUs: number } {
  return read(answer, { 134: (reader) => ({ version: reader.u16(), timeUs: number(reader) }) });
}

/** Decodes a range of a file's chunks, and the number of the next chunk to request. */
export function readFile(answer: Uint8Array): { size: number; data: Uint8Array; next: number | null } {
  return read(answer, {
    139: (reader) => ({ size: reader.u32(), data: reader.blob(LIMITS), next: reader.option(() => reader.u16()) }),
  });
}

function issuedInvitation(reader: Reader): IssuedInvitation {
  const head = { key: key(reader), label: text(reader), by: named(reader).key };
  reader.u64(); // Skip the creation time.
  const state = oneOf(STATES, reader);
  const terms = { isOpen: state === 'open', isUsedUp: state === 'used-up', uses: reader.u16(), untilUs: number(reader) };
  return { ...head, ...terms, guests: reader.list(LIMITS, member).map(({ name, sinceUs }) => ({ name, timeUs: sinceUs })) };
}

/** Decodes a room's invitation links, newest first. */
export function readIssuedInvitations(answer: Uint8Array): IssuedInvitation[] {
  return read(answer, { 141: (reader) => reader.list(LIMITS, issuedInvitation) });
}

export function readInvitation(answer: Uint8Array): Invitation {
  return read(answer, {
    142: (reader) => {
      const state = oneOf(STATES, reader);
      reader.fixed(12); // Skip the use limit, the use count and the expiry time.
      return { state, room: reader.option(text) ?? '', by: reader.option(named) };
    },
  });
}

/** Decodes room titles, keyed by room name. Rooms that were never renamed are absent. */
export function readTitles(answer: Uint8Array): Map<string, Appearance> {
  const appearance = (reader: Reader): Appearance => ({
    title: text(reader),
    sign: text(reader),
    hue: reader.option(() => reader.u16()),
  });
  return read(answer, { 143: (reader) => new Map(reader.list(LIMITS, () => [text(reader), appearance(reader)] as const)) });
}
