/**
 * K2, K6: what earlier visits have seen of people's devices. Without it, replicas could show a page
 * that was loaded anew an older list, or one that a thief has signed in place of the true one.
 */

import { keep, readKept } from '../kept.ts';
import { type Lists, ListsBroken } from './lists.ts';

/** The newest list, and the versions of encryption keys by device. */
type Pin = { cluster: string; number: number; id: string; versions: Record<string, number> };

export class Pins {
  readonly #cluster: string;
  /** As they were when this page first asked: another tab may be ahead of an answer on its way. */
  readonly #before = new Map<string, Pin | null>();

  constructor(cluster: string) {
    this.#cluster = cluster;
  }

  /** Those of an earlier committee do not count: the chat may go on from an older snapshot. */
  #read(person: string): Pin | null {
    const pin = readKept(`outvote.lists.${person}.${this.#cluster}`) as Pin | null;
    return pin?.cluster === this.#cluster ? pin : null;
  }

  /** Before a question about this person. */
  recall(person: string): void {
    if (!this.#before.has(person)) {
      this.#before.set(person, this.#read(person));
    }
  }

  /** Throws `ListsBroken` unless these lists go on from what was seen. Else they are kept. */
  hold(lists: Lists): void {
    const { person, number, id, keys } = lists;
    const before = this.#before.get(person);
    if (before && number >= before.number && lists.idAt(before.number) !== before.id) {
      throw new ListsBroken('refused');
    }
    if (before && (number < before.number || keys.some(({ key, version }) => version < (before.versions[key] ?? 0)))) {
      throw new ListsBroken('older');
    }
    const kept = this.#read(person) ?? { cluster: this.#cluster, number: 0, id: person, versions: {} };
    const newer = keys.filter(({ key, version }) => version > (kept.versions[key] ?? 0));
    if (number > kept.number || newer.length > 0) {
      const versions = { ...kept.versions, ...Object.fromEntries(newer.map(({ key, version }) => [key, version])) };
      keep(`outvote.lists.${person}.${this.#cluster}`, { ...kept, ...(number > kept.number && { number, id }), versions });
    }
  }
}
