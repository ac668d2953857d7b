/**
 * Parses the trace of messages that replicas received. A demo streams this format at
 * `/api/v1/heard`, and `outvote sim --trace` writes it.
 */

/**
 * The kind of a traced message. `ANSWER` is a replica's reply to a client about a block, and
 * `WROTE` is the arrival of a client's request.
 */
export type EventKind = 'PROPOSE' | 'PREPARE' | 'COMMIT' | 'SUSPECT' | 'EVIDENCE' | 'ENTERED' | 'ANSWER' | 'WROTE' | 'OTHER';

export type TraceEvent = {
  atUs: number;
  /** The sender and the recipient. They are equal for a replica's local events. */
  from: number;
  to: number;
  word: EventKind;
  view: number;
  /** The block's sequence number, or -1 if the message is not about a block. */
  place: number;
  /** The first eight digits of the block's ID or the reply's digest. */
  id: string;
  /** Whether the block contains any client requests. */
  hasRequests: boolean;
  /** The original trace line. */
  line: string;
};

const LINE = /^\d+ (\d{1,16}) (\d{1,3}|client) (\d{1,3}) ([A-Z]+|note Entered|note Suspected)\b(.*)$/;
const PATTERNS: Readonly<Record<string, [EventKind, RegExp]>> = {
  PROPOSE: ['PROPOSE', /^ v(?<view>\d+) s(?<place>\d+) (?<id>\w{8}) batches \d+\/(?<batches>\d+)/],
  PREPARE: ['PREPARE', /^ v(?<view>\d+) s(?<place>\d+) (?<id>\w{8}) by (?<by>\d+)/],
  COMMIT: ['COMMIT', /^ v(?<view>\d+) s(?<place>\d+) (?<id>\w{8}) by (?<by>\d+)/],
  SUSPECT: ['SUSPECT', /^ v(?<view>\d+) by (?<by>\d+)/],
  'note Suspected': ['SUSPECT', /View\((?<view>\d+)/],
  'note Entered': ['ENTERED', /View\((?<view>\d+)/],
  ANSWER: ['ANSWER', /^ s(?<place>\d+) (?<id>\w{8})/],
  EVIDENCE: ['EVIDENCE', /(?<id>\w{8})/],
};

/** Parses one trace line, or returns `null` if it does not have the trace format. */
export function readLine(line: string): TraceEvent | null {
  const [, at, from, to, name, rest = ''] = LINE.exec(line) ?? [];
  if (name === undefined) {
    return null;
  }
  const [word, pattern] = PATTERNS[name] ?? [];
  const groups = pattern?.exec(rest)?.groups;
  const { view = 0, place = -1, id = '', batches = 0, by = from } = groups ?? {};
  const isClient = from === 'client';
  return {
    atUs: Number(at),
    from: isClient ? -1 : Number(from),
    to: Number(to),
    // Messages are traced before their signatures are verified, so a vote in another replica's name
    // may be forged.
    word: isClient ? 'WROTE' : word !== undefined && groups !== undefined && by === from ? word : 'OTHER',
    view: Number(view),
    place: Number(place),
    id,
    hasRequests: Number(batches) > 0,
    line,
  };
}

export const inOrder = (events: readonly TraceEvent[]) => events.toSorted((a, b) => a.atUs - b.atUs);

/** Parses a whole trace and sorts it by time. */
export function readTrace(text: string): TraceEvent[] {
  return inOrder(text.split('\n').flatMap((line) => readLine(line.trim()) ?? []));
}
