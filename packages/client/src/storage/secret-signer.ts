/** Signs with a raw Ed25519 secret, through WebCrypto where that gives the same signatures. */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { areEqual, bytesOf, concat } from '../encoding/bytes.ts';

ed25519.hashes.sha512 = sha512;

/** RFC 8410: these bytes precede the secret in a PKCS #8 file, which is what WebCrypto imports. */
const PKCS8_PREFIX = bytesOf('302e020100300506032b657004220420');
const PROBE = Uint8Array.of(1);

export async function signNatively(key: CryptoKey, bytes: Uint8Array): Promise<Uint8Array> {
  return new Uint8Array(await crypto.subtle.sign('Ed25519', key, bytes.slice()));
}

/**
 * Returns `null` if WebCrypto is missing, as over plain HTTP, or lacks Ed25519. The same holds if
 * it randomises signatures, because a secret's signatures must not depend on the browser.
 */
async function importSecret(secret: Uint8Array): Promise<CryptoKey | null> {
  try {
    const key = await crypto.subtle.importKey('pkcs8', concat(PKCS8_PREFIX, secret), 'Ed25519', false, ['sign']);
    return areEqual(await signNatively(key, PROBE), ed25519.sign(PROBE, secret)) ? key : null;
  } catch {
    return null;
  }
}

/** Returns a function that signs with this secret. Its first call imports the secret. */
export function secretSigner(secret: Uint8Array): (bytes: Uint8Array) => Promise<Uint8Array> {
  let imported: Promise<CryptoKey | null> | undefined;
  return async (bytes) => {
    const key = await (imported ??= importSecret(secret));
    return key === null ? ed25519.sign(bytes, secret) : signNatively(key, bytes);
  };
}
