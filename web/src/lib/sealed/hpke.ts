/**
 * Encrypting for one device: HPKE (RFC 9180) in base mode, with X25519, HKDF-SHA-256 and
 * AES-256-GCM. Keys are bytes: Safari cannot read an X25519 `CryptoKey` back from its database.
 */

import type { CipherSuite } from 'hpke';
import { areEqual, concat } from '../bytes.ts';

export type Pair = { publicKey: Uint8Array; secret: Uint8Array };

const KEY_BYTES = 32;
/** The number 9, whose product with a secret is its public key (RFC 7748). */
const BASE = Uint8Array.from({ length: KEY_BYTES }, (_, at) => (at === 0 ? 9 : 0));
/** An X25519 secret in PKCS #8 is this and its 32 bytes (RFC 8410). */
const PKCS8 = Uint8Array.of(48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 110, 4, 34, 4, 32);

export const random = (bytes: number): Uint8Array => crypto.getRandomValues(new Uint8Array(bytes));

async function nativePublicKey(secret: Uint8Array): Promise<Uint8Array> {
  const own = await crypto.subtle.importKey('pkcs8', concat(PKCS8, secret).slice(), 'X25519', false, ['deriveBits']);
  const base = await crypto.subtle.importKey('raw', BASE, 'X25519', false, []);
  return new Uint8Array(await crypto.subtle.deriveBits({ name: 'X25519', public: base }, own, 8 * KEY_BYTES));
}

let isNative: Promise<boolean> | null = null;

/** Plain HTTP has no `crypto.subtle`, and older browsers have no X25519. */
const hasNative = () =>
  (isNative ??= nativePublicKey(BASE).then(
    () => true,
    () => false,
  ));

/** WebKit on Linux fails with keys that begin with a zero byte. */
async function suiteFor(...keys: Uint8Array[]): Promise<CipherSuite> {
  const isFit = (await hasNative()) && keys.every((key) => key[0] !== 0);
  return (await (isFit ? import('./suite-native.ts') : import('./suite-portable.ts'))).suite;
}

export async function pairOf(secret: Uint8Array): Promise<Pair> {
  const publicKey = await nativePublicKey(secret).catch(async () =>
    (await import('./suite-portable.ts')).x25519.getPublicKey(secret),
  );
  return { publicKey, secret };
}

/** A pair that this browser has used once, and that takes no browser to the slower way. */
export async function newPair(): Promise<Pair> {
  for (let tries = 0; tries < 8; tries += 1) {
    const pair = await pairOf(random(KEY_BYTES));
    if (pair.secret[0] !== 0 && pair.publicKey[0] !== 0) {
      const sealed = await sealFor(pair.publicKey, BASE, BASE);
      const opened = sealed && (await openWith(pair, BASE, sealed));
      if (opened !== null && areEqual(opened, BASE)) {
        return pair;
      }
    }
  }
  throw new Error('this browser cannot encrypt');
}

/** `enc ‖ ciphertext`; `null` if nothing can be encrypted for this key. */
export async function sealFor(publicKey: Uint8Array, info: Uint8Array, plain: Uint8Array): Promise<Uint8Array | null> {
  const suite = await suiteFor(publicKey);
  // Each try has a random key of its own, at which a browser may fail.
  for (let tries = 0; tries < 3; tries += 1) {
    try {
      const { encapsulatedSecret, ciphertext } = await suite.Seal(await suite.DeserializePublicKey(publicKey), plain, { info });
      return concat(encapsulatedSecret, ciphertext);
    } catch {
      continue;
    }
  }
  return null;
}

/** `null` if it was not sealed for this pair, or with another `info`. */
export async function openWith(pair: Pair, info: Uint8Array, sealed: Uint8Array): Promise<Uint8Array | null> {
  const suite = await suiteFor(pair.secret, pair.publicKey, sealed);
  try {
    const own = {
      privateKey: await suite.DeserializePrivateKey(pair.secret),
      publicKey: await suite.DeserializePublicKey(pair.publicKey),
    };
    return await suite.Open(own, sealed.slice(0, KEY_BYTES), sealed.slice(KEY_BYTES), { info });
  } catch {
    return null;
  }
}
