/**
 * What this browser has shown, so that it is found at later visits, too. It is a copy for searching
 * alone: what stands in a room comes from the replicas.
 */

const NAME = 'outvote-read';
const STORE = 'messages';
const BY_TIME = 'time';
/**
 * Messages kept, of all rooms together, and how many of the oldest go at once when there are more.
 */
const MOST_KEPT = 20_000;
const TRIMMED = 1_000;
/** What comes into sight while somebody scrolls is written together. */
const PAUSE_MS = 500;

export type ReadMessage = { room: string; index: number; key: string; author: string; timeUs: number; text: string };

type Row = ReadMessage & { cluster: string };

function open(): Promise<IDBDatabase | null> {
  return new Promise((resolve) => {
    try {
      const asked = indexedDB.open(NAME, 1);
      asked.onupgradeneeded = () => {
        asked.result.createObjectStore(STORE, { keyPath: ['cluster', 'room', 'index'] }).createIndex(BY_TIME, 'timeUs');
      };
      asked.onsuccess = () => resolve(asked.result);
      asked.onerror = () => resolve(null);
    } catch {
      resolve(null); // A window that keeps nothing.
    }
  });
}

export class SearchIndex {
  readonly #cluster: string;
  readonly #database = open();
  #waiting: ((store: IDBObjectStore) => void)[] = [];

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  /** Keeps it, or its new text. */
  keep({ room, index, key, author, timeUs, text }: ReadMessage): void {
    const row: Row = { cluster: this.#cluster, room, index, key, author, timeUs, text };
    this.#change((store) => store.put(row));
  }

  /** It was deleted. */
  drop(room: string, index: number): void {
    this.#change((store) => store.delete([this.#cluster, room, index]));
  }

  /** The visitor left the room. */
  forget(room: string): void {
    this.#change((store) => store.delete(this.#range([this.#cluster, room])));
  }

  /** Everything that is kept of this chat. */
  async all(): Promise<ReadMessage[]> {
    const database = await this.#database;
    return new Promise((resolve) => {
      const asked = database
        ?.transaction(STORE)
        .objectStore(STORE)
        .getAll(this.#range([this.#cluster]));
      if (asked === undefined) {
        resolve([]);
      } else {
        asked.onsuccess = () => resolve(asked.result as Row[]);
        asked.onerror = () => resolve([]);
      }
    });
  }

  /** All keys that begin so. */
  #range(start: string[]): IDBKeyRange {
    return IDBKeyRange.bound(start, [...start, []]);
  }

  #change(change: (store: IDBObjectStore) => void): void {
    if (this.#waiting.length === 0) {
      setTimeout(() => void this.#write(), PAUSE_MS);
    }
    this.#waiting.push(change);
  }

  async #write(): Promise<void> {
    const database = await this.#database;
    const changes = this.#waiting.splice(0);
    const store = database?.transaction(STORE, 'readwrite').objectStore(STORE);
    if (store === undefined) {
      return;
    }
    changes.forEach((change) => change(store));
    const counted = store.count();
    counted.onsuccess = () => {
      let left = counted.result > MOST_KEPT ? TRIMMED : 0;
      const oldest = left > 0 ? store.index(BY_TIME).openCursor() : null;
      if (oldest !== null) {
        oldest.onsuccess = () => {
          left -= 1;
          oldest.result?.delete();
          if (left > 0) {
            oldest.result?.continue();
          }
        };
      }
    };
  }
}
