/** What a demonstration has to tell in the chat's status line. */

import { count, parseJson } from '../lib/json.ts';
import { field } from '../lib/replicas.ts';

/** Replicas repeat an announcement twice a second. Without that it is over after so long. */
const REPEAT_MS = 5_000;
/** How long the replicas may take to begin again. */
const BEGINNING_MS = 15_000;
/** How long a replay is offered. */
const OFFER_MS = 60_000;

class Demo {
  /** Who starts over, and in how many seconds; 0 once it is under way. */
  restart = $state.raw<{ by: string; inS: number } | null>(null);
  /** What happened while the Stage was closed. */
  news = $state.raw<string | null>(null);
  #restartEnds: ReturnType<typeof setTimeout> | undefined;
  #offerEnds: ReturnType<typeof setTimeout> | undefined;

  /** Takes an event `start-over`. All replicas send it, each at its own moment. */
  hearRestart(data: string): void {
    const [said, before] = [parseJson(data), this.restart];
    const inS = count(field(said, 'in_s'));
    // An announcement that ends in its last second was carried out.
    const isDue = before !== null && before.inS <= 1;
    if (inS !== null) {
      // One that is only a moment older does not count up again.
      this.restart = { by: String(field(said, 'by') ?? ''), inS: inS === (before?.inS ?? -2) + 1 ? inS - 1 : inS };
    } else {
      this.restart = isDue ? { ...before, inS: 0 } : null;
    }
    clearTimeout(this.#restartEnds);
    this.#restartEnds = setTimeout(() => (this.restart = null), isDue ? BEGINNING_MS : REPEAT_MS);
  }

  offer(news: string): void {
    this.news = news;
    clearTimeout(this.#offerEnds);
    this.#offerEnds = setTimeout(() => (this.news = null), OFFER_MS);
  }
}

export const demo = new Demo();
