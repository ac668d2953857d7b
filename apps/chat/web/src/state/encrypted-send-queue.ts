/**
 * K8: the send queue for everything written to a room that may be encrypted. Each item (a "letter")
 * is stored on this device as plaintext and is encrypted when its turn comes. Each room is one lane
 * of the client's queue. A removed member sees "Not sent", and gets no signed rejection.
 *
 * A text for a public room is queued only while the device is offline, so that it can be cancelled.
 * While the chat is upgrading, every post is queued.
 */

import type { QueuePolicy } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { readEncrypted } from '../lib/encryption/message.ts';
import type { OutgoingRequest } from './outgoing-request.ts';
import { decodeWritten, encodeOperation, encodeWritten, type Written } from '../lib/chat/operations.ts';

/** K4: a response about a room's key is fresh for this long after its query was signed. */
const FRESH_MS = 5_000;
/** The rejection codes after which a letter is encrypted again and resent. */
const OVERTAKEN = ['outdated', 'key-outdated', 'text-not-sealed', 'nonce-reused'];
/** The start of a public room's lane. No room's name has a control character. */
const PUBLIC = '\n';

/**
 * Returns a function that is true until `FRESH_MS` have passed by either clock. The monotonic clock
 * stops while the device sleeps, and the wall clock can be set back.
 */
export function freshness(): () => boolean {
  const wall = Date.now();
  const monotonic = performance.now();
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

export type Connection = {
  /** Returns true if a text for this public room must wait on the device. */
  mustWait(room: string): boolean;
  isUpgrading(): boolean;
  /** Resolves once the chat is no longer upgrading. */
  upgraded(): Promise<void>;
  isNotebook(room: string): boolean;
  /** Throws unless a replica responds. */
  check(): Promise<unknown>;
  /** U3: returns true if this request creates the room or takes somebody's access to it. */
  precedes(request: Uint8Array, room: string): boolean;
  /** Waits for all such requests that this tab knows of. */
  exclusions(room: string): Promise<unknown>;
};

function roomKeyOf(prepared: Uint8Array): string {
  return toHex(readEncrypted(decodeWritten(prepared)?.content ?? new Uint8Array())?.id ?? new Uint8Array());
}

export function encryptingQueue(encryptor: Encryptor, connection?: Connection): QueuePolicy<OutgoingRequest> {
  /** The freshness of each payload that was not submitted yet, by its digest. */
  const freshnessChecks = new Map<string, () => boolean>();
  return {
    place(payload) {
      const written = decodeWritten(payload);
      if (written && encryptor.mayBeEncrypted(written.room)) {
        return { lane: written.room, isUrgent: encryptor.isUrgent(written) };
      }
      return written && (connection?.isUpgrading() || (written.content[0] === 0 && connection?.mustWait(written.room)))
        ? { lane: PUBLIC + written.room, isUrgent: false }
        : null;
    },
    isRetried: ({ code }, _, { isWithdrawn }) => OVERTAKEN.includes(code) && !isWithdrawn,
    // Synchronised drafts would use up the nonces that messages need while the quorum is missing.
    sharesFate: (prepared, earlier) =>
      !connection?.isNotebook(decodeWritten(prepared)?.room ?? '') && roomKeyOf(prepared) === roomKeyOf(earlier),
    dependsOn: (pending, lane) => connection?.precedes(pending, lane) === true,
    async prepare(payload, lane) {
      await connection?.upgraded();
      const written = decodeWritten(payload);
      if (written === null) {
        throw new Error('only a later version of the app can send this message');
      } else if (lane.startsWith(PUBLIC) && !encryptor.mayBeEncrypted(written.room)) {
        await connection?.check();
        return payload;
      }
      await connection?.exclusions(written.room);
      const { content, isFresh } = await encryptor.seal(written);
      const prepared = encodeWritten({ ...written, content });
      freshnessChecks.set(toHex(digest(prepared)), isFresh);
      return prepared;
    },
    // An expired check of the room key is repeated, so that no replica receives a message that is
    // encrypted for a since-removed member.
    async substitute(prepared) {
      const written = decodeWritten(prepared);
      const name = toHex(digest(prepared));
      const isFresh = freshnessChecks.get(name)?.();
      freshnessChecks.delete(name);
      return written === null || isFresh || !encryptor.mayBeEncrypted(written.room) || (await encryptor.isCurrent(written))
        ? null
        : encodeOperation({ kind: 'hide-message', room: written.room, index: Number.MAX_SAFE_INTEGER });
    },
  };
}
