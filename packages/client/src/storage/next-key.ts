/** Writes the key that links this browser to an existing user. Only signing in needs this. */

import { toHex } from '../encoding/bytes.ts';
import { isPersistent, transact } from './database.ts';
import { type Joining, keepNew, own, type SigningKey } from './keys.ts';

/**
 * Creates the key with which this browser asks to become a device of `person`. A new key is needed
 * because a key can never change its owner. Returns `null` if the browser cannot store keys.
 */
export async function makeNextKey(cluster: string, person: string): Promise<SigningKey | null> {
  const slot = toHex(crypto.getRandomValues(new Uint8Array(8)));
  const stored = (await isPersistent()) ? await keepNew(`${cluster}/${slot}`) : null;
  if (stored === null) {
    return null;
  }
  const next: Joining = { slot, device: toHex(stored.publicKey), person };
  await transact(['keys'], 'readwrite', (store, wait) => wait(store('keys').put(next, `${cluster}/next`)));
  return own(stored, { person, isNew: true });
}

/**
 * Clears the pending key. If it was added to the device list, the browser uses it from the next
 * start.
 */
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
