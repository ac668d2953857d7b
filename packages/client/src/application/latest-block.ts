/**
 * R10: finds a block that includes every write which had been confirmed when the search began,
 * from the status statements of a quorum.
 */

import { type Origin, UnreachableError } from '../client/replicas.ts';
import type { CoreClient } from '../core-client.ts';
import { toHex } from '../encoding/bytes.ts';
import { field } from '../encoding/json.ts';
import { listIn } from '../verify/attestation.ts';
import { checkStatement } from '../verify/statement.ts';

export class LatestBlock {
  /** The result so far. More statements can only lower it, which undoes a liar's exaggeration. */
  block = Infinity;
  readonly #core: CoreClient;
  /** A statement that repeats these bytes was signed after the search began. */
  readonly #challenge = toHex(crypto.getRandomValues(new Uint8Array(16)));
  readonly #epoch: bigint;
  /** The lowest locked block that each voting member has reported. */
  readonly #locks = new Map<number, number>();

  constructor(core: CoreClient) {
    this.#core = core;
    this.#epoch = core.committee.epoch;
  }

  /** Adds the statements that this gateway relays. Throws unless a quorum has reported by then. */
  async ask(origin: Origin): Promise<void> {
    const { committee, replicas, onLie } = this.#core;
    const json = await replicas.getFrom(origin, `/api/v1/statements?challenge=${this.#challenge}`);
    for (const signed of listIn(field(json, 'statements'), committee.n)) {
      const statement = await checkStatement(signed, committee);
      if (committee.epoch !== this.#epoch) {
        throw new UnreachableError('the committee has just changed');
      } else if (statement === 'forged') {
        onLie(origin.id, 'it sent a status statement that no member has signed');
      } else if (statement !== 'unreadable' && statement.challenge === this.#challenge && statement.mayVote) {
        const { replica, locked } = statement;
        this.#locks.set(replica, Math.min(locked, this.#locks.get(replica) ?? Infinity));
      }
    }
    this.block = [...this.#locks.values()].sort((a, b) => a - b)[committee.quorum - 1] ?? Infinity;
    if (this.block === Infinity) {
      throw new UnreachableError('too few replicas have reported their latest block');
    }
  }
}
