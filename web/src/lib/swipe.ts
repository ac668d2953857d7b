/** What a finger on a message means: a rest asks for more, and a pull to the right answers. */

/** A finger that has moved less still rests. */
const SLACK = 10;
/** The message follows the finger so far, and letting go answers it from the shorter way on. */
export const [MOST_PULL, ENOUGH_PULL] = [56, 40];

export class Swipe {
  /** `other` is anything else, such as scrolling. Once a finger has moved, this stays. */
  kind: 'rest' | 'pull' | 'other' = 'rest';
  /** How far the message is pulled. */
  pull = 0;
  readonly #from: readonly [number, number];

  constructor(x: number, y: number) {
    this.#from = [x, y];
  }

  move(x: number, y: number): void {
    const [right, down] = [x - this.#from[0], y - this.#from[1]];
    if (this.kind === 'rest' && Math.hypot(right, down) > SLACK) {
      this.kind = right > 2 * Math.abs(down) ? 'pull' : 'other';
    }
    this.pull = this.kind === 'pull' ? Math.max(0, Math.min(right, MOST_PULL)) : 0;
  }
}
