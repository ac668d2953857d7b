/** One command and its progress. */

import { cell } from '../browser/cell.ts';
import type { SignedRequest } from '../client/request.ts';
import type { Outcome } from '../client/submit.ts';

/** `elsewhere` means that this tab gets no outcome, usually because another tab has received it. */
export type SubmissionState = { kind: 'sending' | 'elsewhere' } | { kind: 'unsent'; reason: string } | Outcome;

/** An application extends this class with what it displays. Only the sender changes its fields. */
export class Submission {
  /** The command as the application sent it, before `QueuePolicy.prepare`. */
  readonly payload: Uint8Array;
  /** Resolves with the final state, such as committed, rejected or never sent. */
  readonly end: Promise<SubmissionState>;
  /** Resolves once the command is stored and so survives a reload, or storing it has failed. */
  kept: Promise<unknown> = Promise.resolve();
  /** The request's nonce, once one has been assigned. */
  nonce: number | null = null;
  request: SignedRequest | null = null;
  /** The command's ID in the queue, if it goes through the queue. */
  letter: number | null = null;
  isAsking = false;
  askedAtMs = 0;
  attempts = 0;
  timer: ReturnType<typeof setTimeout> | undefined;
  readonly #state = cell<SubmissionState>({ kind: 'sending' });
  readonly #isHidden = cell(false);
  #resolve!: (state: SubmissionState) => void;

  constructor(payload: Uint8Array) {
    this.payload = payload;
    this.end = new Promise((resolve) => (this.#resolve = resolve));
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

  /** True if it was dismissed. It is still submitted if later requests depend on its nonce. */
  get isHidden(): boolean {
    return this.#isHidden.value;
  }

  hide(): void {
    this.#isHidden.value = true;
  }

  /** True while the command has no proven outcome and is still being retried. */
  get isOpen(): boolean {
    return ['sending', 'pending', 'unproven'].includes(this.state.kind);
  }

  /** True if the command was rejected or never sent, and so will never be committed. */
  get isOver(): boolean {
    return this.state.kind === 'rejected' || this.state.kind === 'unsent';
  }
}
