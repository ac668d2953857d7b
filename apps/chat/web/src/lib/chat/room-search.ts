/** Searches one room from its newest message backwards, with a limit on the text that it holds. */

import { matchIn } from '../text/search.ts';
import { changeLogOf, MAX_PAGE, readSpan, targetOf } from './change-log.ts';
import { decodeContent } from './content.ts';
import { type Entry, replayKey } from './entries.ts';
import type { ChatSource } from './source.ts';
import { type MessageItem, Timeline } from './timeline.ts';

/** The estimated size of a cached message without its text. */
const MESSAGE_BYTES = 160;
/** Once the cache is full, a room keeps this many further matches. */
const MAX_UNCACHED_MATCHES = 1_000;
/** A search stops adding to the room's log of edits and reactions at this size. */
const MAX_LOGGED_CHANGES = 20_000;

/** For a delayed message, `timeUs` is the time of writing that the conversation shows. */
export type Found = Pick<MessageItem, 'index' | 'key' | 'author' | 'timeUs' | 'originalTimeUs' | 'text'> & {
  room: string;
  nick?: string;
};
/** The bytes that all rooms of one search may still use to cache messages. */
export type Budget = { bytes: number };

export function searchable(room: string, item: MessageItem): Found {
  const { index, key, author, nick, originalTimeUs, text, file } = item;
  const timeUs = item.writtenUs ?? item.timeUs;
  const whole = file === null ? text : `${file.name} ${text}`.trim();
  return { room, index, key, author, timeUs, originalTimeUs, text: whole, ...(nick !== undefined && { nick }) };
}

/** `query` must be `folded`. */
export const isMatch = ({ text }: Found, query: string) => matchIn(text, query) !== null;

export class RoomSearch {
  readonly room: string;
  /** Where the room ended when the search began. */
  readonly start: number;
  /** The entries from `from` up to, but not including, `end` have been searched. */
  from: number;
  end: number;
  /** The time of the oldest searched message. */
  sinceUs: number | undefined;
  /** The number of messages that the user may read, but whose keys have not arrived. */
  locked = 0;
  /** Whether any entry could not be decrypted, even if the user has no right to its key yet. */
  hasSkipped = false;
  readonly matches = new Map<number, Found>();
  readonly #source: ChatSource;
  #budget: Budget;
  #query: string;
  /** Lets a changed query be answered without reading the room again. */
  readonly #cache = new Map<number, Found>();
  #cachedBytes = 0;
  /** The progress at the moment when the cache was full. A changed query continues from there. */
  #cacheEnd: Pick<RoomSearch, 'from' | 'sinceUs' | 'locked'> | null = null;
  #uncachedMatches = 0;
  /** Holds the edits. A message is added only long enough to apply them. */
  readonly #timeline = new Timeline();
  /** The target of each edit, and the earliest index at which each encrypted edit appears. */
  readonly #edited = new Map<number, number>();
  readonly #firstEdits = new Map<string, number>();
  /** One copy of each author's key and name, which every entry would otherwise repeat. */
  readonly #strings = new Map<string, string>();

  constructor(source: ChatSource, room: string, nextIndex: number, query: string, budget: Budget) {
    this.#source = source;
    this.room = room;
    this.#query = query;
    this.#budget = budget;
    this.start = this.from = this.end = nextIndex;
  }

  setQuery(query: string): void {
    this.#query = query;
    this.#uncachedMatches = 0;
    Object.assign(this, this.#cacheEnd);
    this.matches.clear();
    for (const message of this.#cache.values()) {
      if (isMatch(message, query)) {
        this.matches.set(message.index, message);
      }
    }
  }

  /** Returns this room's share of the budget. A page that is still on its way takes none. */
  release(): void {
    this.#budget.bytes += this.#cachedBytes;
    this.#budget = { bytes: 0 };
  }

  /** Searches up to two more pages, which are requested together, but nothing below `limit`. */
  async readOlder(limit: number): Promise<void> {
    const end = this.from;
    const from = Math.max(limit, end - 2 * MAX_PAGE);
    const middle = Math.max(limit, end - MAX_PAGE);
    const entries = (await Promise.all([this.#read(from, middle), this.#read(middle, end)])).flat();
    if (this.from !== end) {
      return; // The query has changed, and the search continues from the end of the cache.
    }
    if (this.#budget.bytes <= 0) {
      this.#cacheEnd ??= { from: end, sinceUs: this.sinceUs, locked: this.locked };
    }
    const [oldest] = this.#take(entries);
    this.from = from;
    this.sinceUs = oldest?.originalTimeUs ?? oldest?.timeUs ?? this.sinceUs;
    this.#countLocked(entries);
  }

  /** Takes in a page of what was written, edited or deleted since the search began. */
  async readNewer(nextIndex: number): Promise<void> {
    const end = Math.min(nextIndex, this.end + MAX_PAGE);
    const entries = await this.#read(this.end, end);
    const notes = entries.filter(({ content }) => decodeContent(content).kind === 'hidden');
    notes.forEach((note) => this.#timeline.take(note));
    this.#take(entries);
    const changed = new Set([
      ...notes.flatMap((note) => targetOf(note) ?? []).map((target) => this.#edited.get(target) ?? target),
      ...entries.flatMap(({ index }) => this.#edited.get(index) ?? []),
    ]);
    for (const index of [...changed].filter((one) => one >= this.from && one < this.end)) {
      this.#remove(index);
      this.#take(await readSpan(this.#source, this.room, { from: index, end: index + 1 }));
    }
    this.end = end;
    this.#countLocked(entries);
  }

  async #read(from: number, end: number): Promise<Entry[]> {
    const entries = await readSpan(this.#source, this.room, { from, end });
    const log = changeLogOf(this.#source, this.room);
    if (entries.length === end - from && log.size < MAX_LOGGED_CHANGES) {
      log.record(entries, { from, end });
    }
    return entries;
  }

  #countLocked(entries: readonly Entry[]): void {
    const skipped = entries.filter(({ locked }) => locked !== undefined);
    this.hasSkipped ||= skipped.length > 0;
    this.locked += skipped.filter(({ content }) => content.startsWith('04')).length;
  }

  /** Applies the edits to the messages among these entries, and stores and returns the messages. */
  #take(entries: readonly Entry[]): MessageItem[] {
    const timeline = this.#timeline;
    const kinds = entries.map(({ content, isHidden }) => (isHidden ? null : decodeContent(content).kind));
    entries.filter((_, at) => kinds[at] === 'edit').forEach((edit) => this.#takeEdit(edit));
    const messages = entries
      .filter((_, at) => kinds[at] === 'text' || kinds[at] === 'file')
      .flatMap((entry) => {
        timeline.take({ ...entry, key: this.#shared(entry.key), author: this.#shared(entry.author) });
        const item = timeline.item(entry.index);
        timeline.drop(entry.index);
        return item?.kind === 'message' && !item.isDeleted ? item : [];
      });
    messages.forEach((message) => this.#store(searchable(this.room, message)));
    return messages;
  }

  /** K10: an encrypted edit that appears twice counts at its first position only. */
  #takeEdit(edit: Entry): void {
    const copy = replayKey(edit);
    const first = copy === undefined ? undefined : this.#firstEdits.get(copy);
    if (edit.index < (first ?? Infinity)) {
      this.#timeline.drop(first ?? -1);
      this.#timeline.take(edit);
      this.#edited.set(edit.index, targetOf(edit) ?? -1);
      if (copy !== undefined) {
        this.#firstEdits.set(copy, edit.index);
      }
    }
  }

  #store(message: Found): void {
    const isCached = message.index >= (this.#cacheEnd?.from ?? 0);
    if (isCached) {
      const bytes = MESSAGE_BYTES + 2 * message.text.length;
      this.#cache.set(message.index, message);
      this.#cachedBytes += bytes;
      this.#budget.bytes -= bytes;
    }
    if (isMatch(message, this.#query) && (isCached || this.#uncachedMatches < MAX_UNCACHED_MATCHES)) {
      this.matches.set(message.index, message);
      this.#uncachedMatches += isCached ? 0 : 1;
    }
  }

  #remove(index: number): void {
    this.#cache.delete(index);
    this.matches.delete(index);
  }

  #shared(text: string): string {
    const known = this.#strings.get(text) ?? text;
    this.#strings.set(known, known);
    return known;
  }
}
