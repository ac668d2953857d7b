/** The receipt of an entry, for the visitor who wants to see it or keep it. */

import { type Entry, isReceiptOf } from './chat/entries.ts';
import type { Json } from './json.ts';
import { type OnLie, type Replicas } from './replicas.ts';
import type { Committee } from './verify/committee.ts';
import { ReceiptError } from './verify/format.ts';
import { type VerifiedReceipt, verifyReceipt } from './verify/receipt.ts';

export type Checked =
  | { kind: 'checked'; verdict: VerifiedReceipt; receipt: Json }
  /** No replica had one. None ever will of what an earlier committee agreed on. */
  | { kind: 'absent'; isEarlier: boolean };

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

  /** `access` shows the replicas that the visitor may see the entry. */
  async of(entry: Entry, access: string): Promise<Checked> {
    const path = `/api/v1/receipts?sequence=${entry.sequence}&position=${entry.position}${access}`;
    try {
      return await this.#replicas.first(async (origin): Promise<Checked> => {
        const receipt = await this.#replicas.getFrom(origin, path);
        try {
          const verdict = await verifyReceipt(receipt, this.#committee);
          if (!isReceiptOf(entry, verdict)) {
            throw new ReceiptError('it proves something else');
          }
          return { kind: 'checked', verdict, receipt };
        } catch (error) {
          if (error instanceof ReceiptError) {
            this.#onLie(origin.id, `asked for the proof of a line of ${entry.room}, it sent what is none: ${error.message}`);
          }
          throw error;
        }
      });
    } catch {
      return { kind: 'absent', isEarlier: entry.sequence <= this.#blocksBefore };
    }
  }
}
