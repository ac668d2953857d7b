/**
 * A reactive clock that keeps times, and labels such as "now" and "Today", correct in a tab that
 * stays open for days or travels to another time zone.
 */

import { followTimeZone } from '../lib/text/times.ts';

const STEP_MS = 20_000;

class Now {
  ms = $state(Date.now());
  readonly today = $derived(new Date(this.ms).setHours(0, 0, 0, 0));

  constructor() {
    const update = () => {
      followTimeZone();
      this.ms = Date.now();
    };
    setInterval(update, STEP_MS);
    document.addEventListener('visibilitychange', update);
  }
}

export const now = new Now();
