/** What a `Sender` needs outside of a page. */

import assert from 'node:assert/strict';
import * as ed25519 from '@noble/ed25519';

// Nothing follows these values here, and the store is in memory.
const plain = (value: unknown) => value;
const bound = ([session]: [string], _: unknown) => ({ includes: ([other]: [string]) => other === session });
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), IDBKeyRange: { bound } });

/** Where a request's payload begins: behind session, nonce, and what one operation begins with. */
export const PAYLOAD_AT = 32 + 8 + 4 + 1 + 1 + 4;

export function keyOf(seed: number) {
  const secret = new Uint8Array(32).fill(seed);
  return {
    publicKey: ed25519.getPublicKey(secret),
    isExtractable: true,
    isKeyPersistent: true,
    isStandIn: false,
    person: '',
    isNew: false,
    sign: (bytes: Uint8Array) => Promise.resolve(ed25519.sign(bytes, secret)),
  };
}

export const turn = () => new Promise((resolve) => setImmediate(resolve));

export async function until(isSo: () => boolean): Promise<void> {
  for (let turns = 0; !isSo(); turns += 1) {
    assert.ok(turns < 10_000, 'it never came');
    await turn();
  }
}
