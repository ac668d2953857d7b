/**
 * The edits, reactions and deletion notes of a room, indexed by the entry that they change. They
 * can be anywhere after their message, and replicas cannot look them up in an encrypted room, so
 * the client scans for them and remembers which ranges it has covered.
 */

import { decodeContent } from './content.ts';
import type { Entry } from './entries.ts';
import type { ChatSource } from './source.ts';

/** The most entries that a replica returns at once. */
export const MAX_PAGE = 500;
/** First content bytes of an edit, a reaction, either of them encrypted, and a deletion note. */
const CHANGE_KINDS = ['01', '02', '05', '80'];

/** The indexes from `from` up to, but not including, `end`. */
export type Span = { from: number; end: number };

const mayBeChange = (content: string) => CHANGE_KINDS.includes(content.slice(0, 2));

/** The index of the entry that this one changes; `null` if it is not a change. */
export function targetOf({ content, isHidden }: Entry): number | null {
  const change = !isHidden && mayBeChange(content) ? decodeContent(content) : null;
  return change !== null && 'index' in change ? change.index : null;
}

export class ChangeLog {
  /** The number of stored changes. */
  size = 0;
  readonly #source: ChatSource;
  readonly #room: string;
  readonly #byTarget = new Map<number, Map<number, Entry>>();
  /** Sorted and disjoint. */
  #covered: Span[] = [];

  constructor(source: ChatSource, room: string) {
    this.#source = source;
    this.#room = room;
  }

  /** The known changes of an entry, followed by the deletion notes of those changes. */
  changesOf(index: number): Entry[] {
    const on = (target: number) => [...(this.#byTarget.get(target)?.values() ?? [])];
    const changes = on(index);
    return [...changes, ...changes.flatMap((change) => on(change.index))];
  }

  /** Stores the changes among decrypted entries, which must include every change in `span`. */
  record(entries: readonly Entry[], span: Span): void {
    for (const entry of entries) {
      const target = targetOf(entry);
      if (target !== null) {
        const changes = this.#byTarget.get(target) ?? new Map<number, Entry>();
        this.size += changes.has(entry.index) ? 0 : 1;
        this.#byTarget.set(target, changes.set(entry.index, entry));
      }
    }
    // A change whose key is missing has to be read again once the key has arrived.
    if (!entries.some(({ locked }) => locked !== undefined && mayBeChange(locked))) {
      const touching = [span, ...this.#covered.filter(({ from, end }) => from <= span.end && end >= span.from)];
      const merged = { from: Math.min(...touching.map(({ from }) => from)), end: Math.max(...touching.map(({ end }) => end)) };
      this.#covered = [...this.#covered.filter((one) => !touching.includes(one)), merged].sort((a, b) => a.from - b.from);
    }
  }

  /** The first part of `span` that has not been scanned; `null` if there is none. */
  firstGap(span: Span): Span | null {
    const from = this.#covered.find((one) => one.from <= span.from && span.from < one.end)?.end ?? span.from;
    const end = Math.min(span.end, this.#covered.find((one) => one.from > from)?.from ?? Infinity);
    return from < end ? { from, end } : null;
  }

  /** Scans the first page of a gap and decrypts only its changes. `end` is where the page ends. */
  async scan({ from, end }: Span): Promise<{ changes: Entry[]; end: number }> {
    const page = await this.#source.storedEntries(this.#room, { after: from - 1, before: end, limit: MAX_PAGE });
    const wanted = page.entries.filter(({ content, isHidden }) => !isHidden && mayBeChange(content));
    const { entries } = await this.#source.opener.open(this.#room, { ...page, entries: wanted });
    const scanned = { from, end: (page.entries.at(-1)?.index ?? end - 1) + 1 };
    this.record(entries, scanned);
    return { changes: entries, end: scanned.end };
  }
}

const logs = new WeakMap<ChatSource, Map<string, ChangeLog>>();

/** The room and the search share one log, so opening a search result needs no second scan. */
export function changeLogOf(source: ChatSource, room: string): ChangeLog {
  const byRoom = logs.get(source) ?? new Map<string, ChangeLog>();
  const log = byRoom.get(room) ?? new ChangeLog(source, room);
  logs.set(source, byRoom.set(room, log));
  return log;
}

/** Reads all entries of a span. A page of long messages holds fewer entries than were requested. */
export async function readSpan(source: ChatSource, room: string, { from, end }: Span): Promise<Entry[]> {
  const found: Entry[] = [];
  for (let at = from; at < end;) {
    const { entries } = await source.entries(room, { after: at - 1, before: end, limit: MAX_PAGE });
    found.push(...entries);
    at = (entries.at(-1)?.index ?? end) + 1;
  }
  return found;
}
