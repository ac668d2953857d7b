/** Stores the user's read position in each room, which is the index after the last message seen. */

import type { Store } from 'outvote-client/core';

export type ReadPositions = ReadonlyMap<string, number>;

const place = (cluster: string) => `outvote.seen.${cluster}`;

/** Returns the stored read positions for this cluster, or `null` before the first visit. */
export function loadReadPositions(cluster: string, store: Pick<Store, 'getItem'>): ReadPositions | null {
  try {
    const pairs: unknown = JSON.parse(store.getItem(place(cluster)) ?? 'null');
    return Array.isArray(pairs) ? new Map(pairs as [string, number][]) : null;
  } catch {
    return null;
  }
}

/**
 * Resets the read positions when this browser becomes another user's device. With `isAllNew`
 * everything is unread. Otherwise the next start counts as a first visit.
 */
export function clearReadPositions(cluster: string, store: Pick<Storage, 'setItem' | 'removeItem'>, isAllNew: boolean): void {
  store.removeItem(place(cluster));
  if (isAllNew) {
    store.setItem(place(cluster), '[]');
  }
}

/**
 * Merges read positions into the stored ones. Other tabs do the same, so the highest position wins.
 */
export function saveReadPositions(cluster: string, store: Store, rooms: Iterable<readonly [string, number]>): ReadPositions {
  const seen = new Map(loadReadPositions(cluster, store));
  for (const [room, next] of rooms) {
    const furthest = Math.max(next, seen.get(room) ?? 0);
    // Reinsert the room, so that the most recently read room comes last.
    seen.delete(room);
    seen.set(room, furthest);
  }
  try {
    store.setItem(place(cluster), JSON.stringify([...seen]));
  } catch {
    // The storage is full, so these messages will be unread again on the next visit.
  }
  return seen;
}
