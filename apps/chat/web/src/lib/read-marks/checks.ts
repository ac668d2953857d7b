/** U33: checks a mark's signature, its device and its user's membership. */

import { cell } from 'outvote-client/browser';
import type { People } from '../chat/people.ts';
import type { Person } from '../chat/rooms.ts';
import type { ChatSource } from '../chat/source.ts';
import type { CheckedLists } from '../devices/checked-lists.ts';
import { listOf } from '../encryption/roster.ts';
import { hasValidSignature, type ReadMark } from './format.ts';

/** While new blocks arrive, a list that has the wanted key is reused for this long. */
const REUSE_MS = 30_000;

export type MarkContext = {
  me: string;
  committee: { clientDomain: Uint8Array };
  source: Pick<ChatSource, 'mark' | 'people'>;
  lists: Pick<CheckedLists, 'fresh' | 'known'>;
  people: Pick<People, 'noteName'>;
};

type Lookup = { keys: Promise<readonly string[]>; block: number; atMs: number };

export class MarkChecks {
  readonly #chat: MarkContext;
  readonly #lookups = new Map<string, Lookup>();
  /** Each room's members, by key. */
  readonly #members = cell<ReadonlyMap<string, ReadonlyMap<string, Person>>>(new Map());

  constructor(chat: MarkContext) {
    this.#chat = chat;
  }

  /** Returns true if the mark may be used. Throws if too few replicas respond. */
  async isGenuine(mark: ReadMark, signed: string): Promise<boolean> {
    const { me, committee, people } = this.#chat;
    const { user, device, room } = mark;
    // Membership is checked before the devices, so that invented users cost no query each.
    const isGenuine =
      (await hasValidSignature(signed, committee.clientDomain)) &&
      (user === me || (await this.#includes(`members ${room}`, user, () => this.loadMembers(room)))) &&
      (await this.#includes(`devices ${user}`, device, () => this.#loadDevices(user)));
    if (isGenuine && user !== me) {
      people.noteName(user, this.memberOf(room, user)?.name ?? '');
    }
    return isGenuine;
  }

  memberOf(room: string, user: string): Person | undefined {
    return this.#members.value.get(room)?.get(user);
  }

  /** Returns true if the mark's device is known to have been revoked since the mark was checked. */
  isRevoked({ user, device }: ReadMark): boolean {
    const lists = this.#chat.lists.known(user);
    return lists?.at(lists.number)?.has(device) === false;
  }

  /** Queries a room's members, and returns their keys. */
  async loadMembers(room: string): Promise<string[]> {
    const members = (await this.#chat.source.people(room)).filter(({ bannedUntilUs }) => bannedUntilUs === 0);
    this.#members.value = new Map(this.#members.value).set(room, new Map(members.map((member) => [member.key, member])));
    return members.map(({ key }) => key);
  }

  async #loadDevices(user: string): Promise<readonly string[]> {
    const lists = await this.#chat.lists.fresh(user);
    return listOf(lists, lists.number)?.devices ?? [];
  }

  /** Returns true if the named list has this key. The list is queried at most once per block. */
  async #includes(name: string, key: string, load: () => Promise<readonly string[]>): Promise<boolean> {
    const known = this.#lookups.get(name);
    if (known !== undefined && performance.now() - known.atMs < REUSE_MS && (await known.keys).includes(key)) {
      return true;
    }
    const block = this.#chat.source.mark;
    let lookup = this.#lookups.get(name);
    if (lookup === undefined || lookup.block < block) {
      lookup = { keys: load(), block, atMs: performance.now() };
      this.#lookups.set(name, lookup);
      lookup.keys.catch(() => this.#lookups.delete(name));
    }
    return (await lookup.keys).includes(key);
  }
}
