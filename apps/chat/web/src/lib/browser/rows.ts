/**
 * The layout of a virtualized list, in which only the visible rows are in the DOM. The heights of
 * unmeasured rows are estimated. Offsets are stored in a Fenwick tree, so updating one height among
 * 100,000 rows takes only a few additions.
 */

const GUESS = 32;

/** Rows are sorted by `index`, except that a row can stand `below` one with a higher index. */
type Row = { index: number; below?: number };

export class Rows {
  /** The measured heights, keyed by each row's `index`. */
  readonly #heights = new Map<number, number>();
  #rows: readonly Row[] = [];
  #sums = new Float64Array(1);

  /** Replaces the list's rows and rebuilds the layout. */
  layOut(rows: readonly Row[]): void {
    if (rows === this.#rows) {
      return;
    }
    this.#rows = rows;
    const { length } = rows;
    const sums = new Float64Array(length + 1).fill(GUESS, 1);
    for (const [index, height] of this.#heights) {
      const at = placeOf(rows, index);
      if (rows[at]?.index === index) {
        sums[at + 1] = height;
      }
    }
    for (let at = 1; at <= length; at += 1) {
      const above = at + (at & -at);
      if (above <= length) {
        sums[above] = (sums[above] ?? 0) + (sums[at] ?? 0);
      }
    }
    this.#sums = sums;
  }

  /**
   * Returns the position of the first measured row from `place` on that starts above offset
   * `height`, or else `place`. Unmeasured rows before it may turn out taller than estimated.
   */
  firstKnown(place: number, height: number): number {
    for (let at = place; at < this.#rows.length && this.top(at) < height; at += 1) {
      if (this.#heights.has(this.#rows[at]?.index ?? -1)) {
        return at;
      }
    }
    return place;
  }

  /** Records a row's measured height. Returns true if it differs from the recorded one. */
  measured(index: number, height: number): boolean {
    const known = this.#heights.get(index);
    if (known !== undefined && Math.abs(known - height) <= 0.5) {
      return false;
    }
    this.#heights.set(index, height);
    const place = placeOf(this.#rows, index);
    if (this.#rows[place]?.index === index) {
      const more = height - (known ?? GUESS);
      for (let at = place + 1; at < this.#sums.length; at += at & -at) {
        this.#sums[at] = (this.#sums[at] ?? 0) + more;
      }
    }
    return true;
  }

  /**
   * Returns the offset of the top of the row at this position, or the total height past the last
   * row.
   */
  top(place: number): number {
    let sum = 0;
    for (let at = Math.min(place, this.#rows.length); at > 0; at -= at & -at) {
      sum += this.#sums[at] ?? 0;
    }
    return sum;
  }

  get height(): number {
    return this.top(this.#rows.length);
  }

  /** Returns the position of the last row that starts at or above this offset. */
  at(height: number): number {
    const { length } = this.#rows;
    let place = 0;
    let left = height;
    for (let step = 2 ** Math.floor(Math.log2(length || 1)); step >= 1; step /= 2) {
      const sum = this.#sums[place + step] ?? Infinity;
      if (place + step <= length && sum <= left) {
        place += step;
        left -= sum;
      }
    }
    return Math.max(0, Math.min(place, length - 1));
  }
}

/** Returns the position at which the rows from this index on begin, by binary search. */
export function startOf(rows: readonly Row[], index: number): number {
  let low = 0;
  let high = rows.length;
  while (low < high) {
    const middle = (low + high) >>> 1;
    if ((rows[middle]?.below ?? rows[middle]?.index ?? 0) < index) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return low;
}

/** For each list, the positions of the rows that are out of order, by their indexes. */
const moved = new WeakMap<readonly Row[], Map<number, number>>();

/** Returns the position of the row with this index, or else of the next row. */
export function placeOf(rows: readonly Row[], index: number): number {
  const start = startOf(rows, index);
  if (rows[start]?.index === index) {
    return start;
  }
  if (!moved.has(rows)) {
    const places = new Map<number, number>();
    rows.forEach((row, at) => row.below !== undefined && places.set(row.index, at));
    moved.set(rows, places);
  }
  return moved.get(rows)?.get(index) ?? start;
}
