/** Types and helpers for rooms and their members. */

import type { Entry } from './entries.ts';
import type { Access, Role } from './operations.ts';

/** The room in which every user starts. */
export const LOBBY = 'lobby';

/** Returns true if this is the name of a direct message room. */
export const isDirect = (room: string) => /^@[0-9a-f]{64}$/.test(room);
/** Returns true if this is a random name, as generated for a new encrypted room. */
export const hasRandomName = (room: string) => /^[0-9a-f]{32}$/.test(room);

export type Named = { key: string; name: string };

export type RoomInfo = {
  name: string;
  access: Access;
  /** The other participant, if this is a direct message room. */
  direct: Named | null;
  owner: string | null;
  /** The keys of the owners and moderators, who may delete messages. */
  moderators: readonly string[];
  /** The index that the next entry will get. */
  nextIndex: number;
  members: number;
  createdUs: number;
  /** The user's role, or `null` if the user is not a member or the response has no role. */
  role: Role | null;
  /** The room's newest message, with its text truncated. */
  latest: Entry | null;
  /**
   * The number of unread messages as counted by the replicas, or `null` if they do not count them.
   */
  unread: number | null;
  mentions: number;
  /** For an encrypted room, the lowest index that the user may read. */
  floor?: number;
};

/**
 * A room's display title, icon and colour, each of which may be empty. The room's name remains its
 * identifier.
 */
export type Appearance = { title: string; sign: string; hue: number | null };

export type Person = Named & { role: Role; mutedUntilUs: number; bannedUntilUs: number };

/**
 * Sorts rooms by their latest message, newest first. An empty room is sorted by its creation time.
 */
export function latestFirst(rooms: readonly RoomInfo[]): RoomInfo[] {
  const at = (room: RoomInfo) => room.latest?.timeUs ?? room.createdUs;
  return [...rooms].sort((a, b) => at(b) - at(a) || a.name.localeCompare(b.name));
}
