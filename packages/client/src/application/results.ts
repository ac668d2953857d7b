/** Any tab may deliver a command. It leaves the result here for other tabs and later visits. */

import { batched } from '../browser/coalesced.ts';
import { numberedKeys, transact } from '../storage/database.ts';
import type { Answer } from '../verify/format.ts';

/** How long a result waits for its tab, which may be suspended or closed. */
const KEPT_MS = 7 * 24 * 3_600_000;
/** How long other tabs can still read a result that `execute` has returned. */
const RETURNED_KEPT_MS = 120_000;

/** A command's verified result and its block, or `null` if the result is gone for good. */
export type Result = { answer: Answer; block: number } | null;

type Row = { id: number; payload: Uint8Array; result: Result; isReported: boolean; expiresMs: number };

export class Results {
  readonly #name: string;
  #prunedAtMs = 0;

  constructor(session: string) {
    this.#name = `results/${session}`;
  }

  /** Changes rows in one transaction, and returns their earlier results. */
  #update<T extends { id: number }>(items: T[], change: (row: Row | undefined, item: T) => Row | undefined): Promise<Result[]> {
    return transact(['sessions'], 'readwrite', (store, wait) =>
      Promise.all(
        items.map(async (item) => {
          const row = await wait<Row | undefined>(store('sessions').get([this.#name, item.id]));
          const changed = change(row, item);
          if (changed !== row) {
            store('sessions').put(changed, [this.#name, item.id]);
          }
          return row?.result ?? null;
        }),
      ),
    );
  }

  /** Keeps the first result if several tabs have delivered the command. */
  readonly put = batched<Pick<Row, 'id' | 'payload' | 'result'>>(async (results) => {
    await this.#update(results, (row, result) => row ?? { ...result, isReported: false, expiresMs: Date.now() + KEPT_MS });
    if (Date.now() - this.#prunedAtMs > RETURNED_KEPT_MS) {
      await this.prune();
    }
  });

  markReported(id: number): Promise<unknown> {
    return this.#update([{ id }], (row) => row && { ...row, isReported: true });
  }

  /** Returns these results, and marks those as reported that `execute` is about to return. */
  take(commands: { id: number; isReturned: boolean }[]): Promise<Result[]> {
    const returned = { isReported: true, expiresMs: Date.now() + RETURNED_KEPT_MS };
    return this.#update(commands, (row, { isReturned }) => (row && isReturned ? { ...row, ...returned } : row));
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
