/**
 * Provides users' device keys to encrypted rooms. All data comes from verified device lists (K2,
 * K6).
 */

import { areEqual } from 'outvote-client/encoding';
import { NO_KEY } from '../devices/list.ts';
import { type DeviceChain, DeviceChainError } from '../devices/lists.ts';
import type { RosterEntry } from './responses.ts';
import { VerificationError, listOf, type ListOf } from './roster.ts';
import type { CheckedLists } from '../devices/checked-lists.ts';
import { StaleDataError } from './room.ts';

export class Devices {
  readonly #chat: { lists: CheckedLists };

  constructor(chat: { lists: CheckedLists }) {
    this.#chat = chat;
  }

  async #checked(asked: Promise<DeviceChain>): Promise<DeviceChain> {
    try {
      return await asked;
    } catch (error) {
      throw error instanceof DeviceChainError
        ? new (error.code === 'older' ? StaleDataError : VerificationError)(error.message)
        : error;
    }
  }

  readonly listOf: ListOf = async (person, number) => {
    // A user's initial list is implicit and unsigned.
    const list =
      number === 0
        ? { keys: [person], devices: [person] }
        : listOf(await this.#checked(this.#chat.lists.of(person, number)), number);
    if (list === undefined) {
      throw new StaleDataError('the machines did not send everybody’s device list. Try again');
    }
    return list;
  };

  /** Returns the number of a user's newest device list. */
  async newest(person: string): Promise<number> {
    return (await this.#checked(this.#chat.lists.fresh(person))).number;
  }

  /** Returns the keys on a user's newest list that have an encryption key. */
  async awake(person: string): Promise<{ key: string; encryptionKey: Uint8Array }[]> {
    const { keys } = await this.#checked(this.#chat.lists.fresh(person));
    return keys.flatMap(({ key, encryptionKey }) => (encryptionKey === null ? [] : { key, encryptionKey }));
  }

  /**
   * K10: returns true if the key is a device on the user's list number `from` or on a later list.
   */
  async isDeviceOf(person: string, from: number, device: string): Promise<boolean> {
    const { lists } = this.#chat;
    const has = (known: DeviceChain | undefined) =>
      known !== undefined &&
      Array.from({ length: known.number + 1 - from }, (_, at) => from + at).some((number) =>
        listOf(known, number)?.devices.includes(device),
      );
    const fresh = () =>
      lists.fresh(person).catch((error: unknown) => (error instanceof DeviceChainError ? undefined : Promise.reject(error)));
    return (from === 0 && device === person) || has(lists.known(person)) || has(await fresh());
  }

  /**
   * Loads these members' device lists once per visit. Throws if they are older than, or conflict
   * with, those seen on earlier visits.
   */
  async recall(entries: readonly RosterEntry[]): Promise<void> {
    await Promise.all(entries.map(({ person }) => this.#checked(this.#chat.lists.of(person))));
  }

  /**
   * Returns true if a key of this roster entry is known to be revoked. No later response can undo
   * that.
   */
  hasLostOne({ person, list, keys }: RosterEntry): boolean {
    const known = this.#chat.lists.known(person);
    return known !== undefined && known.number > list && keys.some((key) => !known.at(known.number)?.has(key));
  }

  /**
   * K6: throws unless the roster uses each member's newest device list, and each encryption key was
   * set by its own device.
   */
  async checkReaders(entries: readonly RosterEntry[], readers: readonly Uint8Array[]): Promise<void> {
    const all = await Promise.all(entries.map(({ person }) => this.#checked(this.#chat.lists.fresh(person))));
    const listed = entries.flatMap(({ keys }, at) => keys.map((key) => all[at]?.ever.get(key)?.encryptionKey ?? NO_KEY));
    if (listed.length !== readers.length) {
      throw new VerificationError('keys');
    }
    const areListed = readers.every((reader, at) => areEqual(reader, NO_KEY) || areEqual(reader, listed[at] ?? NO_KEY));
    if (!areListed || entries.some(({ list }, at) => list < (all[at]?.number ?? 0))) {
      throw new StaleDataError('somebody’s linked devices have just changed. Try again');
    }
  }
}
