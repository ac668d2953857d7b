/**
 * Names that look alike, and what tells them apart. The terminal has the same rules, and
 * `alike-names.json` and `tagged-names.json` in `apps/chat/tests` hold both to them.
 */

import { typedName, UNSEEN } from './escape.ts';

/** Greek and Cyrillic letters, digits and others, by the Latin letter that they look like. */
const TWINS = {
  a: 'ΑαАаɑ',
  b: 'ΒВв',
  c: 'Сс',
  d: 'ԁ',
  e: 'ΕεЕе',
  g: 'ɡ',
  h: 'ΗНнһ',
  j: 'ЈјϳͿ',
  k: 'ΚκКк',
  l: 'Iiı1|ΙιІіӀӏ',
  m: 'ΜМм',
  n: 'Νη',
  o: '0ΟοОо',
  p: 'ΡρРр',
  q: 'ԛ',
  s: 'Ѕѕ',
  t: 'ΤτТт',
  u: 'υ',
  v: 'νѵ',
  w: 'ωԝ',
  x: 'ΧχХх',
  y: 'ΥγУу',
  z: 'Ζ',
};
const LATIN = new Map(
  Object.entries(TWINS).flatMap(([latin, others]) => Array.from(others, (letter) => [letter, latin] as const)),
);
/**
 * Accents on Latin, Greek and Cyrillic letters, which end at U+052F, are easily overlooked. In
 * other scripts marks are vowels, and make other names.
 */
const ACCENTS = /(^|(?!\p{M})[^\u{530}-\u{10ffff}])\p{M}+/gu;
/** What the tag behind a name is like. */
const TAG = / · ([0-9a-f]{4,})$/;
const LEAST_DIGITS = 4;

/** The same for all names that are easily taken for one another. */
export function lookOf(name: string): string {
  const letters = name.normalize('NFKD').replace(UNSEEN, '').replace(ACCENTS, '$1');
  return Array.from(letters, (letter) => LATIN.get(letter) ?? letter.toLowerCase()).join('');
}

/**
 * The name with the beginning of its key, as "Ben · 7f3a", up to where the key differs from those
 * of `others`: somebody can look for a key that begins like another one.
 */
export function tagged(name: string, key: string, others: readonly string[]): string {
  let digits = LEAST_DIGITS;
  while (digits < key.length && others.some((other) => other.startsWith(key.slice(0, digits)))) {
    digits += 1;
  }
  return `${name} · ${key.slice(0, digits)}`;
}

/** Whether a name could pass for a tagged one. */
export function looksTagged(name: string): boolean {
  return TAG.test(name.normalize('NFKC'));
}

/** Whom somebody means who types a name, or copies it as it is shown. */
export function meant(text: string): { name: string; tag: string } {
  const typed = typedName(text).replace(/^@/, '');
  const tag = TAG.exec(typed.normalize('NFKC'))?.[1];
  // The tag and the sign before it are the last two words.
  return tag === undefined ? { name: typed, tag: '' } : { name: typed.split(' ').slice(0, -2).join(' '), tag };
}
