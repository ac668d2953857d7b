/**
 * Which rows of a long list are in the document, and where they stand: those in sight, and some
 * around them. The browser is asked for no height while somebody scrolls. It tells the heights
 * itself once it has laid the rows out, before anybody sees them.
 */

import { placeOf, Rows } from '../lib/rows.ts';

/** Rows outside of the view that are ready for who scrolls on. */
const MARGIN = 600;

export class Viewport<T extends { index: number }> {
  /** How high the window is through which the list is seen. */
  height = $state(0);
  /** How far the browser has scrolled. */
  top = $state(0);
  /** Whether the end is in sight: then what comes is followed. */
  isAtEnd = $state(true);
  /** Whether somebody scrolls right now. */
  isMoving = $state(false);
  readonly #items: () => readonly T[];
  readonly #rows = new Rows();
  /**
   * The row that keeps its place in sight, and how far it is below the upper edge; `null` where the
   * end does.
   */
  #anchor = $state.raw<{ index: number; below: number } | null>(null);
  /** How often a height was learned. */
  #version = $state(0);
  /** What was in the document latest. */
  #latest = { version: 0, first: 0, last: 0 };

  constructor(items: () => readonly T[]) {
    this.#items = items;
  }

  /** Changes whenever a row does. */
  #layout = $derived.by(() => {
    const items = this.#items();
    this.#rows.lay(items);
    return { items, version: this.#version };
  });
  /** Where the window begins among the rows, also before it is scrolled there. */
  edge = $derived.by(() => {
    const { items } = this.#layout;
    const edge =
      this.#anchor === null
        ? this.#rows.height - this.height
        : this.#rows.top(placeOf(items, this.#anchor.index)) - this.#anchor.below;
    return Math.max(0, edge);
  });
  /** The places of the rows in the document. */
  #range = $derived.by(() => {
    const { items, version } = this.#layout;
    let first = this.#rows.at(Math.min(this.edge, this.#rows.height - this.height) - MARGIN);
    let last = this.#rows.at(this.edge + this.height + MARGIN);
    // Heights were learned, and the frame is not over. What is put above only now would be seen to
    // push away what is in sight, and more below, but for what is in sight, can wait.
    if (version !== this.#latest.version) {
      first = Math.max(first, placeOf(items, this.#latest.first));
      last = Math.max(this.#rows.at(this.edge + this.height), Math.min(last, placeOf(items, this.#latest.last)));
    }
    this.#latest = { version, first: items[first]?.index ?? 0, last: items[last]?.index ?? 0 };
    return { first, end: Math.min(items.length, last + 1) };
  });
  #first = $derived(this.#range.first);
  #end = $derived(this.#range.end);
  /**
   * How much lower the rows stand than they should. Rows above may come, or turn out higher than
   * they were taken for; to scroll by as much would stop the movement of who scrolls right now.
   */
  drift = $derived.by(() => {
    const drift = this.top - this.edge;
    const isRoom = this.#first > 0 && this.#rows.top(this.#first) + drift >= 0;
    return this.isMoving && isRoom && Math.abs(drift) > 0.5 ? drift : 0;
  });
  /** The rows in the document, and the room that those above and below them take. */
  shown = $derived.by(() => this.#items().slice(this.#first, this.#end));
  above = $derived((void this.#layout, this.#rows.top(this.#first) + this.drift));
  below = $derived((void this.#layout, this.#rows.height - this.#rows.top(this.#end)));

  get isFollowing(): boolean {
    return this.#anchor === null;
  }

  /** The lowest row in sight. */
  get lowest(): T | undefined {
    return this.#layout.items[this.#rows.at(this.edge + this.height)];
  }

  /** The browser has scrolled, so far. */
  scrolled(top: number, isAtEnd: boolean): void {
    if (Math.abs(top - this.top) <= 1) {
      this.isAtEnd ||= isAtEnd; // It did as it was told.
      return;
    }
    const edge = top - this.drift;
    [this.top, this.isAtEnd, this.isMoving] = [top, isAtEnd, true];
    this.#anchor = this.#anchorAt(edge);
  }

  /** The same row as before while it is in sight, else one whose height is known. */
  #anchorAt(edge: number): { index: number; below: number } | null {
    const { items } = this.#layout;
    const isInSight = (place: number) => this.#rows.top(place) >= edge && this.#rows.top(place) < edge + this.height;
    const before = this.#anchor === null ? -1 : placeOf(items, this.#anchor.index);
    const place = before >= 0 && isInSight(before) ? before : this.#rows.firstKnown(this.#rows.at(edge), edge + this.height);
    const item = items[place];
    return item === undefined ? null : { index: item.index, below: this.#rows.top(place) - edge };
  }

  /** The end stays in sight from now on. */
  follow(): void {
    [this.isAtEnd, this.isMoving, this.#anchor] = [true, false, null];
  }

  /** This row stays in sight from now on, so far below the upper edge. */
  keep(index: number, below: number): void {
    [this.isAtEnd, this.isMoving, this.#anchor] = [false, false, { index, below }];
  }

  /** Brings this row into sight, if it is not, by as little as possible. */
  reveal(index: number): void {
    const place = placeOf(this.#layout.items, index);
    const [from, end] = [this.#rows.top(place), this.#rows.top(place + 1)];
    if (from < this.edge) {
      this.keep(index, 8);
    } else if (end > this.edge + this.height) {
      this.keep(index, this.height - (end - from) - 8);
    }
  }

  /** The browser has laid out these rows. One that is not to be seen has no height. */
  measured(heights: readonly (readonly [index: number, height: number])[]): void {
    const news = heights.filter(([index, height]) => height > 0 && this.#rows.measured(index, height));
    this.#version += news.length > 0 ? 1 : 0;
  }
}
