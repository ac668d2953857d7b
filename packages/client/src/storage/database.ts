/**
 * The IndexedDB database for non-extractable keys, the session's nonce, unconfirmed requests and
 * saved rooms. If the browser provides no database, as in some private windows, the data is held in
 * memory until the tab closes.
 */

import { abort, whileActive } from './page-cache.ts';

export const STORES = ['keys', 'sessions', 'outbox'] as const;
export type StoreName = (typeof STORES)[number];

/** The subset of `IDBObjectStore` that the web app uses. */
export type Table = Pick<IDBObjectStore, 'get' | 'count' | 'put' | 'delete' | 'getAll' | 'getAllKeys'>;
export type Wait = <T>(asked: IDBRequest<T>) => Promise<T>;

function result<T>(asked: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    asked.onsuccess = () => resolve(asked.result);
    asked.onerror = () => reject(asked.error ?? new Error('the browser could not read its saved data. Restart the browser'));
  });
}

/**
 * An in-memory replacement for an object store. Its requests complete immediately and contain only
 * a `result`.
 */
class MemoryTable {
  readonly #rows = new Map<string, { key: IDBValidKey; value: unknown }>();

  get(key: IDBValidKey) {
    return { result: this.#rows.get(JSON.stringify(key))?.value };
  }
  count(key: IDBValidKey) {
    return { result: Number(this.#rows.has(JSON.stringify(key))) };
  }
  put(value: unknown, key: IDBValidKey) {
    this.#rows.set(JSON.stringify(key), { key, value });
    return { result: key };
  }
  delete(key: IDBValidKey) {
    return { result: void this.#rows.delete(JSON.stringify(key)) };
  }
  getAllKeys() {
    return { result: [...this.#rows.values()].map(({ key }) => key) };
  }
  getAll(range: IDBKeyRange) {
    return { result: [...this.#rows.values()].filter(({ key }) => range.includes(key)).map(({ value }) => value) };
  }
}

/** The range of the keys `[name, number]`. Node has no IndexedDB, and only tables in memory. */
export function numberedKeys(name: string): IDBKeyRange {
  return typeof IDBKeyRange === 'undefined'
    ? ({ includes: (key) => Array.isArray(key) && key[0] === name } as IDBKeyRange)
    : IDBKeyRange.bound([name, 0], [name, Number.MAX_SAFE_INTEGER]);
}

export class Database<Store extends string> {
  readonly #name: string;
  readonly #stores: readonly Store[];
  /** The database connection, or `null` if none has been opened. */
  #connection: Promise<IDBDatabase> | null = null;
  /** Whether IndexedDB is available. The first check decides this for the whole visit. */
  #isAvailable: Promise<boolean> | null = null;
  /** The most recent in-memory transaction. Each new one waits for it, so they run serially. */
  #latest: Promise<unknown> = Promise.resolve();
  readonly #memory: Map<Store, Table>;

  constructor(name: string, stores: readonly Store[]) {
    this.#name = name;
    this.#stores = stores;
    this.#memory = new Map(stores.map((store) => [store, new MemoryTable() as unknown as Table]));
  }

  async #open(): Promise<IDBDatabase> {
    // Accept any version, so that an open tab can still reach its keys after a later release has
    // added a store. A migration must therefore never change or remove anything.
    const asked = indexedDB.open(this.#name);
    asked.onupgradeneeded = () => {
      this.#stores
        .filter((name) => !asked.result.objectStoreNames.contains(name))
        .forEach((name) => asked.result.createObjectStore(name));
    };
    const database = await result(asked);
    // Close the connection on request, because it would block the deletion of the site's data.
    database.onversionchange = () => database.close();
    return database;
  }

  /**
   * Runs `use`, and retries once on a new connection if it fails. Phones often close the database
   * silently while they sleep. Retrying is safe, because a failed transaction changes nothing.
   */
  async #connected<T>(use: (database: IDBDatabase) => T | Promise<T>): Promise<T> {
    const first = (this.#connection ??= this.#open());
    try {
      return await use(await first);
    } catch {
      if (this.#connection === first) {
        first.then((database) => database.close()).catch(() => undefined);
        this.#connection = this.#open();
      }
      return use(await this.#connection);
    }
  }

  /** Returns true if stored data survives closing the tab. */
  isPersistent(): Promise<boolean> {
    return (this.#isAvailable ??= this.#connected(() => true).catch(() => false));
  }

  /**
   * Runs `body` in one transaction, which blocks other tabs' transactions. `body` may await only
   * this transaction's requests, or the browser closes the transaction. `body` may run twice.
   */
  async transact<T>(
    stores: Store[],
    mode: IDBTransactionMode,
    body: (store: (name: Store) => Table, wait: Wait) => Promise<T>,
  ): Promise<T> {
    if (!(await this.isPersistent())) {
      const table = (name: Store) => this.#memory.get(name) as Table;
      const done = this.#latest.then(() => body(table, (asked) => Promise.resolve(asked.result)));
      this.#latest = done.catch(() => undefined);
      return done;
    }
    // By default a browser confirms a write before it is on disk, so a power cut could lose a key,
    // or a request that was already sent. U2: that request's number would then be used again.
    const durability = stores.some((name) => (STORES as readonly string[]).includes(name)) ? 'strict' : 'default';
    const run = async (transaction: IDBTransaction) => {
      const done = new Promise<void>((resolve, reject) => {
        transaction.oncomplete = () => resolve();
        transaction.onabort = () =>
          reject(transaction.error ?? new Error('the browser could not save the data. Check that your device has free space'));
      });
      try {
        const [value] = await Promise.all([body((name) => transaction.objectStore(name), result), done]);
        return value;
      } catch (error) {
        abort(transaction);
        throw error;
      }
    };
    return this.#connected((database) => whileActive(() => database.transaction(stores, mode, { durability }), run));
  }
}

const main = new Database('outvote', STORES);
export const isPersistent = main.isPersistent.bind(main);
export const transact = main.transact.bind(main);
