/**
 * R10: a barrier is a query without meaning that goes through consensus. Its block comes after
 * every write that was confirmed earlier, and later responses must be at least that recent.
 */

import { Commands } from './commands.ts';
import type { Result } from './results.ts';
import type { Services } from './services.ts';
import { sessionKey } from './user-key.ts';

const random = () => crypto.getRandomValues(new Uint8Array(32));

export class Barrier {
  readonly #services: Services;
  #queries: Commands | null = null;
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | null = null;

  constructor(services: Services) {
    this.#services = services;
  }

  /** Calls share a barrier that has not started yet. */
  pass(): Promise<void> {
    if (this.#next === null) {
      this.#next = this.#last.then(async () => {
        this.#next = null;
        this.#queries ??= await this.#open();
        let result: Result = null;
        while (result === null) {
          // The random bytes rule out an old receipt.
          result = await this.#queries.execute(random(), this.#services.closed);
        }
      });
      this.#last = this.#next.catch(() => undefined);
    }
    return this.#next;
  }

  /**
   * R14: only its sender gets an ordered query's receipt, so another device could not prove that a
   * barrier took its nonce. Each device therefore has a separate key for barriers.
   */
  async #open(): Promise<Commands> {
    const key = await sessionKey(`barrier/${this.#services.membership.cluster}`);
    return new Commands(this.#services, { key, author: key, sendsQueries: true });
  }
}
