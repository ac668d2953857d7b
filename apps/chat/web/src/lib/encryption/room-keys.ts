/**
 * Encrypts ("wraps") room keys for delivery to devices. This mirrors
 * `apps/chat/core/src/formats/sealed/keys.rs`.
 */

import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { concat, Reader, utf8, Writer } from 'outvote-client/encoding';
import { nextTask } from '../browser/tasks.ts';
import { decryptWith, type KeyPair, random, encryptFor } from './hpke.ts';

export type Numbered = { number: number; key: Uint8Array };

export const MAX_SHARED = 1_500;
const WRAPPED_BYTES = 80;
const SHARED = utf8('outvote shared keys');
/**
 * The number of keys to wrap per task. WebCrypto runs off the main thread, but the JavaScript
 * fallback blocks it for 8 ms per key.
 */
const atOnce = () => (globalThis.crypto.subtle === undefined ? 2 : 25);

const infoOf = (id: Uint8Array) => concat(utf8('outvote room key'), id);

export function commitmentOf(key: Uint8Array): Uint8Array {
  return hkdf(sha256, key, undefined, utf8('outvote commitment'), 32);
}

/**
 * K6: encrypts the room key for each device. An invalid encryption key gets random bytes instead,
 * so that it cannot block the room.
 */
export async function wrapForAll(encryptionKeys: readonly Uint8Array[], id: Uint8Array, key: Uint8Array): Promise<Uint8Array[]> {
  const wrapped: Uint8Array[] = [];
  while (wrapped.length < encryptionKeys.length) {
    const some = encryptionKeys.slice(wrapped.length, wrapped.length + atOnce());
    wrapped.push(
      ...(await Promise.all(some.map(async (one) => (await encryptFor(one, infoOf(id), key)) ?? random(WRAPPED_BYTES)))),
    );
    await nextTask();
  }
  return wrapped;
}

export function unwrap(pair: KeyPair, id: Uint8Array, wrapped: Uint8Array): Promise<Uint8Array | null> {
  return decryptWith(pair, infoOf(id), wrapped);
}

export function share(encryptionKey: Uint8Array, keys: readonly Numbered[]): Promise<Uint8Array | null> {
  const plain = new Writer().list(keys, (list, { number, key }) => list.u64(BigInt(number)).fixed(key, 32)).bytes();
  return encryptFor(encryptionKey, SHARED, plain);
}

/**
 * Decrypts shared room keys, or returns an empty list on failure. The caller must check each key
 * against its commitment.
 */
export async function openShared(pair: KeyPair, sealed: Uint8Array): Promise<Numbered[]> {
  const reader = new Reader((await decryptWith(pair, SHARED, sealed)) ?? new Uint8Array());
  try {
    const keys = reader.list(MAX_SHARED, () => ({ number: Number(reader.u64()), key: reader.fixed(32) }));
    reader.end();
    return keys;
  } catch {
    return [];
  }
}
