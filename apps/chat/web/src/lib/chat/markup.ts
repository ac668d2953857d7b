/** Parses a message into code, links, mentions and plain text. No part is ever treated as HTML. */

import { splitLinks } from './links.ts';
import { findMentions } from './mentions.ts';

export type Piece = { kind: 'text' | 'code' | 'link'; text: string } | { kind: 'mention'; text: string; name: string };
export type Block = { kind: 'code'; text: string } | { kind: 'paragraph'; pieces: Piece[] };

/**
 * Matches a code block whose fences are on their own lines, possibly indented or in a list. The
 * opening fence may name a language.
 */
const FENCED = /(?<=^[ \t]*(?:(?:[-*+]|\d+[.)])[ \t]+)?)(`{3,})[\w+#.-]*[^\S\n]*\n([^]*?)(?<=\n)([ \t]*)\1[^\S\n]*$/;
/** Matches a code block whose fences share a line with the code, as other chat apps allow. */
const LOOSE = /(?<!`)(?<strokes>`{3,})(?!`)([^]+?)(?<!`)\k<strokes>(?!`)/;
const FENCE = new RegExp(`(?=\`{3})(?:${FENCED.source}|${LOOSE.source})`, 'gm');
/**
 * Matches inline code. It ends with as many backticks as it began with, so it can contain
 * backticks.
 */
const INLINE = /(?<!`)(`+)(?!`)([^\n]+?)(?<!`)\1(?!`)/;

/** Finds the code blocks in a text, and returns each block's range, code offset and indentation. */
function fences(text: string): { start: number; end: number; from: number; code: string; indent: string }[] {
  return Array.from(text.matchAll(FENCE)).flatMap(
    ({ index: start, 0: whole, 2: fenced, 3: indent = '', 4: strokes, 5: loose }) => {
      const from = start + (strokes?.length ?? whole.indexOf('\n') + 1);
      return whole.includes('\n') ? [{ start, end: start + whole.length, from, code: fenced ?? loose ?? '', indent }] : [];
    },
  );
}

/**
 * Splits text into paragraphs and code blocks. `names` are the users who can be mentioned. Only the
 * first `shown` characters are returned, but a code block that is cut off there is still treated as
 * code.
 */
export function blocks(text: string, names: ReadonlySet<string>, shown = text.length): Block[] {
  const found: Block[] = [];
  const addParagraph = (label: string) => label !== '' && found.push({ kind: 'paragraph', pieces: pieces(label, names) });
  let done = 0;
  for (const { start, end, from, code, indent } of fences(text).filter(({ start }) => start < shown)) {
    // The line breaks around a code block belong to that block, not to the paragraph.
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

/** Returns true if the text is short and certainly has no markup, so parsing can be skipped. */
export function isPlain(text: string): boolean {
  return text !== '' && text.length < 500 && !/[`@＠\n]|https?:|www\./i.test(text);
}

function pieces(text: string, names: ReadonlySet<string>): Piece[] {
  const label = (part: string) =>
    splitLinks(part).flatMap((rest, at): Piece[] => (at % 2 === 1 ? [{ kind: 'link', text: rest }] : mentions(rest, names)));
  // The split yields repeating triples of plain text, backticks and code.
  return text
    .split(INLINE)
    .flatMap((part, at): Piece[] => (at % 3 === 0 ? label(part) : at % 3 === 2 ? [{ kind: 'code', text: part }] : []));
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

/** Returns the keys of the users that a text mentions outside of code. */
export function mentionsIn(text: string, people: readonly { key: string; name: string }[]): string[] {
  const all = blocks(text, new Set(people.map(({ name }) => name))).flatMap((block) =>
    block.kind === 'code' ? [] : block.pieces,
  );
  const names = new Set(all.flatMap((piece) => (piece.kind === 'mention' ? [piece.name] : [])));
  return people.filter(({ name }) => names.has(name)).map(({ key }) => key);
}
