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

/** Loads what this browser needs. The page's own machine may be away when it is needed. */
export async function loadSuite(): Promise<CipherSuite> {
  return (await ((await hasNative()) ? import('./suite-native.ts') : import('./suite-portable.ts'))).suite;
}

/** WebKit on Linux fails with keys that begin with a zero byte: those get a second try. */
async function attempt(keys: Uint8Array[], work: (suite: CipherSuite) => Promise<Uint8Array>): Promise<Uint8Array | null> {
  const done = await work(await loadSuite()).catch(() => null);
  if (done !== null || keys.every((key) => key[0] !== 0)) {
    return done;
  }
  return work((await import('./suite-portable.ts')).suite).catch(() => null);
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
export function sealFor(publicKey: Uint8Array, info: Uint8Array, plain: Uint8Array): Promise<Uint8Array | null> {
  const once = async (suite: CipherSuite) => {
    const { encapsulatedSecret, ciphertext } = await suite.Seal(await suite.DeserializePublicKey(publicKey), plain, { info });
    return concat(encapsulatedSecret, ciphertext);
  };
  // Each try has a random key of its own, which may begin with a zero byte.
  return attempt([publicKey], (suite) => once(suite).catch(() => once(suite)));
}

/** `null` if it was not sealed for this pair, or with another `info`. */
export function openWith(pair: Pair, info: Uint8Array, sealed: Uint8Array): Promise<Uint8Array | null> {
  return attempt([pair.secret, pair.publicKey, sealed], async (suite) => {
    const own = {
      privateKey: await suite.DeserializePrivateKey(pair.secret),
      publicKey: await suite.DeserializePublicKey(pair.publicKey),
    };
    return suite.Open(own, sealed.slice(0, KEY_BYTES), sealed.slice(KEY_BYTES), { info });
  });
}
