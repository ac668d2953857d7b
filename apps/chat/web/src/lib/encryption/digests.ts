/**
 * The digests that bind a room key to its roster. This mirrors
 * `apps/chat/core/src/formats/sealed/roster.rs`.
 */

import { bytesOf, concat, toHex, utf8, Writer } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { RosterEntry } from './responses.ts';

/** The value of `previous` in a room's first key rotation. */
export const NO_ID = '00'.repeat(32);
const SIGNED_ROTATION = 23;

export type Header = { device: string; room: string; previous: string; roster: string; commitment: string };

const key = (writer: Writer, hex: string) => writer.fixed(bytesOf(hex), 32);

/** Returns the digest of a roster. `entries` and `links` must be in ascending order. */
export function rosterDigest(entries: readonly RosterEntry[], links: readonly string[]): string {
  const entry = (to: Writer, { person, name, firstKey, list, keys }: RosterEntry) =>
    key(to, person).string(name).u64(BigInt(firstKey)).u32(list).list(keys, key);
  return toHex(digest(new Writer().list(entries, entry).list(links, key).bytes()));
}

export function rotationId({ device, room, previous, roster, commitment }: Header): string {
  const head = key(new Writer(), device).string(room).bytes();
  return toHex(digest(utf8('outvote rotation'), head, bytesOf(previous + roster + commitment)));
}

/** Returns the bytes that a device signs when it creates a room key. */
export function rotationBytes(id: string, commitment: string): Uint8Array {
  return concat(bytesOf(id), Uint8Array.of(SIGNED_ROTATION), bytesOf(commitment));
}

/** Returns the `previous` value that a guest uses when joining through an invitation link. */
export function guestMark(id: string, person: string, list: number): string {
  return toHex(digest(utf8('outvote guest'), bytesOf(id + person), new Writer().u32(list).bytes()));
}

export function directRoom(one: string, other: string): string {
  return `@${toHex(digest(utf8('outvote direct'), bytesOf([one, other].sort().join(''))))}`;
}

/** K12: returns the room's safety number, which its members can compare. */
export function safetyNumber(id: string): string {
  const group = (at: number) => String(Number.parseInt(id.slice(10 * at, 10 * at + 10), 16) % 100_000).padStart(5, '0');
  return [0, 1, 2, 3].map(group).join(' ');
}
