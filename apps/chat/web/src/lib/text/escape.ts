/**
 * Escapes names for display, so that invisible characters cannot make different names look the
 * same.
 */

import { once } from '../browser/once.ts';

/**
 * Matches invisible characters, direction controls and all whitespace. The command-line client's
 * `escape_name` uses the same list.
 */
export const UNSEEN = /[\p{Cc}\p{Default_Ignorable_Code_Point}\p{White_Space}\u2800\ufff9-\ufffb]/gu;

/**
 * Matches emoji, including sequences that contain invisible characters. It is `null` in browsers
 * that do not support `RGI_Emoji`. Building it takes tens of milliseconds, and few names need it.
 */
const emojiPattern = once((): RegExp | null => {
  try {
    return new RegExp('\\p{RGI_Emoji}', 'gv');
  } catch {
    return null;
  }
});

/**
 * This pattern and the next match two Arabic-script letters that would be joined without a
 * non-joiner between them, as in Persian. The rules are in `joiners.rs`.
 */
const BEFORE_A_GAP =
  /[\u0620\u0626\u0628\u062a-\u062e\u0633-\u0647\u0649\u064a\u066e\u066f\u0678-\u0687\u069a-\u06bf\u06c1\u06c2\u06cc\u06ce\u06d0\u06d1\u06fa-\u06fc\u06ff][\u064b-\u065f\u0670]*$/u;
const BEHIND_A_GAP =
  /^[\u064b-\u065f\u0670]*[\u0620\u0622-\u063f\u0641-\u064a\u0640\u066e\u066f\u0671-\u0673\u0675-\u06d3\u06d5\u06ee\u06ef\u06fa-\u06fc\u06ff]/u;

/** Returns true if the zero-width joiner or non-joiner at `at` changes how its neighbours look. */
function isJoinerNeeded(name: string, at: number): boolean {
  const [previous = 0, joiner = 0, next = 0] = [at - 1, at, at + 1].map((index) => name.charCodeAt(index));
  // Indic scripts have a block of 128 characters each.
  const isSameScript = previous >> 7 === next >> 7;
  if (joiner === 0x200c) {
    const formsConjuncts = [0x94d, 0x9cd, 0xacd, 0xb4d, 0xc4d, 0xccd, 0xd4d].includes(previous);
    return (formsConjuncts && isSameScript) || (BEFORE_A_GAP.test(name.slice(0, at)) && BEHIND_A_GAP.test(name.slice(at + 1)));
  }
  const hasJoinedForms = [0x94d, 0x9cd, 0xacd, 0xdca].includes(previous) && isSameScript;
  const isRa = (previous === 0x9b0 && next === 0x9cd) || (previous === 0xcb0 && next === 0xccd);
  return joiner === 0x200d && (hasJoinedForms || isRa || previous === 0xd4d);
}

/**
 * Matches the marks of a stack that is taller than any script needs. They would cover other text.
 */
const STACKED = /(?<=[\p{Mn}\p{Me}]{5})[\p{Mn}\p{Me}]/gu;

function writtenOut(character: string): string {
  return `\\u{${character.codePointAt(0)?.toString(16)}}`;
}

/** Escapes each character that NFC normalization would merge with the previous one or replace. */
function escapeNonNfc(name: string): string {
  if (name.normalize('NFC') === name) {
    return name;
  }
  let whole = '';
  return Array.from(name, (character) => {
    const longer = whole + character;
    // No valid name is longer than 64 characters, so this bounds the work.
    if (longer.length > 64 || longer.normalize('NFC') !== longer) {
      return writtenOut(character);
    }
    whole = /\p{M}/u.test(character) ? longer : character;
    return character;
  }).join('');
}

/**
 * Replaces invisible characters and tall stacks of marks in a name or sentence with `\u{..}`
 * escapes. Single spaces between words are kept, as are joiners that visibly change their
 * neighbours.
 */
export function escapeName(given: string): string {
  const name = escapeNonNfc(given).replace(STACKED, writtenOut);
  const emoji = name.includes('\u200d') || name.includes('\ufe0f') ? emojiPattern() : null;
  const pictures = emoji === null ? [] : Array.from(name.matchAll(emoji));
  return name.replace(UNSEEN, (character, at: number) => {
    const isBetween = at > 0 && at < name.length - 1 && name[at - 1] !== ' ';
    const isInPicture = pictures.some(({ index, 0: picture }) => at >= index && at < index + picture.length);
    return (character === ' ' && isBetween) || isInPicture || isJoinerNeeded(name, at) ? character : writtenOut(character);
  });
}

/** Trims a typed name and collapses each run of whitespace into one space. */
export function typedName(text: string): string {
  return text.trim().replace(/\s+/gu, ' ');
}
