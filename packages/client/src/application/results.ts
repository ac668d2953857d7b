/** Any tab may deliver a command. It leaves the result here for other tabs and later visits. */

import { numberedKeys, transact } from '../storage/database.ts';
import type { Result } from './delivery.ts';

/** How long a result waits for its tab, which may be suspended or closed. */
const KEPT_MS = 7 * 24 * 3_600_000;
/** How long other tabs can still read a result that `execute` has returned. */
const RETURNED_KEPT_MS = 120_000;

type Row = { id: number; payload: Uint8Array; result: Result; isReported: boolean; expiresMs: number };

export class Results {
  readonly #name: string;
  #prunedAtMs = 0;

  constructor(session: string) {
    this.#name = `results/${session}`;
  }

  #update(id: number, change: (row: Row | undefined) => Row | undefined): Promise<void> {
    return transact(['sessions'], 'readwrite', async (store, wait) => {
      const row = change(await wait<Row | undefined>(store('sessions').get([this.#name, id])));
      if (row !== undefined) {
        store('sessions').put(row, [this.#name, id]);
      }
    });
  }

  /** Keeps the first result if several tabs have delivered the command. */
  async put(id: number, payload: Uint8Array, result: Result): Promise<void> {
    await this.#update(id, (row) => row ?? { id, payload, result, isReported: false, expiresMs: Date.now() + KEPT_MS });
    if (Date.now() - this.#prunedAtMs > RETURNED_KEPT_MS) {
      await this.prune();
    }
  }

  markReported(id: number, isReturned: boolean): Promise<void> {
    const expiry = isReturned && { expiresMs: Date.now() + RETURNED_KEPT_MS };
    return this.#update(id, (row) => row && { ...row, isReported: true, ...expiry });
  }

  get(id: number): Promise<Row | undefined> {
    return transact(['sessions'], 'readonly', (store, wait) => wait<Row | undefined>(store('sessions').get([this.#name, id])));
  }

  /** Deletes the expired results, and returns those that nobody has reported. */
  prune(): Promise<Row[]> {
    this.#prunedAtMs = Date.now();
    return transact(['sessions'], 'readwrite', async (store, wait) => {
      const rows = await wait<Row[]>(store('sessions').getAll(numberedKeys(this.#name)));
      rows.filter(({ expiresMs }) => expiresMs < Date.now()).forEach(({ id }) => store('sessions').delete([this.#name, id]));
      return rows.filter(({ isReported }) => !isReported);
    });
  }
}
