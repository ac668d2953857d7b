/**
 * The browser's own store: keys that cannot leave it, the session's counter and requests whose
 * outcome is not known. Where a browser keeps nothing for a page, as in some private windows, the
 * same lasts as long as the page.
 */

const NAME = 'outvote';
const VERSION = 1;
export const STORES = ['keys', 'sessions', 'outbox'] as const;
export type StoreName = (typeof STORES)[number];

/** What the page does with a store. */
export type Table = Pick<IDBObjectStore, 'get' | 'count' | 'put' | 'delete' | 'getAll' | 'getAllKeys'>;
type Wait = <T>(asked: IDBRequest<T>) => Promise<T>;

/** The connection; `null` before the first one, and after the browser has closed it. */
let connection: Promise<IDBDatabase> | null = null;
/** Whether this browser has a database for the page. The first look decides for the whole visit. */
let hasDatabase: Promise<boolean> | null = null;

async function open(): Promise<IDBDatabase> {
  const asked = indexedDB.open(NAME, VERSION);
  asked.onupgradeneeded = () => {
    STORES.filter((name) => !asked.result.objectStoreNames.contains(name)).forEach((name) =>
      asked.result.createObjectStore(name),
    );
  };
  const database = await result(asked);
  // Whoever clears the page's data would wait for this connection.
  database.onversionchange = () => database.close();
  return database;
}

/**
 * Phones close the database while they sleep, and often tell nobody. So whatever fails is tried
 * once more, on a new connection. A transaction that failed has changed nothing.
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

/** Whether what is written here outlives the page. */
export function isLasting(): Promise<boolean> {
  return (hasDatabase ??= connected(() => true).catch(() => false));
}

function result<T>(asked: IDBRequest<T>): Promise<T> {
  return new Promise((resolve, reject) => {
    asked.onsuccess = () => resolve(asked.result);
    asked.onerror = () => reject(asked.error ?? new Error('the browser refused to read its data'));
  });
}

/** A store in memory. Its requests are answered at once: they only hold their result. */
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

/** Transactions in memory wait for each other, too. */
let latest: Promise<unknown> = Promise.resolve();
const memory = new Map<StoreName, Table>(STORES.map((name) => [name, new MemoryTable() as unknown as Table]));

/**
 * Runs `body` in one transaction, which other tabs wait for. The body may await nothing but this
 * transaction's own requests, or the browser closes it. It may be run twice.
 */
export async function transact<T>(
  stores: StoreName[],
  mode: IDBTransactionMode,
  body: (store: (name: StoreName) => Table, wait: Wait) => Promise<T>,
): Promise<T> {
  if (!(await isLasting())) {
    const table = (name: StoreName) => memory.get(name) as Table;
    const done = latest.then(() => body(table, (asked) => Promise.resolve(asked.result)));
    latest = done.catch(() => undefined);
    return done;
  }
  return connected(async (database) => {
    // By default a browser reports a write before it is on disk, and a power cut would lose a key.
    const transaction = database.transaction(stores, mode, { durability: stores.includes('keys') ? 'strict' : 'default' });
    const done = new Promise<void>((resolve, reject) => {
      transaction.oncomplete = () => resolve();
      transaction.onabort = () => reject(transaction.error ?? new Error('the browser could not keep the data'));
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
    // The browser has undone it already.
  }
}
