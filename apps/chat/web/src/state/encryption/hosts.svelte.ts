/**
 * Tracks which users run the replicas. This only affects the wording about who could read a room,
 * and grants no permissions.
 */

import { field, Reader, toHex } from 'outvote-client/encoding';
import type { Named } from '../../lib/chat/rooms.ts';
import { escapeName } from '../../lib/text/escape.ts';
import type { Chat } from '../chat.svelte.ts';

const MAX_LENGTH = 1 << 16;

/**
 * Decodes the response to `Seats`: for each replica, the user who joined through its owner's link.
 */
function readOwners(answer: Uint8Array): Map<number, Named | null> {
  const owner = (reader: Reader) => ({ key: toHex(reader.fixed(32)), name: reader.string(MAX_LENGTH) });
  return new Map(new Reader(answer.subarray(1)).list(MAX_LENGTH, (reader) => [reader.u16(), reader.option(owner)] as const));
}

export class Hosts {
  readonly #chat: Chat;
  #owners = $state.raw<ReadonlyMap<number, Named | null> | null>(null);

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  async learn(wasReset = false): Promise<void> {
    if ((this.#owners === null || wasReset) && !this.#chat.committee.demo) {
      this.#owners = await this.#chat.source.ask({ kind: 'hosts' }).then(readOwners, () => this.#owners);
    }
  }

  /** Returns the user who joined through this replica's owner link, if known. */
  ownerOf(machine: number): Named | null {
    return this.#owners?.get(machine) ?? null;
  }

  /** Reloads the owners after a membership change. */
  forget(): void {
    if (this.#owners !== null) {
      this.#owners = null;
      void this.learn();
    }
  }

  /**
   * Returns the name of a replica's owner, or `null` if the owner is the user or one of `people`.
   */
  #outsider(machine: number, people: readonly Named[]): string | null {
    const { description, ownMachine, me } = this.#chat;
    const members = field(description, 'members');
    const owner = this.#owners?.get(machine);
    const name = owner?.name ?? String((Array.isArray(members) && field(members[machine], 'name')) || '');
    const isOwner = (one: Named) => (owner ? one.key === owner.key : one.name.toLowerCase() === name.toLowerCase());
    const isInside = (owner ? owner.key === me : machine === ownMachine) || people.some(isOwner);
    return isInside ? null : escapeName(name) || `the owner of machine ${machine}`;
  }

  /**
   * Returns the names of the replica owners who are not among `people`. It is empty in a demo,
   * where the user runs all replicas.
   */
  outsiders(people: readonly Named[]): string[] {
    const machines = Array.from({ length: this.#owners === null ? 0 : this.#chat.committee.n }, (_, id) => id);
    return [...new Set(machines.flatMap((machine) => this.#outsider(machine, people) ?? []))];
  }

  /** The owner of the machine that serves this page, if known and not in this encrypted room. */
  outsiderServing(room: string): string | null {
    const { encryption, rooms, cluster } = this.#chat;
    const entries = encryption.known(room)?.checked.seats.map(({ person, name }) => ({ key: person, name })) ?? [];
    const direct = rooms.info(room)?.direct;
    const people = direct ? [direct] : entries;
    const { serving } = cluster;
    return this.#owners === null || people.length === 0 || serving === null ? null : this.#outsider(serving, people);
  }
}
