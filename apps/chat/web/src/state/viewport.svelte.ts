/**
 * A virtualized list, which decides which rows are in the DOM and where: the visible rows and some
 * around them. It never reads heights during scrolling. Instead, the browser reports them after
 * layout and before painting.
 */

import { placeOf, Rows } from '../lib/browser/rows.ts';

/** The distance in pixels above and below the viewport in which rows are rendered in advance. */
const MARGIN = 600;

export class Viewport<T extends { index: number }> {
  /** The height of the viewport. */
  height = $state(0);
  /** The browser's scroll offset. */
  top = $state(0);
  /** Whether the end of the list is visible, in which case new rows scroll into view. */
  isAtEnd = $state(true);
  /** Whether the user is currently scrolling. */
  isMoving = $state(false);
  readonly #items: () => readonly T[];
  readonly #rows = new Rows();
  /**
   * The scroll anchor: the row that keeps its position on screen, and its distance below the top
   * edge. It is `null` while the list is anchored to its end.
   */
  #anchor = $state.raw<{ index: number; below: number } | null>(null);
  /** Increases whenever a measured row height changes. */
  #version = $state(0);
  /** The range of rows that was last rendered, with the `#version` at that time. */
  #latest = { version: 0, first: 0, last: 0 };

  constructor(items: () => readonly T[]) {
    this.#items = items;
  }

  /** The current layout, which changes whenever a row or a row's height does. */
  #layout = $derived.by(() => {
    const items = this.#items();
    this.#rows.layOut(items);
    return { items, version: this.#version };
  });
  /**
   * The offset at which the viewport should start, even if the browser has not scrolled there yet.
   */
  edge = $derived.by(() => {
    const { items } = this.#layout;
    const edge =
      this.#anchor === null
        ? this.#rows.height - this.height
        : this.#rows.top(placeOf(items, this.#anchor.index)) - this.#anchor.below;
    return Math.max(0, edge);
  });
  /** The range of row positions to render. */
  #range = $derived.by(() => {
    const { items, version } = this.#layout;
    let first = this.#rows.at(Math.min(this.edge, this.#rows.height - this.height) - MARGIN);
    let last = this.#rows.at(this.edge + this.height + MARGIN);
    // Heights changed within the current frame. Rows added above now would visibly push the content
    // down, and invisible rows below can wait, so add neither.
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
   * The offset by which rows are temporarily shifted down. Rows above can be added or turn out
   * taller than estimated, and correcting the scroll position for that would interrupt the user's
   * scrolling.
   */
  drift = $derived.by(() => {
    const drift = this.top - this.edge;
    const isRoom = this.#first > 0 && this.#rows.top(this.#first) + drift >= 0;
    return this.isMoving && isRoom && Math.abs(drift) > 0.5 ? drift : 0;
  });
  /** The rows to render, followed by the heights of the spacers above and below them. */
  shown = $derived.by(() => this.#items().slice(this.#first, this.#end));
  above = $derived((void this.#layout, this.#rows.top(this.#first) + this.drift));
  below = $derived((void this.#layout, this.#rows.height - this.#rows.top(this.#end)));

  get isFollowing(): boolean {
    return this.#anchor === null;
  }

  /** Handles a scroll event with the new scroll offset. */
  scrolled(top: number, isAtEnd: boolean): void {
    if (Math.abs(top - this.top) <= 1) {
      this.isAtEnd ||= isAtEnd; // The app set this offset itself; the user did not scroll.
      return;
    }
    const edge = top - this.drift;
    this.top = top;
    this.isAtEnd = isAtEnd;
    this.isMoving = true;
    this.#anchor = this.#anchorAt(edge);
  }

  /**
   * Chooses the scroll anchor: the previous anchor if it is still visible, and otherwise a row with
   * a measured height.
   */
  #anchorAt(edge: number): { index: number; below: number } {
    const { items } = this.#layout;
    const isInSight = (place: number) => this.#rows.top(place) >= edge && this.#rows.top(place) < edge + this.height;
    const before = this.#anchor === null ? -1 : placeOf(items, this.#anchor.index);
    const place = before >= 0 && isInSight(before) ? before : this.#rows.firstKnown(this.#rows.at(edge), edge + this.height);
    // A list without rows can still scroll, because other content follows them.
    return { index: items[place]?.index ?? 0, below: this.#rows.top(place) - edge };
  }

  /** Anchors the list to its end, so that new rows stay visible. */
  follow(): void {
    this.isAtEnd = true;
    this.isMoving = false;
    this.#anchor = null;
  }

  /** Anchors this row at `below` pixels from the top edge. */
  keep(index: number, below: number): void {
    this.isAtEnd = false;
    this.isMoving = false;
    this.#anchor = { index, below };
  }

  /** Anchors the list at this scroll offset, which may lie beyond its rows. */
  keepAt(top: number): void {
    const { index, below } = this.#anchorAt(top);
    this.keep(index, below);
  }

  /** Scrolls as little as necessary to make this row visible. */
  reveal(index: number): void {
    const place = placeOf(this.#layout.items, index);
    const from = this.#rows.top(place);
    const end = this.#rows.top(place + 1);
    if (from < this.edge) {
      this.keep(index, 8);
    } else if (end > this.edge + this.height) {
      this.keep(index, this.height - (end - from) - 8);
    }
  }

  /**
   * Records the row heights that the browser measured. Hidden rows report a height of 0 and are
   * ignored.
   */
  measured(heights: readonly (readonly [index: number, height: number])[]): void {
    const news = heights.filter(([index, height]) => height > 0 && this.#rows.measured(index, height));
    this.#version += news.length > 0 ? 1 : 0;
  }
}
