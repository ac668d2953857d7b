/**
 * Helpers that split externally triggered work into short tasks, so that the web app stays
 * responsive.
 */

import { coalesced } from 'outvote-client/browser';

/**
 * Resolves in a new event loop task. It avoids timers, which hidden tabs throttle to one per
 * minute.
 */
export function nextTask(): Promise<void> {
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      port1.close();
      resolve();
    };
    port2.postMessage(null);
  });
}

const YIELD_AFTER_MS = 10;
let yieldedMs = 0;

/**
 * Yields to the event loop if the last yield was over `YIELD_AFTER_MS` ago. Call it in long loops.
 */
export async function yieldIfBusy(): Promise<void> {
  if (performance.now() - yieldedMs > YIELD_AFTER_MS) {
    await nextTask();
    yieldedMs = performance.now();
  }
}

/** A bounded queue that handles items sequentially, each in its own task. */
export class Backlog<T> {
  readonly #max: number;
  readonly #waiting: T[] = [];
  readonly #drain: () => Promise<void>;

  constructor(max: number, handle: (item: T) => Promise<void>) {
    this.#max = max;
    this.#drain = coalesced(async () => {
      for (let item = this.#waiting.shift(); item !== undefined; item = this.#waiting.shift()) {
        await nextTask();
        await handle(item);
      }
    });
  }

  /**
   * Queues an item. If the queue is full, the oldest item is dropped, because newer ones are more
   * useful.
   */
  add(item: T): void {
    if (this.#waiting.push(item) > this.#max) {
      this.#waiting.shift();
    }
    void this.#drain();
  }
}
