/** What a `Sender` needs outside of a page. */

import assert from 'node:assert/strict';
import * as ed25519 from '@noble/ed25519';
import { Reader } from 'outvote-client/encoding';
import { readRequestHead } from 'outvote-client/verify';

// Nothing follows these values here, and the store is in memory.
const plain = (value: unknown) => value;
const bound = ([session]: [string], _: unknown) => ({ includes: ([other]: [string]) => other === session });
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), IDBKeyRange: { bound } });

/** Returns the payload in the body of a request that has no separate author. */
export function payloadIn(body: Uint8Array): Uint8Array {
  const reader = new Reader(body);
  readRequestHead(reader);
  reader.fixed(1 + 1 + 4);
  return reader.rest();
}

/** Returns an entry as earlier releases stored it. Each tab signs it, without a salt. */
export function unsignedEntry(nonce: number, payload: Uint8Array, letter?: { id: number; room: string; payload: Uint8Array }) {
  return { nonce, reservedAtMs: 0, bytes: null, digest: null, payload, letter };
}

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
