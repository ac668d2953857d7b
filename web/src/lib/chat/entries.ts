/** What stands in a room, entry by entry, and what a receipt says of an entry. */

import { Reader } from '../borsh.ts';
import { toHex } from '../bytes.ts';
import type { VerifiedReceipt } from '../verify/receipt.ts';
import { decodeWritten } from './operations.ts';

export type Entry = {
  room: string;
  index: number;
  sequence: number;
  position: number;
  /** The author's name. */
  author: string;
  key: string;
  timeUs: number;
  /** Keys of those whom it mentions. */
  notify: readonly string[];
  /** In hexadecimal; of one that was hidden at most its kind. */
  content: string;
  isHidden: boolean;
  /** Of a sealed line whose opened content this is: what opens that one line. */
  secret?: string;
  /** The sealed content, while this device has no key for it. */
  locked?: string;
};

const MOST_ROOM_BYTES = 1024;

/** The number of `Posted` among the chat's answers. */
const POSTED = 6;

export type Posted = { room: string; index: number; sequence: bigint; position: number; timeUs: bigint };

/**
 * Where something written landed, from the answer that the receipt proves; `null` if the answer is
 * no such thing.
 */
export function readPosted(answer: Uint8Array): Posted | null {
  try {
    const reader = new Reader(answer);
    if (reader.u8() !== POSTED) {
      return null;
    }
    const room = reader.string(MOST_ROOM_BYTES);
    const [index, sequence] = [Number(reader.u64()), reader.u64()];
    const [position, timeUs] = [reader.u32(), reader.u64()];
    reader.end();
    return { room, index, sequence, position, timeUs };
  } catch {
    return null;
  }
}

/** The name that was taken, in the form in which replicas keep it. */
export function readRegistered(answer: Uint8Array): string | null {
  try {
    const reader = new Reader(answer);
    return reader.u8() === 0 ? reader.string(MOST_ROOM_BYTES) : null;
  } catch {
    return null;
  }
}

/**
 * The entry that a proof is about, whatever replicas say; `null` if it is about none. A proof names
 * the device that wrote, and not its person.
 */
export function provenEntry(verdict: VerifiedReceipt, author = '', person = toHex(verdict.author)): Entry | null {
  const written = decodeWritten(verdict.payload);
  const posted = verdict.kind === 'applied' && 'done' in verdict.answer ? readPosted(verdict.answer.done) : null;
  return written === null || posted === null
    ? null
    : {
        // The answer to a concealed operation names no room.
        room: posted.room || written.room,
        index: posted.index,
        // The chat's own numbers: where it went on under a new committee, that one's begin anew.
        sequence: Number(posted.sequence),
        position: posted.position,
        author,
        key: person,
        timeUs: Number(posted.timeUs),
        notify: written.notify,
        content: toHex(written.content),
        isHidden: false,
      };
}

/** Whether a receipt, sound in itself, is the one of this entry. */
export function isReceiptOf(entry: Entry, verdict: VerifiedReceipt): boolean {
  const proven = provenEntry(verdict);
  // Its author may have spelled the room's name otherwise. No two entries share a place.
  const isAtItsPlace = proven?.sequence === entry.sequence && proven.position === entry.position;
  const isUnnamed = 'done' in verdict.answer && readPosted(verdict.answer.done)?.room === '';
  return proven?.index === entry.index && (isUnnamed ? isAtItsPlace : proven.room === entry.room);
}
