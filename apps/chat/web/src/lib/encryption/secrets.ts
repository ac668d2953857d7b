/**
 * Stores the private encryption keys of this browser's devices. They are stored by device and not
 * by cluster, so they survive a handover.
 */

import { transact } from 'outvote-client/browser';
import { areEqual, toHex } from 'outvote-client/encoding';
import { newPair, type KeyPair } from './hpke.ts';

export type Secret = KeyPair & { madeMs: number };

/** K4, K11: the lifetime of a room key, and of a device's encryption key. */
export const WEEK_MS = 7 * 24 * 3_600_000;

const placeOf = (device: Uint8Array) => `encryption/${toHex(device)}`;

/** Updates a device's encryption keys in one transaction, and returns the result. */
function change(device: Uint8Array, how: (all: Secret[]) => Secret[]): Promise<Secret[]> {
  return transact(['keys'], 'readwrite', async (store, wait) => {
    const before = (await wait<Secret[] | undefined>(store('keys').get(placeOf(device)))) ?? [];
    const after = how(before);
    if (after !== before) {
      await wait(store('keys').put(after, placeOf(device)));
    }
    return after;
  });
}

/** Returns a device's encryption key pairs, oldest first. */
export function secretsOf(device: Uint8Array): Promise<Secret[]> {
  return change(device, (all) => all);
}

/**
 * Creates the key pair that follows `newest`. If two tabs race, both get the pair that was stored
 * first.
 */
export async function secretAfter(device: Uint8Array, newest: KeyPair | undefined): Promise<Secret> {
  const created = { ...(await newPair()), madeMs: Date.now() };
  const isNewest = (one: KeyPair | undefined) => one === undefined || (newest && areEqual(one.publicKey, newest.publicKey));
  return (await change(device, (all) => (isNewest(all.at(-1)) ? [...all, created] : all))).at(-1) ?? created;
}

/** Returns a device's newest public encryption key, and creates one if there is none. */
export async function encryptionKeyOf(device: Uint8Array): Promise<Uint8Array> {
  return ((await secretsOf(device)).at(-1) ?? (await secretAfter(device, undefined))).publicKey;
}

/** K11: deletes the device's key pairs that are older than this one. */
export async function dropSecretsBefore(device: Uint8Array, publicKey: Uint8Array): Promise<void> {
  await change(device, (all) => {
    const at = all.findIndex((one) => areEqual(one.publicKey, publicKey));
    return at > 0 ? all.slice(at) : all;
  });
}
