/** The sender's own record of a submission. Applications read it only through `Submission`. */

import { cell } from '../browser/cell.ts';
import type { SignedRequest } from '../client/request.ts';
import type { Submission, SubmissionState } from './submission.ts';

const deliveries = new WeakMap<Submission, unknown>();

export const deliveryOf = <S extends Submission>(submission: S) => deliveries.get(submission) as Delivery<S>;

export class Delivery<S> {
  readonly submission: S & Submission;
  readonly end: Promise<SubmissionState>;
  kept: Promise<unknown> = Promise.resolve();
  request: SignedRequest | null = null;
  /** The command's ID in the queue, once the queue has stored it. */
  letter: number | null = null;
  /** The queue, or the transaction that assigns a nonce, may already have the command. */
  taker: 'queue' | 'outbox' | null = null;
  isAsking = false;
  askedAtMs = 0;
  attempts = 0;
  timer: ReturnType<typeof setTimeout> | undefined;
  readonly nonce = cell<number | null>(null);
  readonly isHidden = cell(false);
  readonly isHandedOver = cell(false);
  readonly #state = cell<SubmissionState>({ kind: 'sending' });
  #resolve!: (state: SubmissionState) => void;

  constructor(submission: S & Submission) {
    this.submission = submission;
    this.end = new Promise((resolve) => (this.#resolve = resolve));
    deliveries.set(submission, this);
  }

  get state(): SubmissionState {
    return this.#state.value;
  }

  set state(state: SubmissionState) {
    this.#state.value = state;
    if (!this.isOpen) {
      this.#resolve(state);
    }
  }

  get isOpen(): boolean {
    return ['sending', 'pending', 'unproven'].includes(this.state.kind);
  }
}
