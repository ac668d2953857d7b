/**
 * The session's nonces, and the requests whose outcome is not known yet. A payload is kept with its
 * nonce: asking again with both never executes twice.
 */

import { type Table, transact } from './database.ts';

/**
 * Earlier versions reserved a nonce without a payload while a second key signed. Such a reservation
 * may belong to a tab that is still open, and expires after this time.
 */
const RESERVATION_MS = 30_000;
/** Replicas hold requests only this far ahead of the next nonce. */
const WINDOW = 64;

/**
 * K8: what is to be written into a room that may be sealed, as it was written. It is kept either by
 * itself or inside the one request that carries it, and never in both places.
 */
export type Letter = {
  /** Letters of a room leave in the order of these. */
  id: number;
  room: string;
  payload: Uint8Array;
  /** Why it will never leave. */
  refusal?: string;
};

export type OutboxEntry = {
  nonce: number;
  reservedAtMs: number;
  /** The signed request, where it could not be made again: another key has signed it, too. */
  bytes: Uint8Array | null;
  digest: Uint8Array | null;
  /** What it asks for; known before it is signed, unless another key has to sign it, too. */
  payload: Uint8Array | null;
  letter?: Letter | undefined;
};

/** Letters that wait, those that have a request, and the first nonce that is not used up. */
export type Letters = { waiting: Letter[]; sent: (Letter & { nonce: number })[]; next: number };

export const nextLetter = ({ waiting }: Letters, room: string) =>
  waiting.find((letter) => letter.room === room && letter.refusal === undefined);

/** The room's letter whose request has no outcome yet. It may come back, so the next one waits. */
export const travelling = ({ sent, next }: Letters, room: string) =>
  sent.find((letter) => letter.room === room && letter.nonce >= next);

/** The first nonce that nothing else holds, from `next` on; `null` if too many wait. */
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
  /** Letters are kept by the device alone, so they go along when a chat moves. */
  readonly #letters: string;

  /** `session` is the cluster, a slash, and the device. */
  constructor(session: string) {
    this.#session = session;
    this.#letters = `letters/${session.split('/').at(-1)}`;
  }

  #range(of = this.#session): IDBKeyRange {
    return IDBKeyRange.bound([of, 0], [of, Number.MAX_SAFE_INTEGER]);
  }

  /** Runs `body` in one transaction, with the letters that wait in their order. */
  #withLetters<T>(body: (now: Letters & { entries: OutboxEntry[] }, outbox: Table) => T): Promise<T> {
    return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const next = (await wait<number | undefined>(store('sessions').get(this.#session))) ?? 1;
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      const waiting = (await wait<Letter[]>(store('outbox').getAll(this.#range(this.#letters)))).sort((a, b) => a.id - b.id);
      const sent = entries.flatMap(({ nonce, letter }) => (letter === undefined ? [] : [{ ...letter, nonce }]));
      return body({ next, waiting, sent, entries }, store('outbox'));
    });
  }

  letters(): Promise<Letters> {
    return this.#withLetters((now) => now);
  }

  /** Keeps a letter behind all others, or before them, and says its id. */
  addLetter(room: string, payload: Uint8Array, isUrgent: boolean, nowMs: number): Promise<number> {
    return this.#withLetters(({ waiting, sent }, outbox) => {
      const ids = [...waiting, ...sent].map((letter) => letter.id);
      // By the clock, so that no id is used again while a tab remembers it.
      const id = isUrgent ? Math.min(1_000 * nowMs, ...ids) - 1 : Math.max(1_000 * nowMs, ...ids) + 100;
      outbox.put({ id, room, payload } satisfies Letter, [this.#letters, id]);
      return id;
    });
  }

  /** A letter that waits will never leave. It is kept with the reason, if one is given. */
  endLetter(id: number, refusal?: string): Promise<void> {
    return this.#withLetters(({ waiting }, outbox) => {
      const letter = waiting.find((one) => one.id === id);
      if (refusal === undefined) {
        outbox.delete([this.#letters, id]);
      } else if (letter !== undefined) {
        outbox.put({ ...letter, refusal }, [this.#letters, id]);
      }
    });
  }

  /**
   * Gives a letter a nonce, for this payload, if it is its turn: of all tabs one succeeds. Throws
   * if no nonce is free.
   */
  claim(letter: Letter, payload: Uint8Array, nowMs: number): Promise<number | null> {
    return this.#withLetters((now, outbox) => {
      if (nextLetter(now, letter.room)?.id !== letter.id || travelling(now, letter.room) !== undefined) {
        return null;
      }
      const nonce = freeNonce(now.next, now.entries, nowMs);
      if (nonce === null) {
        throw new Error('too many of your messages wait already');
      }
      const entry: OutboxEntry = { nonce, reservedAtMs: nowMs, bytes: null, digest: null, payload, letter };
      outbox.put(entry, [this.#session, nonce]);
      outbox.delete([this.#letters, letter.id]);
      return nonce;
    });
  }

  /** This nonce is used up, and the letter that it carried waits again, at its place. */
  async putBack(nonce: number): Promise<void> {
    await transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      const letter = (await wait<OutboxEntry | undefined>(store('outbox').get([this.#session, nonce])))?.letter;
      await wait(store('sessions').put(Math.max(known ?? 0, nonce + 1), this.#session));
      if (letter !== undefined) {
        await wait(store('outbox').put(letter, [this.#letters, letter.id]));
        await wait(store('outbox').delete([this.#session, nonce]));
      }
    });
  }

  /** The next nonce as this browser knows it; `null` before the first request. */
  async known(): Promise<number | null> {
    const next = await transact(['sessions'], 'readonly', (store, wait) =>
      wait<number | undefined>(store('sessions').get(this.#session)),
    );
    return next ?? null;
  }

  /** Every nonce below `next` is executed. */
  async advance(next: number): Promise<void> {
    await transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      if (known === undefined || next > known) {
        await wait(store('sessions').put(next, this.#session));
      }
    });
  }

  /**
   * Begins this session at `stated`, unless it has begun, and takes over what the committee before
   * never executed. One transaction does it all: each request gets one new nonce, however many tabs
   * do this, and is always in one of the sessions. They are signed later, by every tab alike. Says
   * whether all found a nonce: the others stay where they are until some are used up.
   */
  async takeOver(before: Outbox, stated: number, nowMs: number): Promise<boolean> {
    return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
      const known = await wait<number | undefined>(store('sessions').get(this.#session));
      const next = known ?? stated;
      if (known === undefined) {
        await wait(store('sessions').put(next, this.#session));
        // A tab that still shows the committee before may leave more there, numbered from here on.
        await wait(store('sessions').put(next, before.#session));
      }
      const first = (await wait<number | undefined>(store('sessions').get(before.#session))) ?? next;
      const entries = await wait<OutboxEntry[]>(store('outbox').getAll(this.#range()));
      for (const { nonce: old, payload, letter } of await wait<OutboxEntry[]>(store('outbox').getAll(before.#range()))) {
        if (payload === null) {
          continue; // Its tab may sign it yet.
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

  /** Takes a nonce. With its payload, any tab can sign the request if this one is closed first. */
  reserve(nowMs: number, payload: Uint8Array): Promise<number | null> {
    return this.#withLetters(({ next, entries }, outbox) => {
      const nonce = freeNonce(next, entries, nowMs);
      if (nonce !== null) {
        const entry: OutboxEntry = { nonce, reservedAtMs: nowMs, bytes: null, digest: null, payload };
        outbox.put(entry, [this.#session, nonce]);
      }
      return nonce;
    });
  }

  /** The nonce that the next request would get, without taking it; `null` if too many wait. */
  peekNonce(nowMs: number): Promise<number | null> {
    return this.#withLetters(({ next, entries }) => freeNonce(next, entries, nowMs));
  }

  /** Stores a signed request. Returns false if its nonce is no longer the next free one. */
  storeSigned(entry: OutboxEntry): Promise<boolean> {
    return this.#withLetters(({ next, entries }, outbox) => {
      const isFree = freeNonce(next, entries, entry.reservedAtMs) === entry.nonce;
      if (isFree) {
        outbox.put(entry, [this.#session, entry.nonce]);
      }
      return isFree;
    });
  }

  async drop(nonce: number): Promise<void> {
    await transact(['outbox'], 'readwrite', (store, wait) => wait(store('outbox').delete([this.#session, nonce])));
  }

  /**
   * Frees a nonce that was given up, and says whether that may be: what was sent after it, in
   * whatever tab, is executed after it, and would wait for ever.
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

  /** What was never answered, or refused and not dismissed, oldest first. */
  async waiting(): Promise<OutboxEntry[]> {
    const entries = await transact(['outbox'], 'readonly', (store, wait) =>
      wait<OutboxEntry[]>(store('outbox').getAll(this.#range())),
    );
    return entries.filter((entry) => entry.payload !== null);
  }
}
