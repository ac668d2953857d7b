/**
 * What replicas heard of each other: lines as a demonstration streams them (`/api/v1/heard`) and as
 * `outvote sim --trace` writes them.
 */

/** `ANSWER`: a replica tells a client what came of a block. `WROTE`: a client's request arrives. */
export type Word = 'PROPOSE' | 'PREPARE' | 'COMMIT' | 'SUSPECT' | 'EVIDENCE' | 'ENTERED' | 'ANSWER' | 'WROTE' | 'OTHER';

export type Heard = {
  atUs: number;
  /** Who sent it, and who received it; the same for what a replica notes itself. */
  from: number;
  to: number;
  word: Word;
  view: number;
  /** The block's place; -1 for what is about none. */
  place: number;
  /** Eight digits of the block's name, or of the answer's. */
  id: string;
  /** Whether the block carries lines of people. */
  hasLines: boolean;
  /** As it was written. */
  line: string;
};

const LINE = /^\d+ (\d{1,16}) (\d{1,3}|client) (\d{1,3}) ([A-Z]+|note Entered|note Suspected)\b(.*)$/;
const WORDS: Readonly<Record<string, [Word, RegExp]>> = {
  PROPOSE: ['PROPOSE', /^ v(?<view>\d+) s(?<place>\d+) (?<id>\w{8}) batches \d+\/(?<batches>\d+)/],
  PREPARE: ['PREPARE', /^ v(?<view>\d+) s(?<place>\d+) (?<id>\w{8}) by (?<by>\d+)/],
  COMMIT: ['COMMIT', /^ v(?<view>\d+) s(?<place>\d+) (?<id>\w{8}) by (?<by>\d+)/],
  SUSPECT: ['SUSPECT', /^ v(?<view>\d+) by (?<by>\d+)/],
  'note Suspected': ['SUSPECT', /View\((?<view>\d+)/],
  'note Entered': ['ENTERED', /View\((?<view>\d+)/],
  ANSWER: ['ANSWER', /^ s(?<place>\d+) (?<id>\w{8})/],
  EVIDENCE: ['EVIDENCE', /(?<id>\w{8})/],
};

/** A line; `null` if it is none of a trace. */
export function readLine(line: string): Heard | null {
  const [, at, from, to, name, rest = ''] = LINE.exec(line) ?? [];
  if (name === undefined) {
    return null;
  }
  const [word, pattern] = WORDS[name] ?? [];
  const said = pattern?.exec(rest)?.groups;
  const { view = 0, place = -1, id = '', batches = 0, by = from } = said ?? {};
  const isClient = from === 'client';
  return {
    atUs: Number(at),
    from: isClient ? -1 : Number(from),
    to: Number(to),
    // Lines are written before signatures are checked: a vote in another's name may be forged.
    word: isClient ? 'WROTE' : word !== undefined && said !== undefined && by === from ? word : 'OTHER',
    view: Number(view),
    place: Number(place),
    id,
    hasLines: Number(batches) > 0,
    line,
  };
}

export const inOrder = (heard: readonly Heard[]) => heard.toSorted((a, b) => a.atUs - b.atUs);

/** A whole trace, in the order in which things were heard. */
export function readTrace(text: string): Heard[] {
  return inOrder(text.split('\n').flatMap((line) => readLine(line.trim()) ?? []));
}
