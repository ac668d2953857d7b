/** Work that others cause, cut into pieces so that the page stays responsive. */

/** Resolves in a task of its own. Timers would not do: hidden tabs get one a minute. */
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

const BREATH_MS = 10;
let breathedMs = 0;

/** For long loops: begins another task if the last breath was a while ago. */
export async function breathe(): Promise<void> {
  if (performance.now() - breathedMs > BREATH_MS) {
    await nextTask();
    breathedMs = performance.now();
  }
}

/**
 * Runs `work` for each call, one run at a time. All calls that come during a run share the next
 * one.
 */
export function coalesced(work: () => Promise<void>): () => Promise<void> {
  let last = Promise.resolve();
  let next: Promise<void> | null = null;
  return () => {
    next ??= last.then(() => {
      next = null;
      return work();
    });
    last = next.catch(() => undefined);
    return next;
  };
}

/** Handles items one after the other, each in its own task. Drops what finds no room. */
export class Backlog<T> {
  readonly #most: number;
  readonly #waiting: T[] = [];
  readonly #drain: () => Promise<void>;

  constructor(most: number, handle: (item: T) => Promise<void>) {
    this.#most = most;
    this.#drain = coalesced(async () => {
      for (let item = this.#waiting.shift(); item !== undefined; item = this.#waiting.shift()) {
        await nextTask();
        await handle(item);
      }
    });
  }

  /** The oldest item gives way: later ones say more. */
  add(item: T): void {
    if (this.#waiting.push(item) > this.#most) {
      this.#waiting.shift();
    }
    void this.#drain();
  }
}
