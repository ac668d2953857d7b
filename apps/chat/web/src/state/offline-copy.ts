/**
 * Keeps a copy of the user's rooms, and reads it while no replica responds. The copy is only
 * displayed: key rotation and encryption never use its encryption states or device lists. The
 * public methods never reject, because the chat works without a copy.
 *
 * An offline start behaves like a tab that has lost its connection, so reconnecting needs no
 * reload. The first verified response replaces the copy, and responses older than the copy are
 * rejected. Each change in a room costs one more query. A deletion causes a new download, because
 * it changes earlier entries.
 *
 * The copy shares an existing IndexedDB store, because released versions could not open a newer
 * database version, and would lose their keys.
 */

import { coalesced } from 'outvote-client/browser';
import { UnreachableError } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { isStandalone, withLaterChanges } from '../lib/chat/previews.ts';
import { type Appearance, latestFirst, type RoomInfo } from '../lib/chat/rooms.ts';
import type { DeviceChain } from '../lib/devices/lists.ts';
import { listOf } from '../lib/encryption/roster.ts';
import {
  bytesIn,
  fetchAdded,
  fetchNewest,
  hasSpaceAfter,
  type SavedPage,
  type SavedRoom,
  SavedRooms,
} from '../lib/storage/saved-rooms.ts';
import type { Chat } from './chat.svelte.ts';
import { decryptWithKnownKeys, showsEncryption, withVerifiedNames } from '../lib/encryption/decryption.ts';
import { EncryptedRoom } from '../lib/encryption/room.ts';

/** An unchanged room list is saved again at most this often, to update its age. */
const REFRESH_MS = 60_000;
/** The pause before a room whose entries could not be loaded is tried again. */
const RETRY_MS = 60_000;

const isMessage = ({ isHidden, content }: Entry) => !isHidden && isStandalone(decodeContent(content));
const devicesByList = (chain: DeviceChain) =>
  Array.from({ length: chain.number + 1 }, (_, number) => listOf(chain, number)?.devices ?? []);

export async function hasOfflineCopy(cluster: string, device: string): Promise<boolean> {
  return (await new SavedRooms(cluster, device).list()) !== undefined;
}

export class OfflineCopy {
  readonly #chat: Chat;
  readonly #store: SavedRooms;
  /** The newest verified list of the rooms in which the user is a member. */
  #listed = { rooms: [] as readonly RoomInfo[], block: 0, savedMs: 0 };
  #written = { content: '', savedMs: 0 };
  /** For each room, the `nextIndex` up to which nothing is left to save. */
  readonly #done = new Map<string, number>();
  /** The size of each room's saved entries. It is missing while that is unknown. */
  readonly #bytes = new Map<string, number>();
  /** The rooms that are skipped until the next retry, so that they do not delay the others. */
  readonly #failed = new Set<string>();

  constructor(chat: Chat) {
    this.#chat = chat;
    this.#store = new SavedRooms(toHex(chat.committee.cluster), chat.device);
  }

  get #maySave(): boolean {
    const { hasDevices, name, devices } = this.#chat;
    return hasDevices && name !== null && !devices.isRevoked && !devices.isReplaced;
  }

  /** Brings the copy up to date with a verified room list, which is from `block` or later. */
  async update(listed: readonly RoomInfo[], block: number): Promise<void> {
    this.#listed = { rooms: listed.filter(({ role }) => role !== null), block, savedMs: Date.now() };
    // The list has its own queue, so that slow downloads cannot delay the removal of a room.
    await this.#saveList().then(this.#savePages, () => this.clear());
  }

  async clear(): Promise<void> {
    this.#written = { content: '', savedMs: 0 };
    this.#done.clear();
    this.#bytes.clear();
    await this.#store.clear().catch(() => undefined);
  }

  readonly #saveList = coalesced(async () => {
    const { encryption, rooms: live } = this.#chat;
    const { block, savedMs } = this.#listed;
    const rooms = this.#listed.rooms.map((info): SavedRoom => ({
      info: { ...info, latest: null },
      appearance: encryption.isRoomEncrypted(info.name) ? undefined : live.appearances.of(info.name),
    }));
    const content = JSON.stringify(rooms);
    const isDue = content !== this.#written.content || savedMs - this.#written.savedMs >= REFRESH_MS;
    if (this.#maySave && isDue) {
      const isSaved = await this.#store.saveList({ rooms, block, savedMs });
      this.#written = { content: isSaved ? content : '', savedMs };
    }
  });

  /** Saves the most recently active rooms that fit, and deletes the entries of the others. */
  readonly #savePages = coalesced(async () => {
    let total = 0;
    for (const info of latestFirst(this.#listed.rooms)) {
      const { name } = info;
      if (!this.#maySave || this.#written.content === '') {
        return;
      } else if (hasSpaceAfter(total)) {
        await this.#saveIfDue(info);
        const bytes = this.#bytes.get(name) ?? bytesIn(await this.#store.page(name).catch(() => undefined));
        this.#bytes.set(name, bytes);
        total += bytes;
      } else if (this.#bytes.get(name) !== 0) {
        await this.#store.deletePage(name).catch(() => undefined);
        this.#done.delete(name);
        this.#bytes.set(name, 0);
      }
    }
  });

  async #saveIfDue(info: RoomInfo): Promise<void> {
    if (this.#done.get(info.name) === info.nextIndex || this.#failed.has(info.name)) {
      return;
    }
    this.#bytes.delete(info.name);
    try {
      await this.#savePage(info);
      this.#done.set(info.name, info.nextIndex);
    } catch (error) {
      if (!(error instanceof UnreachableError)) {
        // The saved entries may include one that has since been deleted.
        await this.#store.deletePage(info.name).catch(() => undefined);
      }
      this.#retryLater(info.name);
    }
  }

  #retryLater(room: string): void {
    this.#failed.add(room);
    setTimeout(() => {
      this.#failed.delete(room);
      void this.#savePages();
    }, RETRY_MS);
  }

  async #savePage(info: RoomInfo): Promise<void> {
    const { source, encryption } = this.#chat;
    const { name } = info;
    const before = await this.#store.page(name);
    if (before !== undefined && before.nextIndex >= info.nextIndex) {
      return;
    }
    const extended = before && (await fetchAdded(source, info, before));
    if (extended === null) {
      // Delete first, because the download may fail.
      await this.#store.deletePage(name);
    }
    const { entries, nextIndex } = extended ?? (await fetchNewest(source, name));
    const added = entries.filter(({ index }) => index >= (before?.nextIndex ?? 0));
    const devices = { ...before?.devices, ...(await this.#prepareDecryption(name, added, nextIndex)) };
    const page: SavedPage = {
      entries,
      nextIndex,
      savedMs: Date.now(),
      encryption: encryption.known(name)?.seal ?? null,
      devices: Object.fromEntries(Object.entries(devices).filter(([author]) => entries.some(({ key }) => key === author))),
    };
    // If the storage is full, the earlier entries must go, because some may have been deleted.
    await this.#store.savePage(name, page).catch(() => this.#store.deletePage(name));
  }

  /** Makes sure that the entries' room keys are stored, and returns their authors' devices. */
  async #prepareDecryption(room: string, entries: Entry[], nextIndex: number): Promise<SavedPage['devices']> {
    const { encryption, lists } = this.#chat;
    if (!encryption.needsDecryption(room, entries)) {
      return {};
    }
    await encryption.open(room, { entries, nextIndex });
    const authors = new Set(entries.filter(showsEncryption).map(({ key }) => key));
    const chains = await Promise.all([...authors].map((author) => lists.of(author).catch(() => null)));
    return Object.fromEntries(chains.flatMap((chain) => (chain === null ? [] : [[chain.person, devicesByList(chain)]])));
  }

  /** Returns the saved rooms with their previews, or `null` if there are none. */
  async list(): Promise<{ rooms: RoomInfo[]; appearances: Map<string, Appearance>; savedMs: number } | null> {
    const saved = await this.#store.list().catch(() => undefined);
    if (saved === undefined) {
      return null;
    }
    // No replica may replace the copy with an older state.
    this.#chat.reached({ sequence: BigInt(saved.block) });
    return {
      rooms: await Promise.all(saved.rooms.map(({ info }) => this.#withPreview(info).catch(() => info))),
      appearances: new Map(saved.rooms.flatMap(({ info, appearance }) => (appearance ? [[info.name, appearance]] : []))),
      savedMs: saved.savedMs,
    };
  }

  async #withPreview(info: RoomInfo): Promise<RoomInfo> {
    const page = await this.#store.page(info.name);
    const at = page?.entries.findLastIndex(isMessage) ?? -1;
    if (page === undefined || at < 0) {
      return info;
    }
    const entries = await this.#decrypt(info.name, { ...page, entries: page.entries.slice(at) });
    return withLaterChanges({ ...info, latest: entries.find(isMessage) ?? null }, entries);
  }

  /** Returns a room's saved entries, decrypted, or `null` if there are none. */
  async entries(room: string): Promise<{ entries: Entry[]; savedMs: number } | null> {
    try {
      const page = await this.#store.page(room);
      return page === undefined ? null : { entries: await this.#decrypt(room, page), savedMs: page.savedMs };
    } catch {
      return null;
    }
  }

  /** Applies the usual checks, with the stored rosters and device lists instead of queries. */
  async #decrypt(name: string, page: SavedPage): Promise<Entry[]> {
    const { people, encryption } = this.#chat;
    if (page.encryption === null && !encryption.needsDecryption(name, page.entries)) {
      return withVerifiedNames(people, page.entries);
    }
    // This is a separate object, so that the saved state cannot affect what is sent.
    const room = new EncryptedRoom(this.#chat, name, () => undefined);
    await room.follow(null);
    room.seal = page.encryption;
    const isDeviceOf = (person: string, from: number, device: string) =>
      Promise.resolve((page.devices[person] ?? [[person]]).slice(from).some((devices) => devices.includes(device)));
    const context = { marks: encryption.marks, devices: { isDeviceOf }, noteReport: () => undefined };
    return withVerifiedNames(people, await decryptWithKnownKeys(context, room, page.entries));
  }
}
