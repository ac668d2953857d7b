/**
 * The IndexedDB database for non-extractable keys, the session's nonce, unconfirmed requests and
 * saved rooms. If the browser provides no database, as in some private windows, the data is held in
 * memory until the tab closes.
 */

const NAME = 'outvote';
export const STORES = ['keys', 'sessions', 'outbox'] as const;
export type StoreName = (typeof STORES)[number];

/** The subset of `IDBObjectStore` that the web app uses. */
export type Table = Pick<IDBObjectStore, 'get' | 'count' | 'put' | 'delete' | 'getAll' | 'getAllKeys'>;
type Wait = <T>(asked: IDBRequest<T>) => Promise<T>;

/** The database connection, or `null` if none has been opened. */
let connection: Promise<IDBDatabase> | null = null;
/** Whether IndexedDB is available. The first check decides this for the whole visit. */
let hasDatabase: Promise<boolean> | null = null;

async function open(): Promise<IDBDatabase> {
  // Accept any version, so that an open tab can still reach its keys after a later release has
  // added a store. A migration must therefore never change or remove anything.
  const asked = indexedDB.open(NAME);
  asked.onupgradeneeded = () => {
    STORES.filter((name) => !asked.result.objectStoreNames.contains(name)).forEach((name) =>
      asked.result.createObjectStore(name),
    );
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
async function connected<T>(use: (database: IDBDatabase) => T | Promise<T>): Promise<T> {
  const first = (connection ??= open());
  try {
    return await use(await first);
  } catch {
    if (connection === first) {
      first.then((database) => database.close()).catch(() => undefined);
      connection = open();
    }
    return use(await connection);
  }
}

/** Returns true if stored data survives closing the tab. */
export function isPersistent(): Promise<boolean> {
  return (hasDatabase ??= connected(() => true).catch(() => false));
}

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

/** The most recent in-memory transaction. Each new one waits for it, so that they run serially. */
let latest: Promise<unknown> = Promise.resolve();
const memory = new Map<StoreName, Table>(STORES.map((name) => [name, new MemoryTable() as unknown as Table]));

/**
 * Runs `body` in one transaction, which blocks other tabs' transactions. `body` may await only this
 * transaction's requests, or the browser closes the transaction. `body` may run twice.
 */
export async function transact<T>(
  stores: StoreName[],
  mode: IDBTransactionMode,
  body: (store: (name: StoreName) => Table, wait: Wait) => Promise<T>,
): Promise<T> {
  if (!(await isPersistent())) {
    const table = (name: StoreName) => memory.get(name) as Table;
    const done = latest.then(() => body(table, (asked) => Promise.resolve(asked.result)));
    latest = done.catch(() => undefined);
    return done;
  }
  return connected(async (database) => {
    // By default a browser confirms a write before it is on disk, so a power cut could lose a key.
    const transaction = database.transaction(stores, mode, { durability: stores.includes('keys') ? 'strict' : 'default' });
    const done = new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => resolve();
      transaction.onabort = () =>
        reject(transaction.error ?? new Error('the browser could not save the data. Check that your device has free space'));
    });
    try {
      const [value] = await Promise.all([body((name) => transaction.objectStore(name), result), done]);
      return value;
    } catch (error) {
      undo(transaction);
      throw error;
    }
  });
}

function undo(transaction: IDBTransaction): void {
  try {
    transaction.abort();
  } catch {
    // The browser has already aborted the transaction.
  }
}
