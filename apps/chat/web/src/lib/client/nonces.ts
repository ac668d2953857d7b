/** Finds a session's next nonce when the browser has lost its own counter. */

import type { Replicas } from 'outvote-client/core';
import { count, field } from 'outvote-client/encoding';
import { attestedIn, type Committee, keysOf } from 'outvote-client/verify';

/**
 * The nonce that `f + 1` members signed for this session at block `mark` or later, or `null` if
 * there is none yet. Only signers count: one machine can respond at any number of addresses.
 * `mark` may depend on the signer's key. `onBlock` gets a block that all of these members have
 * executed. `access` is the query string that proves the right to this nonce.
 */
export function signedNonce(
  replicas: Replicas,
  committee: Committee,
  session: string,
  access: string,
  mark: number | ((signer: string) => number),
  onBlock?: (block: number) => void,
): Promise<number | null> {
  const signers = new Map<number, Map<string, number>>();
  return replicas
    .first(async (origin) => {
      const response = await replicas.getFrom(origin, `/api/v1/nonces/${session}${access}`);
      for (const { key, facts } of await attestedIn(response, 'next-nonce', committee)) {
        const nonce = count(field(facts, 'next_nonce'));
        const sequence = count(field(facts, 'sequence')) ?? -1;
        const isRecent = sequence >= (typeof mark === 'number' ? mark : mark(key));
        if (nonce !== null && isRecent && field(facts, 'session') === session && keysOf(committee).includes(key)) {
          const agreeing = (signers.get(nonce) ?? new Map<string, number>()).set(key, sequence);
          signers.set(nonce, agreeing);
          if (agreeing.size >= committee.weak) {
            onBlock?.(Math.min(...agreeing.values()));
            return nonce;
          }
        }
      }
      throw new Error('too few machines confirmed your last request. Try again');
    })
    .catch(() => null);
}
