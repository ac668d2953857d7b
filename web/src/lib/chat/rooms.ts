/** Rooms as replicas list them, and who is in them. */

import { count, type Json } from '../json.ts';
import { field } from '../replicas.ts';
import { type Entry, readEntry } from './entries.ts';
import type { Access, Role } from './operations.ts';

/** The room where everybody begins. */
export const LOBBY = 'lobby';

export type RoomInfo = {
  name: string;
  access: Access;
  /** In a room of two: the other one. */
  direct: Person | null;
  owner: string | null;
  /** The keys of all who may take messages away: owners and moderators. */
  moderators: readonly string[];
  /** The index that the next entry will get. */
  nextIndex: number;
  members: number;
  createdUs: number;
  /** The reader's own; `null` for one who is no member, or where nobody says so. */
  role: Role | null;
  /** The newest thing said there, its text cut short. */
  latest: Entry | null;
  /** As far as a replica counts them; `null` where it does not. */
  unread: number | null;
  mentions: number;
};

export type Person = { key: string; name: string; role: Role; mutedUntilUs: number; bannedUntilUs: number };

const ROLES: readonly string[] = ['owner', 'moderator', 'member'];
const text = (json: Json | undefined) => (typeof json === 'string' ? json : null);
const list = (json: Json | undefined) => (Array.isArray(json) ? json : []);

function readRole(json: Json | undefined): Role | null {
  return typeof json === 'string' && ROLES.includes(json) ? (json as Role) : null;
}

function readPerson(json: Json): Person | null {
  const [key, name] = [text(field(json, 'key')), text(field(json, 'name'))];
  const time = (what: string) => count(field(json, what)) ?? 0;
  return key === null || name === null
    ? null
    : {
        key,
        name,
        role: readRole(field(json, 'role')) ?? 'member',
        mutedUntilUs: time('muted_until_us'),
        bannedUntilUs: time('banned_until_us'),
      };
}

/** The room in a replica's JSON; `null` if it is none. */
export function readRoom(json: Json): RoomInfo | null {
  const inner = field(json, 'room');
  if (inner !== null && typeof inner === 'object') {
    return readRoom(inner);
  }
  const name = text(inner ?? field(json, 'name'));
  if (name === null) {
    return null;
  }
  const [direct, latest, owners] = [field(json, 'direct'), field(json, 'latest'), list(field(json, 'owners'))];
  return {
    name,
    access: field(json, 'access') === 'invite-only' ? 'invite-only' : 'public',
    direct: direct === undefined ? null : readPerson(direct),
    owner: text(field(json, 'owner')) ?? text(field(owners[0], 'key')),
    moderators: [
      field(json, 'owner'),
      ...[...owners, ...list(field(json, 'moderators'))].map((one) => field(one, 'key')),
    ].flatMap((key) => text(key) ?? []),
    nextIndex: count(field(json, 'next_index')) ?? 0,
    members: count(field(json, 'members')) ?? 0,
    createdUs: count(field(json, 'created_us')) ?? 0,
    role: readRole(field(json, 'role')),
    latest: latest === undefined ? null : readEntry(latest, name),
    unread: count(field(json, 'unread')),
    mentions: count(field(json, 'mentions')) ?? 0,
  };
}

function each(rooms: readonly Json[]): RoomInfo[] {
  const read = rooms.map(readRoom).filter((room) => room !== null);
  return [...new Map<string, RoomInfo>(read.map((room) => [room.name, room])).values()];
}

/** Each room once, whatever the replica lists. */
export function readRooms(json: Json): RoomInfo[] {
  return each(list(field(json, 'rooms')));
}

/** The rooms in an answer to a question: several, or one. */
export function readSummaries(json: Json): RoomInfo[] {
  const answer = field(json, 'answer');
  const one = field(answer, 'summary') ?? field(answer, 'room');
  return each(one === undefined ? list(field(answer, 'rooms')) : [one]);
}

/** Each person once, whatever the replica lists; those who are banned come last. */
export function readPeople(json: Json): Person[] {
  const answer = field(json, 'answer');
  const people = list(field(json, 'members') ?? field(answer, 'people')).map(readPerson);
  const banned = list(field(answer, 'banned')).map((one) => {
    const person = readPerson(one);
    return person === null ? null : { ...person, bannedUntilUs: count(field(one, 'until_us')) ?? 0 };
  });
  return [
    ...new Map([...banned, ...people].filter((person) => person !== null).map((person) => [person.key, person])).values(),
  ].sort((a, b) => Number(a.bannedUntilUs > 0) - Number(b.bannedUntilUs > 0));
}

/** Rooms by their newest message; one where nothing was said yet by its beginning. */
export function latestFirst(rooms: readonly RoomInfo[]): RoomInfo[] {
  const at = (room: RoomInfo) => room.latest?.timeUs ?? room.createdUs;
  return [...rooms].sort((a, b) => at(b) - at(a) || a.name.localeCompare(b.name));
}
