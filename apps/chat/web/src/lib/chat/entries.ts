/** The entries of a room's log, and their relation to receipts. */

import { Reader, toHex } from 'outvote-client/encoding';
import type { VerifiedReceipt } from 'outvote-client/verify';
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
  /** The keys of the users that the entry mentions. */
  notify: readonly string[];
  /** The content in hexadecimal. A deleted entry keeps at most its kind byte. */
  content: string;
  isHidden: boolean;
  /** For a decrypted entry, the secret that decrypts this entry and no other. */
  secret?: string;
  /** For a decrypted entry, the salt that its author chose. */
  salt?: string;
  /** G81: set for a decrypted vote whose signing device is not known to be its author's. */
  isUnverified?: true;
  /** The encrypted content, set while this device lacks the key to decrypt it. */
  locked?: string;
};

/**
 * K10: returns what a decrypted entry shares with its copies in a room. The author is part of it,
 * because salts are public, and a member could otherwise hide a message by reusing its salt.
 */
export const replayKey = ({ key, salt }: Entry) => (salt === undefined ? undefined : key + salt);

const MAX_ROOM_BYTES = 1024;

/** The variant number of `Posted` in the chat's responses. */
const POSTED = 6;

export type Posted = { room: string; index: number; sequence: bigint; position: number; timeUs: bigint };

/**
 * Decodes a posted entry's position from the result in its receipt. Returns `null` if the result is
 * not a `Posted`.
 */
export function readPosted(answer: Uint8Array): Posted | null {
  try {
    const reader = new Reader(answer);
    if (reader.u8() !== POSTED) {
      return null;
    }
    const room = reader.string(MAX_ROOM_BYTES);
    const index = Number(reader.u64());
    const sequence = reader.u64();
    const position = reader.u32();
    const timeUs = reader.u64();
    reader.end();
    return { room, index, sequence, position, timeUs };
  } catch {
    return null;
  }
}

/** Decodes the registered name, in the form that the replicas store. */
export function readRegistered(answer: Uint8Array): string | null {
  try {
    const reader = new Reader(answer);
    return reader.u8() === 0 ? reader.string(MAX_ROOM_BYTES) : null;
  } catch {
    return null;
  }
}

/**
 * Reconstructs an entry from its verified receipt alone. Returns `null` if the receipt is not for
 * an entry. A receipt identifies the signing device, not the device's owner.
 */
export function provenEntry(verdict: VerifiedReceipt, author = '', person = toHex(verdict.author)): Entry | null {
  const written = decodeWritten(verdict.payload);
  const posted = verdict.kind === 'applied' && 'done' in verdict.answer ? readPosted(verdict.answer.done) : null;
  return written === null || posted === null
    ? null
    : {
        // The result of a concealed operation does not include the room name.
        room: posted.room || written.room,
        index: posted.index,
        // Use the chat's block number, because a successor cluster restarts its own block numbers.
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

/** Returns true if an already verified receipt belongs to this entry. */
export function isReceiptOf(entry: Entry, verdict: VerifiedReceipt): boolean {
  const proven = provenEntry(verdict);
  // The author may have spelled the room name differently, but the log position is unique.
  const isAtItsPlace = proven?.sequence === entry.sequence && proven.position === entry.position;
  const isUnnamed = 'done' in verdict.answer && readPosted(verdict.answer.done)?.room === '';
  return proven?.index === entry.index && (isUnnamed ? isAtItsPlace : proven.room === entry.room);
}
