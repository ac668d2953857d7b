/** Finds `@name` mentions in a text. */

import { hasTagSuffix } from '../text/lookalike-names.ts';
import { UNSPACED } from './links.ts';

/**
 * Matches an at sign, including the full-width form that Chinese and Japanese keyboards produce.
 */
export const AT = /[@＠]/;

/** The range of a mention in a text, including its `@`. */
export type Mention = { start: number; end: number; name: string };

/** Returns true if this character continues a word. */
const isInWord = (sign = '') => /[\p{L}\p{M}\p{N}]/u.test(sign) && !UNSPACED.test(sign);

/**
 * Names indexed by length and then by lower-case form. Lookups must be fast, because a text may
 * contain thousands of `@` signs.
 */
type Index = Map<number, Map<string, string[]>>;
const indexes = new WeakMap<ReadonlySet<string>, Index>();

function indexOf(names: ReadonlySet<string>): Index {
  const known = indexes.get(names);
  if (known !== undefined) {
    return known;
  }
  const index: Index = new Map();
  for (const name of [...names].filter((name) => name !== '' && !hasTagSuffix(name))) {
    const spellings = index.get(name.length) ?? new Map<string, string[]>();
    const lower = name.toLowerCase();
    index.set(name.length, spellings.set(lower, [...(spellings.get(lower) ?? []), name]));
  }
  indexes.set(names, index);
  return index;
}

/**
 * Returns the longest name at the start of `rest`. Case matters only if two names differ by case
 * alone. "Ben · 7f3a" always mentions Ben, even if another user registered that whole string.
 */
function nameAt(rest: string, names: ReadonlySet<string>): string | undefined {
  const fits = [...indexOf(names)]
    .flatMap(([length, spellings]) => spellings.get(rest.slice(0, length).toLowerCase()) ?? [])
    .filter((name) => {
      const [next] = rest.slice(name.length, name.length + 2);
      return !isInWord(next) || UNSPACED.test(name.slice(-1));
    });
  const max = Math.max(...fits.map(({ length }) => length));
  const longest = fits.filter(({ length }) => length === max);
  return longest.length === 1 ? longest[0] : longest.find((name) => rest.startsWith(name));
}

export function findMentions(text: string, names: ReadonlySet<string>): Mention[] {
  const found: Mention[] = [];
  for (const { index: start } of text.matchAll(new RegExp(AT, 'g'))) {
    const isFree = start >= (found.at(-1)?.end ?? 0) && !isInWord(text[start - 1]);
    const name = isFree ? nameAt(text.slice(start + 1), names) : undefined;
    if (name !== undefined) {
      found.push({ start, end: start + 1 + name.length, name });
    }
  }
  return found;
}

/** Returns the partial name after an `@` at the end of the text, for autocompletion. */
export function partialMention(text: string): string | undefined {
  const typed = /[@＠]([^\s@＠]{0,30})$/u.exec(text);
  return typed === null || isInWord(text[typed.index - 1]) || text[typed.index - 1] === '/' ? undefined : typed[1];
}
