/**
 * This device's Ed25519 key, one per cluster. Where the browser knows Ed25519 and keeps such
 * keys, it is a WebCrypto key that no script can read out; elsewhere it is a secret in this page's
 * own database. No key is ever written over: one that cannot be read today may be read tomorrow.
 */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { toHex } from './bytes.ts';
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

/** A cluster's keys in the order in which they were made. The first that can be used counts. */
const placesOf = (cluster: string) => [cluster, ...[2, 3, 4, 5].map((number) => `${cluster}/${number}`)];

/** The key at this place. Some browsers lose a part of what they were given, or hide it a while. */
async function read(place: string): Promise<StoredKey | 'none' | 'unreadable'> {
  const test = Uint8Array.of(1);
  try {
    const stored = await transact(['keys'], 'readonly', async (store, wait) =>
      (await wait(store('keys').count(place))) === 0 ? 'none' : wait<StoredKey>(store('keys').get(place)),
    );
    return stored === 'none' || (await isValid(stored.publicKey, test, await sign(stored, test))) ? stored : 'unreadable';
  } catch {
    return 'unreadable';
  }
}

/** Writes a key where none is. Another tab may have been faster: the first key stays. */
function writeOnce(place: string, key: unknown): Promise<void> {
  return transact(['keys'], 'readwrite', async (store, wait) => {
    if ((await wait(store('keys').count(place))) === 0) {
      await wait(store('keys').put(key, place));
    }
  });
}

/**
 * Keeps a new key, if this browser gives such a key back: no name is taken with one that would be
 * gone tomorrow. That is tried at a place of its own, since the real one is written only once.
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
 * A key that was made to become a further device of somebody. `own` is the one that did, `next` one
 * that waits to be listed. The keys from before stay where they are.
 */
type Joining = { slot: string; device: string; person: string };
const STEPS = ['own', 'next'] as const;
type Step = (typeof STEPS)[number];

function joining(cluster: string, step: Step): Promise<Joining | undefined> {
  return transact(['keys'], 'readonly', (store, wait) => wait<Joining | undefined>(store('keys').get(`${cluster}/${step}`)));
}

/** The chat goes on under another cluster's name, and its visitor with the same keys. */
export async function carryKeys(from: string, to: string): Promise<void> {
  const slots = (await Promise.all(STEPS.map((step) => joining(from, step)))).flatMap((one) => one?.slot ?? []);
  for (const place of [...placesOf(from), ...[...slots, ...STEPS].map((name) => `${from}/${name}`)]) {
    const key = await transact(['keys'], 'readonly', (store, wait) => wait<unknown>(store('keys').get(place)));
    if (key !== undefined) {
      await writeOnce(place.replace(from, to), key);
    }
  }
}

export type OwnKey = Signer & {
  /** Whose device it is, in hexadecimal. A person is known by the key of their first device. */
  person: string;
  /** Whether scripts of this page could read it out. */
  isExtractable: boolean;
  /** Whether it outlives the page. */
  isLasting: boolean;
  /** Whether it was made at this visit, so that nothing was signed with it before. */
  isNew: boolean;
  /** Whether it stands in for an earlier key, which the browser has and cannot read now. */
  isStandIn: boolean;
};

function own(stored: StoredKey, about: Partial<OwnKey>): OwnKey {
  return {
    person: toHex(stored.publicKey),
    isLasting: true,
    isNew: false,
    isStandIn: false,
    ...about,
    publicKey: stored.publicKey,
    isExtractable: stored.kind === 'secret',
    sign: (bytes) => sign(stored, bytes),
  };
}

const keepNew = async (place: string) => (await keep(place, generateProtected)) ?? (await keep(place, generateSecret));

/** The key that waits to be listed, or did; `null` if there is none. */
async function joinedKey(cluster: string, step: Step): Promise<OwnKey | 'unreadable' | null> {
  const found = await joining(cluster, step).catch(() => undefined);
  if (found === undefined) {
    return null;
  }
  const stored = await read(`${cluster}/${found.slot}`);
  return typeof stored === 'object' ? own(stored, { person: found.person }) : 'unreadable';
}

export async function ownKey(cluster: string): Promise<OwnKey> {
  const joined = await joinedKey(cluster, 'own');
  if (joined !== null && joined !== 'unreadable') {
    return joined;
  }
  let isStandIn = joined !== null;
  // The name that this browser had before it joined another one is not taken up again.
  for (const place of placesOf(cluster).slice(Number(isStandIn))) {
    const known = await read(place);
    if (known === 'unreadable') {
      isStandIn = true;
      continue;
    }
    const stored = known === 'none' ? await keepNew(place) : known;
    if (stored === null) {
      break;
    }
    return own(stored, { isLasting: await isLasting(), isNew: known === 'none', isStandIn });
  }
  return own(generateSecret(), { isLasting: false, isNew: true, isStandIn });
}

/**
 * A key with which this browser asks to become a device of this person: no key changes its person.
 * `null` where the browser keeps none.
 */
export async function makeNextKey(cluster: string, person: string): Promise<OwnKey | null> {
  const slot = toHex(crypto.getRandomValues(new Uint8Array(8)));
  const stored = (await isLasting()) ? await keepNew(`${cluster}/${slot}`) : null;
  if (stored === null) {
    return null;
  }
  const next: Joining = { slot, device: toHex(stored.publicKey), person };
  await transact(['keys'], 'readwrite', (store, wait) => wait(store('keys').put(next, `${cluster}/next`)));
  return own(stored, { person, isNew: true });
}

/** The key that was last made so. Its page may have been closed before it was listed. */
export async function nextKey(cluster: string): Promise<OwnKey | null> {
  const key = await joinedKey(cluster, 'next');
  return key === 'unreadable' ? null : key;
}

/** Ends the wait of this key. One that was listed is the browser's own from the next start on. */
export function settleNextKey(cluster: string, device: string, isListed: boolean): Promise<void> {
  return transact(['keys'], 'readwrite', async (store, wait) => {
    const next = await wait<Joining | undefined>(store('keys').get(`${cluster}/next`));
    if (next?.device === device) {
      await wait(store('keys').delete(`${cluster}/next`));
      if (isListed) {
        await wait(store('keys').put(next, `${cluster}/own`));
      }
    }
  });
}
