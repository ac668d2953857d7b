/**
 * Fetches, verifies and caches all users' device lists. Concurrent requests are batched into one
 * query.
 */

import type { ChatSource } from '../chat/source.ts';
import { readDevices } from './responses.ts';
import { DeviceChain, DeviceChainError } from './lists.ts';
import { Pins } from './pins.ts';
import { coalesced } from 'outvote-client/browser';
import type { Signer } from 'outvote-client/core';

/** The maximum number of users per query. The query is sent in a URL, whose length is limited. */
const MAX_PEOPLE = 50;

type PendingLookup = { person: string; resolve: (lists: DeviceChain) => void; reject: (error: unknown) => void };

export class CheckedLists {
  readonly #source: Pick<ChatSource, 'ask'>;
  readonly #clusters: readonly string[];
  readonly #known = new Map<string, DeviceChain>();
  readonly #pins: Pins;
  #lookups: PendingLookup[] = [];

  /** `clusters` are the IDs of this cluster and its predecessors. */
  constructor(source: Pick<ChatSource, 'ask'>, clusters: readonly string[]) {
    this.#source = source;
    this.#clusters = clusters;
    this.#pins = new Pins(clusters[0] ?? '');
  }

  /** Returns a user's cached lists without sending a query. */
  known(person: string): DeviceChain | undefined {
    return this.#known.get(person);
  }

  /** Returns the cached lists if they reach number `atLeast`, and otherwise calls `fresh`. */
  async of(person: string, atLeast = 0): Promise<DeviceChain> {
    const known = this.#known.get(person);
    return known !== undefined && known.number >= atLeast ? known : this.fresh(person);
  }

  /**
   * Fetches a user's current lists. Throws `DeviceChainError`, or the error of the failed query.
   */
  fresh(person: string): Promise<DeviceChain> {
    return new Promise((resolve, reject) => {
      this.#lookups.push({ person, resolve, reject });
      void this.#serve();
    });
  }

  /**
   * Like `fresh`, but signs the query with another key, such as a recovery code or a device that is
   * being linked.
   */
  async freshAs(signer: Signer, person: string): Promise<DeviceChain> {
    const [lists] = await this.#fetch([person], signer);
    if (!(lists instanceof DeviceChain)) {
      throw lists;
    }
    return lists;
  }

  /** Returns true if the key was ever on one of this user's lists. */
  async isDeviceOf(person: string, key: string): Promise<boolean> {
    return key === person || this.#known.get(person)?.ever.has(key) === true || (await this.fresh(person)).ever.has(key);
  }

  readonly #serve = coalesced(async () => {
    const lookups = this.#lookups.splice(0);
    const people = [...new Set(lookups.map(({ person }) => person))];
    const parts = Array.from({ length: Math.ceil(people.length / MAX_PEOPLE) }, (_, at) =>
      people.slice(at * MAX_PEOPLE, (at + 1) * MAX_PEOPLE),
    );
    const found = (
      await Promise.all(parts.map((part) => this.#fetch(part).catch((error: unknown) => part.map(() => error))))
    ).flat();
    for (const { person, resolve, reject } of lookups) {
      const lists = found[people.indexOf(person)];
      (lists instanceof DeviceChain ? resolve : reject)(lists as DeviceChain);
    }
  });

  /**
   * Returns each user's `DeviceChain` or error, so that one user's invalid lists do not affect the
   * others.
   */
  async #fetch(people: readonly string[], signer?: Signer): Promise<unknown[]> {
    const outcomes = new Map<string, unknown>();
    const known = (person: string) => this.#known.get(person) ?? new DeviceChain(person);
    /** The lists verified so far from truncated responses. */
    const partial = new Map<string, DeviceChain>();
    people.forEach((person) => this.#pins.recall(person));
    // Long responses are truncated, so keep querying until every user is complete.
    for (let rest = people; rest.length > 0; rest = people.filter((person) => !outcomes.has(person))) {
      const before = rest.map((person) => partial.get(person) ?? known(person));
      const asked = before.map(({ person, number }) => ({ person, after: number }));
      const response = readDevices(await this.#source.ask({ kind: 'devices', people: asked }, signer));
      if (response.length === 0) {
        throw new DeviceChainError('other-person');
      }
      const take = async (old: DeviceChain, at: number) => {
        const one = response[at];
        const lists = one && (await old.extend(one, this.#clusters));
        if (lists === undefined) {
          return;
        } else if (lists.number === one?.number) {
          this.#pins.hold(lists);
          if (lists.number >= known(old.person).number) {
            this.#known.set(old.person, lists);
          }
          outcomes.set(old.person, lists);
        } else if (at === 0 && lists.number === old.number) {
          throw new DeviceChainError('older');
        }
        partial.set(old.person, lists);
      };
      await Promise.all(before.map((old, at) => take(old, at).catch((error: unknown) => outcomes.set(old.person, error))));
    }
    return people.map((person) => outcomes.get(person));
  }
}
