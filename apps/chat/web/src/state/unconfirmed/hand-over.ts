/** U1: hands waiting requests to the replicas, which store them and submit them later. */

import { coalesced } from 'outvote-client/browser';
import { HttpError, type Origin, Replicas } from 'outvote-client/core';
import { field, toHex } from 'outvote-client/encoding';

const TIMEOUT_MS = 5_000;

type Offer = {
  request: string;
  /** K8: true while the check of the room key is recent. */
  isFresh(): boolean;
  storedBy: Set<Origin>;
  onStored(): void;
};

export class HandOver {
  /**
   * A client of its own, because submissions that wait for the quorum fill the other one's queue.
   */
  readonly #replicas: Replicas;
  /** The requests without an outcome, by nonce. */
  readonly #offers = new Map<number, Offer>();
  readonly #rounds = new Map<Origin, () => Promise<void>>();

  constructor({ origins }: Replicas) {
    this.#replicas = new Replicas(origins);
  }

  /**
   * Offers a request to all replicas, and returns true as soon as one reports that it has stored
   * it. Until `end`, the others get it again with every later offer, because that report may be
   * false.
   */
  offer(signed: { nonce: bigint; bytes: Uint8Array }, isFresh: () => boolean, end: Promise<unknown>): Promise<boolean> {
    const nonce = Number(signed.nonce);
    const request = toHex(signed.bytes);
    return new Promise((resolve) => {
      this.#offers.set(nonce, { request, isFresh, storedBy: new Set(), onStored: () => resolve(true) });
      void end.then(() => this.#offers.delete(nonce));
      setTimeout(resolve, 2 * TIMEOUT_MS, false);
      for (const origin of this.#replicas.origins) {
        const round = this.#rounds.get(origin) ?? coalesced(() => this.#round(origin));
        this.#rounds.set(origin, round);
        void round();
      }
    });
  }

  /** U7: a replica takes a device's requests only in order. */
  async #round(origin: Origin): Promise<void> {
    for (const [, { request, isFresh, storedBy, onStored }] of [...this.#offers].sort(([a], [b]) => a - b)) {
      if (storedBy.has(origin) || (storedBy.size === 0 && !isFresh())) {
        continue;
      }
      try {
        if (field(await this.#replicas.post(origin, '/api/v1/unconfirmed', { request }, TIMEOUT_MS), 'stored') === true) {
          storedBy.add(origin);
          onStored();
        }
      } catch (error) {
        // An earlier request may have been executed already, which does not affect the later ones.
        if (!(error instanceof HttpError && error.code === 'wrong-nonce')) {
          return;
        }
      }
    }
  }
}
