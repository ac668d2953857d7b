/** Prepares the stored commands for a move to another cluster. */

import { areEqual, toHex } from '../encoding/bytes.ts';
import { type Table, transact, type Wait } from '../storage/database.ts';
import { type OutboxEntry, QUEUES, type QueuedMessage, saltOf, unsentLetter } from './outbox.ts';

type Row<T> = { key: [string, number]; device: string; value: T };

/** Removes a stored request that no longer matches its entry's cluster, nonce or payload. */
const unsigned = (entry: OutboxEntry): OutboxEntry => ({ ...entry, bytes: null, digest: null, salt: saltOf(entry) });

/** Returns the rows of a cluster's sessions, or those of the queues, in ascending order. */
async function rowsOf<T>(prefix: string, outbox: Table, wait: Wait): Promise<Row<T>[]> {
  const keys = ((await wait(outbox.getAllKeys())) as Row<T>['key'][]).filter(([name]) => name.startsWith(`${prefix}/`));
  keys.sort(([, a], [, b]) => a - b);
  return Promise.all(
    keys.map(async (key) => ({ key, device: key[0].slice(prefix.length + 1), value: await wait<T>(outbox.get(key)) })),
  );
}

/**
 * Call this before leaving `cluster`. It takes over the requests that are still stored for
 * `previousCluster`, because the next sender looks back by only one cluster.
 */
export function collectOutbox(previousCluster: string, cluster: string): Promise<void> {
  return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
    const outbox = store('outbox');
    const nextOf = (session: string) => wait<number | undefined>(store('sessions').get(session));
    for (const { key, device, value } of await rowsOf<OutboxEntry>(previousCluster, outbox, wait)) {
      const session = `${cluster}/${device}`;
      const next = await nextOf(session);
      outbox.delete(key);
      if (next === undefined) {
        // No sender has started here, so the nonce still shows whether the request was executed.
        // If the move is interrupted, a sender must sign the same request for this cluster (E4).
        outbox.put(unsigned(value), [session, value.nonce]);
      } else if (value.nonce >= ((await nextOf(key[0])) ?? next)) {
        const last = (await rowsOf<OutboxEntry>(cluster, outbox, wait)).findLast((row) => row.device === device);
        const nonce = Math.max(next, (last?.value.nonce ?? 0) + 1);
        outbox.put({ ...unsigned(value), nonce } satisfies OutboxEntry, [session, nonce]);
      } else if (value.isOrphan === true) {
        const unsent = unsentLetter(value);
        outbox.put(unsent, [`${QUEUES}/${device}`, unsent.id]);
      }
    }
  });
}

/**
 * Call this if the next cluster does not continue `cluster`, but one of its predecessors. The next
 * cluster may have used the same nonces for other requests, so a used nonce no longer proves that a
 * stored request was executed. The next sender reports such a request as unsent.
 */
export function orphanOutbox(cluster: string): Promise<void> {
  return transact(['outbox'], 'readwrite', async (store, wait) => {
    for (const { key, value } of await rowsOf<OutboxEntry>(cluster, store('outbox'), wait)) {
      store('outbox').put({ ...value, isOrphan: true } satisfies OutboxEntry, key);
    }
  });
}

/**
 * H40: replaces each of a key's commands that would move from one cluster to the next with the
 * result of `rewrite`, or deletes it if that is `null`.
 */
export function rewriteOutbox(
  publicKey: Uint8Array,
  from: string,
  to: string,
  rewrite: (command: Uint8Array) => Uint8Array | null,
): Promise<void> {
  return transact(['sessions', 'outbox'], 'readwrite', async (store, wait) => {
    const outbox = store('outbox');
    const device = toHex(publicKey);
    const ownRows = async <T>(prefix: string) => (await rowsOf<T>(prefix, outbox, wait)).filter((row) => row.device === device);
    const replace = (key: IDBValidKey, value: OutboxEntry | QueuedMessage | null) =>
      value === null ? outbox.delete(key) : outbox.put(value, key);
    for (const { key, value } of await ownRows<OutboxEntry>(from)) {
      const { letter } = value;
      const command = letter?.payload ?? value.payload;
      const payload = command && rewrite(command);
      if (command === null || payload === null || !areEqual(payload, command)) {
        replace(key, payload && (letter ? { ...value, letter: { ...letter, payload } } : { ...unsigned(value), payload }));
      }
    }
    // All clusters share the key's queue, and another tab may already be writing to the next one.
    if ((await wait(store('sessions').count(`${to}/${device}`))) === 0) {
      for (const { key, value } of await ownRows<QueuedMessage>(QUEUES)) {
        const payload = rewrite(value.payload);
        replace(key, payload && { ...value, payload });
      }
    }
  });
}
