/**
 * A message's text in pieces: code, links, mentions, and the rest as it is. Nothing of it ever
 * becomes HTML.
 */

import { splitLinks } from './links.ts';
import { findMentions } from './mentions.ts';

export type Piece = { kind: 'text' | 'code' | 'link'; text: string } | { kind: 'mention'; text: string; name: string };
export type Block = { kind: 'code'; text: string } | { kind: 'paragraph'; pieces: Piece[] };

/** Fences on lines of their own, also indented or in a list. A word names the language. */
const FENCED = /(?<=^[ \t]*(?:(?:[-*+]|\d+[.)])[ \t]+)?)(`{3,})[\w+#.-]*[^\S\n]*\n([^]*?)(?<=\n)([ \t]*)\1[^\S\n]*$/;
/** Fences that share their lines with the code, as other chats have them. */
const LOOSE = /(?<!`)(?<strokes>`{3,})(?!`)([^]+?)(?<!`)\k<strokes>(?!`)/;
const FENCE = new RegExp(`(?=\`{3})(?:${FENCED.source}|${LOOSE.source})`, 'gm');
/** As many strokes end it as began it, so that code can have strokes in it. */
const INLINE = /(?<!`)(`+)(?!`)([^\n]+?)(?<!`)\1(?!`)/;

/** The blocks of code in a text: where each stands, where its code begins, and its indentation. */
function fences(text: string): { start: number; end: number; from: number; code: string; indent: string }[] {
  return Array.from(text.matchAll(FENCE)).flatMap(
    ({ index: start, 0: whole, 2: fenced, 3: indent = '', 4: strokes, 5: loose }) => {
      const from = start + (strokes?.length ?? whole.indexOf('\n') + 1);
      return whole.includes('\n') ? [{ start, end: start + whole.length, from, code: fenced ?? loose ?? '', indent }] : [];
    },
  );
}

/**
 * The text in blocks. `names` are those that may be mentioned. Only `shown` characters are given:
 * code that goes on behind them is code all the same.
 */
export function blocks(text: string, names: ReadonlySet<string>, shown = text.length): Block[] {
  const found: Block[] = [];
  const addParagraph = (words: string) => words !== '' && found.push({ kind: 'paragraph', pieces: pieces(words, names) });
  let done = 0;
  for (const { start, end, from, code, indent } of fences(text).filter(({ start }) => start < shown)) {
    // The line breaks beside a block of code are its own.
    addParagraph(text.slice(done, start).replace(/\n?(?<![ \t])[ \t]*$/, ''));
    const lines = code
      .slice(0, Math.max(0, shown - from))
      .replace(/\r?\n$/, '')
      .split('\n');
    found.push({ kind: 'code', text: lines.map((line) => line.slice(line.startsWith(indent) ? indent.length : 0)).join('\n') });
    done = end + (text[end] === '\n' ? 1 : 0);
  }
  addParagraph(text.slice(done, shown));
  return found;
}

/** Whether a short text is nothing but one piece, without taking it apart. */
export function isPlain(text: string): boolean {
  return text !== '' && text.length < 500 && !/[`@＠\n]|https?:/i.test(text);
}

function pieces(text: string, names: ReadonlySet<string>): Piece[] {
  const words = (part: string) =>
    splitLinks(part).flatMap((rest, at): Piece[] => (at % 2 === 1 ? [{ kind: 'link', text: rest }] : mentions(rest, names)));
  // Words, strokes, code, and so on.
  return text
    .split(INLINE)
    .flatMap((part, at): Piece[] => (at % 3 === 0 ? words(part) : at % 3 === 2 ? [{ kind: 'code', text: part }] : []));
}

function mentions(text: string, names: ReadonlySet<string>): Piece[] {
  const found: Piece[] = [];
  let done = 0;
  for (const { start, end, name } of findMentions(text, names)) {
    found.push({ kind: 'text', text: text.slice(done, start) }, { kind: 'mention', text: text.slice(start, end), name });
    done = end;
  }
  found.push({ kind: 'text', text: text.slice(done) });
  return found.filter((piece) => piece.text !== '');
}

/** Whom a text mentions. */
export function mentionsIn(text: string, people: readonly { key: string; name: string }[]): string[] {
  const all = blocks(text, new Set(people.map(({ name }) => name))).flatMap((block) =>
    block.kind === 'code' ? [] : block.pieces,
  );
  const said = new Set(all.flatMap((piece) => (piece.kind === 'mention' ? [piece.name] : [])));
  return people.filter(({ name }) => said.has(name)).map(({ key }) => key);
}
