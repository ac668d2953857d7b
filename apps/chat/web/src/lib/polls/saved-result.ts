/** G79: builds the file that proves a closed poll's result without a network. */

import { areEqual, bytesOf, concat, formatJson, type Json, toHex, utf8, Writer } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { Entry } from '../chat/entries.ts';
import { NUMBERS } from '../chat/operations.ts';

export function encodeEntry({ index, sequence, position, author, key, timeUs, notify, content, isHidden }: Entry): Uint8Array {
  const writer = new Writer().u64(BigInt(index)).u64(BigInt(sequence)).u32(position);
  writer.string(author).fixed(bytesOf(key), 32).u64(BigInt(timeUs));
  writer.list(notify, (list, one) => list.fixed(bytesOf(one), 32));
  return writer.blob(bytesOf(content)).bool(isHidden).bytes();
}

/** Returns the digest of a poll followed by its votes, as the replicas store them. */
export function pollDigest(entries: readonly Entry[]): Uint8Array {
  return entries.reduce((earlier, entry) => digest(earlier, encodeEntry(entry)), utf8('outvote poll'));
}

/**
 * Returns the text of the file. `result` is the result in the verified receipt of `CertifyPoll`.
 * Throws unless it certifies exactly these entries.
 */
export function savedResult(room: string, entries: readonly Entry[], receipt: Json, result: Uint8Array): string {
  if (!areEqual(result, concat(Uint8Array.of(NUMBERS['certify-poll']), pollDigest(entries)))) {
    throw new Error('the machines certified other votes than those shown here. Reload the page and try again');
  }
  return `${formatJson({ format: 'outvote-poll/1', room, entries: entries.map((entry) => toHex(encodeEntry(entry))), receipt })}\n`;
}
