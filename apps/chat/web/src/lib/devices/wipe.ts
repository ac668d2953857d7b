/**
 * Deletes one person's keys and data from this browser. The keys of other people stay, such as
 * those of the computer's owner, and so do other chats and the pinned committee.
 */

import { deleteUploads } from '../blobs/upload-names.ts';
import { STORES, transact } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { clearDrafts } from '../chat/drafts.ts';
import { endSubscription } from '../push/subscription.ts';
import { readSetting } from '../storage/settings.ts';
import { scoped } from '../storage/scope.ts';
import { deleteShare } from '../chat/share-draft.ts';

/**
 * The IDs of the chat's current and earlier clusters, and all keys that the user has had, in
 * hexadecimal.
 */
export type Owner = { clusters: string[]; keys: string[] };

/** Entries that the wipe and other tabs still need. They contain nothing secret. */
const NEEDED = /^outvote\.(before|replaced|signing-out)\./;
/** Settings whose names contain neither the chat nor a key. */
const SETTINGS = ['called', 'blocked', 'notices', 'wrote'];

const mentions = (name: string, keys: readonly string[]) => keys.some((key) => name.includes(key));

/** Deletes the person's rows, and returns the signing keys that remain. */
function wipeDatabase({ keys }: Owner): Promise<string[]> {
  return transact([...STORES], 'readwrite', async (store, wait) => {
    const remaining: string[] = [];
    for (const table of STORES.map(store)) {
      for (const name of await wait(table.getAllKeys())) {
        // A signing key is stored under the chat's identity, and so is the row that points to it.
        const row = await wait<{ publicKey?: unknown; person?: unknown } | null>(table.get(name));
        const key = row?.publicKey instanceof Uint8Array ? toHex(row.publicKey) : '';
        if (mentions(JSON.stringify([name, key, row?.person]), keys)) {
          await wait(table.delete(name));
        } else if (key !== '') {
          remaining.push(key);
        }
      }
    }
    return remaining;
  });
}

export async function wipe(owner: Owner): Promise<void> {
  // This also waits for the service worker, which may be storing room keys.
  await endSubscription().catch(() => undefined);
  const others = await wipeDatabase(owner);
  const isOwned = (name: string) => mentions(name, owner.keys) || (mentions(name, owner.clusters) && !mentions(name, others));
  // If this user's key had replaced another key in this browser, restore that other key.
  const isRestored = (name: string) =>
    name.startsWith('outvote.replaced.') && mentions(name, owner.clusters) && mentions(name, others);
  const names = Object.keys(localStorage).filter((name) => (isOwned(name) && !NEEDED.test(name)) || isRestored(name));
  [...names, ...SETTINGS.map((name) => scoped(`outvote.${name}`))].forEach((name) => localStorage.removeItem(name));
  clearDrafts();
  deleteUploads();
  await deleteShare();
}

/** Repeats the wipe that is noted under this name in `localStorage`, and removes the note. */
export async function finishWipe(note: string): Promise<void> {
  const owner = readSetting(note) as Owner | null;
  if (owner !== null) {
    await wipe(owner);
  }
  localStorage.removeItem(note);
}
