/**
 * Keeps waiting files in IndexedDB, as the chunks that the replicas will store. A file is encrypted
 * only once, because encrypting a changed file with the same key would reuse nonces.
 */

import { chunkDigest, encodeManifest, pause } from 'outvote-client/blobs';
import { Database } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { yieldIfBusy } from '../browser/tasks.ts';
import { BlobLayout } from './layout.ts';
import { addMemoryPressure } from './memory-pressure.ts';
import type { Reservation } from './responses.ts';
import { uploadDatabaseName } from './upload-names.ts';

/** Newer chunks without a record may belong to a tab that is still encrypting. */
const ORPHAN_MS = 60 * 60 * 1_000;
/** Where Web Locks are missing: how long a tab's lease lasts, and how often it is renewed. */
const LEASE_MS = 6_000;
const RENEW_MS = 1_000;

/** A file and its message, as the user sends them. */
export type OutgoingFile = {
  data: Blob;
  preview: Uint8Array;
  name: string;
  media: string;
  width: number;
  height: number;
  durationMs: number;
  waveform: Uint8Array;
  text: string;
  /** The quoted message's index, which is provisional if that message was unconfirmed. */
  reply: number | null;
  notify: readonly string[];
};

export type StoredUpload = Omit<OutgoingFile, 'data'> & {
  /** Starts with the time of sending, so IDs sort in that order. */
  id: string;
  device: string;
  room: string;
  size: number;
  key: string | undefined;
  manifest: Uint8Array;
  reservation: Reservation | null;
  /** Whether the message may have been submitted for this reservation. */
  isSubmitted: boolean;
  /** Why the upload has failed permanently, or `''`. */
  errorText: string;
};

export const layoutOf = ({ preview, size, key }: Pick<StoredUpload, 'preview' | 'size' | 'key'>) =>
  new BlobLayout(preview.length + size, key);

const randomHex = (bytes: number) => toHex(crypto.getRandomValues(new Uint8Array(bytes)));

export class UploadStore {
  readonly #database = new Database(uploadDatabaseName(), ['uploads', 'chunks', 'lease']);
  readonly #device: string;
  #latestMs = 0;

  constructor(device: string) {
    this.#device = device;
  }

  /** Stores a file chunk by chunk. If that fails or is cancelled, nothing of it remains. */
  async add(room: string, { data, ...file }: OutgoingFile, isEncrypted: boolean, signal?: AbortSignal): Promise<void> {
    this.#latestMs = Math.max(Date.now(), this.#latestMs + 1);
    const id = `${this.#latestMs}-${randomHex(8)}`;
    const about = { ...file, id, device: this.#device, room, size: data.size, key: isEncrypted ? randomHex(32) : undefined };
    const layout = layoutOf(about);
    const plaintext = new Blob([file.preview as BlobPart, data]);
    const digests = [] as Uint8Array[];
    try {
      for (let number = 0; number < layout.count; number += 1) {
        signal?.throwIfAborted();
        const chunk = await layout.encode(plaintext, number);
        digests.push(await chunkDigest(chunk));
        await this.#database.transact(['chunks'], 'readwrite', (store, wait) =>
          wait(store('chunks').put(chunk, `${id}/${number}`)),
        );
        addMemoryPressure();
        await yieldIfBusy();
      }
      signal?.throwIfAborted();
      const manifest = encodeManifest({ size: layout.storedSize, digests });
      const upload: StoredUpload = { ...about, manifest, reservation: null, isSubmitted: false, errorText: '' };
      await this.#database.transact(['uploads'], 'readwrite', (store, wait) => wait(store('uploads').put(upload, id)));
    } catch (error) {
      await this.delete(id).catch(() => undefined);
      throw error;
    }
  }

  /** Returns this device's uploads, oldest first. */
  async list(): Promise<StoredUpload[]> {
    return (await this.#all()).filter(({ device }) => device === this.#device);
  }

  #all(): Promise<StoredUpload[]> {
    return this.#database.transact(['uploads'], 'readonly', async (store, wait) => {
      const ids = await wait(store('uploads').getAllKeys());
      return Promise.all(ids.map((id) => wait<StoredUpload>(store('uploads').get(id))));
    });
  }

  chunk(id: string, number: number): Promise<Uint8Array | undefined> {
    addMemoryPressure();
    return this.#database.transact(['chunks'], 'readonly', (store, wait) =>
      wait<Uint8Array | undefined>(store('chunks').get(`${id}/${number}`)),
    );
  }

  /** Changes an upload atomically, and returns it. Returns `undefined` if it no longer exists. */
  update(id: string, change: (upload: StoredUpload) => Partial<StoredUpload>): Promise<StoredUpload | undefined> {
    return this.#database.transact(['uploads'], 'readwrite', async (store, wait) => {
      const before = await wait<StoredUpload | undefined>(store('uploads').get(id));
      const after = before && { ...before, ...change(before) };
      if (after !== undefined) {
        await wait(store('uploads').put(after, id));
      }
      return after;
    });
  }

  /** Turns the replies of all devices into ordinary messages. */
  static async detachReplies(): Promise<void> {
    const store = new UploadStore('');
    await Promise.all((await store.#all()).map(({ id }) => store.update(id, () => ({ reply: null }))));
  }

  delete(id: string): Promise<void> {
    return this.#deleteWhere((other) => other === id);
  }

  /** Deletes the files of this browser's earlier devices, and partly encrypted ones. */
  async deleteAbandoned(): Promise<void> {
    const devices = new Map((await this.#all()).map(({ id, device }) => [id, device]));
    await this.#deleteWhere((id) =>
      devices.has(id) ? devices.get(id) !== this.#device : Date.now() - Number.parseInt(id) > ORPHAN_MS,
    );
  }

  #deleteWhere(isDeleted: (id: string) => boolean): Promise<void> {
    return this.#database.transact(['uploads', 'chunks'], 'readwrite', async (store, wait) => {
      for (const table of [store('uploads'), store('chunks')]) {
        const keys = await wait(table.getAllKeys());
        await Promise.all(keys.filter((key) => isDeleted(String(key).replace(/\/.*/, ''))).map((key) => wait(table.delete(key))));
      }
    });
  }

  /** Runs `work` while no other tab does. Plain HTTP has no Web Locks, so it uses a lease. */
  async exclusively<T>(work: () => Promise<T>): Promise<T> {
    if (globalThis.navigator?.locks !== undefined) {
      return navigator.locks.request(uploadDatabaseName(), work);
    }
    const holder = randomHex(8);
    while (!(await this.#lease(holder, LEASE_MS))) {
      await pause(RENEW_MS);
    }
    const renewal = setInterval(() => void this.#lease(holder, LEASE_MS).catch(() => undefined), RENEW_MS);
    try {
      return await work();
    } finally {
      clearInterval(renewal);
      await this.#lease(holder, 0);
    }
  }

  #lease(holder: string, durationMs: number): Promise<boolean> {
    return this.#database.transact(['lease'], 'readwrite', async (store, wait) => {
      const lease = await wait<{ holder: string; untilMs: number } | undefined>(store('lease').get('lease'));
      // A lease that ends too far ahead was taken before the clock was set back.
      const leftMs = (lease?.untilMs ?? 0) - Date.now();
      const isFree = lease?.holder === holder || leftMs <= 0 || leftMs > LEASE_MS;
      if (isFree) {
        await wait(store('lease').put({ holder, untilMs: Date.now() + durationMs }, 'lease'));
      }
      return isFree;
    });
  }
}
