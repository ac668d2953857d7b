/** The interface between encrypted rooms and the rest of the web app. */

import { RejectedError, type Signer } from 'outvote-client/core';
import { bytesOf, toHex } from 'outvote-client/encoding';
import type { RoomInfo } from '../../lib/chat/rooms.ts';
import { MAX_ROOMS } from '../../lib/chat/source.ts';
import { readEncryptionStates, type EncryptionState } from '../../lib/encryption/responses.ts';
import { guestMark, NO_ID } from '../../lib/encryption/digests.ts';
import type { Chat } from '../chat.svelte.ts';
import { Hosts } from './hosts.svelte.ts';
import { DeviceEncryptionKey } from './own-key.svelte.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';
import { RoomDecryptor } from '../../lib/encryption/room-decryptor.ts';
import type { KeySharing } from './key-sharing.ts';

export class EncryptedRooms extends RoomDecryptor {
  readonly hosts: Hosts;
  readonly ownKey: DeviceEncryptionKey;
  /** True once the replicas have reported which rooms are encrypted. */
  isKnown = $state(false);
  readonly #chat: Chat;
  #sharing: KeySharing | undefined;

  constructor(chat: Chat) {
    super(chat);
    this.#chat = chat;
    this.hosts = new Hosts(chat);
    this.ownKey = new DeviceEncryptionKey(chat);
  }

  async loadSharing(): Promise<KeySharing> {
    const { KeySharing } = await import('../../components/lazy.ts');
    return (this.#sharing ??= new KeySharing(this.#chat));
  }

  /**
   * Returns true if this is an older, unencrypted private room that the user owns and can encrypt.
   */
  canEncrypt(room: string): boolean {
    const info = this.#chat.rooms.info(room);
    return this.isKnown && info?.access === 'invite-only' && info.role === 'owner' && !this.mustBeEncrypted(room);
  }

  /**
   * Publishes this device's encryption key, so that future room keys are encrypted for it. A
   * failure is retried with the next room list.
   */
  wake(): void {
    const { isOutside, me, name, people } = this.#chat;
    if (name !== null && !isOutside) {
      // No roster may give away the user's name. An unnormalised name may be stored differently.
      if (name === name.normalize()) {
        people.verify(me, name);
      }
      this.ownKey.publish().catch(() => undefined);
    }
  }

  override async list(reported: readonly RoomInfo[]): Promise<RoomInfo[]> {
    this.wake();
    const listed = await super.list(reported);
    for (const { name } of listed.filter(({ name }) => this.known(name)?.hasStaleTitle)) {
      // A failure is repeated with the next room list.
      import('../../components/lazy.ts')
        .then(({ encryptorOf }) => encryptorOf(this.#chat).correctTitle(this.room(name)))
        .catch(() => undefined);
    }
    return listed;
  }

  /** Forgets the rooms that the user has left on any device, or was removed from. */
  forgetUnlisted(listed: readonly RoomInfo[]): void {
    const { hasDevices, isOutside, rooms } = this.#chat;
    for (const name of hasDevices && !isOutside && listed.length < MAX_ROOMS ? this.marks.titled : []) {
      // A room that is being created or joined is not listed yet, and has no title of its own.
      const { title, seen } = this.marks.of(name) ?? {};
      if (title !== undefined && seen !== undefined && title.index >= 0 && !listed.some((room) => room.name === name)) {
        // A room that is still on the screen keeps its heading until the next reload.
        rooms.appearances.restore(new Map([[name, title]]));
        this.forget(name);
      }
    }
  }

  protected override onFollowed(rooms: readonly EncryptedRoom[]): void {
    // A failed download is repeated with the next room list.
    rooms.forEach((room) =>
      this.loadSharing().then(
        (sharing) => sharing.follow(room),
        () => undefined,
      ),
    );
    rooms.forEach((room) => this.ownKey.checkRotations(room));
    void this.hosts.learn();
    this.isKnown = true;
  }

  /**
   * Returns the encryption state of an invitation's room, or `undefined` if the room is not
   * encrypted or the link no longer works.
   */
  async sealFor(ticket: Signer, room: string): Promise<EncryptionState | undefined> {
    try {
      return room !== ''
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

  /** Sends a synchronisation message to the user's other devices. Returns true on success. */
  async note(content: Uint8Array): Promise<boolean> {
    const { sender, me } = this.#chat;
    if (!this.marks.exists(this.notebook)) {
      await sender.send({ kind: 'open-direct', person: bytesOf(me) }).end;
    }
    return (await sender.send({ kind: 'post-content', room: this.notebook, notify: [], content }).end).kind === 'agreed';
  }
}
