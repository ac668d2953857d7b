/**
 * The visitor's own Ed25519 key, one per cluster. Where the browser knows Ed25519 and keeps such
 * keys, it is a WebCrypto key that no script can read out; elsewhere it is a secret in this page's
 * own database.
 */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { isLasting, transact } from './database.ts';
import type { Signer } from './request.ts';
import { isValid } from './verify/ed25519.ts';

ed25519.hashes.sha512 = sha512;

type StoredKey =
  { kind: 'webcrypto'; publicKey: Uint8Array; key: CryptoKey } | { kind: 'secret'; publicKey: Uint8Array; secret: Uint8Array };

async function generateProtected(): Promise<StoredKey> {
  const pair = (await crypto.subtle.generateKey('Ed25519', false, ['sign', 'verify'])) as CryptoKeyPair;
  const publicKey = new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey));
  return { kind: 'webcrypto', publicKey, key: pair.privateKey };
}

function generateSecret(): StoredKey {
  const secret = ed25519.utils.randomSecretKey();
  return { kind: 'secret', publicKey: ed25519.getPublicKey(secret), secret };
}

async function sign(stored: StoredKey, bytes: Uint8Array): Promise<Uint8Array> {
  return stored.kind === 'webcrypto'
    ? new Uint8Array(await crypto.subtle.sign('Ed25519', stored.key, bytes.slice()))
    : ed25519.sign(bytes, stored.secret);
}

function read(cluster: string): Promise<StoredKey | undefined> {
  return transact(['keys'], 'readonly', (store, wait) => wait<StoredKey | undefined>(store('keys').get(cluster)));
}

/**
 * Whether a key that was read back can be used: some browsers lose a part of what they were given.
 */
async function isWhole(stored: StoredKey | undefined): Promise<boolean> {
  const test = Uint8Array.of(1);
  try {
    return stored !== undefined && (await isValid(stored.publicKey, test, await sign(stored, test)));
  } catch {
    return false;
  }
}

/**
 * Writes a new key down and reads it back: no name is taken with one that would be gone tomorrow.
 */
async function keep(cluster: string, make: () => StoredKey | Promise<StoredKey>): Promise<StoredKey | null> {
  try {
    const broken = await read(cluster).catch(() => undefined);
    const fresh = await make();
    // Another tab may have been faster: the first key stays.
    await transact(['keys'], 'readwrite', async (store, wait) => {
      const earlier = await wait<StoredKey | undefined>(store('keys').get(cluster));
      if (earlier === undefined || broken !== undefined) {
        await wait(store('keys').put(fresh, cluster));
      }
    });
    const stored = await read(cluster);
    return stored !== undefined && (await isWhole(stored)) ? stored : null;
  } catch {
    return null;
  }
}

async function load(cluster: string): Promise<{ stored: StoredKey; isNew: boolean }> {
  const known = await read(cluster).catch(() => undefined);
  if (known !== undefined && (await isWhole(known))) {
    return { stored: known, isNew: false };
  }
  const stored = (await keep(cluster, generateProtected)) ?? (await keep(cluster, generateSecret)) ?? generateSecret();
  return { stored, isNew: true };
}

export type OwnKey = Signer & {
  /** Whether scripts of this page could read it out. */
  isExtractable: boolean;
  /** Whether it outlives the page. */
  isLasting: boolean;
  /** Whether it was made at this visit, so that nothing was signed with it before. */
  isNew: boolean;
};

export async function ownKey(cluster: string): Promise<OwnKey> {
  const { stored, isNew } = await load(cluster);
  return {
    publicKey: stored.publicKey,
    isExtractable: stored.kind === 'secret',
    isLasting: await isLasting(),
    isNew,
    sign: (bytes) => sign(stored, bytes),
  };
}
