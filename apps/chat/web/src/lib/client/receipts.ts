/** Fetches and verifies the receipts of entries, so that the user can inspect or save them. */

import { yieldIfBusy } from '../browser/tasks.ts';
import { type Entry, isReceiptOf } from '../chat/entries.ts';
import { HttpError, type OnLie, type Origin, type Replicas } from 'outvote-client/core';
import { count, field, type Json } from 'outvote-client/encoding';
import { type Committee, NewerFormatError, ReceiptError, type VerifiedReceipt, verifyReceipt } from 'outvote-client/verify';

/** The most receipts that a replica returns at once. */
export const RECEIPTS_PER_PAGE = 64;
/** A page is much work for all replicas, so a second replica is asked only after a failure. */
const PAGE_HEDGE_MS = 5_000;

export type Checked =
  | { kind: 'checked'; verdict: VerifiedReceipt; receipt: Json }
  /**
   * No replica had a valid receipt. `isEarlier` means that the entry predates a handover, so none
   * ever will.
   */
  | { kind: 'absent'; isEarlier: boolean }
  /** Every replica that responded says that the entry's block is no longer stored. */
  | { kind: 'forgotten' };

const fieldsOf = (json: Json | undefined) => (typeof json === 'object' && !Array.isArray(json) ? json : null);

function listIn(json: Json, name: string): Json[] {
  const list = field(json, name);
  return Array.isArray(list) ? list : [];
}

export class Receipts {
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  readonly #onLie: OnLie;
  readonly #blocksBefore: number;

  /** `blocksBefore` is the last block that was ordered before a handover. */
  constructor(replicas: Replicas, committee: Committee, onLie: OnLie, blocksBefore = 0) {
    this.#blocksBefore = blocksBefore;
    this.#replicas = replicas;
    this.#committee = committee;
    this.#onLie = onLie;
  }

  /**
   * Returns an entry's verified receipt. `access` is the query parameter that proves that the user
   * may read the entry.
   */
  async of(entry: Entry, access: string): Promise<Checked> {
    const path = `/api/v1/receipts?sequence=${entry.sequence}&position=${entry.position}${access}`;
    try {
      return await this.#replicas.first(async (origin) =>
        this.#verify(entry, await this.#replicas.getFrom(origin, path), origin),
      );
    } catch (error) {
      const refusals = (error as AggregateError).errors.filter((one) => one instanceof HttpError);
      if (refusals.length > 0 && refusals.every(({ code }) => code === 'receipt-forgotten')) {
        return { kind: 'forgotten' };
      }
      return { kind: 'absent', isEarlier: entry.sequence <= this.#blocksBefore };
    }
  }

  /**
   * Returns the verified receipts that one request yields for these entries, by index. It may lack
   * any of them. `query` is a signed query for the entries, in hexadecimal.
   */
  async page(entries: readonly Entry[], query: string): Promise<Map<number, Json>> {
    const fetch = async (origin: Origin) => {
      const page = await this.#replicas.getFrom(origin, `/api/v1/receipt-pages?question=${query}`);
      const items = new Map(listIn(page, 'receipts').map((item) => [count(field(item, 'index')), item]));
      const shared = listIn(page, 'shared');
      const verified = new Map<number, Json>();
      // One after the other, so that the signatures of a block are verified only once.
      for (const entry of entries.filter(({ index }) => items.has(index))) {
        const item = items.get(entry.index) ?? null;
        const receipt = { ...fieldsOf(shared[count(field(item, 'shared')) ?? -1]), ...fieldsOf(field(item, 'own')) };
        await this.#verify(entry, receipt, origin);
        verified.set(entry.index, receipt);
        await yieldIfBusy();
      }
      return verified;
    };
    return this.#replicas.first(fetch, PAGE_HEDGE_MS).catch(() => new Map());
  }

  async #verify(entry: Entry, receipt: Json, origin: Origin): Promise<Checked> {
    try {
      const verdict = await verifyReceipt(receipt, this.#committee);
      if (!isReceiptOf(entry, verdict)) {
        throw new ReceiptError('the proof is for a different message');
      }
      return { kind: 'checked', verdict, receipt };
    } catch (error) {
      // An honest replica of a later release may use a format that this app cannot read.
      if (error instanceof ReceiptError && !(error instanceof NewerFormatError)) {
        this.#onLie(origin.id, `it sent an invalid proof for a message in ${entry.room}: ${error.message}`);
      }
      throw error;
    }
  }
}
