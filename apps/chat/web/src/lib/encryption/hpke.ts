/**
 * Public-key encryption to one device: HPKE (RFC 9180) in base mode, with X25519, HKDF-SHA-256 and
 * AES-256-GCM. Keys are raw bytes, because Safari cannot read an X25519 `CryptoKey` back from
 * IndexedDB.
 */

import type { CipherSuite } from 'hpke';
import { areEqual, concat } from 'outvote-client/encoding';

export type KeyPair = { publicKey: Uint8Array; secret: Uint8Array };

const KEY_BYTES = 32;
/** The X25519 base point 9. Multiplying it by a private key gives the public key (RFC 7748). */
const BASE = Uint8Array.from({ length: KEY_BYTES }, (_, at) => (at === 0 ? 9 : 0));
/** The prefix that turns a 32-byte X25519 private key into PKCS #8 (RFC 8410). */
const PKCS8 = Uint8Array.of(48, 46, 2, 1, 0, 48, 5, 6, 3, 43, 101, 110, 4, 34, 4, 32);

export const random = (bytes: number): Uint8Array => crypto.getRandomValues(new Uint8Array(bytes));

async function nativePublicKey(secret: Uint8Array): Promise<Uint8Array> {
  const own = await crypto.subtle.importKey('pkcs8', concat(PKCS8, secret).slice(), 'X25519', false, ['deriveBits']);
  const base = await crypto.subtle.importKey('raw', BASE, 'X25519', false, []);
  return new Uint8Array(await crypto.subtle.deriveBits({ name: 'X25519', public: base }, own, 8 * KEY_BYTES));
}

let isNative: Promise<boolean> | null = null;

/**
 * Checks whether WebCrypto supports X25519. Plain HTTP has no `crypto.subtle`, and older browsers
 * lack the algorithm.
 */
const hasNative = () =>
  (isNative ??= nativePublicKey(BASE).then(
    () => true,
    () => false,
  ));

/**
 * Loads the cipher suite for this browser. Call it early, because the serving replica may be
 * offline when the suite is needed.
 */
export async function loadSuite(): Promise<CipherSuite> {
  return (await ((await hasNative()) ? import('./suite-native.ts') : import('./suite-portable.ts'))).suite;
}

/**
 * Runs `work`, and retries with the JavaScript suite if a key starts with a zero byte. WebKit on
 * Linux fails on such keys.
 */
async function attempt(keys: Uint8Array[], work: (suite: CipherSuite) => Promise<Uint8Array>): Promise<Uint8Array | null> {
  const done = await work(await loadSuite()).catch(() => null);
  if (done !== null || keys.every((key) => key[0] !== 0)) {
    return done;
  }
  return work((await import('./suite-portable.ts')).suite).catch(() => null);
}

export async function pairOf(secret: Uint8Array): Promise<KeyPair> {
  const publicKey = await nativePublicKey(secret).catch(async () =>
    (await import('./suite-portable.ts')).x25519.getPublicKey(secret),
  );
  return { publicKey, secret };
}

/**
 * Generates a key pair and tests it with a round trip. Keys with a leading zero byte are skipped,
 * because they would force WebKit onto the slower fallback.
 */
export async function newPair(): Promise<KeyPair> {
  for (let tries = 0; tries < 8; tries += 1) {
    const pair = await pairOf(random(KEY_BYTES));
    if (pair.secret[0] !== 0 && pair.publicKey[0] !== 0) {
      const sealed = await encryptFor(pair.publicKey, BASE, BASE);
      const opened = sealed && (await decryptWith(pair, BASE, sealed));
      if (opened !== null && areEqual(opened, BASE)) {
        return pair;
      }
    }
  }
  throw new Error('this browser does not support encryption. Update it, or use another browser');
}

/** Encrypts to a public key and returns `enc ‖ ciphertext`, or `null` if the key is unusable. */
export function encryptFor(publicKey: Uint8Array, info: Uint8Array, plain: Uint8Array): Promise<Uint8Array | null> {
  const once = async (suite: CipherSuite) => {
    const { encapsulatedSecret, ciphertext } = await suite.Seal(await suite.DeserializePublicKey(publicKey), plain, { info });
    return concat(encapsulatedSecret, ciphertext);
  };
  // Retry once, because the random ephemeral key may also start with a zero byte.
  return attempt([publicKey], (suite) => once(suite).catch(() => once(suite)));
}

/**
 * Decrypts a ciphertext. Returns `null` if it was encrypted for another key or with another `info`.
 */
export function decryptWith(pair: KeyPair, info: Uint8Array, sealed: Uint8Array): Promise<Uint8Array | null> {
  return attempt([pair.secret, pair.publicKey, sealed], async (suite) => {
    const own = {
      privateKey: await suite.DeserializePrivateKey(pair.secret),
      publicKey: await suite.DeserializePublicKey(pair.publicKey),
    };
    return suite.Open(own, sealed.slice(0, KEY_BYTES), sealed.slice(KEY_BYTES), { info });
  });
}
