/**
 * Recognises touch gestures on a message: a long press opens more actions, and a swipe to the right
 * replies.
 */

/** A touch that has moved at most this many pixels still counts as a press. */
const SLACK = 10;
/** How far the message can follow the finger. */
export const MAX_PULL = 56;
/** The distance from which releasing the message starts a reply. */
export const ENOUGH_PULL = 40;

export class Swipe {
  /**
   * The recognised gesture, which is final once the finger has moved. `other` includes scrolling.
   */
  kind: 'rest' | 'pull' | 'other' = 'rest';
  /** The message's horizontal offset, in pixels. */
  pull = 0;
  readonly #from: readonly [number, number];

  constructor(x: number, y: number) {
    this.#from = [x, y];
  }

  move(x: number, y: number): void {
    const right = x - this.#from[0];
    const down = y - this.#from[1];
    if (this.kind === 'rest' && Math.hypot(right, down) > SLACK) {
      this.kind = right > 2 * Math.abs(down) ? 'pull' : 'other';
    }
    this.pull = this.kind === 'pull' ? Math.max(0, Math.min(right, MAX_PULL)) : 0;
  }
}
