/**
 * A reactive clock that keeps labels such as "now" and "Today" correct in a tab that stays open for
 * days.
 */

const STEP_MS = 20_000;

class Now {
  ms = $state(Date.now());
  readonly today = $derived(new Date(this.ms).setHours(0, 0, 0, 0));

  constructor() {
    setInterval(() => (this.ms = Date.now()), STEP_MS);
  }
}

export const now = new Now();
