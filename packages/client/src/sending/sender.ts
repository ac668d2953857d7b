/**
 * Numbers, signs, submits and retries one key's requests until their outcome is proven. Tabs
 * coordinate through database transactions, because Web Locks are unavailable over plain HTTP.
 */

import { cell } from '../browser/cell.ts';
import { coalesced } from '../browser/coalesced.ts';
import { type SignedRequest, type Signer, signRequest } from '../client/request.ts';
import { type Outcome, submit } from '../client/submit.ts';
import type { CoreClient } from '../core-client.ts';
import { toHex } from '../encoding/bytes.ts';
import type { SigningKey } from '../storage/keys.ts';
import type { Proven, SenderOptions } from './options.ts';
import { Outbox } from './outbox.ts';
import { SendQueue } from './queue.ts';
import type { Submission, SubmissionState } from './submission.ts';

/** The minimum pause between two attempts while the replicas are making progress. */
const SOON_MS = 2_000;

const TOO_MANY = 'too many of your messages are waiting; send this one again after they are delivered';

export class Sender<S extends Submission> {
  readonly #waiting = cell<readonly S[]>([]);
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
  /** After a batch has failed, only its first request is retried. The others wait here. */
  readonly #parked: S[] = [];

  constructor(client: CoreClient, options: SenderOptions<S>) {
    const { key = client.key, previousCluster } = options;
    [this.#client, this.#options, this.#key] = [client, options, key];
    const outboxIn = (cluster: string) => new Outbox(`${cluster}/${toHex(key.publicKey)}`);
    this.#outbox = outboxIn(toHex(client.committee.cluster));
    this.#before = previousCluster ? outboxIn(previousCluster) : null;
    this.#queue = new SendQueue(this.#outbox, options, {
      closed: client.closed,
      started: () => this.#started,
      waiting: () => this.waiting,
      adopt: ({ id, payload }) => this.#show(options.restore(payload), id),
      takeUp: (from, below) => this.#takeUp(from, below),
      finish: (sending, state) => this.#finish(sending, state),
      sign: (...request) => this.#signed(...request),
    });
    client.onStatus((status) => status === 'online' && this.retryNow());
    client.closed.addEventListener('abort', () => this.waiting.forEach(({ timer }) => clearTimeout(timer)));
  }

  /** The commands without an outcome and the kept failures, oldest first. */
  get waiting(): readonly S[] {
    return this.#waiting.value;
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
      this.#hasRest = !(await this.#outbox.takeOver(this.#before, next, Date.now()));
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
    const isLeft = (nonce: number) => nonce >= from && nonce < below && !this.waiting.some((sending) => sending.nonce === nonce);
    for (const { nonce, bytes, digest, payload, letter } of await this.#outbox.waiting()) {
      if (payload === null || !isLeft(nonce)) {
        continue;
      }
      const isSigned = bytes !== null && digest !== null;
      const request = isSigned ? { nonce: BigInt(nonce), digest, payload, bytes } : await this.#signed(nonce, payload);
      // A concurrent call may have resumed this request meanwhile.
      const known = this.waiting.find((one) => one.letter === letter?.id);
      if (isLeft(nonce) && (known?.request ?? null) === null) {
        const sending = known ?? this.#show(this.#options.restore(letter?.payload ?? payload), letter?.id);
        [sending.nonce, sending.request] = [nonce, request];
        void this.#submitNow(sending);
      }
    }
  }

  /**
   * Adds a request to `waiting`. Another tab's letter is inserted in sending order, ahead of
   * letters that are not stored yet.
   */
  #show(sending: S, letter: number | null = null): S {
    const at = this.waiting.findLastIndex((other) => letter === null || (other.letter ?? Infinity) < letter) + 1;
    sending.letter = letter;
    this.#waiting.value = [...this.waiting.slice(0, at), sending, ...this.waiting.slice(at)];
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
  send(sending: S, author: Signer | null = null): S {
    const { payload } = this.#show(sending);
    if (this.#queue.take(sending)) {
      return sending;
    }
    const reserved = this.#numbering.then(() =>
      author === null ? this.#reserve(sending, payload) : this.#signWithAuthor(sending, payload, author),
    );
    const numbered = reserved.then((nonce) => (author === null ? this.#sign(sending, nonce, payload) : undefined));
    this.#numbering = numbered.catch(() => undefined);
    sending.kept = reserved.catch(() => undefined);
    numbered.then(
      () => this.#submitNow(sending),
      (error: unknown) =>
        this.#finish(sending, { kind: 'unsent', reason: error instanceof Error ? error.message : String(error) }),
    );
    return sending;
  }

  /** Shows a command as failed without sending it. */
  refuse(sending: S, reason: string): S {
    this.#finish(this.#show(sending), { kind: 'unsent', reason });
    return sending;
  }

  /**
   * Retries pending requests early, because the replicas are making progress. Their backoff is
   * reset too, since there may be no further activity for a long time.
   */
  retryNow(): void {
    this.#queue.retryNow();
    this.waiting.forEach((sending) => (sending.attempts = 0));
    for (const sending of this.waiting.filter(({ isOpen, isAsking, request }) => isOpen && !isAsking && request !== null)) {
      this.#submitLater(sending, Math.max(0, sending.askedAtMs + Math.min(SOON_MS, this.#options.retryMs[0]) - Date.now()));
    }
  }

  /**
   * Removes a request from the display. A pending request is abandoned and its nonce is released,
   * unless later requests depend on it.
   */
  dismiss(sending: S): void {
    const { nonce, request } = sending;
    // An unsigned request may have lost its nonce to another request, so leave the nonce alone.
    if (nonce === null || request === null) {
      this.#queue.drop(sending);
      this.#forget(sending);
    } else if (sending.isOpen) {
      sending.hide();
      const freed = this.#outbox.giveUp(nonce).catch(() => false);
      void freed.then((isFree) => (isFree ? this.#forget(sending) : undefined)).then(() => this.#queue.goOn());
    } else {
      this.#forget(sending);
      void this.#outbox.drop(nonce);
    }
  }

  #forget(sending: S): void {
    clearTimeout(sending.timer);
    this.#waiting.value = this.waiting.filter((other) => other !== sending);
  }

  /** Returns true if a finished request stays visible until it is dismissed. */
  #keepsInOutbox(sending: S, state: SubmissionState): boolean {
    return !['agreed', 'elsewhere'].includes(state.kind) && this.#options.keepsFailure?.(sending) === true && !sending.isHidden;
  }

  #finish(sending: S, state: SubmissionState): void {
    sending.state = state;
    if (!this.#keepsInOutbox(sending, state)) {
      this.#forget(sending);
    }
  }

  async #reserve(sending: S, payload: Uint8Array): Promise<number> {
    await this.#started;
    this.#checkNotCancelled(sending);
    const nonce = await this.#outbox.reserve(Date.now(), payload);
    if (nonce === null) {
      throw new Error(TOO_MANY);
    }
    sending.nonce = nonce;
    return nonce;
  }

  /**
   * No other tab can sign for a second key, so the nonce is taken only together with the finished
   * request. A tab that closes while it signs then leaves no gap for later requests to wait behind.
   */
  async #signWithAuthor(sending: S, payload: Uint8Array, author: Signer): Promise<number> {
    await this.#started;
    for (;;) {
      const nonce = await this.#outbox.peekNonce(Date.now());
      if (nonce === null) {
        throw new Error(TOO_MANY);
      }
      const request = await this.#signed(nonce, payload, author);
      this.#checkNotCancelled(sending);
      const { bytes, digest } = request;
      if (await this.#outbox.storeSigned([{ nonce, reservedAtMs: Date.now(), bytes, digest, payload }])) {
        [sending.nonce, sending.request] = [nonce, request];
        return nonce;
      }
    }
  }

  #checkNotCancelled(sending: S): void {
    if (!this.waiting.includes(sending)) {
      throw new Error('it was cancelled');
    }
  }

  async #sign(sending: S, nonce: number, payload: Uint8Array): Promise<void> {
    try {
      sending.request = await this.#signed(nonce, payload);
    } catch (error) {
      // The user is told that the request was not sent, so a later visit must not send it.
      sending.nonce = null;
      await this.#outbox.drop(nonce);
      throw error;
    }
  }

  #signed(nonce: number, payload: Uint8Array, author: Signer | null = null, isQuery = false): Promise<SignedRequest> {
    return signRequest(this.#key, this.#client.committee.clientDomain, BigInt(nonce), payload, author, isQuery);
  }

  async #submitNow(sending: S): Promise<void> {
    const [{ request }, { closed }, { retryMs, isLost, onError, onProgress }] = [sending, this.#client, this.#options];
    if (request === null || sending.isAsking || !sending.isOpen || closed.aborted) {
      return;
    }
    clearTimeout(sending.timer);
    sending.isAsking = true;
    const isBehind = () =>
      this.#queue.isBatching && this.waiting.some((one) => one.isOpen && (one.nonce ?? Infinity) < request.nonce);
    let isDone = false;
    try {
      const outcome = await this.#queue.submit(sending, request, (one) => this.#attempt(sending, one));
      const isProven = outcome.kind === 'agreed' || outcome.kind === 'rejected';
      if (isProven || (!isBehind() && (await isLost?.(request)))) {
        // A closed client leaves the request to the next one, which can report its result.
        closed.throwIfAborted();
        await this.#conclude(sending, request, isProven ? outcome : null);
        isDone = true;
      } else {
        sending.state = outcome;
      }
    } catch (error) {
      onError?.(error);
    }
    [sending.isAsking, sending.askedAtMs] = [false, Date.now()];
    if (isDone) {
      // A command that has returned to the queue may already have its next request.
      [sending, ...this.#parked.splice(0)].forEach((one) => this.waiting.includes(one) && void this.#submitNow(one));
      void this.#takeRest().catch(() => undefined);
      onProgress?.();
      this.#queue.goOn();
    } else if (isBehind()) {
      this.#parked.push(sending);
    } else if (this.waiting.includes(sending) && !closed.aborted) {
      this.#submitLater(sending, retryMs[sending.attempts] ?? retryMs.at(-1));
      sending.attempts += 1;
      void this.#takeUpEarlier(request).catch(() => undefined);
    }
  }

  async #attempt(sending: S, request: SignedRequest): Promise<Outcome> {
    const { replicas, committee, describe, onLie } = this.#client;
    const transport = this.#options.transport?.(sending) ?? replicas;
    const { outcome, liars } = await submit(transport, committee, this.#key.publicKey, request, undefined, describe);
    liars.forEach(({ replica, reason }) => onLie(replica, `it answered your request with an invalid proof: ${reason}`));
    return outcome;
  }

  #submitLater(sending: S, waitMs: number | undefined): void {
    clearTimeout(sending.timer);
    sending.timer = setTimeout(() => void this.#submitNow(sending), waitMs);
  }

  /** Handles a request whose nonce is used. `outcome` is `null` if its receipt is gone for good. */
  async #conclude(sending: S, request: SignedRequest, outcome: Proven | null): Promise<void> {
    const { record, onAgreed } = this.#options;
    const isTakenBack = outcome?.kind === 'rejected' && (await this.#queue.takeBack(sending, request, outcome));
    const state = outcome ?? ({ kind: 'elsewhere' } as const);
    if (!isTakenBack) {
      await record?.(outcome, sending);
      const settled = this.#outbox.settle({ nonce: Number(request.nonce), isKept: this.#keepsInOutbox(sending, state) });
      // Without a record, a storage failure only makes the next visit submit the request again.
      await (record ? settled : settled.catch(() => undefined));
    }
    if (outcome?.kind === 'agreed') {
      await (async () => onAgreed?.(outcome, sending))().catch(() => undefined);
    } else if (outcome === null || outcome.code === 'nonce-reused') {
      await this.#findNonce().catch(() => undefined);
    }
    if (!isTakenBack) {
      this.#finish(sending, state);
    }
  }
}
