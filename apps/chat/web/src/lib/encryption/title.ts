/** An encrypted room's title, which is sent as an encrypted message. This mirrors `TitleEntry`. */

import { areEqual, Reader, Writer } from 'outvote-client/encoding';
import { FIRST_NOTE, TITLE } from '../chat/content.ts';
import type { Appearance } from '../chat/rooms.ts';

/**
 * `number` increases with each rename. The title with the highest number wins, and the later one
 * wins a tie.
 */
export type Title = Appearance & { number: number };

export const MAX_TITLE_NUMBER = 2 ** 32 - 1;
export const MAX_TITLE_BYTES = 64;
const MAX_SIGN_BYTES = 32;

/**
 * Encodes a title. A rename has one extra byte, which distinguishes it from a repetition of the
 * current title.
 */
export function encodeTitle({ number, title, sign, hue }: Title, isRenaming = false): Uint8Array {
  const writer = new Writer().u8(TITLE).u32(number).string(title).string(sign);
  writer.option(hue, (to, value) => to.u16(value));
  return (isRenaming ? writer.u8(1) : writer).bytes();
}

/**
 * Returns the content to display for a title message. A rename becomes the same system note as in
 * an unencrypted room.
 */
export function shownOf(content: Uint8Array, title: Title): Uint8Array {
  return areEqual(content, encodeTitle(title, true))
    ? new Writer()
        .u8(FIRST_NOTE + 2)
        .string(title.title)
        .bytes()
    : content;
}

/**
 * Decodes a title. Returns `null` for other content, or for a title that replicas would reject in
 * an unencrypted room.
 */
export function readTitle(content: Uint8Array): Title | null {
  if (content[0] !== TITLE) {
    return null;
  }
  try {
    const reader = new Reader(content.subarray(1));
    const number = reader.u32();
    const title = reader.string(MAX_TITLE_BYTES);
    const sign = reader.string(MAX_SIGN_BYTES);
    const hue = reader.option(() => reader.u16());
    return /\p{Cc}/u.test(title) || (hue ?? 0) >= 360 ? null : { number, title, sign, hue };
  } catch {
    return null;
  }
}
