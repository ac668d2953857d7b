/** Finds the user's key, which stays the same when the application moves to a new cluster. */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import type { Signer } from '../client/request.ts';
import { bytesOf, concat, toHex } from '../encoding/bytes.ts';
import { isPersistent } from '../storage/database.ts';
import { carryKeys, createKey, keyFromSecret, type SigningKey, storedKey } from '../storage/keys.ts';
import { KeyUnreadableError } from './errors.ts';
import type { Membership } from './membership.ts';
import { updateStored } from './stored-value.ts';

/** This item of `localStorage` tells a broken database from a browser that never offered one. */
const HAS_KEY = 'outvote.client.has-key';

/** `author` signs the operations. Other devices may use the key too if it `isShared`. */
export type UserKey = SigningKey & { author: Signer; isShared: boolean };

function withLocalStorage<T>(use: (storage: Storage) => T): T | null {
  try {
    return 'document' in globalThis ? use(localStorage) : null;
  } catch {
    // The browser blocks site data.
    return null;
  }
}

type Clusters = Pick<Membership, 'cluster' | 'predecessors' | 'visited'>;

/**
 * Returns the browser's key for a cluster, which may be that of an earlier cluster. Reusing a key
 * is safe, because every signature names its cluster.
 */
export async function browserKey(clusters: Clusters): Promise<UserKey> {
  const isLost = !(await isPersistent()) && withLocalStorage((storage) => storage.getItem(HAS_KEY)) !== null;
  const key = isLost ? 'unreadable' : await findOrCreate(clusters);
  if (key === 'unreadable') {
    throw new KeyUnreadableError(
      'the browser cannot read the stored key. Restart the browser, or clear this site’s data to become a new user',
    );
  }
  if (key.isKeyPersistent) {
    withLocalStorage((storage) => storage.setItem(HAS_KEY, 'true'));
  }
  return { ...key, author: key, isShared: false };
}

/** Earlier releases stored substitutes for unreadable keys. A user never switches to one now. */
async function usualKey(cluster: string): Promise<SigningKey | 'unreadable' | null> {
  const key = await storedKey(cluster);
  if (key === null || key === 'unreadable') {
    return key;
  }
  const usual = await updateStored<string>(`user/${cluster}`, (last) => (key.isStandIn && last) || key.person);
  return usual === key.person ? key : 'unreadable';
}

/** A gateway could hide a handover, so an origin that has only ever had one key keeps that key. */
async function withOnlyKey(visited: string[]): Promise<string[]> {
  const keys = (await Promise.all(visited.map(usualKey))).filter((key) => key !== null);
  return new Set(keys.map((key) => (key === 'unreadable' ? key : key.person))).size === 1 ? visited : [];
}

async function findOrCreate({ cluster, predecessors, visited }: Clusters): Promise<SigningKey | 'unreadable'> {
  const own = await usualKey(cluster);
  if (own !== null) {
    return own;
  }
  for (const from of [...predecessors, ...(await withOnlyKey(visited))]) {
    const key = await usualKey(from);
    if (key === 'unreadable') {
      return key;
    } else if (key !== null) {
      await carryKeys(from, cluster);
      // Another tab may have stored a key first.
      return (await usualKey(cluster)) ?? 'unreadable';
    }
  }
  return createKey(cluster);
}

/**
 * R13: returns a key whose author signatures are all different, so that two devices never produce
 * the same request. They are Ed25519 signatures with random bytes added to the hash that gives `r`.
 */
export function sharedKey(secret: Uint8Array): UserKey {
  const key = keyFromSecret(secret);
  const { prefix, scalar } = ed25519.utils.getExtendedPublicKey(secret);
  const order = ed25519.Point.CURVE().n;
  const hashToScalar = (...parts: Uint8Array[]) => BigInt(`0x${toHex(sha512(concat(...parts)).reverse())}`) % order;
  const sign = (message: Uint8Array) => {
    const r = hashToScalar(crypto.getRandomValues(new Uint8Array(16)), prefix, message);
    const commitment = ed25519.Point.BASE.multiply(r).toBytes();
    const s = (r + hashToScalar(commitment, key.publicKey, message) * scalar) % order;
    return Promise.resolve(concat(commitment, bytesOf(s.toString(16).padStart(64, '0')).reverse()));
  };
  return { ...key, author: { publicKey: key.publicKey, sign }, isShared: true };
}
