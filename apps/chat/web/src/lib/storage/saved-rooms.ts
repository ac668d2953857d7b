/**
 * Stores the room list and each room's newest entries for an offline start. Only verified responses
 * are stored, and entries are stored before they are decrypted.
 *
 * The rows share the `sessions` store, so that released versions can still open the database. Their
 * names contain the device's key, so that signing out deletes them.
 */

import { decodeContent, ERASED } from '../chat/content.ts';
import type { Entry } from '../chat/entries.ts';
import type { EntryPage } from '../chat/responses.ts';
import type { Appearance, RoomInfo } from '../chat/rooms.ts';
import type { ChatSource } from '../chat/source.ts';
import { type Table, transact } from 'outvote-client/browser';
import type { EncryptionState } from '../encryption/responses.ts';

/** The most entries, and the most bytes of content, that are saved per room. */
const SAVED_ENTRIES = 100;
const SAVED_BYTES = 256 * 1_024;
/** The most bytes of content that are saved for all rooms together. */
const TOTAL_BYTES = 16 * 1_024 * 1_024;

/** Returns true if another room's entries fit, whatever their size, after this many bytes. */
export const hasSpaceAfter = (bytes: number) => bytes + SAVED_BYTES <= TOTAL_BYTES;
export const bytesIn = (page: EntryPage | undefined) =>
  page?.entries.reduce((sum, { content }) => sum + content.length / 2, 0) ?? 0;

/** A room without its preview, which could be decrypted text. */
export type SavedRoom = { info: RoomInfo & { latest: null }; appearance: Appearance | undefined };

/** The user's rooms, as of `block` or later. */
export type SavedList = { rooms: SavedRoom[]; block: number; savedMs: number };

export type SavedPage = EntryPage & {
  savedMs: number;
  encryption: EncryptionState | null;
  /** For each author in an encrypted room, the devices on each of their verified device lists. */
  devices: Record<string, (readonly string[])[]>;
};

type ListRow = SavedList & { cluster: string };

export class SavedRooms {
  readonly #cluster: string;
  /** The name omits the cluster, so that a successor cluster's rooms replace the earlier ones. */
  readonly #listKey: string;

  constructor(cluster: string, device: string) {
    this.#cluster = cluster;
    this.#listKey = `saved/${device}`;
  }

  #pageKey(room: string): string {
    return `${this.#listKey}/${room}`;
  }

  #transact<T>(mode: IDBTransactionMode, body: (rows: Rows, list: SavedList | undefined) => Promise<T>): Promise<T> {
    return transact(['sessions'], mode, async (store, wait) => {
      const rows = { table: store('sessions'), wait };
      const list = await wait<ListRow | undefined>(rows.table.get(this.#listKey));
      return body(rows, list?.cluster === this.#cluster ? list : undefined);
    });
  }

  list(): Promise<SavedList | undefined> {
    return this.#transact('readonly', (_, list) => Promise.resolve(list));
  }

  /** Returns a room's entries. Their `savedMs` is when they were last known to be complete. */
  page(room: string): Promise<SavedPage | undefined> {
    return this.#transact('readonly', async ({ table, wait }, list) => {
      const page = await wait<SavedPage | undefined>(table.get(this.#pageKey(room)));
      const listed = list?.rooms.find(({ info }) => info.name === room);
      if (page === undefined || list === undefined || listed === undefined) {
        return undefined;
      }
      return listed.info.nextIndex > page.nextIndex ? page : { ...page, savedMs: Math.max(page.savedMs, list.savedMs) };
    });
  }

  /**
   * Replaces the list, and deletes the entries of the rooms that it lacks. Returns false, and
   * changes nothing, if the saved list is from a later block.
   */
  saveList(list: SavedList): Promise<boolean> {
    return this.#transact('readwrite', async (rows, before) => {
      if (list.block < (before?.block ?? 0)) {
        return false;
      }
      await this.#deleteExcept(rows, before === undefined ? [] : list.rooms.map(({ info }) => this.#pageKey(info.name)));
      await rows.wait(rows.table.put({ ...list, cluster: this.#cluster }, this.#listKey));
      return true;
    });
  }

  /** Replaces a room's entries, unless another tab has saved later ones or dropped the room. */
  savePage(room: string, page: SavedPage): Promise<void> {
    return this.#transact('readwrite', async ({ table, wait }, list) => {
      const before = await wait<SavedPage | undefined>(table.get(this.#pageKey(room)));
      if (list?.rooms.some(({ info }) => info.name === room) && page.nextIndex >= (before?.nextIndex ?? 0)) {
        await wait(table.put(page, this.#pageKey(room)));
      }
    });
  }

  deletePage(room: string): Promise<void> {
    return this.#transact('readwrite', ({ table, wait }) => wait(table.delete(this.#pageKey(room))));
  }

  clear(): Promise<void> {
    return this.#transact('readwrite', (rows) => this.#deleteExcept(rows, []));
  }

  async #deleteExcept({ table, wait }: Rows, kept: readonly string[]): Promise<void> {
    for (const key of await wait(table.getAllKeys())) {
      if (typeof key === 'string' && key.startsWith(this.#listKey) && !kept.includes(key)) {
        await wait(table.delete(key));
      }
    }
  }
}

type Rows = { table: Table; wait: <T>(request: IDBRequest<T>) => Promise<T> };

type Source = Pick<ChatSource, 'storedEntries'>;

/** Returns true for an entry that has erased text from an earlier one. */
const isErasure = ({ content }: Entry) =>
  ['hidden', 'edit'].includes(decodeContent(content).kind) || content === ERASED.toString(16);

/** Drops the oldest entries beyond the limits. Other users choose the entries' sizes. */
function withinLimits({ entries, nextIndex }: EntryPage): EntryPage {
  const newest = entries.slice(-SAVED_ENTRIES);
  let bytes = 0;
  const lastDropped = newest.findLastIndex(({ content }) => (bytes += content.length / 2) > SAVED_BYTES);
  return { entries: newest.slice(lastDropped + 1), nextIndex };
}

/**
 * Returns `saved` with the entries that follow it, still encrypted. Returns `null` if a deletion
 * may be among those, because the replicas have then erased earlier entries.
 */
export async function fetchAdded(source: Source, { name, nextIndex }: RoomInfo, saved: EntryPage): Promise<EntryPage | null> {
  if (nextIndex - saved.nextIndex >= SAVED_ENTRIES) {
    return null;
  }
  const added = await source.storedEntries(name, { after: saved.nextIndex - 1, limit: SAVED_ENTRIES });
  const isComplete = saved.nextIndex + added.entries.length === added.nextIndex;
  return isComplete && !added.entries.some(isErasure)
    ? withinLimits({ ...added, entries: [...saved.entries, ...added.entries] })
    : null;
}

/** Returns a room's newest entries, still encrypted. */
export async function fetchNewest(source: Source, room: string): Promise<EntryPage> {
  return withinLimits(await source.storedEntries(room, { limit: SAVED_ENTRIES }));
}
