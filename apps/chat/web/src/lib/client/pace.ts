/** Decides which of a replica's event streams a tab needs. */

/**
 * Status statements are nearly all of a stream's traffic. An `active` stream has them twice a
 * second. A `quiet` one has them when they change and every 30 seconds, and a heartbeat in between.
 * An `idle` one is for hidden tabs, and has no heartbeat.
 */
export type Pace = 'active' | 'quiet' | 'idle';

/** A tab becomes idle after it has been hidden for this long. */
export const IDLE_AFTER_MS = 5_000;
/** A visible tab becomes quiet after this long without input, news or trouble. */
export const QUIET_AFTER_MS = 60_000;
/** A quiet or idle stream is overdue after this long without statements. */
export const OVERDUE_MS = 35_000;

export class Pacer {
  pace: Pace = 'active';
  readonly #onChange: (pace: Pace) => void;
  #calmSinceMs = performance.now();
  #situation = '';
  #idleTimer: ReturnType<typeof setTimeout> | undefined;

  constructor(onChange: (pace: Pace) => void) {
    this.#onChange = onChange;
  }

  setVisible(isVisible: boolean): void {
    clearTimeout(this.#idleTimer);
    if (isVisible) {
      this.#calmSinceMs = performance.now();
      this.#set('active');
    } else {
      this.#idleTimer = setTimeout(() => this.#set('idle'), IDLE_AFTER_MS);
    }
  }

  /** Reports input or news, which ends the quiet. */
  wake(): void {
    this.#calmSinceMs = performance.now();
    if (this.pace === 'quiet') {
      this.#set('active');
    }
  }

  /** Called regularly. A tab is quiet only while it `isCalm` and its `situation` stays the same. */
  observe(isCalm: boolean, situation: string): void {
    if (!isCalm || situation !== this.#situation) {
      this.#situation = situation;
      this.wake();
    } else if (this.pace === 'active' && performance.now() - this.#calmSinceMs >= QUIET_AFTER_MS) {
      this.#set('quiet');
    }
  }

  #set(pace: Pace): void {
    if (pace !== this.pace) {
      this.pace = pace;
      this.#onChange(pace);
    }
  }
}
