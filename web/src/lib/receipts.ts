/**
 * Fetching and checking receipts, a few at a time, so that a long history does not freeze the page.
 */

import type { Json } from './json.ts';
import { type Origin, Refusal, type Replicas } from './replicas.ts';
import type { Committee } from './verify/committee.ts';
import { ReceiptError } from './verify/format.ts';
import { type VerifiedReceipt, verifyReceipt } from './verify/receipt.ts';

const AT_ONCE = 4;
/**
 * What is checked because it is in sight: so many at once, and then so many a second. Where much is
 * written, a sample has to do.
 */
const BURST = 100;
const A_SECOND = 2;

type Liar = { replica: number; why: string };
export type Checked =
  | { kind: 'checked'; verdict: VerifiedReceipt; receipt: Json; liars?: Liar[] }
  /**
   * Replicas answered, and nothing that they said proves this. The liars among them sent what is no
   * proof of anything.
   */
  | { kind: 'failed'; why: string; liars: Liar[] }
  /** Nobody had one; of what an earlier committee agreed on nobody ever will. */
  | { kind: 'absent'; why: string; isEarlier?: boolean };

export class ReceiptChecker {
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  /** How many blocks earlier committees ordered, as the page's own replica says. */
  readonly blocksBefore: number;
  #running = 0;
  #left = BURST;
  #countedAtMs = 0;
  readonly #waiting: (() => void)[] = [];

  constructor(replicas: Replicas, committee: Committee, blocksBefore = 0) {
    this.#replicas = replicas;
    this.#committee = committee;
    this.blocksBefore = blocksBefore;
  }

  /**
   * The proof of the operation at this place. `contradicts` says why a sound proof is not the
   * wanted one; the replicas are asked one after the other until one has it. `access` shows them
   * that the visitor may see it. With `isWanted` it can wait, and is not asked for if nobody wants
   * it any more when its turn comes.
   */
  async check(
    { sequence, position }: { sequence: number; position: number },
    access: () => Promise<string>,
    contradicts: (verdict: VerifiedReceipt) => string | null,
    {
      from = this.#replicas.order(),
      isWanted,
    }: { from?: readonly Origin[] | undefined; isWanted?: (() => boolean) | undefined } = {},
  ): Promise<Checked> {
    if (isWanted !== undefined) {
      await this.#pace();
    }
    await this.#turn();
    try {
      if (isWanted?.() === false) {
        return { kind: 'absent', why: 'nobody looks at it' };
      }
      return await this.#ask(`/api/v1/receipts?sequence=${sequence}&position=${position}${await access()}`, contradicts, from);
    } finally {
      this.#running -= 1;
      this.#waiting.shift()?.();
    }
  }

  async #ask(path: string, contradicts: (verdict: VerifiedReceipt) => string | null, from: readonly Origin[]): Promise<Checked> {
    const liars: Liar[] = [];
    let contradiction: string | undefined;
    let absent = 'no replica answers';
    let refused = 0;
    for (const origin of from) {
      try {
        const receipt = await this.#replicas.getFrom(origin, path);
        const verdict = await verifyReceipt(receipt, this.#committee);
        const why = contradicts(verdict);
        if (why === null) {
          return { kind: 'checked', verdict, receipt, liars };
        }
        // Whoever named this place may be the liar, and not who has a sound proof of what stands
        // there.
        contradiction ??= why;
      } catch (error) {
        if (error instanceof ReceiptError) {
          liars.push({ replica: origin.id, why: error.message });
        } else {
          absent = error instanceof Error ? error.message : String(error);
          refused += error instanceof Refusal && error.code === 'earlier-committee' ? 1 : 0;
        }
      }
    }
    const why = contradiction ?? liars[0]?.why;
    return why === undefined
      ? { kind: 'absent', why: absent, isEarlier: refused >= this.#committee.weak }
      : { kind: 'failed', why, liars };
  }

  async #pace(): Promise<void> {
    const nowMs = Date.now();
    this.#left = Math.min(BURST, this.#left + ((nowMs - this.#countedAtMs) / 1_000) * A_SECOND) - 1;
    this.#countedAtMs = nowMs;
    if (this.#left < 0) {
      await new Promise((resolve) => setTimeout(resolve, (-this.#left / A_SECOND) * 1_000));
    }
  }

  async #turn(): Promise<void> {
    if (this.#running >= AT_ONCE) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    this.#running += 1;
  }
}
