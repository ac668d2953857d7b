/**
 * What the service worker needs to verify messages. Workers cannot read `localStorage`, so the page
 * copies the relevant items to IndexedDB, and adopts the items that the worker has changed.
 *
 * Moving the items instead would make every read asynchronous, and released versions would lose
 * their pins after a downgrade.
 *
 * A Web Lock guards the row, so that the page and the worker do not both announce a message. The
 * page checks room keys without that lock, so a suspended tab cannot block a push.
 */

import { scoped } from '../storage/scope.ts';
import { SharedRow } from './shared-row.ts';

type Items = Record<string, string>;
/** For each room, the index after the last entry that needs no further notification. */
type Positions = ReadonlyMap<string, number>;

export type SharedState = {
  cluster: string;
  person: string;
  device: string;
  /** The description of the pinned committee, with the proofs that lead to it, as JSON. */
  description: string;
  /** A block that the cluster is known to have reached. Older responses are rejected. */
  block: number;
  /** The names that the page knows. A name that looks like one of them gets a key tag. */
  names: { key: string; name: string }[];
  /** The page's `localStorage` items. */
  items: Items;
  /** The items that the worker has changed since. */
  changed: Items;
  handledByPage: Positions;
  handledByWorker: Positions;
};

/** What the page contributes, apart from its `localStorage` items. */
export type PageState = Omit<SharedState, 'items' | 'changed' | 'handledByWorker'>;

export const sharedState = new SharedRow<SharedState>('outvote.push-state');

const PREFERENCES = ['notices', 'sound', 'blocked'].map((name) => scoped(`outvote.${name}`));

/**
 * Returns true for the items that the worker reads: preferences, the rules version, read positions,
 * announced messages, verified names, twins, pinned device lists and encrypted rooms' records.
 */
export function isShared(name: string, cluster: string): boolean {
  const isOfCluster = /^outvote\.(seen|announced|names|twins|lists|sealed)\./.test(name) && name.includes(cluster);
  return isOfCluster || PREFERENCES.includes(name) || name.startsWith('outvote.has-door.');
}

/**
 * Copies the worker's changes to `localStorage`, and returns their names. An item that the page has
 * also changed stays, so nothing that the page has verified is ever replaced.
 */
function adopt({ items, changed }: SharedState): string[] {
  const adopted = Object.entries(changed).filter(([name]) => localStorage.getItem(name) === (items[name] ?? null));
  adopted.forEach(([name, value]) => localStorage.setItem(name, value));
  return adopted.map(([name]) => name);
}

/** Adopts the worker's changes. Call it before the chat opens and reads its items. */
export function adoptWorkerChanges(cluster: string): Promise<void> {
  return sharedState.locked(async (state) => void (state?.cluster === cluster && adopt(state)));
}

/** Returns the later position of each room. */
export function laterOf(known: Positions | undefined, more: Positions): Positions {
  return new Map([...(known ?? []), ...[...more].filter(([room, next]) => next > (known?.get(room) ?? 0))]);
}

/**
 * Adopts the worker's changes and gives it the page's current state. `describe` is called under the
 * lock. Returns the new state and the names of the adopted items.
 */
export function exchangeState(describe: () => PageState | null): Promise<{ state: SharedState; adopted: string[] } | null> {
  return sharedState.locked(async (stored) => {
    const page = describe();
    if (page === null) {
      return null;
    }
    const before = stored?.cluster === page.cluster && stored.device === page.device ? stored : undefined;
    const adopted = before === undefined ? [] : adopt(before);
    const names = Object.keys(localStorage).filter((name) => isShared(name, page.cluster));
    const state: SharedState = {
      ...page,
      block: Math.max(page.block, before?.block ?? 0),
      items: Object.fromEntries(names.map((name) => [name, localStorage.getItem(name) ?? ''])),
      changed: {},
      handledByPage: laterOf(before?.handledByPage, page.handledByPage),
      handledByWorker: before?.handledByWorker ?? new Map(),
    };
    await sharedState.save(state);
    return { state, adopted };
  });
}
