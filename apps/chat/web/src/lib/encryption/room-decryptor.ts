/** Verifies and decrypts what a chat reads. The page and the service worker both use it. */

import { cell } from 'outvote-client/browser';
import { bytesOf, toHex } from 'outvote-client/encoding';
import { type MessageAddress, NOTEBOOK } from '../chat/content.ts';
import type { Entry } from '../chat/entries.ts';
import type { EntryPage } from '../chat/responses.ts';
import { hasRandomName, isDirect, type RoomInfo } from '../chat/rooms.ts';
import { type Decryptor, MAX_ROOMS } from '../chat/source.ts';
import type { CheckedLists } from '../devices/checked-lists.ts';
import { decryptAll, showsEncryption, withVerifiedNames } from './decryption.ts';
import { Devices } from './devices.ts';
import { directRoom } from './digests.ts';
import { Marks, type TitleRecord } from './marks.ts';
import { readEncryptionStates } from './responses.ts';
import { EncryptedRoom, type RoomContext } from './room.ts';

/**
 * How many of the newest key rotations are searched for a title, and how many entries after each.
 */
const TITLE_ROTATIONS = 8;
export const TITLE_WITHIN = 20;
/** How many of the latest synchronisation entries a newly linked device reads. */
const FIRST_NOTES = 1_000;

export type DecryptorContext = RoomContext & {
  lists: CheckedLists;
  /** `reopen` is called when more of a room has become readable. */
  rooms: { info(name: string): RoomInfo | undefined; reopen(name: string): void };
};

export class RoomDecryptor implements Decryptor {
  readonly marks: Marks;
  readonly devices: Devices;
  readonly #chat: DecryptorContext;
  readonly #rooms = cell<ReadonlyMap<string, EncryptedRoom>>(new Map());
  /** Caches each room's decrypted newest message, with the room state for which it is valid. */
  readonly #previews = new Map<string, { state: string; latest: Entry | null }>();

  constructor(chat: DecryptorContext) {
    this.#chat = chat;
    chat.people.recall(toHex(chat.committee.cluster));
    this.marks = new Marks(toHex(chat.committee.cluster), chat.device);
    this.devices = new Devices(chat);
  }

  isRoomEncrypted(room: string): boolean {
    return this.marks.of(room) !== null;
  }

  mayBeEncrypted(room: string): boolean {
    return this.isRoomEncrypted(room) || isDirect(room) || this.#chat.rooms.info(room)?.access !== 'public';
  }

  /** Returns true if plaintext must never be sent to this room, whatever the replicas claim. */
  mustBeEncrypted(room: string): boolean {
    return this.isRoomEncrypted(room) || (this.mayBeEncrypted(room) && (isDirect(room) || hasRandomName(room)));
  }

  room(name: string): EncryptedRoom {
    const known = this.#rooms.value;
    const room = known.get(name) ?? new EncryptedRoom(this.#chat, name, () => this.#chat.rooms.reopen(name));
    this.#rooms.value = known.has(name) ? known : new Map(known).set(name, room);
    return room;
  }

  /** Returns an encrypted room's state without creating it, for use during rendering. */
  known(name: string): EncryptedRoom | undefined {
    return this.isRoomEncrypted(name) ? this.#rooms.value.get(name) : undefined;
  }

  needsDecryption(room: string, entries: readonly Entry[]): boolean {
    return this.isRoomEncrypted(room) || (this.mayBeEncrypted(room) && entries.some(showsEncryption));
  }

  async open(name: string, page: EntryPage): Promise<EntryPage> {
    if (!this.needsDecryption(name, page.entries)) {
      return { ...page, entries: withVerifiedNames(this.#chat.people, page.entries) };
    }
    const room = this.room(name);
    const entries = withVerifiedNames(this.#chat.people, await decryptAll(this, room, page.entries), room);
    return { ...page, entries, floor: Math.min(room.floor, page.nextIndex) };
  }

  /**
   * Updates the named encrypted rooms, or all of the user's if none are named. Returns the rooms
   * that were updated, and whether that is all of them.
   */
  async follow(names: readonly string[] = []): Promise<{ rooms: EncryptedRoom[]; isWhole: boolean }> {
    const seals = readEncryptionStates(await this.#chat.source.ask({ kind: 'seals', rooms: names }));
    // A failure in one room must not keep the other rooms from being listed.
    const ends = await Promise.allSettled(seals.map((seal) => this.room(seal.room).follow(seal)));
    const rooms = seals.filter((_, at) => ends[at]?.status === 'fulfilled').map(({ room }) => this.room(room));
    return { rooms, isWhole: rooms.length === seals.length };
  }

  /** Called whenever listing has brought these rooms up to date. */
  protected onFollowed?(rooms: readonly EncryptedRoom[]): void;

  async list(reported: readonly RoomInfo[]): Promise<RoomInfo[]> {
    // K3: a direct message room's name is derived from its two users, so check it. Replicas could
    // claim any partner.
    const listed = reported.filter(({ name, direct }) => direct === null || name === directRoom(this.#chat.me, direct.key));
    const closed = listed.filter(({ access }) => access !== 'public').map(({ name }) => name);
    if (this.#chat.source.hasDevices && closed.length > 0) {
      const { rooms } = await this.follow(closed.length === 1 ? closed : []);
      this.onFollowed?.(rooms);
    }
    return Promise.all(listed.map(async (info) => (this.isRoomEncrypted(info.name) ? this.#listed(info) : info)));
  }

  /**
   * Returns an encrypted room's list item with its newest message decrypted, and loads its title.
   */
  async #listed(reported: RoomInfo): Promise<RoomInfo> {
    const room = this.room(reported.name);
    // Moderators get reported messages, so the replicas must not be able to name an outsider.
    const isMember = (key: string) => room.number === 0 || room.checked.seats.some(({ person }) => person === key);
    const info = { ...reported, moderators: reported.moderators.filter(isMember) };
    // History that is shared later does not count as unread.
    const floor = Math.min(room.joinedAt, info.nextIndex);
    const newest = Math.min(info.nextIndex, (room.checked.rotations.at(-1)?.index ?? 0) + TITLE_WITHIN);
    const state = `${info.latest?.index} ${newest} ${room.number} ${room.keys.size}`;
    if (this.#previews.get(info.name)?.state !== state) {
      try {
        const [latest] = await Promise.all([this.#preview(info), this.#seekTitle(room)]);
        this.#previews.set(info.name, { state, latest });
      } catch {
        return { ...info, floor, latest: null };
      }
    }
    return { ...info, floor, latest: this.#previews.get(info.name)?.latest ?? null };
  }

  async #preview({ name, latest, nextIndex }: RoomInfo): Promise<Entry | null> {
    if (latest === null) {
      return null;
    }
    // For a long encrypted message, the list contains only the first byte.
    const isCut = latest.content.length === 2 && !latest.isHidden;
    const { entries } = await (isCut
      ? this.#chat.source.entries(name, { after: latest.index - 1, limit: 1 })
      : this.open(name, { entries: [latest], nextIndex }));
    return entries.find(({ content }) => content !== 'ff') ?? null;
  }

  /**
   * Finds the room's title by reading the entries after recent rotations. Decrypting a title
   * message stores the title as a side effect.
   */
  async #seekTitle(room: EncryptedRoom): Promise<void> {
    const oldest = isDirect(room.name) ? Infinity : Math.max(1, room.number - TITLE_ROTATIONS + 1);
    // A title found here does not end the search, because its sender may have missed a renaming.
    const title = this.marks.of(room.name)?.title;
    for (let number = room.number; number >= oldest; number -= 1) {
      const rotation = room.checked.rotations[number - 1];
      // Title number 0 is a guest's copy of the title in a link, so keep looking for a better one.
      if (title !== undefined && title.number > 0 && title.rotation >= number) {
        return;
      } else if (rotation !== undefined && room.keys.has(rotation.id)) {
        await this.#chat.source.entries(room.name, { after: rotation.index - 1, limit: TITLE_WITHIN });
      }
    }
  }

  /**
   * Returns a room's title for passing it on, unless this device may have missed a renaming. Each
   * renaming comes with a new key, so the device must have every key since the title's, and have
   * looked under those that others made.
   */
  async currentTitle(room: EncryptedRoom): Promise<TitleRecord | undefined> {
    const stored = () => this.marks.of(room.name)?.title;
    const later = () => room.checked.rotations.slice(stored()?.rotation ?? Infinity);
    // A guest has only the title in the link, which the other members correct if it is outdated.
    if (stored()?.number === 0) {
      return stored();
    } else if (later().length > 1 || later().some(({ person }) => person !== this.#chat.me)) {
      await this.#seekTitle(room);
    }
    return later().every(({ id }) => room.keys.has(id)) ? stored() : undefined;
  }

  /** Forgets the title and the preview of a room in which the user no longer is. */
  forget(room: string): void {
    this.marks.forgetTitles([room]);
    this.#previews.delete(room);
  }

  /**
   * Stores the secret from a report, which lets a moderator decrypt that message without the room
   * key.
   */
  noteReport({ room: name, index }: MessageAddress, secret: Uint8Array): void {
    if (this.isRoomEncrypted(name) && !this.room(name).reported.has(index)) {
      this.room(name).reported.set(index, secret);
      this.#chat.rooms.reopen(name);
    }
  }

  get notebook(): string {
    return directRoom(this.#chat.me, this.#chat.me);
  }

  /**
   * Returns the synchronisation messages after this index, and their indices. `last` stops before
   * the first one that cannot be decrypted yet.
   */
  async notes(after: number): Promise<{ contents: Uint8Array[]; indices: number[]; last: number }> {
    const found = { contents: [] as Uint8Array[], indices: [] as number[], last: after };
    const read = (range: { after?: number; limit: number }) => this.#chat.source.entries(this.notebook, range);
    if (!this.marks.exists(this.notebook)) {
      return found;
    }
    let at = after < 0 ? Math.max(0, (await read({ limit: 1 })).nextIndex - FIRST_NOTES) - 1 : after;
    let isLocked = false;
    for (let isMore = true; isMore;) {
      const { entries, nextIndex } = await read({ after: at, limit: MAX_ROOMS });
      for (const { index, content, secret, locked } of entries) {
        isLocked ||= locked !== undefined;
        at = index;
        found.last = isLocked ? found.last : index;
        if (secret !== undefined && bytesOf(content)[0] === NOTEBOOK) {
          found.contents.push(bytesOf(content));
          found.indices.push(index);
        }
      }
      isMore = entries.length > 0 && at + 1 < nextIndex;
    }
    return found;
  }
}
