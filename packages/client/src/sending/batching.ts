/** The part of a queue's policy that sends several commands together. */

import type { Signer } from '../client/request.ts';
import { entryOf, freeNonce, type Outbox, type QueuedMessage, type QueuedMessages } from './outbox.ts';
import type { Post } from './queue.ts';

type BatchingOptions = {
  batchSize: number;
  /**
   * Called before each batch of `count` commands. It should return the replicas' next nonce if the
   * stored one may be outdated, and otherwise 0.
   */
  currentNonce?(count: number): Promise<number>;
  /** M10: the key that the application sees as the commands' author, if not the session's. */
  author: Signer | null;
};

export type Batching = {
  /**
   * Turns the first queued commands into requests. Returns false if they have to wait for a nonce.
   */
  signBatch(queued: QueuedMessage[], now: QueuedMessages, outbox: Outbox, post: Post<unknown>): Promise<boolean>;
};

export const batching = ({ batchSize, currentNonce, author }: BatchingOptions): Batching => ({
  async signBatch(queued, now, outbox, post) {
    const letters = queued.slice(0, batchSize);
    const next = Math.max(now.next, (await currentNonce?.(letters.length)) ?? 0);
    if (next > now.next) {
      await outbox.advance(next);
    }
    const reservedAtMs = Date.now();
    const first = freeNonce(next, now.entries, reservedAtMs);
    if (first === null) {
      await post.takeUp(0, Infinity);
      return false;
    }
    const signing = letters.map(async (letter, at) =>
      entryOf(await post.sign(first + at, letter.payload, author), reservedAtMs, letter),
    );
    await outbox.storeSigned(await Promise.all(signing));
    return true;
  },
});
