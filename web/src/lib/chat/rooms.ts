/** Rooms as replicas list them, and who is in them. */

import type { Entry } from './entries.ts';
import type { Access, Role } from './operations.ts';

/** The room where everybody begins. */
export const LOBBY = 'lobby';

/** Whether a name is that of a room of two. */
export const isDirect = (room: string) => /^@[0-9a-f]{64}$/.test(room);
/** Whether it is one that is drawn for a new sealed room. */
export const isDrawn = (room: string) => /^[0-9a-f]{32}$/.test(room);

export type Named = { key: string; name: string };

export type RoomInfo = {
  name: string;
  access: Access;
  /** In a room of two: the other one. */
  direct: Named | null;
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
  /** Of a sealed room: the index below which nothing is for the reader. */
  floor?: number;
};

/** What a room is called and drawn as, beside its name, which is its address. Each may be empty. */
export type Look = { title: string; sign: string; hue: number | null };

export type Person = Named & { role: Role; mutedUntilUs: number; bannedUntilUs: number };

/** Rooms by their newest message; one where nothing was said yet by its beginning. */
export function latestFirst(rooms: readonly RoomInfo[]): RoomInfo[] {
  const at = (room: RoomInfo) => room.latest?.timeUs ?? room.createdUs;
  return [...rooms].sort((a, b) => at(b) - at(a) || a.name.localeCompare(b.name));
}
