/** What binds a room key to its roster; the mirror of `apps/chat/src/sealed/roster.rs`. */

import { Writer } from '../borsh.ts';
import { bytesOf, concat, toHex, utf8 } from '../bytes.ts';
import { digest } from '../verify/digest.ts';
import type { Seat } from './answers.ts';

/** The `previous` of a room's first rotation. */
export const NO_ID = '00'.repeat(32);
const SIGNED_ROTATION = 23;

export type Header = { device: string; room: string; previous: string; roster: string; commitment: string };

const key = (writer: Writer, hex: string) => writer.fixed(bytesOf(hex), 32);

/** Seats and links ascend. */
export function rosterDigest(seats: readonly Seat[], links: readonly string[]): string {
  const seat = (to: Writer, { person, name, firstKey, list, keys }: Seat) =>
    key(to, person).string(name).u64(BigInt(firstKey)).u32(list).list(keys, key);
  return toHex(digest(new Writer().list(seats, seat).list(links, key).bytes()));
}

export function rotationId({ device, room, previous, roster, commitment }: Header): string {
  const head = key(new Writer(), device).string(room).bytes();
  return toHex(digest(utf8('outvote rotation'), head, bytesOf(previous + roster + commitment)));
}

/** What the device signs that made a room key. */
export function rotationBytes(id: string, commitment: string): Uint8Array {
  return concat(bytesOf(id), Uint8Array.of(SIGNED_ROTATION), bytesOf(commitment));
}

/** The `previous` of somebody who comes by a link. */
export function guestMark(id: string, person: string, list: number): string {
  return toHex(digest(utf8('outvote guest'), bytesOf(id + person), new Writer().u32(list).bytes()));
}

export function directRoom(one: string, other: string): string {
  return `@${toHex(digest(utf8('outvote direct'), bytesOf([one, other].sort().join(''))))}`;
}

/** K12: what the members of a room compare. */
export function roomDigits(id: string): string {
  const group = (at: number) => String(Number.parseInt(id.slice(10 * at, 10 * at + 10), 16) % 100_000).padStart(5, '0');
  return [0, 1, 2, 3].map(group).join(' ');
}
