/**
 * A message's text in pieces: code, links, mentions, and the rest as it is. Nothing of it ever
 * becomes HTML.
 */

import { looksTagged } from '../alike.ts';
import { splitLinks } from './text.ts';

export type Piece = { kind: 'text' | 'code' | 'link' | 'mention'; text: string };
export type Block = { kind: 'code'; text: string } | { kind: 'paragraph'; pieces: Piece[] };

/**
 * A fence at the beginning of a line, to the next one; the word behind the first names the
 * language.
 */
const FENCE = /^```[^\n`]*\n([^]*?)\n?^```[^\S\n]*$/m;
const INLINE = /`([^`\n]+)`/;

/** The text in blocks. `names` are those that may be mentioned. */
export function blocks(text: string, names: ReadonlySet<string>): Block[] {
  const parts = text.split(FENCE);
  return parts.flatMap((part, at): Block[] => {
    if (at % 2 === 1) {
      return [{ kind: 'code', text: part }];
    }
    // The line breaks beside a block of code are its own.
    const inner = at > 0 && part.startsWith('\n') ? part.slice(1) : part;
    const rest = at < parts.length - 1 && inner.endsWith('\n') ? inner.slice(0, -1) : inner;
    return rest === '' ? [] : [{ kind: 'paragraph', pieces: pieces(rest, names) }];
  });
}

/** Whether a short text is nothing but one piece, without taking it apart. */
export function isPlain(text: string): boolean {
  return text !== '' && text.length < 500 && !/[`@\n]|https?:/i.test(text);
}

function pieces(text: string, names: ReadonlySet<string>): Piece[] {
  return text
    .split(INLINE)
    .flatMap((part, at): Piece[] =>
      at % 2 === 1
        ? [{ kind: 'code', text: part }]
        : splitLinks(part).flatMap((rest, place): Piece[] =>
            place % 2 === 1 ? [{ kind: 'link', text: rest }] : mentions(rest, names),
          ),
    );
}

/** The longest name that stands behind an `@`. */
function mentions(text: string, names: ReadonlySet<string>): Piece[] {
  const found: Piece[] = [];
  let start = 0;
  for (let at = text.indexOf('@'); at >= 0; at = text.indexOf('@', at + 1)) {
    const isWord = at > 0 && /[\p{L}\p{N}]/u.test(text[at - 1] ?? '');
    const name = isWord ? undefined : mentioned(text.slice(at + 1), names);
    if (name !== undefined) {
      found.push({ kind: 'text', text: text.slice(start, at) }, { kind: 'mention', text: `@${name}` });
      start = at + 1 + name.length;
    }
  }
  found.push({ kind: 'text', text: text.slice(start) });
  return found.filter((piece) => piece.text !== '');
}

/** "Ben · 7f3a" is Ben, whoever is registered so. */
function mentioned(rest: string, names: ReadonlySet<string>): string | undefined {
  const fits = [...names].filter(
    (name) => rest.startsWith(name) && !/^[\p{L}\p{N}]/u.test(rest.slice(name.length)) && !looksTagged(name),
  );
  return fits.sort((a, b) => b.length - a.length)[0];
}

/** Whom a text mentions. */
export function mentionsIn(text: string, people: readonly { key: string; name: string }[]): string[] {
  const names = new Set(people.map(({ name }) => name));
  const said = new Set(
    blocks(text, names).flatMap((block) =>
      block.kind === 'code' ? [] : block.pieces.filter(({ kind }) => kind === 'mention').map((piece) => piece.text),
    ),
  );
  return people.filter(({ name }) => said.has(`@${name}`)).map(({ key }) => key);
}
