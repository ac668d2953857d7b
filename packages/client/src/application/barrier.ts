/**
 * R10: a barrier is a query without meaning that goes through consensus. Its block comes after
 * every write that was confirmed earlier, and later responses must be at least that recent.
 */

import { keyFromSecret } from '../storage/keys.ts';
import { Caller } from './caller.ts';
import { Commands } from './commands.ts';
import type { Result, Services } from './delivery.ts';
import type { StatusTracker } from './status.ts';
import { updateStored } from './stored-value.ts';

const random = () => crypto.getRandomValues(new Uint8Array(32));

export class Barrier {
  readonly #services: Services;
  readonly #status: StatusTracker;
  #queries: Commands | null = null;
  #last: Promise<unknown> = Promise.resolve();
  #next: Promise<void> | null = null;

  constructor(services: Services, status: StatusTracker) {
    [this.#services, this.#status] = [services, status];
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
        this.#services.caller.reached(result.block);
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
    const { replicas, membership } = this.#services;
    const signer = keyFromSecret(await updateStored<Uint8Array>(`barrier/${membership.cluster}`, (secret) => secret ?? random()));
    const key = { ...signer, isShared: false };
    const caller = new Caller(key, replicas, membership, this.#status);
    return new Commands({ ...this.#services, key, caller, sendsQueries: true }, this.#status);
  }
}
