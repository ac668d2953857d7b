/** Tracks whether the client can get verified responses. */

import { pause } from '../blobs/waiting.ts';
import { Listeners } from './listeners.ts';

/** How often an offline client tests the connection. */
const TICK_MS = 2_000;

/** `offline` means that no gateway had a verified response at the latest attempt. */
export type Status = 'online' | 'offline' | 'closed';

export class StatusTracker {
  #current: Status;
  #verifiedAtMs = -Infinity;
  #probing = new AbortController();
  readonly #listeners = new Listeners<Status>();
  readonly #probe: () => Promise<unknown>;
  readonly #checkMs: number;

  /** `probe` sends a cheap query, whose outcome comes back through `onVerified` or `onFailed`. */
  constructor(initial: Status, probe: () => Promise<unknown>, checkMs: number) {
    [this.#current, this.#probe, this.#checkMs] = [initial, probe, checkMs];
  }

  get current(): Status {
    return this.#current;
  }

  onVerified(): void {
    this.#verifiedAtMs = performance.now();
    this.#set('online');
  }

  /** A failure does not count if another attempt has succeeded since the failed one started. */
  onFailed(startMs: number): void {
    if (startMs >= this.#verifiedAtMs) {
      this.#set('offline');
    }
  }

  close(): void {
    this.#set('closed');
    this.#probing.abort();
  }

  /** An idle client tests the connection only while it has a listener. */
  listen(listener: (status: Status) => void): () => void {
    if (this.#listeners.isEmpty && this.#current !== 'closed') {
      this.#probing = new AbortController();
      this.#keepProbing(this.#probing.signal).catch(() => undefined);
    }
    const remove = this.#listeners.add(listener);
    return () => {
      remove();
      if (this.#listeners.isEmpty) {
        this.#probing.abort();
      }
    };
  }

  async #keepProbing(signal: AbortSignal): Promise<never> {
    for (;;) {
      if (this.#current === 'offline' || performance.now() - this.#verifiedAtMs >= this.#checkMs) {
        await this.#probe();
      }
      await pause(TICK_MS, signal);
    }
  }

  #set(status: Status): void {
    if (status !== this.#current && this.#current !== 'closed') {
      this.#current = status;
      this.#listeners.emit(status);
    }
  }
}
