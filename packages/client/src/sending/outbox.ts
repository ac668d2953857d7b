/**
 * Stores the session's nonces and unconfirmed requests. A nonce is taken only together with its
 * finished request, so every tab retries the same bytes (M19). Storing only the salt would not do,
 * because a tab of an earlier release would ignore it, and sign a second request with that nonce.
 */

import { batched } from '../browser/coalesced.ts';
import { saltIn, type SignedRequest } from '../client/request.ts';
import { areEqual } from '../encoding/bytes.ts';
import { numberedKeys, type Table, transact, type Wait } from '../storage/database.ts';

/**
 * Earlier versions reserved a nonce without a payload while a second key signed. Such a reservation
 * may belong to a tab that is still open, and expires after this time.
 */
const RESERVATION_MS = 30_000;
/** Replicas hold requests only this far ahead of the next nonce. */
const WINDOW = 64;
const QUEUE_TIME = 'queue-time';
/** The lane of the unsent requests that had bypassed the queue. */
const UNSENT = '\0unsent';
/** Takes the place of the cluster in the storage keys of queued commands. */
export const QUEUES = 'letters';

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
  /** The nonce and salt of the request that carried the letter in the previous cluster. */
  moved?: { nonce: number; salt: Uint8Array | null };
};

export type OutboxEntry = {
  nonce: number;
  reservedAtMs: number;
  /** The signed request. If it is missing, as in earlier releases, each tab signs `payload`. */
  bytes: Uint8Array | null;
  digest: Uint8Array | null;
  /** The encoded operation. It is missing only in an earlier release's reservation. */
  payload: Uint8Array | null;
  /** The salt to sign with, if `bytes` were removed because they were for another cluster. */
  salt?: Uint8Array | null;
  letter?: QueuedMessage | undefined;
  /** Set once a gateway has stored the request, or once a substitute may have been sent for it. */
  stage?: 'handed-over' | 'replaced' | undefined;
  /** Set if the next cluster does not continue this one, so the nonce means nothing there. */
  isOrphan?: boolean;
};

/** A letter that has a request. `payload` is the request's. */
export type SentMessage = QueuedMessage & Pick<OutboxEntry, 'nonce' | 'stage'>;

export type NewLetter = { lane: string; payload: Uint8Array; isUrgent: boolean };

/** The queued letters, the letters that have a request, the first unused nonce and all requests. */
export type QueuedMessages = { waiting: QueuedMessage[]; sent: SentMessage[]; next: number; entries: OutboxEntry[] };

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

/** Earlier releases stored only a nonce, which is always lower than the queue's IDs. */
export const commandIdOf = ({ letter, nonce }: OutboxEntry): number => letter?.id ?? nonce;

/** Returns the salt with which an entry was signed, or must be signed again. */
export const saltOf = ({ bytes, salt = null }: OutboxEntry): Uint8Array | null => (bytes === null ? salt : saltIn(bytes));

/** Returns the entry that stores a finished request. */
export function entryOf({ nonce, bytes, digest, payload }: SignedRequest, nowMs: number, letter?: QueuedMessage): OutboxEntry {
  return { nonce: Number(nonce), reservedAtMs: nowMs, bytes, digest, payload, letter };
}

/**
 * Turns a request that no cluster will execute into a failed letter, so that its author learns of
 * it. A request that bypassed the queue gets an ID from the time at which it was made.
 */
export function unsentLetter({ nonce, reservedAtMs, payload, letter }: OutboxEntry): QueuedMessage {
  const refusal = 'the replicas were replaced before they confirmed it. Check whether it arrived, and otherwise send it again';
  return {
    ...(letter ?? { id: 1_000 * reservedAtMs + 1 + (nonce % WINDOW), room: UNSENT, payload: payload ?? new Uint8Array() }),
    refusal,
  };
}

/** Returns a lane's letters that may still return to the queue. */
export const inFlight = ({ sent, next }: QueuedMessages, lane: string): SentMessage[] =>
  sent.filter(({ room, nonce, stage }) => room === lane && (nonce >= next || stage === 'handed-over'));

/** Returns true if an earlier letter only waits for the replicas, so that `letter` need not. */
export const mayFollow = (letter: QueuedMessage, { id, nonce, stage }: SentMessage, { next }: QueuedMessages): boolean =>
  stage === 'handed-over' && nonce >= next && id < letter.id;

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
    this.#queueKey = `${QUEUES}/${session.split('/').at(-1)}`;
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
      const sent = entries.flatMap(({ nonce, letter, payload, stage }) =>
        letter && payload ? [{ ...letter, nonce, payload, stage }] : [],
      );
      return body({ next, waiting, sent, entries }, store('outbox'), store('sessions'), wait);
    });
  }

  letters(): Promise<QueuedMessages> {
    return this.#withQueue((now) => now);
  }

  /** Returns how many of the first `ids` have left both the lane's queue and the requests. */
  countGone(ids: readonly number[], lane: string): Promise<number> {
    return transact(['outbox'], 'readonly', async (store, wait) => {
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      const sent = new Set(entries.filter(({ payload }) => payload !== null).map(commandIdOf));
      for (const [at, id] of ids.entries()) {
        if (sent.has(id) || (await wait<QueuedMessage | undefined>(store('outbox').get([this.#queueKey, id])))?.room === lane) {
          return at;
        }
      }
      return ids.length;
    });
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

  /**
   * Abandons a queued letter. It is deleted, or marked as failed if a `refusal` is given. Returns
   * false if it is no longer in the queue.
   */
  failQueuedMessage(id: number, refusal?: string): Promise<boolean> {
    return this.#withQueue(({ waiting }, outbox) => {
      const letter = waiting.find((one) => one.id === id);
      if (refusal === undefined) {
        outbox.delete([this.#queueKey, id]);
      } else if (letter !== undefined) {
        outbox.put({ ...letter, refusal }, [this.#queueKey, id]);
      }
      return letter !== undefined;
    });
  }

  /**
   * Replaces a letter with its request. Returns false if it is not the letter's turn, or if the
   * request's nonce is no longer the next free one. Only one tab can succeed.
   */
  claim(
    letter: QueuedMessage,
    request: SignedRequest,
    nowMs: number,
    sharesFate?: (earlier: Uint8Array) => boolean,
  ): Promise<boolean> {
    return this.#withQueue((now, outbox) => {
      const first = now.waiting.find(({ room, refusal }) => room === letter.room && refusal === undefined);
      // A letter in flight may return to the queue, so the next one must wait or return with it.
      const isFree = inFlight(now, letter.room).every((one) => mayFollow(letter, one, now) && sharesFate?.(one.payload));
      const entry = entryOf(request, nowMs, letter);
      if (first?.id !== letter.id || !isFree || freeNonce(now.next, now.entries, nowMs) !== entry.nonce) {
        return false;
      }
      outbox.put(entry, [this.#session, entry.nonce]);
      outbox.delete([this.#queueKey, letter.id]);
      return true;
    });
  }

  /** Records that a gateway has stored this request, unless it is replaced or its nonce is used. */
  markHandedOver(nonce: number): Promise<void> {
    return this.#withQueue(({ next, entries }, outbox) => {
      const entry = entries.find((one) => one.nonce === nonce);
      if (entry !== undefined && entry.stage === undefined && nonce >= next) {
        outbox.put({ ...entry, stage: 'handed-over' } satisfies OutboxEntry, [this.#session, nonce]);
      }
    });
  }

  /**
   * Records that a substitute is about to be sent for this request. Returns false instead if the
   * replicas have the request itself: it was handed over, or nothing else can have used its nonce.
   * `executedBelow` is the next nonce according to the replicas.
   */
  markReplaced(nonce: number, executedBelow: number): Promise<boolean> {
    return this.#withQueue(({ entries }, outbox) => {
      const entry = entries.find((one) => one.nonce === nonce);
      if (entry === undefined || entry.stage !== undefined) {
        return entry?.stage !== 'handed-over';
      } else if (nonce >= executedBelow) {
        outbox.put({ ...entry, stage: 'replaced' } satisfies OutboxEntry, [this.#session, nonce]);
      }
      return nonce >= executedBelow;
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
    transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      store('sessions').put(Math.max(known ?? 0, ...used.map(({ nonce }) => nonce + 1)), this.#session);
      for (const { nonce, isKept } of used) {
        const key = [this.#session, nonce];
        const kept = isKept ? await wait<OutboxEntry | undefined>(store('outbox').get(key)) : undefined;
        if (kept === undefined) {
          store('outbox').delete(key);
        } else if (kept.stage === 'handed-over') {
          store('outbox').put({ ...kept, stage: undefined } satisfies OutboxEntry, key);
        }
      }
    }),
  );

  /** Returns the locally stored next nonce, or `null` before the first request. */
  async known(): Promise<number | null> {
    const next = await transact(['sessions'], 'readonly', (store, wait) =>
      wait<number | undefined>(store('sessions').get(this.#session)),
    );
    return next ?? null;
  }

  /** Records that all nonces below `next` have been executed. */
  async advance(next: number): Promise<void> {
    await transact(['sessions'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      if (known === undefined || next > known) {
        await wait(store('sessions').put(next, this.#session));
      }
    });
  }

  /**
   * Starts this session at nonce `stated` if it is new, and moves over the requests that the
   * previous cluster never executed. Returns false if nonces ran out, in which case the remaining
   * requests stay in `before`. A request that neither moves nor was executed becomes a failed
   * letter.
   */
  async takeOver(
    before: Outbox,
    stated: number,
    sign: (nonce: number, payload: Uint8Array, salt?: Uint8Array | null) => Promise<SignedRequest>,
  ): Promise<boolean> {
    let rest = await this.#moveFrom(before, stated, null);
    while (rest !== null && rest.nonce !== null) {
      rest = await this.#moveFrom(before, stated, await sign(rest.nonce, rest.payload, rest.salt));
    }
    return rest === null;
  }

  /**
   * Moves requests in order, up to the first that needs a new signature other than `signed`, and
   * returns what to sign for it. A transaction cannot wait for a signature. Each request moves
   * within one transaction, so it is always in exactly one of the two sessions, even if tabs race.
   */
  #moveFrom(
    before: Outbox,
    stated: number,
    signed: SignedRequest | null,
  ): Promise<{ nonce: number | null; payload: Uint8Array; salt: Uint8Array | null | undefined } | null> {
    const nowMs = Date.now();
    return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      const next = known ?? stated;
      // The requests below this nonce are failures that the user has not dismissed.
      const failedBelow =
        known === undefined ? ((await wait<number | undefined>(store('sessions').get(before.#session))) ?? 0) : 0;
      if (known === undefined) {
        await wait(store('sessions').put(next, this.#session));
        // A tab that still uses the previous cluster may add more requests there, starting at this
        // nonce.
        await wait(store('sessions').put(next, before.#session));
      }
      const first = (await wait<number | undefined>(store('sessions').get(before.#session))) ?? next;
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      for (const request of await wait<OutboxEntry[]>(store('outbox').getAll(before.#range()))) {
        const { nonce: old, payload, letter, isOrphan } = request;
        if (payload === null) {
          continue; // The tab that created this entry may still sign it.
        }
        // E3: the new cluster may hold the old request, and recognises it only by its digest. A
        // request that keeps its nonce therefore keeps its salt.
        const salt = saltOf(request);
        if (old >= first && letter !== undefined) {
          // It is prepared again, because `rewriteOutbox` may have changed it.
          store('outbox').put({ ...letter, moved: { nonce: old, salt } } satisfies QueuedMessage, [this.#queueKey, letter.id]);
        } else if (old >= first) {
          const nonce = freeNonce(next, entries, nowMs);
          if (signed === null || Number(signed.nonce) !== nonce || !areEqual(signed.payload, payload)) {
            return { nonce, payload, salt: nonce === old ? salt : undefined };
          }
          const entry = entryOf(signed, nowMs);
          entries.push(entry);
          await wait(store('outbox').put(entry, [this.#session, nonce]));
        } else if (isOrphan === true || old < failedBelow) {
          const unsent = unsentLetter(request);
          store('outbox').put(unsent, [this.#queueKey, unsent.id]);
        }
        await wait(store('outbox').delete([before.#session, old]));
      }
      return null;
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

  /** Returns the requests that are unconfirmed, or rejected and not yet dismissed, oldest first. */
  async waiting(): Promise<OutboxEntry[]> {
    const entries = await transact(['outbox'], 'readonly', (store, wait) =>
      wait<OutboxEntry[]>(store('outbox').getAll(this.#range())),
    );
    return entries.filter((entry) => entry.payload !== null);
  }
}
