/**
 * The IndexedDB rows that the page shares with the service worker, each with its own Web Lock. They
 * are in the `sessions` store, so that released versions can still open the database. Each row
 * names its person, so that signing out deletes it.
 */

import { transact } from 'outvote-client/browser';
import { scoped } from '../storage/scope.ts';

export class SharedRow<T extends { person: string }> {
  readonly #name: string;

  constructor(name: string) {
    this.#name = scoped(name);
  }

  /** Runs `work` with the row's value, while no tab or worker can do the same. */
  locked<R>(work: (value: T | undefined) => Promise<R>): Promise<R> {
    return navigator.locks.request(this.#name, async () =>
      work(await transact(['sessions'], 'readonly', (store, wait) => wait<T | undefined>(store('sessions').get(this.#name)))),
    );
  }

  /** Replaces or deletes the row. Call it only inside `locked`. */
  async save(value: T | undefined): Promise<void> {
    await transact(['sessions'], 'readwrite', async (store, wait) => {
      await (value === undefined ? wait(store('sessions').delete(this.#name)) : wait(store('sessions').put(value, this.#name)));
    });
  }
}
