/**
 * The entries of one room that this page has, each with what became of its proof, and the rows that
 * people see.
 */

import { type Entry, gaps, isSame } from '../lib/chat/entries.ts';
import { type Item, Timeline } from '../lib/chat/timeline.ts';
import type { Checked } from '../lib/receipts.ts';

export type Check = { kind: 'waiting' } | { kind: 'checking' } | Checked;

/** While much is written, rows are made anew at most this often. */
const PAUSE_MS = 50;

export class Line {
  readonly entry: Entry;
  /** The replica that showed it; `null` if its proof came first. */
  readonly from: number | null;
  check = $state.raw<Check>({ kind: 'waiting' });

  constructor(entry: Entry, from: number | null, check: Check = { kind: 'waiting' }) {
    this.entry = entry;
    this.from = from;
    this.check = check;
  }
}

export class Lines {
  /** Messages and notes, by index. */
  items = $state.raw<readonly Item[]>([]);
  readonly timeline = new Timeline();
  readonly #byIndex = new Map<number, Line>();
  /** All indexes, in their order; `null` after a change. */
  #indexes: number[] | null = [];
  #newest: number | null = null;
  /** What was disproved, and stood behind a gap: whoever shows it again is not heard. */
  readonly #disproved = new Map<number, Entry>();
  #shownAtMs = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  get size(): number {
    return this.#byIndex.size;
  }

  get indexes(): readonly number[] {
    this.#indexes ??= [...this.#byIndex.keys()].sort((a, b) => a - b);
    return this.#indexes;
  }

  get first(): number {
    return this.indexes[0] ?? 0;
  }

  /**
   * The index of the newest entry before which none is missing, or -1: one that stands far above
   * may be made up.
   */
  get newest(): number {
    // Asked for with each step of scrolling.
    this.#newest ??= gaps(this.indexes)[0]?.after ?? this.indexes.at(-1) ?? -1;
    return this.#newest;
  }

  at(index: number): Line | undefined {
    return this.#byIndex.get(index);
  }

  /** The row here. Whoever shows it sees it change. */
  item(index: number): Item | undefined {
    void this.items;
    return this.timeline.item(index);
  }

  /**
   * Takes what nobody contradicts yet, and returns the entries that differ from what stands in
   * their place.
   */
  add(entries: readonly Entry[], from: number): Entry[] {
    const others = entries.filter((entry) => {
      const [known, disproved] = [this.#byIndex.get(entry.index), this.#disproved.get(entry.index)];
      if (disproved !== undefined && isSame(disproved, entry)) {
        return false;
      }
      if (known === undefined) {
        this.#put(new Line(entry, from));
      } else if (!isSame(known.entry, entry)) {
        return true;
      } else if (entry.isHidden && !known.entry.isHidden) {
        this.timeline.take(entry);
      }
      return false;
    });
    this.show();
    return others;
  }

  /**
   * Takes an entry whose proof this page holds: it stands, whatever a replica shows in its place.
   */
  prove(entry: Entry, check: Checked): void {
    const known = this.#byIndex.get(entry.index);
    if (known !== undefined && isSame(known.entry, entry)) {
      known.check = check;
      return;
    }
    this.timeline.drop(entry.index);
    this.#put(new Line(entry, null, check));
    // At once: one's own message goes from where it waited to where it stands.
    this.show(true);
  }

  /**
   * Takes a row out of sight: what stands there was disproved. Its place is kept, so that nobody
   * takes it for one that is missing.
   */
  hide(index: number): void {
    const line = this.#byIndex.get(index);
    this.timeline.drop(index);
    if (line !== undefined && index > this.newest) {
      this.#disproved.set(index, line.entry);
      this.#byIndex.delete(index);
      [this.#indexes, this.#newest] = [null, null];
    }
    this.show();
  }

  /**
   * Forgets the oldest rows, so that so many are left. What was done to those stays, however much.
   */
  trim(most: number): void {
    const first = this.items.at(-most)?.index ?? 0;
    this.indexes
      .filter((index) => index < first)
      .forEach((index) => {
        this.#byIndex.delete(index);
        this.timeline.drop(index);
      });
    [this.#indexes, this.#newest] = [null, null];
    this.show();
  }

  #put(line: Line): void {
    const { index } = line.entry;
    this.#newest = null;
    if (this.#indexes !== null && index > (this.#indexes.at(-1) ?? -1)) {
      this.#indexes.push(index);
    } else if (!this.#byIndex.has(index)) {
      this.#indexes = null;
    }
    this.#byIndex.set(index, line);
    this.timeline.take(line.entry);
  }

  /**
   * What stands behind a gap is seen once the gap is filled, or it is proven: anybody could make up
   * a message with a high number.
   */
  show(isUrgent = false): void {
    const waitMs = isUrgent ? 0 : this.#shownAtMs + PAUSE_MS - Date.now();
    clearTimeout(this.#timer);
    if (waitMs > 0) {
      this.#timer = setTimeout(() => this.show(), waitMs);
    } else {
      this.#shownAtMs = Date.now();
      const [items, newest] = [this.timeline.items(), this.newest];
      const isSeen = ({ index }: Item) => index <= newest || this.#byIndex.get(index)?.check.kind === 'checked';
      this.items = newest === (this.indexes.at(-1) ?? -1) ? items : items.filter(isSeen);
    }
  }
}
