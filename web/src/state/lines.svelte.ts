/** The entries of one room that this page has, all proven, and the rows that people see. */

import type { Entry } from '../lib/chat/entries.ts';
import { type Item, Timeline } from '../lib/chat/timeline.ts';
import type { Checked } from '../lib/receipts.ts';

export class Line {
  readonly entry: Entry;
  /** Its receipt; `null` until somebody asked for it. */
  check = $state.raw<Checked | null>(null);

  constructor(entry: Entry) {
    this.entry = entry;
  }
}

export class Lines {
  /** Messages and notes, by index. */
  items = $state.raw<readonly Item[]>([]);
  /**
   * All entries from `first` to `newest` are here. Above them stand only the visitor's own, whose
   * receipts came before the entries in between.
   */
  first = 0;
  newest = -1;
  #timeline = new Timeline();
  readonly #byIndex = new Map<number, Line>();
  /** K10: a sealed line that stands twice counts once. By its secret, its lowest index. */
  readonly #bySecret = new Map<string, number>();

  at(index: number): Line | undefined {
    return this.#byIndex.get(index);
  }

  /** The row here. Whoever shows it sees it change. */
  item(index: number): Item | undefined {
    void this.items;
    return this.#timeline.item(index);
  }

  editsOf(index: number): number[] {
    return this.#timeline.editsOf(index);
  }

  /** The entries for which no key was here, as replicas have them. */
  get locked(): Entry[] {
    return [...this.#byIndex.values()]
      .filter(({ entry }) => entry.locked !== undefined)
      .map(({ entry: { locked = '', ...entry } }) => ({ ...entry, content: locked }));
  }

  /** Forgets everything: the entries that come next begin at this index. */
  beginAt(index: number): void {
    this.#byIndex.clear();
    this.#bySecret.clear();
    this.#timeline = new Timeline();
    [this.first, this.newest] = [index, index - 1];
  }

  /** Takes entries, each once; one may come with its receipt. Rows change with the next `show`. */
  add(entries: readonly Entry[], check?: Checked): void {
    for (const entry of entries) {
      const known = this.#byIndex.get(entry.index);
      const isOpened = known?.entry.locked !== undefined && entry.locked === undefined;
      const line = known === undefined || isOpened ? new Line(entry) : known;
      if (isOpened) {
        this.#timeline.drop(entry.index);
      }
      this.#byIndex.set(entry.index, line);
      if (check !== undefined) {
        line.check = check;
      }
      const first = entry.secret === undefined ? undefined : this.#bySecret.get(entry.secret);
      if (entry.secret !== undefined && entry.index < (first ?? Infinity)) {
        this.#bySecret.set(entry.secret, entry.index);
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
  }

  /** Forgets the entries below this index. What was done to later ones stays, however much. */
  trim(index: number): void {
    for (; this.first < Math.min(index, this.newest); this.first += 1) {
      this.#bySecret.delete(this.#byIndex.get(this.first)?.entry.secret ?? '');
      this.#byIndex.delete(this.first);
      this.#timeline.drop(this.first);
    }
    this.show();
  }

  show(): void {
    this.items = this.#timeline.items();
  }
}
