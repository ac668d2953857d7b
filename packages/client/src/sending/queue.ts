/**
 * Commands that wait without a nonce ("letters"). Each lane has at most one letter or one batch in
 * flight across all tabs, so a letter that must be retried keeps its position in the queue (K8).
 * Only a letter that was handed over can be followed by another, which would be retried with it.
 */

import { coalesced } from '../browser/coalesced.ts';
import type { SignedRequest, Signer } from '../client/request.ts';
import { NO_RESPONSE, type Outcome } from '../client/submit.ts';
import type { Delivery } from './delivery.ts';
import type { Preparing, SenderOptions } from './options.ts';
import {
  inFlight,
  mayFollow,
  type NewLetter,
  type Outbox,
  type QueuedMessage,
  type QueuedMessages,
  type SentMessage,
} from './outbox.ts';
import type { Submission, SubmissionState } from './submission.ts';

const AGAIN_MS = 2_000;

/** A permanent failure to prepare a command. */
export class UnsendableError extends Error {}

/** The parts of `Sender` that the queue uses. */
export type Post<S> = {
  closed: AbortSignal;
  started(): Promise<void>;
  waiting(): readonly Delivery<S>[];
  adopt(letter: QueuedMessage): Delivery<S>;
  takeUp(from: number, below: number): Promise<void>;
  finish(sending: Delivery<S>, state: SubmissionState): void;
  /** Signs with a new random salt, unless `salt` is given. */
  sign(nonce: number, payload: Uint8Array, author?: Signer | null, salt?: Uint8Array | null): Promise<SignedRequest>;
};

export class SendQueue<S extends Submission> {
  readonly isBatching: boolean;
  readonly #outbox: Outbox;
  readonly #options: SenderOptions<S>;
  readonly #post: Post<S>;
  /** For each lane, the function that works through its queue. */
  readonly #rounds = new Map<string, () => Promise<void>>();
  /** The retry timers of lanes whose letters are waiting for the replicas. */
  readonly #stuck = new Map<string, ReturnType<typeof setTimeout>>();
  /** The letters that the next transaction stores. */
  readonly #unstored: (NewLetter & { sending: Delivery<S> })[] = [];
  /** Serializes outbox changes with the updates of what this tab displays. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(outbox: Outbox, options: SenderOptions<S>, post: Post<S>) {
    this.#outbox = outbox;
    this.#options = options;
    this.#post = post;
    this.isBatching = 'signBatch' in (options.queue ?? {});
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Queues the command and returns true, unless the policy lets it bypass the queue. */
  take(sending: Delivery<S>): boolean {
    const place = this.#options.queue?.place(sending.submission.payload);
    if (place) {
      this.#unstored.push({ ...place, payload: sending.submission.payload, sending });
      sending.taker = 'queue';
      sending.kept = this.#inTurn(() => this.#store());
    }
    return Boolean(place);
  }

  async #store(): Promise<void> {
    const letters = this.#unstored.splice(0);
    const ids = letters.length > 0 ? await this.#outbox.enqueue(letters, Date.now()).catch(() => []) : [];
    letters.forEach(({ sending, lane }, at) => {
      sending.letter = ids[at] ?? null;
      if (sending.letter === null) {
        this.#post.finish(sending, { kind: 'unsent', reason: 'this browser could not save the message' });
      } else {
        this.#send(lane);
      }
    });
  }

  /** Resumes sending the letters that earlier visits left. */
  async resume(): Promise<void> {
    const { waiting, sent } = await this.#outbox.letters();
    [...waiting, ...sent].forEach((one) => this.#options.queue?.owns?.(one.room) !== false && this.#send(one.room));
  }

  /** Continues the queues after a request has finished. */
  goOn(): void {
    if (this.isBatching && this.#post.waiting().some(({ isOpen, request }) => isOpen && request)) {
      return;
    }
    [...this.#rounds.keys()].filter((lane) => !this.#stuck.has(lane)).forEach((lane) => this.#send(lane));
  }

  /** Retries the stalled queues immediately, because the replicas are reachable again. */
  retryNow(): void {
    [...this.#stuck.keys()].forEach((lane) => this.#send(lane));
  }

  /** Deletes a letter unless it has a request, and then calls `onDropped` and returns true. */
  drop(sending: Delivery<S>, onDropped?: () => void): Promise<boolean> {
    return this.#inTurn(async () => {
      const isDropped = sending.letter !== null && (await this.#outbox.failQueuedMessage(sending.letter));
      if (isDropped) {
        onDropped?.();
      }
      return isDropped;
    });
  }

  /** Puts a rejected letter back in the queue if the policy retries it. Returns true if so. */
  async takeBack(sending: Delivery<S>, request: SignedRequest, rejection: Outcome & { kind: 'rejected' }): Promise<boolean> {
    if (
      sending.letter === null ||
      sending.isHidden.value ||
      !this.#options.queue?.isRetried(rejection, request, sending.submission)
    ) {
      return false;
    }
    const lane = await this.#outbox.putBack(Number(request.nonce));
    sending.nonce.value = null;
    sending.request = null;
    sending.isHandedOver.value = false;
    // The letter may come from another tab, so make sure that `goOn` knows its lane.
    this.#roundOf(lane ?? this.#options.queue.place(sending.submission.payload)?.lane ?? '');
    return true;
  }

  /**
   * Submits a request, or its substitute if the prepared bytes are outdated. If the substitute's
   * nonce is already used, the replicas already have the letter.
   */
  async submit(
    sending: Delivery<S>,
    request: SignedRequest,
    attempt: (request: SignedRequest) => Promise<Outcome>,
  ): Promise<Outcome> {
    const { queue } = this.#options;
    const needsNoCheck = sending.letter === null || sending.isHandedOver.value || (queue !== undefined && 'signBatch' in queue);
    const substitute = needsNoCheck ? null : await queue?.substitute(request.payload).catch(() => undefined);
    if (!substitute) {
      return substitute === null ? attempt(request) : NO_RESPONSE;
    }
    // A substitute gets no receipt if the replicas have executed the letter and conceal it.
    const next = await this.#options.nextNonce();
    if (next === null || !(await this.#outbox.markReplaced(Number(request.nonce), next))) {
      return next === null ? NO_RESPONSE : attempt(request);
    }
    // K8: every tab, also of an earlier release, must sign the same substitute, so it has no salt.
    // Otherwise `nonce-reused` would not prove that the replicas have the letter.
    const outcome = await attempt(await this.#post.sign(Number(request.nonce), substitute, null, null));
    if (outcome.kind !== 'rejected') {
      return outcome;
    }
    return outcome.code === 'nonce-reused' ? attempt(request) : { ...outcome, code: 'outdated' };
  }

  #roundOf(lane: string): () => Promise<void> {
    const round = this.#rounds.get(lane) ?? coalesced(() => this.#round(lane));
    this.#rounds.set(lane, round);
    return round;
  }

  #send(lane: string): void {
    void this.#roundOf(lane)();
  }

  async #round(lane: string): Promise<void> {
    clearTimeout(this.#stuck.get(lane));
    this.#stuck.delete(lane);
    const { closed } = this.#post;
    try {
      await this.#post.started();
      while (!closed.aborted && (await this.#step(lane))) {
        // Each step advances one letter, or finds that another letter must go first.
      }
      this.#options.onProgress?.();
    } catch (error) {
      if (closed.aborted) {
        return;
      }
      this.#options.onError?.(error);
      this.#stuck.set(
        lane,
        setTimeout(() => this.#send(lane), AGAIN_MS),
      );
      const { waiting } = await this.#outbox.letters().catch(() => ({ waiting: [] }));
      for (const sending of this.#post.waiting()) {
        if (sending.state.kind === 'sending' && waiting.some((one) => one.id === sending.letter && one.room === lane)) {
          sending.state = NO_RESPONSE;
        }
      }
    }
  }

  /** Advances a lane's queue by one step. Returns true if another step can follow immediately. */
  async #step(lane: string): Promise<boolean> {
    const now = await this.#inTurn(() => this.#follow(lane));
    const letters = now.waiting.filter((one) => one.room === lane && one.refusal === undefined);
    const { queue } = this.#options;
    const letter = letters[0];
    const sent = this.isBatching ? this.#beforeBatch(now, lane) : inFlight(now, lane);
    if (sent.length > 0 && !(await this.#takeUp(sent))) {
      return true;
    } else if (letter === undefined || queue === undefined || !sent.every((one) => mayFollow(letter, one, now))) {
      // The queue continues when the requests in flight finish.
      return false;
    }
    return 'signBatch' in queue
      ? sent.length === 0 && queue.signBatch(letters, now, this.#outbox, this.#post)
      : this.#prepare(letter, queue, sent, now);
  }

  /**
   * E5: a batch waits for all earlier receipts, because replicas remember only 64 requests. That
   * includes the requests of earlier releases, which have no letter.
   */
  #beforeBatch({ entries }: QueuedMessages, lane: string): SentMessage[] {
    const hasFailed = (nonce: number) => this.#post.waiting().some((one) => one.nonce.value === nonce && one.submission.isOver);
    return entries.flatMap(({ nonce, payload, letter = { id: nonce, room: lane } }) =>
      payload === null || letter.room !== lane || hasFailed(nonce) ? [] : { ...letter, nonce, payload },
    );
  }

  async #prepare(letter: QueuedMessage, policy: Preparing, sent: SentMessage[], now: QueuedMessages): Promise<boolean> {
    for (const { nonce, payload } of now.entries) {
      if (payload !== null && nonce >= now.next && policy.dependsOn?.(payload, letter.room) === true) {
        await this.#post.takeUp(nonce, nonce + 1);
      }
    }
    try {
      const prepared = await policy.prepare(letter.payload, letter.room);
      const sharesFate = (earlier: Uint8Array) => policy.sharesFate?.(prepared, earlier) === true;
      if (!sent.every(({ payload }) => sharesFate(payload))) {
        return false;
      }
      await this.#claim(letter, prepared, sharesFate);
    } catch (error) {
      if (!(error instanceof UnsendableError)) {
        throw error;
      }
      await this.#outbox.failQueuedMessage(letter.id, error.message);
    }
    return true;
  }

  /** Signs and stores a prepared letter. If another lane takes the nonce first, it signs again. */
  async #claim(letter: QueuedMessage, prepared: Uint8Array, sharesFate: (earlier: Uint8Array) => boolean): Promise<void> {
    for (let tried: number | null = null; ;) {
      const nonce = await this.#outbox.peekNonce(Date.now());
      if (nonce === null) {
        throw new Error('too many of your messages are waiting to be sent. Try again later');
      }
      if (nonce === tried) {
        return;
      }
      const request = await this.#post.sign(nonce, prepared, null, letter.moved?.nonce === nonce ? letter.moved.salt : undefined);
      if (await this.#outbox.claim(letter, request, Date.now(), sharesFate)) {
        return;
      }
      tried = nonce;
    }
  }

  /**
   * Resumes the letters' requests, and returns true if this tab now awaits their outcomes. Another
   * tab may have just completed them.
   */
  async #takeUp(sent: SentMessage[]): Promise<boolean> {
    const nonces = sent.map(({ nonce }) => nonce);
    await this.#post.takeUp(Math.min(...nonces), Math.max(...nonces) + 1);
    const waiting = this.#post.waiting();
    return sent.every(({ id, nonce }) => waiting.some((one) => one.nonce.value === nonce || (one.letter === id && one.request)));
  }

  /**
   * Updates this tab's pending commands for a lane from the outbox, which other tabs also change.
   */
  async #follow(lane: string): Promise<QueuedMessages> {
    const post = this.#post;
    const now = await this.#outbox.letters();
    const stored = new Set([...now.waiting, ...now.sent].map(({ id }) => id));
    for (const sending of post.waiting()) {
      const isGone = sending.letter !== null && !stored.has(sending.letter);
      if (isGone && sending.request === null) {
        post.finish(sending, { kind: 'elsewhere' });
      }
    }
    const shown = new Map(post.waiting().map((one) => [one.letter, one]));
    for (const letter of now.waiting.filter((one) => one.room === lane)) {
      const sending = shown.get(letter.id) ?? post.adopt(letter);
      if (letter.refusal !== undefined && !sending.submission.isOver) {
        post.finish(sending, { kind: 'unsent', reason: letter.refusal });
        await (this.#options.keepsFailure?.(sending.submission, sending.state)
          ? undefined
          : this.#outbox.failQueuedMessage(letter.id));
      }
    }
    // Track the letters that another tab has sent, so that this tab shows their outcome too.
    const sent = now.sent.filter(({ id }) => post.waiting().some((one) => one.letter === id && one.nonce.value === null));
    return sent.length === 0 || (await this.#takeUp(sent)) ? now : this.#follow(lane);
  }
}
