/**
 * Numbers, signs, submits and retries one key's requests until their outcome is proven. Tabs
 * coordinate through database transactions, because Web Locks are unavailable over plain HTTP.
 */

import { cell } from '../browser/cell.ts';
import { coalesced } from '../browser/coalesced.ts';
import { randomSalt, type SignedRequest, type Signer, signRequest } from '../client/request.ts';
import { type Outcome, submit } from '../client/submit.ts';
import type { CoreClient } from '../core-client.ts';
import { toHex } from '../encoding/bytes.ts';
import type { SigningKey } from '../storage/keys.ts';
import { type Delivery, deliveryOf } from './delivery.ts';
import type { Proven, SenderOptions } from './options.ts';
import { entryOf, Outbox } from './outbox.ts';
import { SendQueue } from './queue.ts';
import type { Submission, SubmissionState } from './submission.ts';

/** The minimum pause between two attempts while the replicas are making progress. */
const SOON_MS = 2_000;

const CANCELLED = { kind: 'unsent', reason: 'it was cancelled' } as const;
const LOST = { kind: 'lost', reason: 'no machine has proof that it arrived. Check that before you try again' } as const;
const TOO_MANY = 'too many of your messages are waiting; send this one again after they are delivered';

export class Sender<S extends Submission> {
  readonly #waiting = cell<readonly Delivery<S>[]>([]);
  readonly #client: CoreClient;
  readonly #options: SenderOptions<S>;
  readonly #queue: SendQueue<S>;
  readonly #key: SigningKey;
  readonly #outbox: Outbox;
  /**
   * Serializes nonce assignment, so that requests are numbered in the order in which they were
   * made.
   */
  #numbering: Promise<unknown> = Promise.resolve();
  /** The outbox from the previous cluster, with the requests that were pending at the handover. */
  readonly #before: Outbox | null;
  /** Whether some requests from the previous cluster still need a nonce. */
  #hasRest = false;
  /** Resolves once the session's next nonce is known. New requests wait for this. */
  #started: Promise<void> = Promise.resolve();
  /** Of a failed batch, or of requests that were handed over, only the first is retried. */
  readonly #parked: Delivery<S>[] = [];

  constructor(client: CoreClient, options: SenderOptions<S>) {
    const { key = client.key, previousCluster } = options;
    this.#client = client;
    this.#options = options;
    this.#key = key;
    const outboxIn = (cluster: string) => new Outbox(`${cluster}/${toHex(key.publicKey)}`);
    this.#outbox = outboxIn(toHex(client.committee.cluster));
    this.#before = previousCluster ? outboxIn(previousCluster) : null;
    this.#queue = new SendQueue(this.#outbox, options, {
      closed: client.closed,
      started: () => this.#started,
      waiting: () => this.#waiting.value,
      adopt: ({ id, payload }) => this.#show(options.restore(payload), id),
      takeUp: (from, below) => this.#takeUp(from, below),
      finish: (sending, state) => this.#finish(sending, state),
      sign: (...request) => this.#signed(...request),
    });
    client.onStatus((status) => status === 'online' && this.retryNow());
    client.closed.addEventListener('abort', () => this.#waiting.value.forEach(({ timer }) => clearTimeout(timer)));
  }

  /** The commands without an outcome and the kept failures, oldest first. */
  get waiting(): readonly S[] {
    return this.#waiting.value.map(({ submission }) => submission);
  }

  /**
   * Determines the session's next nonce, from local storage or from the replicas, and then
   * resubmits all unconfirmed requests. Nothing is sent before `after` resolves.
   */
  async resume(after?: Promise<void>): Promise<void> {
    this.#started = this.#findStart().then(() => after);
    await this.#started;
    await this.#takeUp(0, Infinity);
    await this.#queue.resume();
  }

  /**
   * Initialises the session's next nonce, waiting if necessary until enough replicas sign the same
   * value. Requests of the previous cluster below that nonce were executed, and the rest move to
   * this cluster.
   */
  async #findStart(): Promise<void> {
    let next = (await this.#outbox.known()) ?? (this.#key.isNew ? 1 : null);
    while ((next ??= await this.#options.nextNonce()) === null) {
      this.#client.closed.throwIfAborted();
      await new Promise((resolve) => setTimeout(resolve, SOON_MS));
    }
    if (this.#before === null) {
      await this.#outbox.advance(next);
    } else {
      this.#hasRest = !(await this.#outbox.takeOver(this.#before, next, (nonce, payload, salt) =>
        this.#signed(nonce, payload, null, salt),
      ));
    }
  }

  /** Moves over the previous cluster's remaining requests, for which no nonce was free earlier. */
  async #takeRest(): Promise<void> {
    if (this.#hasRest) {
      await this.#findStart();
      await this.#takeUp(0, Infinity);
    }
  }

  /**
   * Submits the outbox's requests with nonces in `from..below` that this tab is not already
   * tracking. They were left by an earlier visit or another tab.
   */
  async #takeUp(from: number, below: number): Promise<void> {
    const isLeft = (nonce: number) =>
      nonce >= from && nonce < below && !this.#waiting.value.some((sending) => sending.nonce.value === nonce);
    for (const { nonce, bytes, digest, payload, salt = null, letter, stage } of await this.#outbox.waiting()) {
      if (payload === null || !isLeft(nonce)) {
        continue;
      }
      const isSigned = bytes !== null && digest !== null;
      const request = isSigned
        ? { nonce: BigInt(nonce), digest, payload, bytes }
        : await this.#signed(nonce, payload, null, salt);
      // A concurrent call may have resumed this request meanwhile.
      const known = this.#waiting.value.find((one) => one.letter === letter?.id);
      if (isLeft(nonce) && (known?.request ?? null) === null) {
        const sending = known ?? this.#show(this.#options.restore(letter?.payload ?? payload), letter?.id);
        sending.nonce.value = nonce;
        sending.request = request;
        sending.isHandedOver.value = stage === 'handed-over';
        void this.#submitNow(sending);
      }
    }
  }

  /**
   * Adds a request to `waiting`. Another tab's letter is inserted in sending order, ahead of
   * letters that are not stored yet.
   */
  #show(submission: S, letter: number | null = null): Delivery<S> {
    const sending = deliveryOf(submission);
    const at = this.#waiting.value.findLastIndex((other) => letter === null || (other.letter ?? Infinity) < letter) + 1;
    sending.letter = letter;
    this.#waiting.value = [...this.#waiting.value.slice(0, at), sending, ...this.#waiting.value.slice(at)];
    return sending;
  }

  /**
   * E3: a request executes only after those with lower nonces, so resubmit them. One may belong to
   * a tab that closed before it got an outcome.
   */
  async #takeUpEarlier(than: SignedRequest): Promise<void> {
    await this.#takeUp((await this.#outbox.known()) ?? 0, Number(than.nonce));
  }

  /** The browser's data may be an old copy, so many more nonces may be used than it knows of. */
  readonly #findNonce = coalesced(async () => this.#outbox.advance((await this.#options.nextNonce()) ?? 1));

  /** Sends a command until its outcome is proven. Outside the queue, `author` also signs it. */
  send(submission: S, author: Signer | null = null): S {
    const sending = this.#show(submission);
    if (this.#queue.take(sending)) {
      return submission;
    }
    const numbered = this.#numbering.then(() => this.#signAndStore(sending, author));
    this.#numbering = numbered.catch(() => undefined);
    sending.kept = this.#numbering;
    numbered.then(
      () => this.#submitNow(sending),
      (error: unknown) =>
        this.#finish(sending, { kind: 'unsent', reason: error instanceof Error ? error.message : String(error) }),
    );
    return submission;
  }

  /** Shows a command as failed without sending it. */
  refuse(submission: S, reason: string): S {
    this.#finish(this.#show(submission), { kind: 'unsent', reason });
    return submission;
  }

  /**
   * Retries pending requests early, because the replicas are making progress. Their backoff is
   * reset too, since there may be no further activity for a long time.
   */
  retryNow(): void {
    this.#queue.retryNow();
    this.#waiting.value.forEach((sending) => (sending.attempts = 0));
    for (const sending of this.#waiting.value.filter(
      ({ isOpen, isAsking, request }) => isOpen && !isAsking && request !== null,
    )) {
      this.#submitLater(sending, Math.max(0, sending.askedAtMs + Math.min(SOON_MS, this.#options.retryMs[0]) - Date.now()));
    }
  }

  /**
   * Ends a command that has no nonce, and so cannot be executed. Returns false if it is too late. A
   * nonce is never released, because a replica may already have its request.
   */
  async cancel(submission: S): Promise<boolean> {
    const sending = deliveryOf(submission);
    const end = () => {
      sending.state = CANCELLED;
      this.#forget(sending);
    };
    if (!sending.isOpen || sending.nonce.value !== null || sending.taker === 'outbox') {
      return false;
    } else if (submission.isQueued) {
      return this.#queue.drop(sending, end);
    }
    end();
    return true;
  }

  /** Removes a command from the display. If it can no longer be cancelled, it is still sent. */
  dismiss(submission: S): void {
    const sending = deliveryOf(submission);
    const nonce = sending.nonce.value;
    if (sending.isOpen) {
      sending.isHidden.value = true;
      this.cancel(submission).catch((error: unknown) => this.#options.onError?.(error));
    } else {
      this.#forget(sending);
      // An unsigned request may have lost its nonce to another request, so leave the nonce alone.
      void (nonce === null || sending.request === null ? this.#queue.drop(sending) : this.#outbox.drop(nonce));
    }
  }

  #forget(sending: Delivery<S>): void {
    clearTimeout(sending.timer);
    this.#waiting.value = this.#waiting.value.filter((other) => other !== sending);
  }

  /** Returns true if a finished request stays visible until it is dismissed. */
  #keepsInOutbox(sending: Delivery<S>, state: SubmissionState): boolean {
    return (
      !['agreed', 'elsewhere'].includes(state.kind) &&
      this.#options.keepsFailure?.(sending.submission, state) === true &&
      !sending.isHidden.value
    );
  }

  #finish(sending: Delivery<S>, state: SubmissionState): void {
    sending.state = state;
    if (!this.#keepsInOutbox(sending, state)) {
      this.#forget(sending);
    }
  }

  /**
   * Takes a nonce together with the finished request. A tab that closes while it signs therefore
   * leaves no gap for later requests to wait behind.
   */
  async #signAndStore(sending: Delivery<S>, author: Signer | null): Promise<void> {
    await this.#started;
    for (;;) {
      const nonce = await this.#outbox.peekNonce(Date.now());
      if (nonce === null) {
        throw new Error(TOO_MANY);
      }
      const request = await this.#signed(nonce, sending.submission.payload, author);
      this.#endCancelling(sending);
      if (await this.#outbox.storeSigned([entryOf(request, Date.now())])) {
        sending.nonce.value = nonce;
        sending.request = request;
        return;
      }
    }
  }

  /** Throws if the command was cancelled. Otherwise it is too late for that from now on. */
  #endCancelling(sending: Delivery<S>): void {
    if (!sending.isOpen) {
      throw new Error(CANCELLED.reason);
    }
    sending.taker = 'outbox';
  }

  /** R13, R16: a new request gets a random salt. A stored one is signed with the `salt` it had. */
  #signed(
    nonce: number,
    payload: Uint8Array,
    author?: Signer | null,
    salt: Uint8Array | null = randomSalt(),
  ): Promise<SignedRequest> {
    return signRequest(this.#key, this.#client.committee.clientDomain, BigInt(nonce), payload, author, salt);
  }

  async #submitNow(sending: Delivery<S>): Promise<void> {
    const { request } = sending;
    const { closed } = this.#client;
    const { retryMs, isLost, onError, onProgress } = this.#options;
    if (request === null || sending.isAsking || !sending.isOpen || closed.aborted) {
      return;
    }
    clearTimeout(sending.timer);
    sending.isAsking = true;
    const isBehind = () =>
      (this.#queue.isBatching || sending.isHandedOver.value) &&
      this.#waiting.value.some((one) => one.isOpen && (one.nonce.value ?? Infinity) < request.nonce);
    let isDone = false;
    try {
      const outcome = await this.#queue.submit(sending, request, (one) => this.#attempt(sending, one));
      const isProven = outcome.kind === 'agreed' || outcome.kind === 'rejected';
      sending.state = isProven ? sending.state : outcome;
      if (isProven || (!isBehind() && (await isLost?.(request)))) {
        // A closed client leaves the request to the next one, which can report its result.
        closed.throwIfAborted();
        await this.#conclude(sending, request, isProven ? outcome : null);
        isDone = true;
      }
    } catch (error) {
      onError?.(error);
    }
    sending.isAsking = false;
    sending.askedAtMs = Date.now();
    if (isDone) {
      // A command that has returned to the queue may already have its next request.
      [sending, ...this.#parked.splice(0)].forEach((one) => this.#waiting.value.includes(one) && void this.#submitNow(one));
      void this.#takeRest().catch(() => undefined);
      onProgress?.();
      this.#queue.goOn();
    } else if (isBehind()) {
      this.#parked.push(sending);
    } else if (this.#waiting.value.includes(sending) && !closed.aborted) {
      this.#submitLater(sending, retryMs[sending.attempts] ?? retryMs.at(-1));
      sending.attempts += 1;
      void this.#takeUpEarlier(request).catch(() => undefined);
    }
  }

  async #attempt(sending: Delivery<S>, request: SignedRequest): Promise<Outcome> {
    const { replicas, committee, describe, onLie } = this.#client;
    const transport = this.#options.transport?.(sending.submission) ?? replicas;
    const attempt = submit(transport, committee, this.#key.publicKey, request, undefined, describe);
    this.#handOver(sending, request, attempt).catch((error: unknown) => this.#options.onError?.(error));
    const { outcome, liars } = await attempt;
    liars.forEach(({ replica, reason }) => onLie(replica, `it answered your request with an invalid proof: ${reason}`));
    return outcome;
  }

  async #handOver(sending: Delivery<S>, request: SignedRequest, attempt: Promise<unknown>): Promise<void> {
    // A substitute is handed over too, because later requests wait for its nonce.
    if (
      (await this.#options.handOver?.(request, attempt, sending.submission)) &&
      sending.request === request &&
      !sending.isHandedOver.value
    ) {
      sending.isHandedOver.value = true;
      await this.#outbox.markHandedOver(Number(request.nonce));
      this.#queue.goOn();
    }
  }

  #submitLater(sending: Delivery<S>, waitMs: number | undefined): void {
    clearTimeout(sending.timer);
    sending.timer = setTimeout(() => void this.#submitNow(sending), waitMs);
  }

  /** Handles a request whose nonce is used. `outcome` is `null` if its receipt is gone for good. */
  async #conclude(sending: Delivery<S>, request: SignedRequest, outcome: Proven | null): Promise<void> {
    const { record, onAgreed } = this.#options;
    const isTakenBack = outcome?.kind === 'rejected' && (await this.#queue.takeBack(sending, request, outcome));
    const state = outcome ?? LOST;
    if (!isTakenBack) {
      await record?.(outcome, sending.submission);
      const settled = this.#outbox.settle({ nonce: Number(request.nonce), isKept: this.#keepsInOutbox(sending, state) });
      // Without a record, a storage failure only makes the next visit submit the request again.
      await (record ? settled : settled.catch(() => undefined));
    }
    if (outcome?.kind === 'agreed') {
      await (async () => onAgreed?.(outcome, sending.submission))().catch(() => undefined);
    } else if (outcome === null || outcome.code === 'nonce-reused') {
      await this.#findNonce().catch(() => undefined);
    }
    if (!isTakenBack) {
      this.#finish(sending, state);
    }
  }
}
