/**
 * What stands in a room, entry by entry, as replicas show it; the dense index that betrays a
 * withheld one; and what a proof must say.
 */

import { Reader } from '../borsh.ts';
import { toHex } from '../bytes.ts';
import { count, type Json } from '../json.ts';
import { field } from '../replicas.ts';
import type { VerifiedReceipt } from '../verify/receipt.ts';
import { contentOfText, decodeContent, FIRST_NOTE } from './content.ts';
import { decodeCause, decodeWritten } from './operations.ts';

export type Entry = {
  room: string;
  index: number;
  sequence: number;
  position: number;
  /** The author's name, as a replica has it. */
  author: string;
  key: string;
  timeUs: number;
  /** Keys of those whom it mentions. */
  notify: readonly string[];
  /** In hexadecimal; of one that was hidden at most its kind. */
  content: string;
  isHidden: boolean;
};

const MOST_ROOM_BYTES = 1024;

/**
 * The entry in a replica's JSON; `null` if it is none. Answers about one room do not name it in
 * each entry.
 */
export function readEntry(json: Json, inRoom?: string): Entry | null {
  const [index, sequence, position, timeUs] = ['index', 'sequence', 'position', 'time_us'].map((name) =>
    count(field(json, name)),
  );
  const [room = inRoom, author, key, text, content] = ['room', 'author', 'key', 'text', 'content'].map((name) =>
    field(json, name),
  );
  const isHidden = field(json, 'hidden') === true;
  const said =
    typeof content === 'string' ? content : typeof text === 'string' ? toHex(contentOfText(text)) : isHidden ? '' : null;
  const notify = field(json, 'notify');
  const isWhole =
    typeof index === 'number' &&
    typeof sequence === 'number' &&
    typeof position === 'number' &&
    typeof timeUs === 'number' &&
    typeof room === 'string' &&
    typeof author === 'string' &&
    typeof key === 'string' &&
    said !== null;
  return isWhole
    ? {
        room,
        index,
        sequence,
        position,
        author,
        key,
        timeUs,
        notify: Array.isArray(notify) ? notify.filter((one) => typeof one === 'string') : [],
        content: isHidden ? said.slice(0, 2) : said,
        isHidden,
      }
    : null;
}

/** A page of entries, sorted by index, in either form of answer. */
export function readEntries(json: Json, room: string): Entry[] {
  const list = field(json, 'messages') ?? field(field(json, 'answer'), 'entries');
  const entries = Array.isArray(list) ? list.map((one) => readEntry(one, room)).filter((entry) => entry !== null) : [];
  return entries.sort((a, b) => a.index - b.index);
}

/** The index that a room's next entry gets, as an answer with a page of entries says. */
export function nextIndexIn(json: Json): number | null {
  return count(field(json, 'next') ?? field(field(json, 'answer'), 'next_index'));
}

/**
 * Whether two replicas show the same. The author's name is no part of what was agreed on with it,
 * and one of them may not know yet that it was hidden.
 */
export function isSame(a: Entry, b: Entry): boolean {
  const isSameText = a.content === b.content || a.isHidden || b.isHidden;
  return isSameText && a.key === b.key && a.sequence === b.sequence && a.position === b.position && a.timeUs === b.timeUs;
}

export type Gap = { after: number; before: number; count: number };

/** Where indexes are missing between the entries of one room, sorted by index. */
export function gaps(indexes: readonly number[]): Gap[] {
  const found: Gap[] = [];
  indexes.forEach((index, at) => {
    const earlier = indexes[at - 1];
    if (earlier !== undefined && index > earlier + 1) {
      found.push({ after: earlier, before: index, count: index - earlier - 1 });
    }
  });
  return found;
}

/** The number of `Posted` among the chat's answers. */
const POSTED = 6;

export type Posted = { room: string; index: number; sequence: bigint; position: number; timeUs: bigint };

/**
 * Where something written landed, from the answer that the receipt proves; `null` if the answer is
 * no such thing.
 */
export function readPosted(answer: Uint8Array): Posted | null {
  try {
    const reader = new Reader(answer);
    if (reader.u8() !== POSTED) {
      return null;
    }
    const room = reader.string(MOST_ROOM_BYTES);
    const [index, sequence] = [Number(reader.u64()), reader.u64()];
    const [position, timeUs] = [reader.u32(), reader.u64()];
    reader.end();
    return { room, index, sequence, position, timeUs };
  } catch {
    return null;
  }
}

/** The name that was taken, in the form in which replicas keep it. */
export function readRegistered(answer: Uint8Array): string | null {
  try {
    const reader = new Reader(answer);
    return reader.u8() === 0 ? reader.string(MOST_ROOM_BYTES) : null;
  } catch {
    return null;
  }
}

/** Where the entry that a proof is about landed; `null` if it is about none. */
function landed(verdict: VerifiedReceipt): Posted | null {
  return verdict.kind === 'applied' && 'done' in verdict.answer ? readPosted(verdict.answer.done) : null;
}

/**
 * Whether a proof is about this very place of the room: then whoever shows something else there
 * made it up.
 */
export function isSamePlace(entry: Pick<Entry, 'room' | 'index'>, verdict: VerifiedReceipt): boolean {
  const posted = landed(verdict);
  return posted !== null && posted.room === entry.room && posted.index === entry.index;
}

/** The entry that a proof is about, whatever replicas say; `null` if it is about none. */
export function provenEntry(verdict: VerifiedReceipt, author = ''): Entry | null {
  const [written, posted] = [decodeWritten(verdict.payload), landed(verdict)];
  return written === null || posted === null
    ? null
    : {
        room: posted.room,
        index: posted.index,
        // The chat's own numbers: where it went on under a new committee, that one's begin anew.
        sequence: Number(posted.sequence),
        position: posted.position,
        author,
        key: toHex(verdict.author),
        timeUs: Number(posted.timeUs),
        notify: written.notify,
        content: toHex(written.content),
        isHidden: false,
      };
}

/** Whether replicas wrote it themselves, because of what somebody did. */
export function isNote({ content }: Pick<Entry, 'content'>): boolean {
  return Number.parseInt(content.slice(0, 2), 16) >= FIRST_NOTE;
}

/**
 * Why a proof, sound in itself, does not prove this entry; `null` if it does. `blocksBefore` were
 * ordered by earlier committees.
 */
export function contradiction(entry: Entry, verdict: VerifiedReceipt, blocksBefore = 0): string | null {
  if (isNote(entry)) {
    return noteContradiction(entry, verdict, blocksBefore);
  }
  const proven = provenEntry(verdict);
  if (proven === null) {
    return 'the proof is not about a message';
  }
  const differences: [string, boolean][] = [
    ['text', !entry.isHidden && proven.content !== entry.content],
    ['room', proven.room !== entry.room],
    ['author', proven.key !== entry.key],
    ['place in the order', proven.sequence !== entry.sequence || proven.position !== entry.position],
    ['time', proven.timeUs !== entry.timeUs],
    ['index', proven.index !== entry.index],
  ];
  const wrong = differences.filter(([, differs]) => differs).map(([what]) => what);
  return wrong.length === 0 ? null : `the proof shows another ${wrong.join(', another ')}`;
}

/** A note is what replicas wrote because of an operation: that is what can be proven. */
function noteContradiction(entry: Entry, verdict: VerifiedReceipt, blocksBefore: number): string | null {
  const cause = verdict.kind === 'applied' && 'done' in verdict.answer ? decodeCause(verdict.payload) : null;
  const note = decodeContent(entry.content);
  const isItsCause =
    cause !== null &&
    cause.room === entry.room &&
    toHex(verdict.author) === entry.key &&
    Number(verdict.sequence) + blocksBefore === entry.sequence &&
    (note.kind === 'hidden' ? cause.index === note.index : true) &&
    (note.kind === 'changed' && cause.person !== null ? cause.person === note.person : true);
  return isItsCause ? null : 'the proof shows another cause';
}
