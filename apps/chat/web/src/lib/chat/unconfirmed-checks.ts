/** U12: checks an unconfirmed message against responses that `f + 1` replicas have signed. */

import { RejectedError, type Replicas } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { type Committee, keysOf, type Statement } from 'outvote-client/verify';
import type { Entry } from './entries.ts';
import { key, LIMITS, read, readPeople } from './responses.ts';
import type { People } from './people.ts';
import type { RoomInfo } from './rooms.ts';
import type { ChatSource } from './source.ts';
import type { UnconfirmedRequest } from './unconfirmed-request.ts';
import { signedNonce } from '../client/nonces.ts';
import type { CheckedLists } from '../devices/checked-lists.ts';
import { DeviceChainError } from '../devices/lists.ts';
import { open, readEncrypted, secretOf } from '../encryption/message.ts';
import { listIn, listOf } from '../encryption/roster.ts';
import type { RoomDecryptor } from '../encryption/room-decryptor.ts';

/** U8: replicas store only this many requests of one device. */
const NONCE_WINDOW = 64;
const PAGE = 500;

/** The parts of the page's chat, or of the service worker's, that the checks use. */
export type CheckContext = {
  committee: Committee;
  replicas: Replicas;
  source: ChatSource;
  people: People;
  lists: CheckedLists;
  encryption: RoomDecryptor;
  rooms: { info(name: string): RoomInfo | undefined };
  cluster: { currentBlock(): Promise<number> };
  freshStatements: readonly Statement[];
  reached(block: { sequence: bigint }): void;
};

export class Checks {
  readonly #chat: CheckContext;
  /** A key never moves to another user. */
  readonly #users = new Map<string, string>();
  /**
   * The responses since the replicas reported `#progress`. Nothing changes without a new block, so
   * they stay valid.
   */
  readonly #responses = new Map<string, Promise<unknown>>();
  #progress = '';

  constructor(chat: CheckContext) {
    this.#chat = chat;
  }

  #once<T>(name: string, ask: () => Promise<T>): Promise<T> {
    const { source, freshStatements } = this.#chat;
    const progress = [source.mark, ...freshStatements.map(({ executed }) => executed)].join();
    if (progress !== this.#progress) {
      this.#responses.clear();
      this.#progress = progress;
    }
    const response = (this.#responses.get(name) as Promise<T> | undefined) ?? ask();
    this.#responses.set(name, response);
    response.catch(() => this.#responses.get(name) === response && this.#responses.delete(name));
    return response;
  }

  /** Returns the user to whom a key belongs or once belonged. */
  async userOf(device: string): Promise<string | null> {
    const ask = async () => {
      const response = await this.#chat.source.ask({ kind: 'user-of-key', key: device });
      return read(response, { 150: (reader) => reader.list(LIMITS, () => reader.option(key)) })[0] ?? null;
    };
    const user = this.#users.get(device) ?? (await ask());
    if (user !== null) {
      this.#users.set(device, user);
    }
    return user;
  }

  /**
   * Returns the message's plain content in hexadecimal, or `null` if it must not be shown. Throws
   * if too few replicas respond. A message that `isShown` already survives a change of the
   * room key (G50), because its execution shows whether that key was still usable.
   */
  async contentOf({ device, nonce, room, content }: UnconfirmedRequest, user: string, isShown = false): Promise<string | null> {
    try {
      const nextNonce = this.#once(`nonce ${device} ${room}`, () => this.#nextNonce(device, room));
      const [isDevice, mayWrite, plain] = await Promise.all([
        this.#once(`device ${device}`, () => this.#isDevice(user, device)),
        this.#once(`member ${user} ${room}`, () => this.#mayWrite(user, room)),
        content && this.#decrypt(room, content, { user, device }, isShown),
      ]);
      // Replicas reveal a nonce only if its device may write in the room.
      if (!isDevice || !mayWrite || plain === null) {
        return null;
      }
      const next = await nextNonce;
      return nonce >= next && nonce < next + NONCE_WINDOW ? toHex(plain) : null;
    } catch (error) {
      if (error instanceof RejectedError || error instanceof DeviceChainError) {
        return null;
      }
      throw error;
    }
  }

  async #nextNonce(device: string, room: string): Promise<number> {
    const chat = this.#chat;
    const mark = await chat.cluster.currentBlock();
    const keys = keysOf(chat.committee);
    // With `f + 1` replicas running, one liar decides the mark, and could replay an honest
    // replica's old attestation. That replica's own fresh statement shows how recent it must be.
    const executed = new Map(chat.freshStatements.map((statement) => [keys[statement.replica], statement.executed]));
    const markOf = (signer: string) => Math.max(mark, executed.get(signer) ?? Infinity);
    // Later queries must see what the used nonces have written.
    const onBlock = (block: number) => chat.reached({ sequence: BigInt(block) });
    const next = await signedNonce(chat.replicas, chat.committee, device, await chat.source.nonceAccess(room), markOf, onBlock);
    if (next === null) {
      throw new Error('too few machines are responding');
    }
    return next;
  }

  async #isDevice(user: string, device: string): Promise<boolean> {
    const lists = await this.#chat.lists.fresh(user);
    return listOf(lists, lists.number)?.devices.includes(device) === true;
  }

  async #mayWrite(user: string, room: string): Promise<boolean> {
    // Members are sorted by key, so this asks for the user alone, however large the room is.
    const after = (BigInt(`0x${user}`) - 1n).toString(16).padStart(64, '0');
    const [member] = readPeople(await this.#chat.source.askFresh({ kind: 'people', room, after, limit: 1 }));
    if (member?.key !== user) {
      return this.#chat.rooms.info(room)?.access === 'public' && this.#mayJoin(user, room);
    }
    this.#chat.people.noteName(user, member.name);
    // The replicas' time stands still without new blocks, so a mute may have ended since.
    return member.mutedUntilUs <= this.#chat.source.nowUs;
  }

  /** G13: a user's first message in a public room makes that user a member. */
  async #mayJoin(user: string, room: string): Promise<boolean> {
    const { people, source } = this.#chat;
    // Only the first page lists the banned users.
    const [page, name] = await Promise.all([
      source.askFresh({ kind: 'people', room, after: null, limit: 1 }),
      source.nameOf(user),
    ]);
    if (name === null || readPeople(page).some(({ key, bannedUntilUs }) => key === user && bannedUntilUs > source.nowUs)) {
      return false;
    }
    people.noteName(user, name);
    return true;
  }

  /** K10: unlike a confirmed message, a new one must use the room's newest key. */
  async #decrypt(
    name: string,
    content: Uint8Array,
    { user, device }: Record<'user' | 'device', string>,
    isShown: boolean,
  ): Promise<Uint8Array | null> {
    const { encryption } = this.#chat;
    if (!encryption.mayBeEncrypted(name)) {
      return content;
    }
    const room = encryption.room(name);
    const message = readEncrypted(content);
    const status = await this.#once(`key ${name}`, () => room.refresh());
    if (status === null) {
      return encryption.mustBeEncrypted(name) ? null : content;
    }
    const id = isShown && message !== null ? toHex(message.id) : status.id;
    const roomKey = room.keys.get(id);
    const isCurrent = !room.isHalted && (isShown || (!status.isOutdated && status.number === room.number));
    if (message === null || roomKey === undefined || !isCurrent || toHex(message.id) !== id) {
      return null;
    }
    const opened = await open(message, secretOf(roomKey, message.salt));
    const isByMember = listIn(room.checked, room.number, user) !== null;
    return opened !== null && isByMember && toHex(opened.device) === device ? opened.content : null;
  }

  /** Returns a room's confirmed entries from an index on. */
  entriesFrom(room: string, from: number): Promise<Entry[]> {
    return this.#once(`entries ${from} ${room}`, async () => {
      const found: Entry[] = [];
      for (let isMore = true; isMore;) {
        const { entries, nextIndex } = await this.#chat.source.entries(room, {
          after: found.at(-1)?.index ?? from - 1,
          limit: PAGE,
        });
        found.push(...entries);
        isMore = (entries.at(-1)?.index ?? Infinity) + 1 < nextIndex;
      }
      return found;
    });
  }
}
