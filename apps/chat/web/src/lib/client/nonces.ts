/** Finds a session's next nonce when the browser has lost its own counter. */

import type { Replicas } from 'outvote-client/core';
import { count, field } from 'outvote-client/encoding';
import { attestedIn, type Committee, keysOf } from 'outvote-client/verify';

/**
 * The nonce that `f + 1` members signed for this session at block `mark` or later, or `null` if
 * there is none yet. Only signers count: one machine can respond at any number of addresses.
 */
export function signedNonce(replicas: Replicas, committee: Committee, session: string, mark: number): Promise<number | null> {
  const signers = new Map<number, Set<string>>();
  return replicas
    .first(async (origin) => {
      const response = await replicas.getFrom(origin, `/api/v1/nonces/${session}`);
      for (const { key, facts } of await attestedIn(response, 'next-nonce', committee)) {
        const [nonce, sequence] = [count(field(facts, 'next_nonce')), count(field(facts, 'sequence')) ?? -1];
        if (nonce !== null && sequence >= mark && field(facts, 'session') === session && keysOf(committee).includes(key)) {
          const agreeing = (signers.get(nonce) ?? new Set()).add(key);
          signers.set(nonce, agreeing);
          if (agreeing.size >= committee.weak) {
            return nonce;
          }
        }
      }
      throw new Error('too few machines confirmed your last request. Try again');
    })
    .catch(() => null);
}
