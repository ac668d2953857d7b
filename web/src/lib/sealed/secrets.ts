/**
 * The secrets with which this browser's devices decrypt. They are kept by the device's key and not
 * by the cluster, so they go along when a chat moves.
 */

import { areEqual, toHex } from '../bytes.ts';
import { transact } from '../database.ts';
import { newPair, type Pair } from './hpke.ts';

export type Secret = Pair & { madeMs: number };

const placeOf = (device: Uint8Array) => `encryption/${toHex(device)}`;

/** Changes the list in one transaction, and says what it is then. */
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

/** The oldest first. */
export function secretsOf(device: Uint8Array): Promise<Secret[]> {
  return change(device, (all) => all);
}

/** Makes the secret that follows this one. Of two tabs that do so at once, both get the first's. */
export async function secretAfter(device: Uint8Array, newest: Pair | undefined): Promise<Secret> {
  const made = { ...(await newPair()), madeMs: Date.now() };
  const isNewest = (one: Pair | undefined) => one === undefined || (newest && areEqual(one.publicKey, newest.publicKey));
  return (await change(device, (all) => (isNewest(all.at(-1)) ? [...all, made] : all))).at(-1) ?? made;
}

/** The public half of a device's newest secret, which is made if there is none. */
export async function encryptionKeyOf(device: Uint8Array): Promise<Uint8Array> {
  return ((await secretsOf(device)).at(-1) ?? (await secretAfter(device, undefined))).publicKey;
}

/** K11: deletes the secrets that were made before this one. */
export async function dropSecretsBefore(device: Uint8Array, publicKey: Uint8Array): Promise<void> {
  await change(device, (all) => {
    const at = all.findIndex((one) => areEqual(one.publicKey, publicKey));
    return at > 0 ? all.slice(at) : all;
  });
}
