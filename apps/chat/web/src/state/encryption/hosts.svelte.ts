/**
 * Tracks which users run the replicas. This only affects what the web app says and offers, and
 * grants no permissions.
 */

import { Reader, toHex } from 'outvote-client/encoding';
import type { Named } from '../../lib/chat/rooms.ts';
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

  isOwner(person: string): boolean {
    return [...(this.#owners?.values() ?? [])].some((owner) => owner?.key === person);
  }

  /** Reloads the owners after a membership change. */
  forget(): void {
    if (this.#owners !== null) {
      this.#owners = null;
      void this.learn();
    }
  }

  get isKnown(): boolean {
    return this.#owners !== null;
  }
}
