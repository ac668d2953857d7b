/**
 * Names as they are shown: two that differ never look alike because of characters that nobody sees.
 */

/**
 * What shows nothing or turns the text around, and every kind of blank. The terminal's
 * `escape_name` has the same list.
 */
export const UNSEEN = /[\p{Cc}\p{Default_Ignorable_Code_Point}\p{White_Space}\u2800\ufff9-\ufffb]/gu;

/**
 * Emoji, also those of several characters, of which some are not seen by themselves; `null` in
 * browsers that do not know which these are.
 */
const PICTURES = ((): RegExp | null => {
  try {
    return new RegExp('\\p{RGI_Emoji}', 'gv');
  } catch {
    return null;
  }
})();

/**
 * Two letters that would be written as one stroke, in Persian and other languages in Arabic
 * letters. The rules are in `joiners.rs`.
 */
const BEFORE_A_GAP =
  /[\u0620\u0626\u0628\u062a-\u062e\u0633-\u0647\u0649\u064a\u066e\u066f\u0678-\u0687\u069a-\u06bf\u06c1\u06c2\u06cc\u06ce\u06d0\u06d1\u06fa-\u06fc\u06ff][\u064b-\u065f\u0670]*$/u;
const BEHIND_A_GAP =
  /^[\u064b-\u065f\u0670]*[\u0620\u0622-\u063f\u0641-\u064a\u0640\u066e\u066f\u0671-\u0673\u0675-\u06d3\u06d5\u06ee\u06ef\u06fa-\u06fc\u06ff]/u;

/** Whether a joiner changes how the letters beside it look. */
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

function writtenOut(character: string): string {
  return `\\u{${character.codePointAt(0)?.toString(16)}}`;
}

/**
 * The name with each character written out that would melt into the one before it, or is another
 * one's double.
 */
function takenApart(name: string): string {
  if (name.normalize('NFC') === name) {
    return name;
  }
  let whole = '';
  return Array.from(name, (character) => {
    const longer = whole + character;
    // No name is longer.
    if (longer.length > 64 || longer.normalize('NFC') !== longer) {
      return writtenOut(character);
    }
    whole = /\p{M}/u.test(character) ? longer : character;
    return character;
  }).join('');
}

/**
 * The name, or a sentence with names in it, with everything unseen written out as `\u{..}`. Single
 * blanks between words stay, and joiners that change how their neighbours look.
 */
export function escapeName(given: string): string {
  const name = takenApart(given);
  const pictures =
    PICTURES !== null && (name.includes('\u200d') || name.includes('\ufe0f')) ? Array.from(name.matchAll(PICTURES)) : [];
  return name.replace(UNSEEN, (character, at: number) => {
    const isBetween = at > 0 && at < name.length - 1 && name[at - 1] !== ' ';
    const isInPicture = pictures.some(({ index, 0: picture }) => at >= index && at < index + picture.length);
    return (character === ' ' && isBetween) || isInPicture || isJoinerNeeded(name, at) ? character : writtenOut(character);
  });
}

/** A name as it was meant: blanks around it are none, and several are one. */
export function typedName(text: string): string {
  return text.trim().replace(/\s+/gu, ' ');
}
