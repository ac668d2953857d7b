/** A sealed room's title, which is a line like any other; the mirror of `TitleLine`. */

import { Reader, Writer } from '../borsh.ts';
import { areEqual } from '../bytes.ts';
import { FIRST_NOTE, TITLE } from '../chat/content.ts';
import type { Look } from '../chat/rooms.ts';

/** `number` rises with each renaming. The greatest counts, and of equal ones the last. */
export type Title = Look & { number: number };

export const MOST_TITLE_NUMBER = 2 ** 32 - 1;
export const MOST_TITLE_BYTES = 64;
const MOST_SIGN_BYTES = 32;

/** A line that renames has one more byte than one that says the title again. */
export function encodeTitle({ number, title, sign, hue }: Title, isRenaming = false): Uint8Array {
  const writer = new Writer().u8(TITLE).u32(number).string(title).string(sign);
  writer.option(hue, (to, value) => to.u16(value));
  return (isRenaming ? writer.u8(1) : writer).bytes();
}

/** What is shown of a title's line: of one that renames, the note that an open room would have. */
export function shownOf(content: Uint8Array, title: Title): Uint8Array {
  return areEqual(content, encodeTitle(title, true))
    ? new Writer()
        .u8(FIRST_NOTE + 2)
        .string(title.title)
        .bytes()
    : content;
}

/** `null` for another content, and for what replicas would not take for an open room. */
export function readTitle(content: Uint8Array): Title | null {
  if (content[0] !== TITLE) {
    return null;
  }
  try {
    const reader = new Reader(content.subarray(1));
    const [number, title, sign] = [reader.u32(), reader.string(MOST_TITLE_BYTES), reader.string(MOST_SIGN_BYTES)];
    const hue = reader.option(() => reader.u16());
    return /\p{Cc}/u.test(title) || (hue ?? 0) >= 360 ? null : { number, title, sign, hue };
  } catch {
    return null;
  }
}
