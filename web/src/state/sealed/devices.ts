/** What sealed rooms need to know of people's devices. It all comes from checked lists (K2, K6). */

import { areEqual } from '../../lib/bytes.ts';
import { NO_KEY } from '../../lib/devices/list.ts';
import { type Lists, ListsBroken } from '../../lib/devices/lists.ts';
import type { Seat } from '../../lib/sealed/answers.ts';
import { Lie, listOf, type ListOf } from '../../lib/sealed/roster.ts';
import type { Chat } from '../chat.svelte.ts';
import { Behind } from './room.svelte.ts';

export class Devices {
  readonly #chat: Chat;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  async #checked(asked: Promise<Lists>): Promise<Lists> {
    try {
      return await asked;
    } catch (error) {
      throw error instanceof ListsBroken ? new (error.code === 'older' ? Behind : Lie)(error.message) : error;
    }
  }

  readonly listOf: ListOf = async (person, number) => {
    // Nobody signs the list that a person begins with.
    const list =
      number === 0
        ? { keys: [person], devices: [person] }
        : listOf(await this.#checked(this.#chat.lists.of(person, number)), number);
    if (list === undefined) {
      throw new Behind('the machines do not show all lists of devices');
    }
    return list;
  };

  /** The number of a person's newest list. */
  async newest(person: string): Promise<number> {
    return (await this.#checked(this.#chat.lists.fresh(person))).number;
  }

  /** The keys on a person's newest list for which something can be encrypted. */
  async awake(person: string): Promise<{ key: string; encryptionKey: Uint8Array }[]> {
    const { keys } = await this.#checked(this.#chat.lists.fresh(person));
    return keys.flatMap(({ key, encryptionKey }) => (encryptionKey === null ? [] : { key, encryptionKey }));
  }

  /** K10: whether this is a device on one of the person's lists, from this one on. */
  async vouches(person: string, from: number, device: string): Promise<boolean> {
    const { lists } = this.#chat;
    const has = (known: Lists | undefined) =>
      known !== undefined &&
      Array.from({ length: known.number + 1 - from }, (_, at) => from + at).some((number) =>
        listOf(known, number)?.devices.includes(device),
      );
    const fresh = () =>
      lists.fresh(person).catch((error: unknown) => (error instanceof ListsBroken ? undefined : Promise.reject(error)));
    return (from === 0 && device === person) || has(lists.known(person)) || has(await fresh());
  }

  /** Once a visit: what earlier ones knew of these people is known again, or this throws. */
  async recall(seats: readonly Seat[]): Promise<void> {
    await Promise.all(seats.map(({ person }) => this.#checked(this.#chat.lists.of(person))));
  }

  /** Whether a key of this seat is known to be struck off. No answer takes that back. */
  hasLostOne({ person, list, keys }: Seat): boolean {
    const known = this.#chat.lists.known(person);
    return known !== undefined && known.number > list && keys.some((key) => !known.at(known.number)?.has(key));
  }

  /** K6: throws unless these are the newest lists, with the keys that their devices set. */
  async checkReaders(seats: readonly Seat[], readers: readonly Uint8Array[]): Promise<void> {
    const all = await Promise.all(seats.map(({ person }) => this.#checked(this.#chat.lists.fresh(person))));
    const vouched = seats.flatMap(({ keys }, at) => keys.map((key) => all[at]?.ever.get(key)?.encryptionKey ?? NO_KEY));
    if (vouched.length !== readers.length) {
      throw new Lie('keys');
    }
    const isVouched = readers.every((reader, at) => areEqual(reader, NO_KEY) || areEqual(reader, vouched[at] ?? NO_KEY));
    if (!isVouched || seats.some(({ list }, at) => list < (all[at]?.number ?? 0))) {
      throw new Behind('somebody’s devices have changed');
    }
  }
}
