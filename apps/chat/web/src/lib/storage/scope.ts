/**
 * Browsers share storage, locks and notifications between all pages of one host, but several chats
 * can be served below different paths of it. Every stored name that does not contain the cluster's
 * identity must therefore contain the path.
 */

import { ownDirectory } from 'outvote-client/browser';
import { COMMITTEE, type Store } from 'outvote-client/core';

/** Holds the host-wide committee once a path has adopted it. */
const ADOPTED = 'outvote.committee-adopted';
/** Settings and drafts that earlier versions shared between the paths of a host. */
const SHARED = /^outvote\.(notices|notices-declined|sound|blocked|called|wrote|(draft|draft-told|reply|edit)\..*)$/s;

/** The directory that this web app is served from, such as `/` or `/family/`. */
function ownPath(): string {
  return ownDirectory().pathname;
}

/** The name under which the chat at this path stores or locks `name`. */
export function scoped(name: string, path = ownPath()): string {
  return path === '/' ? name : `${path} ${name}`;
}

/** Whether the store holds an earlier version's committee that may belong to this path. */
function mayInherit(store: Store, path: string): boolean {
  return store.getItem(`${path} ${COMMITTEE}`) === null && store.getItem(COMMITTEE) !== store.getItem(ADOPTED);
}

/**
 * The pinned committee and its description, for one path. Earlier versions did not record which
 * path their pin belongs to, so it applies to every path without a pin until one of them adopts it.
 */
export class Pins {
  readonly #store: Store;
  readonly #path: string;

  constructor(store: Store, path = ownPath()) {
    this.#store = store;
    this.#path = path;
  }

  get isInherited(): boolean {
    return mayInherit(this.#store, this.#path);
  }

  getItem(name: string): string | null {
    return this.#store.getItem(this.isInherited ? name : `${this.#path} ${name}`);
  }

  setItem(name: string, value: string): void {
    this.#store.setItem(`${this.#path} ${name}`, value);
  }

  /** Records that the inherited pin belongs to this path, whose committee is now this one. */
  adopt(committee: string): void {
    this.setItem(COMMITTEE, committee);
    this.#store.setItem(ADOPTED, this.#store.getItem(COMMITTEE) ?? '');
  }
}

/** Copies the settings and drafts of an earlier version to this path, without overwriting any. */
export function inheritSettings(local: Store, session: Store, path = ownPath()): void {
  for (const store of mayInherit(local, path) ? [local, session] : []) {
    for (const name of Object.keys(store).filter((name) => SHARED.test(name))) {
      store.setItem(scoped(name, path), store.getItem(scoped(name, path)) ?? store.getItem(name) ?? '');
    }
  }
}
