/**
 * Stores the session's nonces and unconfirmed requests. Each payload is stored with its nonce,
 * which makes a retry idempotent.
 */

import { batched } from '../browser/coalesced.ts';
import { numberedKeys, type Table, transact, type Wait } from '../storage/database.ts';

/**
 * Earlier versions reserved a nonce without a payload while a second key signed. Such a reservation
 * may belong to a tab that is still open, and expires after this time.
 */
const RESERVATION_MS = 30_000;
/** Replicas hold requests only this far ahead of the next nonce. */
const WINDOW = 64;
const QUEUE_TIME = 'queue-time';

/**
 * A queued command (a "letter"). It is stored either in the queue or inside the one request that
 * carries it, never in both.
 */
export type QueuedMessage = {
  /** A lane's letters are sent in the order of their IDs. */
  id: number;
  /** The lane, under the name with which earlier releases stored it. */
  room: string;
  payload: Uint8Array;
  /** The reason why the letter can never be sent, if it has failed permanently. */
  refusal?: string;
};

export type OutboxEntry = {
  nonce: number;
  reservedAtMs: number;
  /**
   * The signed request. It is stored only if a second key also signed it, so that it cannot be
   * recreated.
   */
  bytes: Uint8Array | null;
  digest: Uint8Array | null;
  /** The encoded operation. It is stored before signing, unless a second key must also sign it. */
  payload: Uint8Array | null;
  letter?: QueuedMessage | undefined;
};

export type NewLetter = { lane: string; payload: Uint8Array; isUrgent: boolean };

/** The queued letters, the letters that have a request, the first unused nonce and all requests. */
export type QueuedMessages = {
  waiting: QueuedMessage[];
  sent: (QueuedMessage & { nonce: number })[];
  next: number;
  entries: OutboxEntry[];
};

/**
 * Returns the first unreserved nonce from `next` on, or `null` if too many requests are pending.
 */
export function freeNonce(next: number, entries: readonly OutboxEntry[], nowMs: number): number | null {
  const taken = new Set(
    entries.filter((entry) => entry.payload !== null || nowMs - entry.reservedAtMs < RESERVATION_MS).map((entry) => entry.nonce),
  );
  for (let nonce = next; nonce < next + WINDOW; nonce += 1) {
    if (!taken.has(nonce)) {
      return nonce;
    }
  }
  return null;
}

export class Outbox {
  readonly #session: string;
  /**
   * The storage prefix for letters. It depends only on the device, so letters survive a handover to
   * a new cluster.
   */
  readonly #queueKey: string;

  /** `session` has the form `CLUSTER/DEVICE`. */
  constructor(session: string) {
    this.#session = session;
    this.#queueKey = `letters/${session.split('/').at(-1)}`;
  }

  #range(of = this.#session): IDBKeyRange {
    return numberedKeys(of);
  }

  /** Runs `body` in one transaction, and passes it the outbox with the queued letters in order. */
  #withQueue<T>(body: (now: QueuedMessages, outbox: Table, sessions: Table, wait: Wait) => T | Promise<T>): Promise<T> {
    return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const next = (await wait<number | undefined>(store('sessions').get(this.#session))) ?? 1;
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      const waiting = (await wait<QueuedMessage[]>(store('outbox').getAll(this.#range(this.#queueKey)))).sort(
        (a, b) => a.id - b.id,
      );
      const sent = entries.flatMap(({ nonce, letter }) => (letter === undefined ? [] : [{ ...letter, nonce }]));
      return body({ next, waiting, sent, entries }, store('outbox'), store('sessions'), wait);
    });
  }

  letters(): Promise<QueuedMessages> {
    return this.#withQueue((now) => now);
  }

  /** Queues each letter last, or first if it `isUrgent`, and returns their IDs. */
  enqueue(letters: readonly NewLetter[], nowMs: number): Promise<number[]> {
    return this.#withQueue(async ({ waiting, sent }, outbox, sessions, wait) => {
      const ids = [...waiting, ...sent].map((letter) => letter.id);
      // Other tabs remember IDs, so the time on which they are based must never repeat or go back.
      const base = 1_000 * Math.max(nowMs, ((await wait<number | undefined>(sessions.get(QUEUE_TIME))) ?? 0) + 1);
      for (const { lane: room, payload, isUrgent } of letters) {
        const id = isUrgent ? Math.min(base, ...ids) - 1 : Math.max(base, ...ids) + 100;
        outbox.put({ id, room, payload } satisfies QueuedMessage, [this.#queueKey, id]);
        ids.push(id);
      }
      sessions.put(Math.ceil(Math.max(base, ...ids) / 1_000), QUEUE_TIME);
      return ids.slice(waiting.length + sent.length);
    });
  }

  /** Moves the queued letters of these lanes into another. */
  mergeLanes(from: string[], room: string): Promise<void> {
    return this.#withQueue(({ waiting }, outbox) =>
      waiting.forEach((letter) => from.includes(letter.room) && outbox.put({ ...letter, room }, [this.#queueKey, letter.id])),
    );
  }

  /** Abandons a queued letter. It is deleted, or marked as failed if a `refusal` is given. */
  failQueuedMessage(id: number, refusal?: string): Promise<void> {
    return this.#withQueue(({ waiting }, outbox) => {
      const letter = waiting.find((one) => one.id === id);
      if (refusal === undefined) {
        outbox.delete([this.#queueKey, id]);
      } else if (letter !== undefined) {
        outbox.put({ ...letter, refusal }, [this.#queueKey, id]);
      }
    });
  }

  /**
   * Assigns a nonce to a letter's payload, or returns `null` if it is not the letter's turn. Only
   * one tab can succeed. Throws if no nonce is free.
   */
  claim(letter: QueuedMessage, payload: Uint8Array, nowMs: number): Promise<number | null> {
    return this.#withQueue((now, outbox) => {
      const first = now.waiting.find(({ room, refusal }) => room === letter.room && refusal === undefined);
      // A letter in flight may return to the queue, so the next one must wait.
      if (first?.id !== letter.id || now.sent.some(({ room, nonce }) => room === letter.room && nonce >= now.next)) {
        return null;
      }
      const nonce = freeNonce(now.next, now.entries, nowMs);
      if (nonce === null) {
        throw new Error('too many of your messages are waiting to be sent. Try again later');
      }
      const entry: OutboxEntry = { nonce, reservedAtMs: nowMs, bytes: null, digest: null, payload, letter };
      outbox.put(entry, [this.#session, nonce]);
      outbox.delete([this.#queueKey, letter.id]);
      return nonce;
    });
  }

  /** Marks this nonce as used, and moves its letter back into the queue. Returns its lane. */
  putBack(nonce: number): Promise<string | undefined> {
    return this.#withQueue(({ next, entries }, outbox, sessions) => {
      const letter = entries.find((entry) => entry.nonce === nonce)?.letter;
      sessions.put(Math.max(next, nonce + 1), this.#session);
      if (letter !== undefined) {
        outbox.put(letter, [this.#queueKey, letter.id]);
        outbox.delete([this.#session, nonce]);
      }
      return letter?.room;
    });
  }

  /** Marks a nonce as used. If its request `isKept`, the next visit fetches its outcome again. */
  readonly settle = batched<{ nonce: number; isKept: boolean }>((used) =>
    this.advance(
      Math.max(...used.map(({ nonce }) => nonce)) + 1,
      used.flatMap(({ nonce, isKept }) => (isKept ? [] : nonce)),
    ),
  );

  /** Returns the locally stored next nonce, or `null` before the first request. */
  async known(): Promise<number | null> {
    const next = await transact(['sessions'], 'readonly', (store, wait) =>
      wait<number | undefined>(store('sessions').get(this.#session)),
    );
    return next ?? null;
  }

  /** Records that all nonces below `next` have been executed, and deletes some requests. */
  async advance(next: number, dropped: number[] = []): Promise<void> {
    await transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      dropped.forEach((nonce) => store('outbox').delete([this.#session, nonce]));
      if (known === undefined || next > known) {
        await wait(store('sessions').put(next, this.#session));
      }
    });
  }

  /**
   * Starts this session at nonce `stated` if it is new, and moves over the requests that the
   * previous cluster never executed. Because this is one transaction, each request gets exactly one
   * new nonce and is always in one of the two sessions, even if several tabs race. Any tab can sign
   * the requests later. Returns false if nonces ran out, in which case the remaining requests stay
   * in `before`.
   */
  async takeOver(before: Outbox, stated: number, nowMs: number): Promise<boolean> {
    return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      const next = known ?? stated;
      if (known === undefined) {
        await wait(store('sessions').put(next, this.#session));
        // A tab that still uses the previous cluster may add more requests there, starting at this
        // nonce.
        await wait(store('sessions').put(next, before.#session));
      }
      const first = (await wait<number | undefined>(store('sessions').get(before.#session))) ?? next;
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      for (const { nonce: old, payload, letter } of await wait<OutboxEntry[]>(store('outbox').getAll(before.#range()))) {
        if (payload === null) {
          continue; // The tab that created this entry may still sign it.
        }
        if (old >= first) {
          const nonce = freeNonce(next, entries, nowMs);
          if (nonce === null) {
            return false;
          }
          const entry: OutboxEntry = { nonce, reservedAtMs: nowMs, bytes: null, digest: null, payload, letter };
          entries.push(entry);
          await wait(store('outbox').put(entry, [this.#session, nonce]));
        }
        await wait(store('outbox').delete([before.#session, old]));
      }
      return true;
    });
  }

  /**
   * Reserves a nonce and stores its payload, so that another tab can sign the request if this one
   * closes.
   */
  reserve(nowMs: number, payload: Uint8Array): Promise<number | null> {
    return this.#withQueue(({ next, entries }, outbox) => {
      const nonce = freeNonce(next, entries, nowMs);
      if (nonce !== null) {
        const entry: OutboxEntry = { nonce, reservedAtMs: nowMs, bytes: null, digest: null, payload };
        outbox.put(entry, [this.#session, nonce]);
      }
      return nonce;
    });
  }

  /**
   * Returns the next free nonce without reserving it, or `null` if too many requests are pending.
   */
  peekNonce(nowMs: number): Promise<number | null> {
    return this.#withQueue(({ next, entries }) => freeNonce(next, entries, nowMs));
  }

  /**
   * Stores signed requests, and removes their letters from the queue. Stops and returns false at
   * the first whose nonce is no longer the next free one, or whose letter another tab has taken.
   */
  storeSigned(signed: readonly OutboxEntry[]): Promise<boolean> {
    return this.#withQueue(({ next, entries, waiting }, outbox) =>
      signed.every((entry) => {
        const { nonce, letter, reservedAtMs } = entry;
        if (freeNonce(next, entries, reservedAtMs) !== nonce || (letter && !waiting.some(({ id }) => id === letter.id))) {
          return false;
        }
        entries.push(entry);
        outbox.put(entry, [this.#session, nonce]);
        if (letter !== undefined) {
          outbox.delete([this.#queueKey, letter.id]);
        }
        return true;
      }),
    );
  }

  async drop(nonce: number): Promise<void> {
    await transact(['outbox'], 'readwrite', (store, wait) => wait(store('outbox').delete([this.#session, nonce])));
  }

  /**
   * Releases an abandoned request's nonce. Returns false instead if any tab has a later request,
   * because that request would wait forever for the missing nonce.
   */
  async giveUp(nonce: number): Promise<boolean> {
    return transact(['outbox'], 'readwrite', async (store, wait) => {
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      const isLast = entries.every((entry) => entry.nonce <= nonce);
      if (isLast) {
        await wait(store('outbox').delete([this.#session, nonce]));
      }
      return isLast;
    });
  }

  /** Returns the requests that are unconfirmed, or rejected and not yet dismissed, oldest first. */
  async waiting(): Promise<OutboxEntry[]> {
    const entries = await transact(['outbox'], 'readonly', (store, wait) =>
      wait<OutboxEntry[]>(store('outbox').getAll(this.#range())),
    );
    return entries.filter((entry) => entry.payload !== null);
  }
}
