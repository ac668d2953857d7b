/**
 * Stores this device's Ed25519 signing key, one per cluster. The key is a non-extractable WebCrypto
 * key if the browser can create and store one, and otherwise a raw secret in IndexedDB. A key is
 * never overwritten, because an unreadable key may become readable again.
 */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { toHex } from '../encoding/bytes.ts';
import { isPersistent, transact } from './database.ts';
import { secretSigner, signNatively } from './secret-signer.ts';
import type { Signer } from '../client/request.ts';
import { isValid } from '../verify/ed25519.ts';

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

function signerOf(stored: StoredKey): Signer['sign'] {
  return stored.kind === 'webcrypto' ? (bytes) => signNatively(stored.key, bytes) : secretSigner(stored.secret);
}

/**
 * Returns the storage slots for a cluster's keys, in order of creation. The first usable key is
 * used.
 */
const placesOf = (cluster: string) => [cluster, ...[2, 3, 4, 5].map((number) => `${cluster}/${number}`)];

/**
 * Reads the key in this slot and tests it by signing, because some browsers corrupt stored keys or
 * make them temporarily unavailable.
 */
async function read(place: string): Promise<StoredKey | 'none' | 'unreadable'> {
  const test = Uint8Array.of(1);
  try {
    const stored = await transact(['keys'], 'readonly', async (store, wait) =>
      (await wait(store('keys').count(place))) === 0 ? 'none' : wait<StoredKey>(store('keys').get(place)),
    );
    return stored === 'none' || (await isValid(stored.publicKey, test, await signerOf(stored)(test))) ? stored : 'unreadable';
  } catch {
    return 'unreadable';
  }
}

/** Stores a key unless the slot is taken. If two tabs race, the first key is kept. */
function writeOnce(place: string, key: unknown): Promise<void> {
  return transact(['keys'], 'readwrite', async (store, wait) => {
    if ((await wait(store('keys').count(place))) === 0) {
      await wait(store('keys').put(key, place));
    }
  });
}

/**
 * Generates and stores a key, or returns `null` if the browser cannot read such a key back. This
 * avoids registering a name with a key that would be lost. The test uses a temporary slot, because
 * the real slot can be written only once.
 */
async function keep(place: string, make: () => StoredKey | Promise<StoredKey>): Promise<StoredKey | null> {
  try {
    const fresh = await make();
    const trial = `trial/${toHex(fresh.publicKey)}`;
    await writeOnce(trial, fresh);
    const isKept = typeof (await read(trial)) === 'object';
    await transact(['keys'], 'readwrite', (store, wait) => wait(store('keys').delete(trial)));
    if (!isKept) {
      return null;
    }
    await writeOnce(place, fresh);
    const stored = await read(place);
    return typeof stored === 'object' ? stored : null;
  } catch {
    return null;
  }
}

/**
 * Points to a key that was created to link this browser to an existing user. The `next` record is
 * for a key that is not on the user's device list yet, and `own` is for one that is. Earlier keys
 * are kept.
 */
export type Joining = { slot: string; device: string; person: string };
const STEPS = ['own', 'next'] as const;
type Step = (typeof STEPS)[number];

function joining(cluster: string, step: Step): Promise<Joining | undefined> {
  return transact(['keys'], 'readonly', (store, wait) => wait<Joining | undefined>(store('keys').get(`${cluster}/${step}`)));
}

/** Copies this browser's keys to a successor cluster after a handover. */
export async function carryKeys(from: string, to: string): Promise<void> {
  const slots = (await Promise.all(STEPS.map((step) => joining(from, step)))).flatMap((one) => one?.slot ?? []);
  for (const place of [...placesOf(from), ...[...slots, ...STEPS].map((name) => `${from}/${name}`)]) {
    const key = await transact(['keys'], 'readonly', (store, wait) => wait<unknown>(store('keys').get(place)));
    if (key !== undefined) {
      await writeOnce(place.replace(from, to), key);
    }
  }
}

export type SigningKey = Signer & {
  /** The hexadecimal ID of the device's owner, which is the key of the owner's first device. */
  person: string;
  /** Whether scripts in the web app can read the private key. */
  isExtractable: boolean;
  /** Whether the key survives closing the tab. */
  isKeyPersistent: boolean;
  /** Whether the key was created during this visit, and so has never signed anything before. */
  isNew: boolean;
  /** Whether the key substitutes for an earlier stored key that is currently unreadable. */
  isStandIn: boolean;
};

export function own(stored: StoredKey, about: Partial<SigningKey>): SigningKey {
  return {
    person: toHex(stored.publicKey),
    isKeyPersistent: true,
    isNew: false,
    isStandIn: false,
    ...about,
    publicKey: stored.publicKey,
    isExtractable: stored.kind === 'secret',
    sign: signerOf(stored),
  };
}

/** Returns the key with this 32-byte secret, which the caller stores itself. */
export function keyFromSecret(secret: Uint8Array): SigningKey {
  return own({ kind: 'secret', publicKey: ed25519.getPublicKey(secret), secret: Uint8Array.from(secret) }, {});
}

export const keepNew = async (place: string) => (await keep(place, generateProtected)) ?? (await keep(place, generateSecret));

/** Returns the cluster's first readable key, or `null` if no key was ever stored for it. */
export async function storedKey(cluster: string): Promise<SigningKey | 'unreadable' | null> {
  const slots = await Promise.all(placesOf(cluster).map(read));
  const at = slots.findIndex((slot) => slot !== 'unreadable');
  const stored = slots[at];
  if (typeof stored === 'object') {
    return own(stored, { isKeyPersistent: await isPersistent(), isStandIn: at > 0 });
  }
  return at === 0 ? null : 'unreadable';
}

/** Creates the cluster's first key, which stays in memory if the browser cannot store it. */
export async function createKey(cluster: string): Promise<SigningKey> {
  const stored = await keepNew(cluster);
  return own(stored ?? generateSecret(), { isKeyPersistent: stored !== null && (await isPersistent()), isNew: true });
}

/** Returns the pending (`next`) or linked (`own`) device key, or `null` if there is none. */
async function joinedKey(cluster: string, step: Step): Promise<SigningKey | 'unreadable' | null> {
  const found = await joining(cluster, step).catch(() => undefined);
  if (found === undefined) {
    return null;
  }
  const stored = await read(`${cluster}/${found.slot}`);
  return typeof stored === 'object' ? own(stored, { person: found.person }) : 'unreadable';
}

/** Returns this device's key. Without `mayStore`, a missing key is replaced only in memory. */
export async function ownKey(cluster: string, mayStore = true): Promise<SigningKey> {
  const joined = await joinedKey(cluster, 'own');
  if (joined !== null && joined !== 'unreadable') {
    return joined;
  }
  let isStandIn = joined !== null;
  // After linking to another user, never fall back to the identity that this browser had before.
  for (const place of placesOf(cluster).slice(Number(isStandIn))) {
    const known = await read(place);
    if (known === 'unreadable') {
      isStandIn = true;
      continue;
    }
    const stored = known !== 'none' ? known : mayStore ? await keepNew(place) : null;
    if (stored === null) {
      break;
    }
    return own(stored, { isKeyPersistent: await isPersistent(), isNew: known === 'none', isStandIn });
  }
  return own(generateSecret(), { isKeyPersistent: false, isNew: true, isStandIn });
}

/**
 * Returns the pending key from `makeNextKey`, whose tab may have closed before linking finished.
 */
export async function nextKey(cluster: string): Promise<SigningKey | null> {
  const key = await joinedKey(cluster, 'next');
  return key === 'unreadable' ? null : key;
}
