/** Finds the user's key, which stays the same when the application moves to a new cluster. */

import { isPersistent, transact } from '../storage/database.ts';
import { carryKeys, createKey, keyFromSecret, type SigningKey, storedKey } from '../storage/keys.ts';
import { KeyUnreadableError } from './errors.ts';
import type { Membership } from './membership.ts';
import { updateStored } from './stored-value.ts';

/** This item of `localStorage` tells a broken database from a browser that never offered one. */
const HAS_KEY = 'outvote.client.has-key';

function withLocalStorage<T>(use: (storage: Storage) => T): T | null {
  try {
    return 'document' in globalThis ? use(localStorage) : null;
  } catch {
    // The browser blocks site data.
    return null;
  }
}

type Clusters = Pick<Membership, 'cluster' | 'replaced' | 'visited'>;

/**
 * Returns the browser's key for a cluster, which may be that of an earlier cluster. Reusing a key
 * is safe, because every signature names its cluster.
 */
export async function browserKey(clusters: Clusters): Promise<SigningKey> {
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
  return key;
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

async function findOrCreate({ cluster, replaced, visited }: Clusters): Promise<SigningKey | 'unreadable'> {
  const own = await usualKey(cluster);
  if (own !== null) {
    return own;
  }
  for (const from of [...replaced, ...(await withOnlyKey(visited))]) {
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
 * Returns a key that only numbers this device's requests, and that has no rights in the
 * application. It is stored together with its outbox, so the two are also lost together.
 */
export async function sessionKey(name: string): Promise<SigningKey> {
  const fresh = crypto.getRandomValues(new Uint8Array(32));
  const secret = await updateStored<Uint8Array>(name, (stored) => stored ?? fresh);
  return { ...keyFromSecret(secret), isNew: secret === fresh };
}

/** Returns the key that `sessionKey` has stored under this name, or `null`. */
export async function storedSessionKey(name: string): Promise<SigningKey | null> {
  const secret = await transact(['sessions'], 'readonly', (store, wait) =>
    wait<Uint8Array | undefined>(store('sessions').get(name)),
  );
  return secret === undefined ? null : { ...keyFromSecret(secret), isNew: false };
}
