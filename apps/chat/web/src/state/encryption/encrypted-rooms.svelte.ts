/** The interface between encrypted rooms and the rest of the web app. */

import { RejectedError } from '../../lib/query-client.ts';
import { bytesOf, toHex } from '../../lib/bytes.ts';
import type { EntryPage } from '../../lib/chat/responses.ts';
import { type MessageAddress, NOTEBOOK } from '../../lib/chat/content.ts';
import type { Entry } from '../../lib/chat/entries.ts';
import { isDirect, hasRandomName, type RoomInfo } from '../../lib/chat/rooms.ts';
import { MAX_ROOMS, type Decryptor } from '../../lib/chat/source.ts';
import type { Signer } from '../../lib/request.ts';
import { readEncryptionStates, type EncryptionState } from '../../lib/encryption/responses.ts';
import { directRoom, guestMark, NO_ID } from '../../lib/encryption/digests.ts';
import type { KeyPair } from '../../lib/encryption/hpke.ts';
import type { Chat } from '../chat.svelte.ts';
import { Devices } from './devices.ts';
import { Hosts } from './hosts.svelte.ts';
import { Marks } from './marks.svelte.ts';
import { decryptAll, showsEncryption, withVerifiedNames } from './decryption.ts';
import { DeviceEncryptionKey } from './own-key.svelte.ts';
import { EncryptedRoom } from './room.svelte.ts';
import { MessageEncryptor } from './message-encryptor.ts';
import { KeySharing } from './key-sharing.ts';

/** The rules version that introduced encrypted rooms. */
export const ENCRYPTION_RULES = 5;
/**
 * How many of the newest key rotations are searched for a title, and how many entries after each.
 */
const [TITLE_ROTATIONS, TITLE_WITHIN] = [8, 20];
/** How many of the latest synchronisation entries a newly linked device reads. */
const FIRST_NOTES = 1_000;
const ROOMS_AT_ONCE = 8;

export class EncryptedRooms implements Decryptor {
  readonly marks: Marks;
  readonly devices: Devices;
  readonly hosts: Hosts;
  readonly ownKey: DeviceEncryptionKey;
  readonly sealing: MessageEncryptor;
  readonly sharing: KeySharing;
  /** True once the replicas have reported which rooms are encrypted. */
  isKnown = $state(false);
  readonly #chat: Chat;
  #rooms = $state.raw<ReadonlyMap<string, EncryptedRoom>>(new Map());
  /** Caches each room's decrypted newest message, with the room state for which it is valid. */
  readonly #previews = new Map<string, { state: string; latest: Entry | null }>();

  constructor(chat: Chat) {
    this.#chat = chat;
    chat.people.recall(toHex(chat.committee.cluster));
    this.marks = new Marks(toHex(chat.committee.cluster), chat.device);
    this.devices = new Devices(chat);
    this.hosts = new Hosts(chat);
    this.ownKey = new DeviceEncryptionKey(chat);
    this.sealing = new MessageEncryptor(chat);
    this.sharing = new KeySharing(chat);
  }

  get isPossible(): boolean {
    return this.#chat.source.version >= ENCRYPTION_RULES;
  }

  isRoomEncrypted(room: string): boolean {
    return this.marks.of(room) !== null;
  }

  mayBeEncrypted(room: string): boolean {
    return (
      this.isRoomEncrypted(room) || (this.isPossible && (isDirect(room) || this.#chat.rooms.info(room)?.access !== 'public'))
    );
  }

  /** Returns true if plaintext must never be sent to this room, whatever the replicas claim. */
  mustBeEncrypted(room: string): boolean {
    return this.isRoomEncrypted(room) || (this.mayBeEncrypted(room) && (isDirect(room) || hasRandomName(room)));
  }

  /**
   * Returns true if this is an older, unencrypted private room that the user owns and can encrypt.
   */
  canEncrypt(room: string): boolean {
    const info = this.#chat.rooms.info(room);
    return this.isKnown && info?.access === 'invite-only' && info.role === 'owner' && !this.mustBeEncrypted(room);
  }

  /**
   * Returns true if files for this room must be encrypted before upload. If the check fails, they
   * are.
   */
  async encryptsFiles(room: string): Promise<boolean> {
    return (
      this.mustBeEncrypted(room) ||
      (this.mayBeEncrypted(room) &&
        (await this.room(room)
          .refresh()
          .catch(() => true)) !== null)
    );
  }

  room(name: string): EncryptedRoom {
    const room = this.#rooms.get(name) ?? new EncryptedRoom(this.#chat, name, () => this.#chat.rooms.reopen(name));
    this.#rooms = this.#rooms.has(name) ? this.#rooms : new Map(this.#rooms).set(name, room);
    return room;
  }

  /** Returns an encrypted room's state without creating it, for use during rendering. */
  known(name: string): EncryptedRoom | undefined {
    return this.isRoomEncrypted(name) ? this.#rooms.get(name) : undefined;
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

  /**
   * Publishes this device's encryption key, so that future room keys are encrypted for it. A
   * failure is retried with the next room list.
   */
  wake(): void {
    const { isOutside, me, name, people } = this.#chat;
    if (this.isPossible && name !== null && !isOutside) {
      // No roster may give away the user's name. An unnormalised name may be stored differently.
      if (name === name.normalize()) {
        people.verify(me, name);
      }
      this.ownKey.publish().catch(() => undefined);
    }
  }

  async list(reported: readonly RoomInfo[]): Promise<RoomInfo[]> {
    this.wake();
    // K3: a direct message room's name is derived from its two users, so check it. Replicas could
    // claim any partner.
    const listed = reported.filter(({ name, direct }) => direct === null || name === directRoom(this.#chat.me, direct.key));
    const closed = listed.filter(({ access }) => access !== 'public').map(({ name }) => name);
    if (this.isPossible && closed.length > 0) {
      const { rooms } = await this.follow(closed.length === 1 ? closed : []);
      rooms.forEach((room) => void this.sharing.follow(room));
      void this.hosts.learn();
      this.isKnown = true;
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
    for (let number = room.number; number >= oldest; number -= 1) {
      const [title, rotation] = [this.marks.of(room.name)?.title, room.checked.rotations[number - 1]];
      // Title number 0 is a guest's copy of the title in a link, so keep looking for a better one.
      if (title !== undefined && title.number > 0 && title.rotation >= number) {
        return;
      } else if (rotation !== undefined && room.keys.has(rotation.id)) {
        await this.#chat.source.entries(room.name, { after: rotation.index - 1, limit: TITLE_WITHIN });
      }
    }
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

  /**
   * Returns the encryption state of an invitation's room, or `undefined` if the room is not
   * encrypted or the link no longer works.
   */
  async sealFor(ticket: Signer, room: string): Promise<EncryptionState | undefined> {
    try {
      return this.isPossible && room !== ''
        ? readEncryptionStates(await this.#chat.source.askFresh({ kind: 'seals', rooms: [room] }, ticket))[0]
        : undefined;
    } catch (error) {
      return error instanceof RejectedError ? undefined : Promise.reject(error);
    }
  }

  /**
   * Returns the `previous` field for `RedeemTicket`, and records the link's title and claimed
   * inviter (K3). `maker` is the link's creator according to the replicas.
   */
  async redeeming(
    ticket: Signer,
    room: string,
    link: Record<'inviter' | 'title' | 'maker', string>,
  ): Promise<{ previous: string }> {
    const { me, name } = this.#chat;
    const { inviter, title, maker } = link;
    const seal = await this.sealFor(ticket, room);
    if (seal === undefined) {
      // Only links to encrypted rooms have a title, so this may be a downgrade. An expired link may
      // still lead to a room that is already known.
      if (title !== '' && room !== '' && !this.isRoomEncrypted(room)) {
        throw new Error('the private room for this invitation could not be loaded. Try again');
      }
      return { previous: NO_ID };
    } else if (inviter !== maker) {
      throw new Error('this invitation was changed on its way: ask the sender for a new one');
    }
    this.marks.set(room, { origin: { link: toHex(ticket.publicKey), inviter } });
    if (title !== '') {
      this.marks.noteTitle(room, { title, sign: '', hue: null, number: 0, index: -1, rotation: 0 });
    }
    return { previous: guestMark(seal.id, me, name === null ? 0 : await this.devices.newest(me)) };
  }

  /** Shares all room keys with a newly listed device or recovery code. Throws on failure. */
  async shareWith(device: string): Promise<void> {
    await this.#forAll((room) => this.sharing.give(room, { person: this.#chat.me, firstKey: room.firstKey }, [device]));
  }

  /**
   * Obtains all room keys that were encrypted for a recovery code. Throws if any room could not be
   * loaded.
   */
  async takeFromCode(code: string, pair: KeyPair): Promise<void> {
    await this.#forAll((room) => room.takeFrom(code, pair));
    await this.#chat.rooms.refresh();
  }

  async #forAll(work: (room: EncryptedRoom) => Promise<unknown>): Promise<void> {
    const { rooms, isWhole } = await this.follow();
    for (let at = 0; at < rooms.length; at += ROOMS_AT_ONCE) {
      await Promise.all(rooms.slice(at, at + ROOMS_AT_ONCE).map(work));
    }
    if (!isWhole) {
      throw new Error('some rooms could not be loaded. Try again');
    }
  }

  get notebook(): string {
    return directRoom(this.#chat.me, this.#chat.me);
  }

  /** Sends a synchronisation message to the user's other devices. */
  async note(content: Uint8Array): Promise<void> {
    const { sender, me } = this.#chat;
    if (!this.isRoomEncrypted(this.notebook)) {
      await sender.send({ kind: 'open-direct', person: bytesOf(me) }).end;
    }
    await sender.send({ kind: 'post-content', room: this.notebook, notify: [], content }).end;
  }

  /**
   * Returns the synchronisation messages after this index. `last` stops before the first one that
   * cannot be decrypted yet.
   */
  async notes(after: number): Promise<{ contents: Uint8Array[]; last: number }> {
    const found = { contents: [] as Uint8Array[], last: after };
    const read = (range: { after?: number; limit: number }) => this.#chat.source.entries(this.notebook, range);
    if (!this.isRoomEncrypted(this.notebook)) {
      return found;
    }
    let [at, isLocked] = [after < 0 ? Math.max(0, (await read({ limit: 1 })).nextIndex - FIRST_NOTES) - 1 : after, false];
    for (let isMore = true; isMore;) {
      const { entries, nextIndex } = await read({ after: at, limit: MAX_ROOMS });
      for (const { index, content, secret, locked } of entries) {
        isLocked ||= locked !== undefined;
        [at, found.last] = [index, isLocked ? found.last : index];
        if (secret !== undefined && bytesOf(content)[0] === NOTEBOOK) {
          found.contents.push(bytesOf(content));
        }
      }
      isMore = entries.length > 0 && at + 1 < nextIndex;
    }
    return found;
  }
}
