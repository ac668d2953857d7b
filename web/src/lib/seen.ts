/**
 * How far the visitor has read in each room, kept in this browser: the index behind the last
 * message that was in sight.
 */

import type { Store } from './pinned-committee.ts';

export type Seen = ReadonlyMap<string, number>;

const place = (cluster: string) => `outvote.seen.${cluster}`;

/** What was kept for this cluster; `null` before the first visit. */
export function readSeen(cluster: string, store: Pick<Store, 'getItem'>): Seen | null {
  try {
    const pairs: unknown = JSON.parse(store.getItem(place(cluster)) ?? 'null');
    return Array.isArray(pairs) ? new Map(pairs as [string, number][]) : null;
  } catch {
    return null;
  }
}

/** Another device's visitor begins here. Either nothing was read, or this is their first visit. */
export function clearSeen(cluster: string, store: Pick<Storage, 'setItem' | 'removeItem'>, isAllNew: boolean): void {
  store.removeItem(place(cluster));
  if (isAllNew) {
    store.setItem(place(cluster), '[]');
  }
}

/** Adds to what is kept. Other tabs do so in the same place: the furthest counts. */
export function keepSeen(cluster: string, store: Store, rooms: Iterable<readonly [string, number]>): Seen {
  const seen = new Map(readSeen(cluster, store));
  for (const [room, next] of rooms) {
    const furthest = Math.max(next, seen.get(room) ?? 0);
    // The room that was read last stands last.
    seen.delete(room);
    seen.set(room, furthest);
  }
  try {
    store.setItem(place(cluster), JSON.stringify([...seen]));
  } catch {
    // A store that is full: on the next visit these are new again.
  }
  return seen;
}
