/**
 * Finds a code in pasted text; the mirror of `devices/pasted.rs`. Editors, mail programs and
 * messengers add characters that cannot be part of a code, so the text is reduced to its words.
 */

import { BASE32_ALPHABET } from '../chat/invitation.ts';

/** The most text that is searched for a code. */
const MAX_CHARACTERS = 65_536;

function unescaped(text: string): string {
  return text.replace(/(?:%[0-9a-f]{2})+/gi, (escapes) =>
    new TextDecoder().decode(Uint8Array.from(escapes.slice(1).split('%'), (digits) => parseInt(digits, 16))),
  );
}

/** Returns the text in lower case, with full-width characters and percent escapes replaced. */
export function normalized(text: string): string {
  // A link that passed through a redirector is escaped twice.
  return unescaped(unescaped(text.slice(0, MAX_CHARACTERS)))
    .normalize('NFKC')
    .toLowerCase();
}

/** Splits normalized text into its runs of letters and digits. */
export const wordsOf = (text: string): string[] => text.match(/[\p{Alphabetic}\p{N}]+/gu) ?? [];

/** Returns the `count` letters after a leading `prefix`, if they end where a word ends. */
export function after(prefix: string, words: readonly string[], count: number): string | null {
  const length = prefix.length + count;
  const joined = words.slice(0, length).reduce((text, word) => (text.length < length ? text + word : text), '');
  // Codes contain no `o`, `i` or `l`, so those are read as the digits that they resemble.
  const code = joined.slice(prefix.length).replaceAll('o', '0').replace(/[il]/g, '1');
  return joined.startsWith(prefix) && code.length === count && [...code].every((one) => BASE32_ALPHABET.includes(one))
    ? code
    : null;
}

/** Returns the code if the words consist of exactly `count` of its letters. */
export const whole = (words: readonly string[], count: number): string | null =>
  words.join('').length === count ? after('', words, count) : null;
