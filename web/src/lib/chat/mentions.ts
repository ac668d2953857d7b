/** Whom a text names behind an `@`. */

import { looksTagged } from '../alike.ts';
import { UNSPACED } from './links.ts';

/** Keyboards for Chinese and Japanese write the wide one. */
export const AT = /[@＠]/;

/** Where a name stands in a text, with its `@`. */
export type Mention = { start: number; end: number; name: string };

/** Whether a word goes on with this sign. */
const isInWord = (sign = '') => /[\p{L}\p{M}\p{N}]/u.test(sign) && !UNSPACED.test(sign);

/** Names by their length, then by their lower case: a text may hold thousands of `@`. */
type Index = Map<number, Map<string, string[]>>;
const indexes = new WeakMap<ReadonlySet<string>, Index>();

function indexOf(names: ReadonlySet<string>): Index {
  const known = indexes.get(names);
  if (known !== undefined) {
    return known;
  }
  const index: Index = new Map();
  for (const name of [...names].filter((name) => name !== '' && !looksTagged(name))) {
    const [spellings, lower] = [index.get(name.length) ?? new Map<string, string[]>(), name.toLowerCase()];
    index.set(name.length, spellings.set(lower, [...(spellings.get(lower) ?? []), name]));
  }
  indexes.set(names, index);
  return index;
}

/**
 * The longest name with which `rest` begins. Capitals matter only where they tell two names apart.
 * "Ben · 7f3a" is Ben, whoever is registered so.
 */
function nameAt(rest: string, names: ReadonlySet<string>): string | undefined {
  const fits = [...indexOf(names)]
    .flatMap(([length, spellings]) => spellings.get(rest.slice(0, length).toLowerCase()) ?? [])
    .filter((name) => {
      const [next] = rest.slice(name.length, name.length + 2);
      return !isInWord(next) || UNSPACED.test(name.slice(-1));
    });
  const most = Math.max(...fits.map(({ length }) => length));
  const longest = fits.filter(({ length }) => length === most);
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

/** The beginning of a name that is being typed at the end of this text. */
export function begunName(text: string): string | undefined {
  const begun = /[@＠]([^\s@＠]{0,30})$/u.exec(text);
  return begun === null || isInWord(text[begun.index - 1]) || text[begun.index - 1] === '/' ? undefined : begun[1];
}
