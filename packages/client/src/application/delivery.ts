/**
 * Sends the outbox's commands in order and at most once. A command waits in the queue without a
 * nonce. It is then signed and stored as a request before it is sent, so every retry, from any tab
 * or visit, sends the same bytes.
 */

import { abortable, pause } from '../blobs/waiting.ts';
import type { Outbox, OutboxEntry, QueuedMessage } from '../client/outbox.ts';
import type { Replicas } from '../client/replicas.ts';
import { type SignedRequest, signRequest } from '../client/request.ts';
import { submit } from '../client/submit.ts';
import { areEqual } from '../encoding/bytes.ts';
import type { Answer } from '../verify/format.ts';
import type { Caller } from './caller.ts';
import type { Membership } from './membership.ts';
import type { UserKey } from './user-key.ts';

/** The pauses between attempts. The last one repeats. */
const RETRY_MS = [250, 500, 1_000, 2_000, 5_000];
/** How often to ask for the receipt of a request whose nonce is already used. */
const RECEIPT_ATTEMPTS = 5;
const NONCE_REUSED = 'another client used this key at the same time, so the command was not executed. Execute it again';

export const retryPause = (attempt: number, signal: AbortSignal) =>
  pause(RETRY_MS[Math.min(attempt, RETRY_MS.length - 1)] ?? 0, signal);

/** A command's verified result and its block, or `null` if the result is gone for good. */
export type Result = { answer: Answer; block: number } | null;
/** `isDisplaced` means that another request took the nonce, so this one can never be executed. */
type Proven = NonNullable<Result> & { isDisplaced: boolean };

export type Services = {
  key: UserKey;
  replicas: Replicas;
  membership: Membership;
  caller: Caller;
  /** How many requests are sent together. */
  batchSize: number;
  /** R14: whether the payloads are ordered queries. */
  sendsQueries?: boolean;
  closed: AbortSignal;
};

export class Delivery {
  readonly #services: Services;
  readonly #outbox: Outbox;
  readonly #onResult: (entry: OutboxEntry, result: Result) => Promise<void>;

  /** `onResult` must remove the entry from the outbox. */
  constructor(services: Services, outbox: Outbox, onResult: (entry: OutboxEntry, result: Result) => Promise<void>) {
    [this.#services, this.#outbox, this.#onResult] = [services, outbox, onResult];
  }

  /** Turns the first queued commands into requests. It stops if another tab does the same. */
  async sign(queued: readonly QueuedMessage[]): Promise<void> {
    const { key, membership, batchSize, sendsQueries } = this.#services;
    // Another device may have used the stored nonce for an equal command. Its receipt would then
    // pass for this command's.
    if (key.isShared || (await this.#outbox.known()) === null) {
      await this.#updateNonce();
    }
    const first = (await this.#outbox.known()) ?? 1;
    for (const [at, letter] of queued.slice(0, batchSize).entries()) {
      const [nonce, { clientDomain }] = [first + at, membership.committee];
      // The author's signature makes the request's digest unguessable, which private applications
      // need. It may be random, so the outbox must hold the finished request.
      const request = await signRequest(key, clientDomain, BigInt(nonce), letter.payload, key, sendsQueries);
      if (!(await this.#outbox.storeSigned({ ...request, nonce, reservedAtMs: Date.now(), letter }))) {
        return;
      }
    }
  }

  async #updateNonce(): Promise<void> {
    const { caller, closed } = this.#services;
    for (let attempt = 0; ; attempt += 1) {
      const next = await abortable(caller.nextNonce(), closed);
      if (next !== null) {
        return this.#outbox.advance(next);
      }
      await retryPause(attempt, closed);
    }
  }

  /**
   * E3: sends the first requests together, and the replicas put them in order. After a failure,
   * only the earliest is retried, and the others stay in the outbox for the next call.
   */
  async send(entries: readonly OutboxEntry[]): Promise<void> {
    const batch = entries.slice(0, this.#services.batchSize).map((entry) => {
      const request = requestIn(entry);
      return { entry, request, attempt: this.#submit(request).catch(() => null) };
    });
    for (const { entry, request, attempt } of batch) {
      const proven = await attempt;
      await this.#finish(entry, proven ?? (await this.#retry(request)));
      if (proven === null) {
        return;
      }
    }
  }

  async #finish(entry: OutboxEntry, proven: Proven | null): Promise<void> {
    const { caller, closed, key } = this.#services;
    // A closed client leaves the request to the next one, which can report its result.
    closed.throwIfAborted();
    const isOwn = proven?.isDisplaced === false;
    // The stored counter may be far behind. For a shared key, `sign` updates it anyway.
    const next = isOwn || key.isShared ? null : await caller.nextNonce();
    await this.#outbox.advance(Math.max(entry.nonce + 1, next ?? 0));
    // The requests of earlier releases have no place in the queue to which they could return.
    await (proven?.isDisplaced && entry.letter ? this.#outbox.putBack(entry.nonce) : this.#onResult(entry, proven));
  }

  /** Retries until a receipt proves the result. Returns `null` if the receipt is gone for good. */
  async #retry(request: SignedRequest): Promise<Proven | null> {
    const { caller, closed } = this.#services;
    for (let [attempt, missed] = [0, 0]; missed < RECEIPT_ATTEMPTS; attempt += 1) {
      await retryPause(attempt, closed);
      missed += Number(((await caller.nextNonce()) ?? 0) > request.nonce);
      const proven = await this.#submit(request);
      if (proven !== null) {
        return proven;
      }
    }
    return null;
  }

  async #submit(request: SignedRequest): Promise<Proven | null> {
    const { replicas, membership, key, closed } = this.#services;
    closed.throwIfAborted();
    const { outcome } = await submit(replicas, membership.committee, key.publicKey, request);
    if (outcome.kind !== 'agreed' && outcome.kind !== 'rejected') {
      return null;
    }
    const { verdict } = outcome;
    if (verdict.answeredIn > membership.committee.epoch) {
      void membership.refresh();
    }
    const isDisplaced = verdict.kind === 'nonce-reused' || !areEqual(verdict.request, request.digest);
    const answer = isDisplaced ? { refused: { code: 'nonce-reused', message: NONCE_REUSED } } : verdict.answer;
    return { answer, block: Number(verdict.sequence), isDisplaced };
  }
}

function requestIn({ nonce, digest, payload, bytes }: OutboxEntry): SignedRequest {
  if (digest === null || payload === null || bytes === null) {
    throw new Error('the outbox holds an unsigned request, which another program on this origin has stored');
  }
  return { nonce: BigInt(nonce), digest, payload, bytes };
}
