/** Derives the client's status from the outcomes of its queries. */

import { pause } from '../blobs/waiting.ts';
import type { CoreClient, Status } from '../core-client.ts';

/** How often an offline client tests the connection. */
const TICK_MS = 2_000;

export class StatusTracker {
  readonly #core: CoreClient;
  #verifiedAtMs = -Infinity;
  #probing = new AbortController();
  readonly #listeners = new Set<unknown>();
  readonly #probe: () => Promise<unknown>;
  readonly #checkMs: number;

  /** `probe` sends a cheap query, whose outcome comes back through `onVerified` or `onFailed`. */
  constructor(core: CoreClient, probe: () => Promise<unknown>, checkMs: number) {
    this.#core = core;
    this.#probe = probe;
    this.#checkMs = checkMs;
    core.closed.addEventListener('abort', () => this.#probing.abort());
  }

  onVerified(): void {
    this.#verifiedAtMs = performance.now();
    this.#core.setOnline(true);
  }

  /** A failure does not count if another attempt has succeeded since the failed one started. */
  onFailed(startMs: number): void {
    if (startMs >= this.#verifiedAtMs) {
      this.#core.setOnline(false);
    }
  }

  /** An idle client tests the connection only while it has a listener. */
  listen(listener: (status: Status) => void): () => void {
    if (this.#listeners.size === 0 && this.#core.status !== 'closed') {
      this.#probing = new AbortController();
      this.#keepProbing(this.#probing.signal).catch(() => undefined);
    }
    const remove = this.#core.onStatus(listener);
    this.#listeners.add(remove);
    return () => {
      remove();
      this.#listeners.delete(remove);
      if (this.#listeners.size === 0) {
        this.#probing.abort();
      }
    };
  }

  async #keepProbing(signal: AbortSignal): Promise<never> {
    for (;;) {
      if (this.#core.status === 'offline' || performance.now() - this.#verifiedAtMs >= this.#checkMs) {
        await this.#probe();
      }
      await pause(TICK_MS, signal);
    }
  }
}
