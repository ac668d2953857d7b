/**
 * What replicas heard of each other: lines as a demonstration streams them (`/api/v1/heard`) and as
 * `outvote sim --trace` writes them.
 */

export type Word = 'PROPOSE' | 'PREPARE' | 'COMMIT' | 'SUSPECT' | 'EVIDENCE' | 'ENTERED' | 'OTHER';

export type Heard = {
  atUs: number;
  /** Who sent it, and who received it; the same for what a replica notes itself. */
  from: number;
  to: number;
  word: Word;
  /** Who signed it. */
  by: number;
  view: number;
  /** The block's place; -1 for what is about none. */
  place: number;
  /** Eight digits of the block's name. */
  id: string;
  /** Whether the block carries lines of people. */
  hasLines: boolean;
  /** As it was written. */
  line: string;
};

const LINE = /^\d+ (\d+) (\d+) (\d+) ([A-Z]+|note Entered|note Suspected)(?: (.*))?$/;
const BLOCK = /^v(\d+) s(\d+) ([0-9a-f]{8}) (?:by (\d+)|batches \d+\/(\d+))/;
const VIEW = /^v(\d+) by (\d+)$/;
const SUSPECTED = /^\{ view: View\((\d+)\)/;
const ENTERED = /^\{ view: View\((\d+)\), leader: ReplicaId\((\d+)\)/;

/** A line; `null` for what the Stage does not show, such as what clients send. */
export function readLine(line: string): Heard | null {
  const [, at, from, to, word, rest = ''] = LINE.exec(line) ?? [];
  if (word === undefined) {
    return null;
  }
  const heard: Heard = {
    atUs: Number(at),
    from: Number(from),
    to: Number(to),
    word: 'OTHER',
    by: Number(from),
    view: 0,
    place: -1,
    id: '',
    hasLines: false,
    line,
  };
  if (word === 'PROPOSE' || word === 'PREPARE' || word === 'COMMIT') {
    const [, view, place, id = '', by, batches] = BLOCK.exec(rest) ?? [];
    return {
      ...heard,
      word,
      view: Number(view),
      place: Number(place),
      id,
      by: Number(by ?? from),
      hasLines: Number(batches ?? 0) > 0,
    };
  }
  if (word === 'SUSPECT') {
    const [, view, by] = VIEW.exec(rest) ?? [];
    return { ...heard, word, view: Number(view), by: Number(by) };
  }
  if (word === 'note Suspected') {
    return { ...heard, word: 'SUSPECT', view: Number(SUSPECTED.exec(rest)?.[1]) };
  }
  if (word === 'note Entered') {
    const [, view, leader] = ENTERED.exec(rest) ?? [];
    return { ...heard, word: 'ENTERED', view: Number(view), by: Number(leader) };
  }
  return { ...heard, word: word === 'EVIDENCE' ? word : 'OTHER' };
}

/** A whole trace, in the order in which things were heard. */
export function readTrace(text: string): Heard[] {
  const heard = text.split('\n').flatMap((line) => readLine(line.trim()) ?? []);
  return heard
    .filter(({ atUs, by, view, place }) => [atUs, by, view, place].every(Number.isSafeInteger))
    .sort((a, b) => a.atUs - b.atUs);
}
