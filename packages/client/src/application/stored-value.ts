import { transact } from '../storage/database.ts';

/** Replaces a value that all tabs share in one transaction, and returns the new value. */
export function updateStored<T>(name: string, change: (value: T | undefined) => T): Promise<T> {
  return transact(['sessions'], 'readwrite', async (store, wait) => {
    const value = change(await wait<T | undefined>(store('sessions').get(name)));
    store('sessions').put(value, name);
    return value;
  });
}
