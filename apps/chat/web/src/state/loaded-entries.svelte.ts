/** The verified entries that are loaded for one room, and the rows that are displayed for them. */

import { type Entry, replayKey } from '../lib/chat/entries.ts';
import { NAME_REACH } from '../lib/chat/order.ts';
import { type Item, Timeline } from '../lib/chat/timeline.ts';
import { votedPoll } from '../lib/polls/format.ts';
import { startOf } from '../lib/browser/rows.ts';
import type { Checked } from '../lib/client/receipts.ts';

export class LoadedEntry {
  readonly entry: Entry;
  /** The entry's receipt, or `null` until it has been requested. */
  check = $state.raw<Checked | null>(null);

  constructor(entry: Entry) {
    this.entry = entry;
  }
}

export class LoadedEntries {
  /** The messages and notes to display: those of the window if one is open, otherwise `recent`. */
  items = $state.raw<readonly Item[]>([]);
  /** The newest messages and notes, from `first` on. */
  recent = $state.raw<readonly Item[]>([]);
  /**
   * A second range of loaded entries, far before `first`. It is `null` unless the user has jumped
   * there, and again once paging has closed the gap.
   */
  window: { from: number; end: number } | null = null;
  /** Whether `items` shows the window. Unlike `window`, this is reactive. */
  isInWindow = $state(false);
  /**
   * All entries from `first` to `newest` are loaded. The only later entries are the user's own,
   * whose receipts arrived ahead of the entries in between.
   */
  first = 0;
  newest = -1;
  #timeline = new Timeline();
  readonly #byIndex = new Map<number, LoadedEntry>();
  /**
   * K10: an encrypted message that appears twice counts once. This maps each message's `replayKey`
   * to its lowest index.
   */
  readonly #firstCopies = new Map<string, number>();

  /** The first index of the displayed range. */
  get start(): number {
    return this.window?.from ?? this.first;
  }

  at(index: number): LoadedEntry | undefined {
    return this.#byIndex.get(index);
  }

  /** Returns the row at this index. The read is reactive. */
  item(index: number): Item | undefined {
    void [this.items, this.recent];
    return this.#timeline.item(index);
  }

  /** Returns a text's ID. */
  idOf(index: number): string | undefined {
    return this.#timeline.idOf(index);
  }

  /** Returns the IDs of the texts since this time that may still move down. */
  unsettledSince(timeUs: number): string[] {
    const recent = this.recent.slice(-NAME_REACH).filter((item) => item.timeUs >= timeUs);
    return recent.flatMap(({ index }) => (this.#timeline.mayMove(index) && this.idOf(index)) || []);
  }

  editsOf(index: number): number[] {
    return this.#timeline.editsOf(index);
  }

  /** The entries whose key was missing, in their original encrypted form. */
  get locked(): Entry[] {
    return [...this.#byIndex.values()]
      .filter(({ entry }) => entry.locked !== undefined)
      .map(({ entry: { locked = '', ...entry } }) => ({ ...entry, content: locked }));
  }

  /** Discards all entries, and starts a new loaded range at this index. */
  beginAt(index: number): void {
    this.#byIndex.clear();
    this.#firstCopies.clear();
    this.#timeline = new Timeline();
    this.first = index;
    this.newest = index - 1;
    this.window = null;
  }

  /** Replaces any earlier window with an empty one, which grows as adjacent entries are added. */
  openWindow(index: number): void {
    this.#forgetBelow(this.first);
    this.window = { from: index, end: index };
  }

  /**
   * Adds entries and ignores duplicates. `check` is the receipt of a single entry. Rows are updated
   * by the next `show`.
   */
  add(entries: readonly Entry[], check?: Checked): void {
    for (const entry of entries) {
      const known = this.#byIndex.get(entry.index);
      const isOpened = known?.entry.locked !== undefined && entry.locked === undefined;
      const line = known === undefined || isOpened ? new LoadedEntry(entry) : known;
      if (isOpened) {
        this.#timeline.drop(entry.index);
      }
      this.#byIndex.set(entry.index, line);
      if (check !== undefined) {
        line.check = check;
      }
      // G81: only the poll's own list decides whether a vote is a copy.
      const copy = votedPoll(entry) === null ? replayKey(entry) : undefined;
      const first = copy === undefined ? undefined : this.#firstCopies.get(copy);
      if (copy !== undefined && entry.index < (first ?? Infinity)) {
        this.#firstCopies.set(copy, entry.index);
        this.#timeline.drop(first ?? -1);
      }
      if (entry.index <= (first ?? Infinity)) {
        this.#timeline.take(entry);
      }
    }
    while (this.#byIndex.has(this.first - 1)) {
      this.first -= 1;
    }
    while (this.#byIndex.has(this.newest + 1)) {
      this.newest += 1;
    }
    const { window } = this;
    if (window === null || this.first <= window.from) {
      this.window = null;
      return;
    }
    while (this.#byIndex.has(window.from - 1)) {
      window.from -= 1;
    }
    while (this.#byIndex.has(window.end)) {
      window.end += 1;
    }
  }

  /**
   * Discards the entries below this index. The edits and reactions of later messages are all kept.
   */
  trim(index: number): void {
    this.first = Math.max(this.first, Math.min(index, this.newest));
    this.#forgetBelow(this.first);
    this.show();
  }

  #forgetBelow(end: number): void {
    for (const [index, { entry }] of this.#byIndex) {
      if (index < end) {
        this.#firstCopies.delete(replayKey(entry) ?? '');
        this.#byIndex.delete(index);
        this.#timeline.drop(index);
      }
    }
  }

  show(): void {
    const all = this.#timeline.items();
    const { window } = this;
    const first = startOf(all, this.first);
    this.recent = first === 0 ? all : all.slice(first);
    this.items = window === null ? this.recent : all.slice(startOf(all, window.from), startOf(all, window.end));
    this.isInWindow = window !== null;
  }
}
