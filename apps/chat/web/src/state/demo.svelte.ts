/** The demo's notices: an upcoming reset, an available replay, and a replica's replacement. */

/** How long a replay is offered. */
const OFFER_MS = 60_000;

class Demo {
  /**
   * The user who is resetting the demo, and the seconds remaining, which are 0 once the reset has
   * begun.
   */
  restart = $state.raw<{ by: string; inS: number } | null>(null);
  /** A summary of an event that happened while the Stage was closed. */
  news = $state.raw<string | null>(null);
  /** The replica whose replacement this tab is waiting for. */
  replacing = $state<number | null>(null);
  /** The latest epoch in which the Stage has received that replica's trace. */
  recordedEpoch = 0n;
  #offerEnds: ReturnType<typeof setTimeout> | undefined;

  offer(news: string): void {
    this.news = news;
    clearTimeout(this.#offerEnds);
    this.#offerEnds = setTimeout(() => (this.news = null), OFFER_MS);
  }
}

export const demo = new Demo();
