/** One command and its progress. */

import type { Outcome } from '../client/submit.ts';
import { Delivery } from './delivery.ts';

/**
 * `elsewhere` means that this tab gets no outcome, because another tab has received it. `lost`
 * means that the request's nonce is used, but no receipt shows by which request.
 */
export type SubmissionState = { kind: 'sending' | 'elsewhere' } | { kind: 'unsent' | 'lost'; reason: string } | Outcome;

/** An application extends this class with what it displays. */
export class Submission {
  /** The command as the application sent it, before `QueuePolicy.prepare`. */
  readonly payload: Uint8Array;
  readonly #delivery = new Delivery<unknown>(this);
  /** Resolves with the final state, such as committed, rejected or never sent. */
  readonly end: Promise<SubmissionState> = this.#delivery.end;

  constructor(payload: Uint8Array) {
    this.payload = payload;
  }

  /** Resolves once the command is stored and so survives a reload, or storing it has failed. */
  get kept(): Promise<unknown> {
    return this.#delivery.kept;
  }

  /** The request's nonce, once one has been assigned. Until then, the command can be cancelled. */
  get nonce(): number | null {
    return this.#delivery.nonce.value;
  }

  /** True while the command waits in a lane of the queue. */
  get isQueued(): boolean {
    const { taker, letter } = this.#delivery;
    return this.isOpen && this.nonce === null && (taker === 'queue' || letter !== null);
  }

  /** The command as it was signed, after `QueuePolicy.prepare`. */
  get signedPayload(): Uint8Array | null {
    return this.#delivery.request?.payload ?? null;
  }

  get state(): SubmissionState {
    return this.#delivery.state;
  }

  /** True if it was dismissed when it could no longer be cancelled. */
  get isHidden(): boolean {
    return this.#delivery.isHidden.value;
  }

  /** True once `SenderOptions.handOver` has succeeded for its request. */
  get isHandedOver(): boolean {
    return this.#delivery.isHandedOver.value;
  }

  /** True while the command has no proven outcome and is still being retried. */
  get isOpen(): boolean {
    return this.#delivery.isOpen;
  }

  /** True if the command was rejected, never sent, or lost. */
  get isOver(): boolean {
    return ['rejected', 'unsent', 'lost'].includes(this.state.kind);
  }
}
