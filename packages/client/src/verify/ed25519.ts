/**
 * Verifies Ed25519 signatures under the ZIP-215 rules, as every replica does. WebCrypto is
 * stricter, so a signature that it accepts is valid, and one that it rejects is checked again under
 * ZIP-215.
 */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { concat, toHex } from '../encoding/bytes.ts';
import { digest } from './digest.ts';

ed25519.hashes.sha512 = sha512;

/**
 * The size of the verification cache, which avoids checking a block's signatures again for each of
 * its messages.
 */
const MAX_VERDICTS = 4096;
/** The number of public keys that stay imported into WebCrypto. */
const MAX_IMPORTED_KEYS = 1024;

const verdicts = new Map<string, boolean>();
const importedKeys = new Map<string, Promise<CryptoKey>>();
/**
 * Caches the member keys that passed validation, because every receipt after a membership change
 * repeats all committees.
 */
const memberKeys = new Set<string>();
let isNative: boolean | null = null;

/** Adds an entry to a cache. A full cache drops its oldest entry. */
function remember<T>(cache: Map<string, T>, capacity: number, name: string, value: T): T {
  const [oldest] = cache.size >= capacity ? cache.keys() : [];
  if (oldest !== undefined) {
    cache.delete(oldest);
  }
  cache.set(name, value);
  return value;
}

function importOnce(key: Uint8Array): Promise<CryptoKey> {
  const name = toHex(key);
  return (
    importedKeys.get(name) ??
    remember(importedKeys, MAX_IMPORTED_KEYS, name, crypto.subtle.importKey('raw', key.slice(), 'Ed25519', false, ['verify']))
  );
}

async function isValidNatively(key: Uint8Array, bytes: Uint8Array, signature: Uint8Array): Promise<boolean> {
  if (isNative === false || globalThis.crypto?.subtle === undefined) {
    return false;
  }
  try {
    const imported = await importOnce(key);
    isNative = true;
    return await crypto.subtle.verify('Ed25519', imported, signature.slice(), bytes.slice());
  } catch (error) {
    // Disable WebCrypto only if it reports Ed25519 as unsupported. A malformed key must not switch
    // off the fast path.
    isNative ??= error instanceof DOMException && error.name === 'NotSupportedError' ? false : null;
    return false;
  }
}

/** Verifies a signature under ZIP-215, without WebCrypto or the cache. */
export function isValidZip215(key: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  if (key.length !== 32 || signature.length !== 64) {
    return false;
  }
  return ed25519.verify(signature, bytes, key, { zip215: true });
}

/** Returns true if the signature is valid. Results are cached. */
export async function isValid(key: Uint8Array, bytes: Uint8Array, signature: Uint8Array): Promise<boolean> {
  if (key.length !== 32 || signature.length !== 64) {
    return false;
  }
  const name = toHex(digest(concat(key, bytes, signature)));
  const known = verdicts.get(name);
  if (known !== undefined) {
    return known;
  }
  const verdict = (await isValidNatively(key, bytes, signature)) || isValidZip215(key, bytes, signature);
  return remember(verdicts, MAX_VERDICTS, name, verdict);
}

/**
 * M6: returns true if a key is acceptable for a user or device: canonically encoded and not of
 * small order.
 */
export function isUsableKey(key: Uint8Array): boolean {
  try {
    return !ed25519.Point.fromBytes(key, false).isSmallOrder();
  } catch {
    return false;
  }
}

/**
 * Returns true if a key is acceptable for a replica: a canonical point that generates the
 * prime-order group.
 */
export function isUsableMemberKey(key: Uint8Array): boolean {
  if (memberKeys.has(toHex(key))) {
    return true;
  }
  try {
    const point = ed25519.Point.fromBytes(key, false);
    const isUsable = !point.isSmallOrder() && point.isTorsionFree();
    if (isUsable && memberKeys.size < MAX_VERDICTS) {
      memberKeys.add(toHex(key));
    }
    return isUsable;
  } catch {
    return false;
  }
}
