/** Compares what a user types with texts and names, whatever keyboard either came from. */

/**
 * Matches the marks that writers often leave out: accents, Hebrew points, Arabic vowels and
 * elongation, and invisible characters. Other scripts' marks are vowels that distinguish words.
 */
const OPTIONAL =
  /[\u0300-\u036f]|[\u0591-\u05bd]|[\u05bf\u05c1\u05c2\u05c4\u05c5\u05c7]|\u0640|[\u064b-\u065f]|\u0670|\p{Default_Ignorable_Code_Point}/gu;
/**
 * The characters that Unicode does not decompose, keyed by what a plain keyboard types for them.
 */
const VARIANTS = {
  "'": '‘’‚‛ʼʻ′׳',
  '"': '“”„‟«»״',
  '-': '‐‒–—−',
  ae: 'æ',
  d: 'đð',
  i: 'ı',
  l: 'ł',
  o: 'ø',
  oe: 'œ',
  ss: 'ß',
  σ: 'ς',
};
const PLAIN = new Map(Object.entries(VARIANTS).flatMap(([plain, all]) => Array.from(all, (one) => [one, plain] as const)));
const VARIANT = new RegExp(`[${[...PLAIN.keys()].join('')}]`, 'gu');

/**
 * Returns the form in which texts are compared: without case, accents or typographic punctuation.
 */
export function folded(text: string): string {
  if (!/\P{ASCII}/u.test(text)) {
    return text.toLowerCase();
  }
  // Some keyboards offer the acute accent as an apostrophe, and it would decompose into a space.
  const letters = text.replaceAll('´', "'").normalize('NFKD').toLowerCase().replace(OPTIONAL, '');
  return letters.replace(VARIANT, (variant) => PLAIN.get(variant) ?? variant).normalize();
}

/** Returns the first position of `word` that is not inside a Latin word or a number, or -1. */
function wordStart(text: string, word: string): number {
  let at = text.indexOf(word);
  while (at > 0 && /[a-z\d]/.test(text.charAt(at - 1)) && /^[a-z\d]/.test(word)) {
    at = text.indexOf(word, at + 1);
  }
  return at;
}

/**
 * Matches a folded query as a phrase, or else by its words in any order. Returns the part of the
 * query to mark and its position in the folded text, or `null`.
 */
export function matchIn(text: string, query: string): { at: number; part: string } | null {
  const plain = folded(text);
  const at = plain.indexOf(query);
  if (at >= 0) {
    return { at, part: query };
  }
  const words = query.split(/\s+/);
  const [part = ''] = words;
  return words.every((word) => wordStart(plain, word) >= 0) ? { at: wordStart(plain, part), part } : null;
}

/** Returns the range of `text` that matches a folded query. Folding may change a text's length. */
export function findIn(text: string, query: string): { start: number; end: number } | null {
  const { at = -1, part = '' } = (query !== '' && matchIn(text, query)) || {};
  let start = 0;
  let length = 0;
  for (const { index, 0: letter } of at < 0 ? [] : text.matchAll(/.\p{M}*/gsu)) {
    start = length <= at ? index : start;
    length += folded(letter).length;
    if (length >= at + part.length) {
      return { start, end: index + letter.length };
    }
  }
  return null;
}

/** Returns true if a word of the name starts with `typed`. */
export const hasWordStartingWith = (name: string, typed: string) =>
  name !== '' && ` ${folded(name)}`.includes(` ${folded(typed)}`);

/** Returns the people whose names start with `typed`. A name that was typed in full comes first. */
export function startingWith<T extends { name: string }>(people: readonly T[], typed: string): T[] {
  const start = folded(typed);
  const rank = ({ name }: T) =>
    name === typed ? 0 : name.toLowerCase() === typed.toLowerCase() ? 1 : folded(name) === start ? 2 : 3;
  return people.filter(({ name }) => folded(name).startsWith(start)).sort((a, b) => rank(a) - rank(b));
}
