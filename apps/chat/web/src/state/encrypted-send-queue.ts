/**
 * K8: the send queue for everything written to a room that may be encrypted. Each item (a "letter")
 * is stored on this device as plaintext and is encrypted when its turn comes. Each room is one lane
 * of the client's queue. A removed member sees "Not sent", and gets no signed rejection.
 */

import type { QueuePolicy } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { decodeWritten, encodeOperation, encodeWritten, type Written } from '../lib/chat/operations.ts';

/** K4: a response about a room's key is fresh for this long after its query was signed. */
const FRESH_MS = 5_000;
/** The rejection codes after which a letter is encrypted again and resent. */
const OVERTAKEN = ['outdated', 'key-outdated', 'text-not-sealed', 'nonce-reused'];

/**
 * Returns a function that is true until `FRESH_MS` have passed by either clock. The monotonic clock
 * stops while the device sleeps, and the wall clock can be set back.
 */
export function freshness(): () => boolean {
  const [wall, monotonic] = [Date.now(), performance.now()];
  return () => [Date.now() - wall, performance.now() - monotonic].every((ageMs) => ageMs >= 0 && ageMs < FRESH_MS);
}

export type Encryptor = {
  /** Returns true if messages to this room must go through the letter queue. */
  mayBeEncrypted(room: string): boolean;
  /** Returns true if this letter should go to the front of the queue. */
  isUrgent(written: Written): boolean;
  /**
   * Returns the content to send, encrypted if necessary. It may be sent only while `isFresh`
   * returns true.
   */
  seal(written: Written): Promise<{ content: Uint8Array; isFresh: () => boolean }>;
  /** Returns true if content that was encrypted earlier may still be sent. */
  isCurrent(written: Written): Promise<boolean>;
};

export function encryptingQueue(encryptor: Encryptor): QueuePolicy {
  /** The freshness of each payload that was not submitted yet, by its digest. */
  const freshnessChecks = new Map<string, () => boolean>();
  return {
    place(payload) {
      const written = decodeWritten(payload);
      return written && encryptor.mayBeEncrypted(written.room)
        ? { lane: written.room, isUrgent: encryptor.isUrgent(written) }
        : null;
    },
    isRetried: ({ code }) => OVERTAKEN.includes(code),
    async prepare(payload) {
      const written = decodeWritten(payload);
      if (written === null) {
        throw new Error('only a later version of the app can send this message');
      }
      const { content, isFresh } = await encryptor.seal(written);
      const prepared = encodeWritten({ ...written, content });
      freshnessChecks.set(toHex(digest(prepared)), isFresh);
      return prepared;
    },
    // An expired check of the room key is repeated, so that no replica receives a message that is
    // encrypted for a since-removed member.
    async substitute(prepared) {
      const [written, name] = [decodeWritten(prepared), toHex(digest(prepared))];
      const isFresh = freshnessChecks.get(name)?.();
      freshnessChecks.delete(name);
      return written === null || isFresh || (await encryptor.isCurrent(written))
        ? null
        : encodeOperation({ kind: 'hide-message', room: written.room, index: Number.MAX_SAFE_INTEGER });
    },
  };
}
