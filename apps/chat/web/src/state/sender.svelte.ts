/**
 * Numbers, signs, submits and retries the user's requests until their outcome is proven.
 *
 * A message for an encrypted room moves between the queue and the outbox in database transactions,
 * because Web Locks are unavailable over plain HTTP. Each such room has one message in flight. A
 * removed member sees "Not sent" after the room is checked, and gets no signed rejection.
 */

import { toHex } from 'outvote-client/encoding/bytes';
import { isPart } from '../lib/chat/invitation.ts';
import { encodeOperation, type Operation } from '../lib/chat/operations.ts';
import { signedNonce } from 'outvote-client/client/nonces';
import type { Replicas } from 'outvote-client/client/replicas';
import type { SigningKey } from 'outvote-client/storage/keys';
import { Outbox } from 'outvote-client/client/outbox';
import { type SignedRequest, type Signer, signRequest } from 'outvote-client/client/request';
import type { Outcome, Report } from 'outvote-client/client/submit';
import { submitToChat } from '../lib/client/chat-client.ts';
import type { Committee } from 'outvote-client/verify/committee';
import type { Cluster } from './cluster.svelte.ts';
import { EncryptedSendQueue, type Encryptor } from './encrypted-send-queue.ts';
import { OutgoingRequest, type OutgoingState } from './outgoing-request.svelte.ts';

/** The backoff delays between automatic retries of a request that has no outcome. */
const AGAIN_MS = [3_000, 6_000, 12_000, 30_000, 60_000];
/** The minimum pause between two attempts while the replicas are making progress. */
const SOON_MS = 2_000;

const TOO_MANY = 'too many of your messages are waiting; send this one again after they are delivered';

type Proven = Outcome & { kind: 'agreed' | 'rejected' };

export class Sender {
  /**
   * The requests that are not committed yet, oldest first. Rejected posts stay until they are
   * dismissed.
   */
  waiting = $state.raw<OutgoingRequest[]>([]);
  readonly #queue: EncryptedSendQueue;
  readonly #key: SigningKey;
  readonly #committee: Committee;
  readonly #replicas: Replicas;
  readonly #cluster: Cluster;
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
  readonly #onAgreed: (outcome: Outcome & { kind: 'agreed' }, sending: OutgoingRequest) => unknown;

  constructor(
    key: SigningKey,
    committee: Committee,
    replicas: Replicas,
    cluster: Cluster,
    onAgreed: (outcome: Outcome & { kind: 'agreed' }, sending: OutgoingRequest) => unknown,
    clusterBefore: string | null = null,
    encryptor: Encryptor | null = null,
  ) {
    this.#key = key;
    this.#committee = committee;
    this.#replicas = replicas;
    this.#cluster = cluster;
    this.#outbox = new Outbox(`${toHex(committee.cluster)}/${toHex(key.publicKey)}`);
    this.#before = clusterBefore === null ? null : new Outbox(`${clusterBefore}/${toHex(key.publicKey)}`);
    this.#onAgreed = onAgreed;
    this.#queue = new EncryptedSendQueue(this.#outbox, encryptor, {
      started: () => this.#started,
      waiting: () => this.waiting,
      adopt: ({ id, payload }) => this.#show(new OutgoingRequest(payload), id),
      takeUp: (nonce) => this.#takeUp(nonce, nonce + 1),
      finish: (sending, state) => this.#finish(sending, state),
    });
  }

  /**
   * Determines the session's next nonce, from local storage or from the replicas, and then
   * resubmits all unconfirmed requests.
   */
  async resume(): Promise<void> {
    this.#started = this.#findStart();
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
    while ((next ??= await this.#statedNonce()) === null) {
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
        const sending = known ?? this.#show(new OutgoingRequest(letter?.payload ?? payload), letter?.id);
        [sending.nonce, sending.request] = [nonce, request];
        void this.#submitNow(sending);
      }
    }
  }

  /**
   * Adds a request to `waiting`. Another tab's letter is inserted in sending order, ahead of
   * letters that are not stored yet.
   */
  #show(sending: OutgoingRequest, letter: number | null = null): OutgoingRequest {
    const at = this.waiting.findLastIndex((other) => letter === null || (other.letter ?? Infinity) < letter) + 1;
    sending.letter = letter;
    this.waiting = [...this.waiting.slice(0, at), sending, ...this.waiting.slice(at)];
    return sending;
  }

  /**
   * E3: a request executes only after those with lower nonces, so resubmit them. One may belong to
   * a tab that closed before it got an outcome.
   */
  async #takeUpEarlier(than: SignedRequest): Promise<void> {
    await this.#takeUp((await this.#outbox.known()) ?? 0, Number(than.nonce));
  }

  /** The session's next nonce, once enough members have signed the same one. */
  async #statedNonce(): Promise<number | null> {
    return signedNonce(this.#replicas, this.#committee, toHex(this.#key.publicKey), await this.#cluster.currentBlock());
  }

  async #findNonce(): Promise<void> {
    const next = await this.#statedNonce();
    if (next !== null) {
      await this.#outbox.advance(next);
    }
  }

  /**
   * Signs and submits an operation until its outcome is proven. For a post, `after` is the index of
   * the room's newest displayed entry. If `author` is given, that key also signs the operation.
   */
  send(operation: Operation, after: number | null = null, author: Signer | null = null): OutgoingRequest {
    const payload = encodeOperation(operation);
    const sending = this.#show(new OutgoingRequest(payload, after));
    if (this.#queue.take(sending, payload)) {
      return sending;
    }
    const name = 'room' in operation ? operation.room : 'name' in operation ? operation.name : '';
    const reserved = this.#numbering.then(() => {
      if (isPart(name)) {
        throw new Error('this looks like part of an invitation link. Enter a name instead');
      }
      return author === null ? this.#reserve(sending, payload) : this.#signWithAuthor(sending, payload, author);
    });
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

  /**
   * Resubmits a pending request at the user's demand. The bytes are the same, so it cannot execute
   * twice.
   */
  again(sending: OutgoingRequest): void {
    if (sending.isOpen) {
      sending.state = { kind: 'sending' };
      void this.#submitNow(sending);
    }
  }

  /**
   * Retries pending requests early, because the replicas are making progress. Their backoff is
   * reset too, since there may be no further activity for a long time.
   */
  retryNow(): void {
    this.#queue.retryNow();
    this.waiting.forEach((sending) => (sending.attempts = 0));
    for (const sending of this.waiting.filter(({ isOpen, isAsking, request }) => isOpen && !isAsking && request !== null)) {
      this.#submitLater(sending, Math.max(0, sending.askedAtMs + SOON_MS - Date.now()));
    }
  }

  /**
   * Removes a request from the display. A pending request is abandoned and its nonce is released,
   * unless later requests depend on it.
   */
  dismiss(sending: OutgoingRequest): void {
    const { nonce, request } = sending;
    // An unsigned request may have lost its nonce to another request, so leave the nonce alone.
    if (nonce === null || request === null) {
      this.#queue.drop(sending);
      this.#forget(sending);
    } else if (sending.isOpen) {
      sending.isHidden = true;
      const freed = this.#outbox.giveUp(nonce).catch(() => false);
      void freed.then((isFree) => (isFree ? this.#forget(sending) : undefined)).then(() => this.#queue.goOn());
    } else {
      this.#forget(sending);
      void this.#outbox.drop(nonce);
    }
  }

  #forget(sending: OutgoingRequest): void {
    clearTimeout(sending.timer);
    this.waiting = this.waiting.filter((other) => other !== sending);
  }

  /**
   * Returns true if a finished request stays visible. Failed posts stay until they are dismissed,
   * even across visits. Other failures are reported by their callers.
   */
  #keepsInOutbox(sending: OutgoingRequest, state: OutgoingState): boolean {
    return !['agreed', 'elsewhere'].includes(state.kind) && sending.room !== null && !sending.isHidden;
  }

  #finish(sending: OutgoingRequest, state: OutgoingState): void {
    sending.finish(state);
    if (!this.#keepsInOutbox(sending, state)) {
      this.#forget(sending);
    }
  }

  async #reserve(sending: OutgoingRequest, payload: Uint8Array): Promise<number> {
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
  async #signWithAuthor(sending: OutgoingRequest, payload: Uint8Array, author: Signer): Promise<number> {
    await this.#started;
    for (;;) {
      const nonce = await this.#outbox.peekNonce(Date.now());
      if (nonce === null) {
        throw new Error(TOO_MANY);
      }
      const request = await this.#signed(nonce, payload, author);
      this.#checkNotCancelled(sending);
      const { bytes, digest } = request;
      if (await this.#outbox.storeSigned({ nonce, reservedAtMs: Date.now(), bytes, digest, payload })) {
        [sending.nonce, sending.request] = [nonce, request];
        return nonce;
      }
    }
  }

  #checkNotCancelled(sending: OutgoingRequest): void {
    if (!this.waiting.includes(sending)) {
      throw new Error('it was cancelled');
    }
  }

  async #sign(sending: OutgoingRequest, nonce: number, payload: Uint8Array): Promise<void> {
    try {
      sending.request = await this.#signed(nonce, payload);
    } catch (error) {
      // The user is told that the request was not sent, so a later visit must not send it.
      sending.nonce = null;
      await this.#outbox.drop(nonce);
      throw error;
    }
  }

  #signed(nonce: number, payload: Uint8Array, author: Signer | null = null): Promise<SignedRequest> {
    return signRequest(this.#key, this.#committee.clientDomain, BigInt(nonce), payload, author);
  }

  async #submitNow(sending: OutgoingRequest): Promise<void> {
    const { request } = sending;
    if (request === null || sending.isAsking) {
      return;
    }
    clearTimeout(sending.timer);
    sending.isAsking = true;
    const { outcome, liars } = await this.#submit(sending, request);
    sending.isAsking = false;
    sending.askedAtMs = Date.now();
    for (const liar of liars) {
      this.#cluster.catchLiar(liar.replica, `it answered your request with an invalid proof: ${liar.reason}`);
    }
    if (outcome.kind === 'rejected' && (await this.#queue.takeBack(sending, outcome.code))) {
      await (outcome.code === 'nonce-reused' ? this.#findNonce() : undefined);
      this.#queue.goOn();
    } else if (outcome.kind === 'agreed' || outcome.kind === 'rejected') {
      // If the outcome cannot be stored, the next visit just submits the request again.
      await this.#settle(request, outcome, this.#keepsInOutbox(sending, outcome)).catch(() => undefined);
      if (outcome.kind === 'agreed') {
        sending.tookMs = Date.now() - sending.sentAtMs;
        // Keep the pending row until the decrypted message is in the room. If this fails, the room
        // fetches the message itself.
        await Promise.resolve(this.#onAgreed(outcome, sending)).catch(() => undefined);
      }
      this.#finish(sending, outcome);
      void this.#takeRest().catch(() => undefined);
      this.#queue.goOn();
    } else if (this.waiting.includes(sending)) {
      sending.state = outcome;
      this.#submitLater(sending, AGAIN_MS[Math.min(sending.attempts, AGAIN_MS.length - 1)]);
      sending.attempts += 1;
      void this.#takeUpEarlier(request).catch(() => undefined);
    }
  }

  #submit(sending: OutgoingRequest, request: SignedRequest): Promise<Report> {
    const submitNow = (what: SignedRequest) => submitToChat(this.#replicas, this.#committee, this.#key.publicKey, what);
    const instead = async (payload: Uint8Array) => submitNow(await this.#signed(Number(request.nonce), payload));
    return sending.letter === null ? submitNow(request) : this.#queue.submit(request.payload, () => submitNow(request), instead);
  }

  #submitLater(sending: OutgoingRequest, waitMs: number | undefined): void {
    clearTimeout(sending.timer);
    sending.timer = setTimeout(() => void this.#submitNow(sending), waitMs);
  }

  /**
   * Records that a request's nonce is used. If `isKept` is set, it remains in the outbox, so
   * that the next visit fetches its outcome again.
   */
  async #settle(request: SignedRequest, outcome: Proven, isKept: boolean): Promise<void> {
    await this.#outbox.advance(Number(request.nonce) + 1);
    if (!isKept) {
      await this.#outbox.drop(Number(request.nonce));
    }
    if (outcome.kind === 'rejected' && outcome.code === 'nonce-reused') {
      // The browser's data may be an old copy, so many more nonces may be used already.
      await this.#findNonce();
    }
  }
}
