/** The decisions that a `Sender` leaves to the application. */

import type { SignedRequest } from '../client/request.ts';
import type { Outcome, Transport } from '../client/submit.ts';
import type { SigningKey } from '../storage/keys.ts';
import type { Batching } from './batching.ts';
import type { Submission, SubmissionState } from './submission.ts';

export type Proven = Outcome & { kind: 'agreed' | 'rejected' };

export type SenderOptions<S extends Submission> = {
  /** The key that numbers and signs the requests. It defaults to the client's key. */
  key?: SigningKey;
  /** Returns the key's next nonce as the replicas have signed it, or `null` if they do not. */
  nextNonce(): Promise<number | null>;
  /** Creates the submission for a command that another tab or an earlier visit has stored. */
  restore(payload: Uint8Array): S;
  /** The pauses between attempts. The last one repeats. */
  retryMs: readonly [number, ...number[]];
  queue?: QueuePolicy<S> | undefined;
  /** The ID of the cluster that this one continues. Its unexecuted requests are signed again. */
  previousCluster?: string | null;
  /** Returns true if a failure stays in `waiting`, also across visits, until it is dismissed. */
  keepsFailure?(submission: S, state: SubmissionState): boolean;
  /** A committed command stays in `waiting` until the returned promise settles. */
  onAgreed?(outcome: Outcome & { kind: 'agreed' }, submission: S): unknown;
  /**
   * Stores an outcome before its request leaves the outbox. If this throws, the request is retried.
   * `null` stands for an outcome that `isLost`.
   */
  record?(outcome: Proven | null, submission: S): Promise<void>;
  /** Returns true to stop asking for a receipt. The request's nonce must already be used. */
  isLost?(request: SignedRequest): Promise<boolean>;
  /** Called whenever commands may have left the outbox. */
  onProgress?(): void;
  /** Called if the storage or the queue has failed. The sender tries again by itself. */
  onError?(error: unknown): void;
  /** Replaces the HTTP requests of one attempt, for example to combine them with others. */
  transport?(submission: S): Transport;
  /**
   * Called when an attempt begins, for applications whose gateways can store a request and submit
   * it later. Returns true once a gateway has done so. The sender still retries the request.
   */
  handOver?(request: SignedRequest, attempt: Promise<unknown>, submission: S): Promise<boolean>;
};

/** Decides which commands wait without a nonce until their turn, and how they become requests. */
export type QueuePolicy<S = Submission> = {
  /** Returns a command's lane, or `null` to bypass the queue. Each lane keeps its own order. */
  place(payload: Uint8Array): { lane: string; isUrgent: boolean } | null;
  /** Returns false for a stored lane that this sender must leave alone. */
  owns?(lane: string): boolean;
  /** Returns true if a rejected command returns to its position in the queue. */
  isRetried(rejection: Outcome & { kind: 'rejected' }, request: SignedRequest, submission: S): boolean;
} & (Preparing | Batching);

/** A lane sends one command at a time, and computes its bytes at the last moment. */
export type Preparing = {
  /** Returns the bytes to send. Every error except `UnsendableError` causes a retry. */
  prepare(payload: Uint8Array, lane: string): Promise<Uint8Array>;
  /**
   * Returns true if `prepare` must know of this pending request. If another tab has made it, this
   * tab first adds it to its own `waiting`.
   */
  dependsOn?(pending: Uint8Array, lane: string): boolean;
  /**
   * Returns true if `prepared` would return to the queue whenever the `earlier` bytes do. It then
   * need not wait for their outcome, once they are handed over.
   */
  sharesFate?(prepared: Uint8Array, earlier: Uint8Array): boolean;
  /**
   * Checks prepared bytes before each attempt until they are handed over, and returns `null` if
   * they may still be sent. Otherwise it returns a command that the application always rejects.
   * That command uses up the nonce, and the original counts as rejected with the code `outdated`.
   */
  substitute(prepared: Uint8Array): Promise<Uint8Array | null>;
};
