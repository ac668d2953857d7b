/**
 * K8: the one way by which anything is written into a room that may be sealed. A letter waits on
 * this device as it was written, and is sealed when its turn comes. A room has one letter on its
 * way at a time, for all tabs together, so one that comes back keeps its place.
 */

import { toHex } from '../lib/bytes.ts';
import { decodeWritten, encodeOperation, type Written } from '../lib/chat/operations.ts';
import { type Letter, type Letters as Kept, nextLetter, type Outbox, travelling } from '../lib/outbox.ts';
import type { Report } from '../lib/submit.ts';
import { coalesced } from '../lib/tasks.ts';
import { digest } from '../lib/verify/digest.ts';
import type { Sending, SendingState } from './sending.svelte.ts';

/** K4: a response about a room's key is fresh for this long after its query was signed. */
const FRESH_MS = 5_000;
const AGAIN_MS = 2_000;
/** Refusals after which a letter is sealed anew. */
const OVERTAKEN = ['key-outdated', 'text-not-sealed', 'nonce-reused'];

/**
 * Returns a function that is true until `FRESH_MS` have passed by either clock. The monotonic clock
 * stops while the device sleeps, and the wall clock can be set back.
 */
export function freshness(): () => boolean {
  const [wall, monotonic] = [Date.now(), performance.now()];
  return () => [Date.now() - wall, performance.now() - monotonic].every((ageMs) => ageMs >= 0 && ageMs < FRESH_MS);
}

/** Waiting would not help. Any other error of a sealer means: later. */
export class Unsendable extends Error {}

export type Sealer = {
  /** Whether what is written there goes by letter. */
  mayBeSealed(room: string): boolean;
  /** Whether this goes before all that waits. */
  isUrgent(written: Written): boolean;
  /** Returns the content as it may be sent, for as long as `isFresh` is true. */
  seal(written: Written): Promise<{ content: Uint8Array; isFresh: () => boolean }>;
  /** Whether content that was sealed earlier may still leave. */
  isCurrent(written: Written): Promise<boolean>;
};

/** What letters need of the sender. */
type Post = {
  begun(): Promise<void>;
  waiting(): readonly Sending[];
  adopt(letter: Letter): Sending;
  takeUp(nonce: number): Promise<void>;
  finish(sending: Sending, state: SendingState): void;
};

export class Letters {
  readonly #outbox: Outbox;
  readonly #sealer: Sealer | null;
  readonly #post: Post;
  /** By room, what sends its letters. */
  readonly #rounds = new Map<string, () => Promise<void>>();
  /** Rooms whose letters wait for the replicas. */
  readonly #stuck = new Map<string, ReturnType<typeof setTimeout>>();
  /** The freshness of each payload that was not submitted yet, by its digest. */
  readonly #looks = new Map<string, () => boolean>();
  /** What this tab shows and what the outbox holds change in turns. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(outbox: Outbox, sealer: Sealer | null, post: Post) {
    [this.#outbox, this.#sealer, this.#post] = [outbox, sealer, post];
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const done = this.#turn.then(work);
    this.#turn = done.catch(() => undefined);
    return done;
  }

  /** Says whether this payload is a letter, and then sends it. */
  take(sending: Sending, payload: Uint8Array): boolean {
    const [written, sealer] = [decodeWritten(payload), this.#sealer];
    if (written === null || !sealer?.mayBeSealed(written.room)) {
      return false;
    }
    sending.kept = this.#inTurn(async () => {
      sending.letter = await this.#outbox.addLetter(written.room, payload, sealer.isUrgent(written), Date.now());
    }).then(
      () => this.#send(written.room),
      () => this.#post.finish(sending, { kind: 'unsent', why: 'this browser could not keep it' }),
    );
    return true;
  }

  /** Takes up what earlier visits left. */
  async resume(): Promise<void> {
    const { waiting, sent } = await this.#outbox.letters();
    [...waiting, ...sent].forEach(({ room }) => this.#send(room));
  }

  /** A request has come to its end, so the next letter may follow. */
  goOn(): void {
    [...this.#rounds.keys()].filter((room) => !this.#stuck.has(room)).forEach((room) => this.#send(room));
  }

  /** The replicas can be reached again. */
  hurry(): void {
    [...this.#stuck.keys()].forEach((room) => this.#send(room));
  }

  drop(sending: Sending): void {
    void this.#inTurn(async () => (sending.letter === null ? undefined : this.#outbox.endLetter(sending.letter)));
  }

  /** Says whether a letter that was refused for this reason waits again. */
  async takeBack(sending: Sending, code: string): Promise<boolean> {
    const { letter, nonce, request, isHidden } = sending;
    const written = request && decodeWritten(request.payload);
    if (letter === null || nonce === null || written === null || isHidden || !OVERTAKEN.includes(code)) {
      return false;
    }
    // It may be another tab's, in a room for which this one has no round to go on with.
    this.#roundOf(written.room);
    // If that fails the request is still there, and is taken up again.
    await this.#outbox.putBack(nonce).catch(() => undefined);
    [sending.nonce, sending.request] = [null, null];
    return true;
  }

  /**
   * Hands in a letter's request. Once its look is stale, a new one decides: what was sealed for
   * somebody who has gone since is shown to no replica. Its nonce is used up by a request that
   * says nothing. If that finds the nonce taken, the replicas have the letter already.
   */
  async submit(payload: Uint8Array, handIn: () => Promise<Report>, instead: (payload: Uint8Array) => Promise<Report>) {
    const [written, name] = [decodeWritten(payload), toHex(digest(payload))];
    const isFresh = written === null || this.#looks.get(name)?.() === true;
    this.#looks.delete(name);
    const isCurrent = isFresh || (await this.#sealer?.isCurrent(written).catch(() => undefined));
    if (isCurrent === undefined) {
      return { outcome: { kind: 'pending', why: 'no replica answered in time' }, liars: [] } satisfies Report;
    }
    if (isCurrent || written === null) {
      return handIn();
    }
    const report = await instead(encodeOperation({ kind: 'hide-message', room: written.room, index: Number.MAX_SAFE_INTEGER }));
    const { outcome } = report;
    if (outcome.kind !== 'rejected') {
      return report;
    }
    return outcome.code === 'nonce-reused' ? handIn() : { ...report, outcome: { ...outcome, code: 'key-outdated' } };
  }

  #roundOf(room: string): () => Promise<void> {
    const round = this.#rounds.get(room) ?? coalesced(() => this.#round(room));
    this.#rounds.set(room, round);
    return round;
  }

  #send(room: string): void {
    void this.#roundOf(room)();
  }

  async #round(room: string): Promise<void> {
    clearTimeout(this.#stuck.get(room));
    this.#stuck.delete(room);
    try {
      await this.#post.begun();
      while (await this.#step(room)) {
        // Each step ends a letter, or finds that another one goes first.
      }
    } catch {
      this.#stuck.set(
        room,
        setTimeout(() => this.#send(room), AGAIN_MS),
      );
      const { waiting } = await this.#outbox.letters().catch(() => ({ waiting: [] }));
      for (const sending of this.#post.waiting()) {
        if (sending.state.kind === 'sending' && waiting.some((one) => one.id === sending.letter && one.room === room)) {
          sending.state = { kind: 'pending', why: 'no replica answered in time' };
        }
      }
    }
  }

  /** Says whether there is more to do at once. */
  async #step(room: string): Promise<boolean> {
    const now = await this.#inTurn(() => this.#follow(room));
    const [sent, letter] = [travelling(now, room), nextLetter(now, room)];
    const written = letter && decodeWritten(letter.payload);
    if (sent !== undefined) {
      // Its end leads on.
      return !(await this.#takeUp(sent));
    }
    if (letter === undefined || !written || this.#sealer === null) {
      return false;
    }
    try {
      const { content, isFresh } = await this.#sealer.seal(written);
      const payload = encodeOperation({ kind: 'post-content', ...written, content });
      if ((await this.#outbox.claim(letter, payload, Date.now())) !== null) {
        this.#looks.set(toHex(digest(payload)), isFresh);
      }
    } catch (error) {
      if (!(error instanceof Unsendable)) {
        throw error;
      }
      await this.#outbox.endLetter(letter.id, error.message);
    }
    return true;
  }

  /** Says whether this tab waits for the letter's end now: another one may have just seen it. */
  async #takeUp(sent: Letter & { nonce: number }): Promise<boolean> {
    await this.#post.takeUp(sent.nonce);
    return this.#post.waiting().some(({ nonce, letter, request }) => nonce === sent.nonce || (letter === sent.id && request));
  }

  /** Makes this tab show a room's letters as the outbox has them: other tabs change it, too. */
  async #follow(room: string): Promise<Kept> {
    const post = this.#post;
    const now = await this.#outbox.letters();
    for (const sending of post.waiting()) {
      const isGone = sending.letter !== null && [...now.waiting, ...now.sent].every(({ id }) => id !== sending.letter);
      if (isGone && sending.request === null) {
        post.finish(sending, { kind: 'elsewhere' });
      }
    }
    for (const letter of now.waiting.filter((one) => one.room === room)) {
      const sending = post.waiting().find((one) => one.letter === letter.id) ?? post.adopt(letter);
      if (letter.refusal !== undefined && !sending.isOver) {
        post.finish(sending, { kind: 'unsent', why: letter.refusal });
        // Only messages stay in sight.
        await (sending.room === null ? this.#outbox.endLetter(letter.id) : undefined);
      }
    }
    // Another tab has sent it, and this one is to show what comes of that.
    for (const sent of now.sent.filter(({ id }) => post.waiting().some((one) => one.letter === id && one.nonce === null))) {
      if (!(await this.#takeUp(sent))) {
        return this.#follow(room);
      }
    }
    return now;
  }
}
