/** The user's room list, sorted by latest message, and the room that is currently open. */

import type { EntryPage } from '../lib/chat/responses.ts';
import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { countsAsNew, isStandalone, withLaterChanges, withNewerEntries, withoutLatest, withText } from '../lib/chat/previews.ts';
import { latestFirst, type RoomInfo } from '../lib/chat/rooms.ts';
import type { ChatSource } from '../lib/chat/source.ts';
import { isTaggedEdit, readPoll } from '../lib/polls/format.ts';
import { coalesced } from 'outvote-client/browser';
import { Appearances } from './appearances.svelte.ts';
import type { Reading } from './reading.svelte.ts';
import { Room } from './room.svelte.ts';
import type { RoomServices } from './room-services.ts';

/**
 * The maximum number of rooms for which extra queries are sent, for example because the list lacks
 * the newest message or that message may have been edited.
 */
const MAX_PREVIEWS = 30;
/**
 * The maximum number of entries that are searched for changes to a room's newest message, or for
 * mentions.
 */
const MAX_BEHIND = 100;

/**
 * Of messages that arrive together, only the last this many trigger notifications, plus the latest
 * one that mentions the user.
 */
const MAX_NOTIFIED = 3;

export class Rooms {
  list = $state.raw<readonly RoomInfo[]>([]);
  current = $state.raw<Room | null>(null);
  /** Whether the replicas have listed the rooms during this visit. */
  hasListed = $state(false);
  /** The block up to which the list is known to be complete. */
  block = -1;
  /** True if the last attempt to load a current list failed. */
  isBehind = $state(false);
  /** While the list comes from the offline copy, the time at which it was current. */
  savedMs = $state<number | null>(null);
  readonly reading: Reading;
  readonly appearances: Appearances;
  /** Returns a room's unread messages that are not confirmed yet. */
  unconfirmed: (room: string) => readonly Pick<Entry, 'notify'>[] = () => [];
  /** Returns true for the direct messages of a person whom the user has blocked. */
  isBlocked: (room: RoomInfo) => boolean = () => false;
  /** Called with each complete list from the replicas. */
  onListed: (listed: readonly RoomInfo[]) => void = () => undefined;
  readonly #services: RoomServices;
  readonly #source: ChatSource;
  readonly #me: string;
  readonly #rooms = new Map<string, Room>();
  /**
   * Caches the results of `#applyOverrides`. `list` cannot serve as the cache, because the stream
   * may have omitted an edit.
   */
  readonly #overrides = new Map<string, RoomInfo>();
  /** Unread counts of public rooms that the user has not joined, with the counted range. */
  readonly #counted = new Map<string, Pick<RoomInfo, 'unread' | 'mentions'> & { range: string }>();
  readonly #keyArrivals = new Map<string, number>();
  /** Called when a new message from another user arrives. */
  readonly #onNews: (room: RoomInfo, entry: Entry) => void;

  constructor(services: RoomServices, reading: Reading, me: string, onNews: (room: RoomInfo, entry: Entry) => void) {
    this.#services = services;
    this.#source = services.source;
    this.reading = reading;
    this.appearances = new Appearances(services.source);
    this.#me = me;
    this.#onNews = onNews;
  }

  info(name: string): RoomInfo | undefined {
    return this.list.find((room) => room.name === name);
  }

  /** All rooms that were opened during this visit. */
  get opened(): Room[] {
    return [...this.#rooms.values()];
  }

  /** True while a file waits to be sent. A reload would lose it, because it is only in memory. */
  get hasUnsentFiles(): boolean {
    // `opened` is not reactive, but `current` changes whenever it grows.
    return [this.current, ...this.opened].some(
      (room) => room && room.composer.attached.length + room.composer.leaving.length > 0,
    );
  }

  room(name: string): Room {
    const room = this.#rooms.get(name) ?? new Room(name, this.#services);
    this.#rooms.set(name, room);
    return room;
  }

  /**
   * Returns a separate `Room` for reading far back. It is not displayed and never discards entries.
   */
  copyOf(name: string): Room {
    return Object.assign(new Room(name, this.#services), { isFollowed: false, isDisplayed: false });
  }

  /** The number of unread messages by other people. Reactions and notes do not count. */
  unread(room: RoomInfo): number {
    return this.isBlocked(room) ? 0 : this.#confirmedUnread(room) + this.unconfirmed(room.name).length;
  }

  /** The number of unread messages that mention the user. */
  mentions(room: RoomInfo): number {
    const confirmed = Math.min(room.mentions, this.#confirmedUnread(room));
    return confirmed + this.unconfirmed(room.name).filter(({ notify }) => notify.includes(this.#me)).length;
  }

  #confirmedUnread({ name, nextIndex, unread, mentions, latest, floor = 0 }: RoomInfo): number {
    const room = this.#rooms.get(name);
    const from = Math.max(floor, this.reading.next(name));
    const others = room?.isLoaded ? this.#notNewIn(room, from, nextIndex) : 0;
    const entries = room?.isClosed ? 0 : Math.max(0, nextIndex - from - others);
    if (this.#source.version === 1) {
      return entries; // In rules version 1, every entry is a message.
    }
    // The replicas' count may date from before the newest message was read.
    const isRead = latest !== null && latest.index < this.reading.next(name) && mentions === 0;
    return isRead ? 0 : Math.min(entries, unread ?? 0);
  }

  /**
   * Counts the loaded entries in a range that are nothing to read, such as reactions. The replicas'
   * count dates from before the user read a part of the room, so it is only an upper limit.
   */
  #notNewIn({ entries }: Room, from: number, end: number): number {
    let count = 0;
    for (let index = Math.max(from, entries.first); index < Math.min(end, entries.newest + 1); index += 1) {
      const item = entries.item(index);
      const entry = entries.at(index)?.entry;
      const isNew = item?.kind === 'message' ? !item.isDeleted : entry?.notify.includes(this.#me) && countsAsNew(entry, this.#me);
      count += Number(!isNew || entry?.key === this.#me);
    }
    return count;
  }

  /** Another device has read up to this index, so the "New" line moves there or disappears. */
  readElsewhere(name: string, next: number): void {
    const room = this.#rooms.get(name);
    this.reading.markRead(name, next);
    if (room?.firstNew != null && room.firstNew < next) {
      room.firstNew = next > (this.info(name)?.latest?.index ?? Infinity) ? null : next;
    }
  }

  /** Increases whenever keys of this room arrive. */
  keyArrivals(name: string): number {
    return this.#keyArrivals.get(name) ?? 0;
  }

  /** Keys of an encrypted room have arrived. */
  reopen(name: string): void {
    this.#keyArrivals.set(name, this.keyArrivals(name) + 1);
    // Ignore failures, because opening the room queries again.
    void this.#rooms
      .get(name)
      ?.reopen()
      .catch(() => undefined);
    this.#overrides.delete(name);
    this.block = -1;
  }

  /** The position from which the replicas count a room's unread messages. */
  #readMark({ name, floor = 0 }: RoomInfo): readonly [string, number] {
    return [name, Math.max(floor, this.reading.next(name))];
  }

  /** Replicas count only from read marks that they are given, so a new room is listed twice. */
  async #list(): Promise<RoomInfo[]> {
    const marks = this.list.length === 0 ? this.reading.places : this.#readMarks(this.list);
    const listed = await this.#source.rooms(marks);
    const isUncounted = (room: RoomInfo) =>
      room.role !== null && this.#isShown(room) && this.info(room.name) === undefined && !this.reading.hasPosition(room.name);
    return listed.some(isUncounted) ? this.#source.rooms(this.#readMarks(latestFirst(listed))) : listed;
  }

  #readMarks(rooms: readonly RoomInfo[]): (readonly [string, number])[] {
    return rooms.filter(({ role }) => role !== null).map((room) => this.#readMark(room));
  }

  /** The list has no unread counts for public rooms that the user has not joined, so this asks. */
  async #count(listed: readonly RoomInfo[]): Promise<RoomInfo[]> {
    const rangeOf = (room: RoomInfo) => `${this.#readMark(room)[1]} ${room.nextIndex}`;
    const isUncounted = (room: RoomInfo) => room.unread === null && this.reading.newIn(room.name, room.nextIndex) > 0;
    const due = listed.filter((room) => isUncounted(room) && this.#counted.get(room.name)?.range !== rangeOf(room));
    await Promise.allSettled(
      due.slice(0, MAX_PREVIEWS).map(async (room) => {
        const range = rangeOf(room);
        const { unread, mentions } = await this.#source.room(...this.#readMark(room));
        this.#counted.set(room.name, { unread, mentions, range });
      }),
    );
    return listed.map((room) => {
      const { unread = 0, mentions = 0 } = (isUncounted(room) && this.#counted.get(room.name)) || {};
      return room.unread === null ? { ...room, unread, mentions } : room;
    });
  }

  readonly refresh = coalesced(async () => {
    const { mark } = this.#source;
    try {
      const listed = await this.#list();
      // On the first visit this marks everything as read, so that nothing needs to be counted.
      this.reading.take(listed);
      this.onListed(listed);
      const whole =
        this.#source.version > 1 ? this.#count(listed).then((all) => this.#applyOverrides(all)) : this.#preview(listed);
      await this.appearances.follow(listed);
      this.#take(await whole);
      this.block = mark;
      this.isBehind = false;
      void this.#save(listed, mark);
    } catch {
      // Keep the old list, and mark it as outdated so that it is requested again.
      this.block = -1;
      this.isBehind = true;
    }
  });

  async #save(listed: readonly RoomInfo[], block: number): Promise<void> {
    const shown = listed.filter((room) => this.#isShown(room));
    await (await this.#services.offlineCopy)?.update(shown, block);
  }

  /** Shows the rooms of the offline copy until the replicas have listed them. */
  async restore(): Promise<void> {
    const saved = this.hasListed ? null : await (await this.#services.offlineCopy)?.list();
    if (saved != null && !this.hasListed) {
      this.appearances.restore(saved.appearances);
      this.list = latestFirst(saved.rooms);
      this.savedMs = saved.savedMs;
    }
  }

  /**
   * Hides the user's room with themselves, which carries device synchronisation, until it has a
   * message or is opened.
   */
  #isShown({ name, direct, latest }: RoomInfo): boolean {
    return direct?.key !== this.#me || latest !== null || this.#rooms.has(name);
  }

  #take(listed: readonly RoomInfo[]): void {
    // Nothing of a saved list is kept, and messages that arrived since cause no notification.
    const before = new Map(this.savedMs === null ? this.list.map((room) => [room.name, room]) : []);
    this.hasListed = true;
    this.savedMs = null;
    this.opened.filter(({ savedMs }) => savedMs !== null).forEach((room) => void room.refresh());
    const now = new Map([...before].filter(([name]) => this.#rooms.has(name)));
    for (const room of listed.filter((one) => this.#isShown(one))) {
      const known = before.get(room.name);
      now.set(room.name, withNewerEntries(room, known));
      if (before.size > 0 && room.latest !== null && room.latest.index > (known?.latest?.index ?? -1)) {
        this.#notify(room, room.latest);
      }
      if (known !== undefined && this.#mayHideMention(room, known.nextIndex)) {
        void this.#notifyMention(room, known.nextIndex);
      }
    }
    this.list = latestFirst([...now.values()]);
    // Reload the open room if the user's role changed. Only a signed query tells a user why they
    // were removed from a public room.
    const open = this.current?.name ?? '';
    if (before.get(open)?.role !== now.get(open)?.role) {
      void this.current?.refresh();
    }
  }

  /**
   * Applies later edits and deletions to each room's preview, because replicas list the newest
   * message as first written.
   */
  #applyOverrides(listed: readonly RoomInfo[]): Promise<RoomInfo[]> {
    return Promise.all(
      listed.map(async (room, at): Promise<RoomInfo> => {
        const { name, latest, nextIndex } = room;
        if (latest === null || nextIndex <= latest.index + 1 || at >= MAX_PREVIEWS) {
          return room;
        }
        const known = this.#overrides.get(name);
        if (known?.nextIndex === nextIndex) {
          return { ...room, latest: known.latest };
        }
        try {
          const { entries } = await this.#source.entries(name, { after: latest.index - 1, limit: MAX_BEHIND });
          const amended = withLaterChanges(room, entries);
          this.#overrides.set(name, amended);
          return amended;
        } catch {
          return room;
        }
      }),
    );
  }

  /** Fetches each room's newest message, which rules version 1 does not include in the list. */
  async #preview(listed: readonly RoomInfo[]): Promise<RoomInfo[]> {
    return Promise.all(
      listed.map(async (room, at): Promise<RoomInfo> => {
        const known = this.info(room.name)?.latest ?? null;
        if (room.nextIndex === 0 || at >= MAX_PREVIEWS || known?.index === room.nextIndex - 1) {
          return { ...room, latest: known };
        }
        try {
          const { entries } = await this.#source.entries(room.name, { limit: 1 });
          return { ...room, latest: entries.at(-1) ?? known };
        } catch {
          return { ...room, latest: known };
        }
      }),
    );
  }

  /** Applies verified entries from the event stream, which show their room as of `block`. */
  receive(name: string, page: EntryPage, block: number): void {
    this.#rooms.get(name)?.receive(page, block);
    const known = this.info(name);
    const news = page.entries.filter(({ index }) => index >= (known?.nextIndex ?? Infinity));
    if (known === undefined || news.length === 0) {
      return;
    }
    // Reset the counts of a room that has been read, or the next reaction would bring the old count
    // back.
    const current = this.#confirmedUnread(known) === 0 ? { ...known, unread: 0, mentions: 0 } : known;
    const now = news.reduce((room, entry) => this.#after(room, entry), current);
    this.list = latestFirst(this.list.map((other) => (other === known ? now : other)));
    void this.appearances.follow([now]);
    const notifiable = news.filter((entry) => countsAsNew(entry, this.#me));
    const naming = notifiable.findLast(({ notify }) => notify.includes(this.#me));
    notifiable
      .filter((entry, at) => entry === naming || at >= notifiable.length - MAX_NOTIFIED)
      .forEach((entry) => this.#notify(now, entry));
  }

  /** Returns the room's list item, updated for this new entry. */
  #after(room: RoomInfo, entry: Entry): RoomInfo {
    const content = decodeContent(entry.content);
    if (content.kind === 'hidden' && content.index === room.latest?.index) {
      // Clear the deleted text now. Reloading the list brings the previous message.
      void this.refresh();
      return { ...withoutLatest(room), nextIndex: entry.index + 1 };
    }
    const isMessage = isStandalone(content);
    const isNews = countsAsNew(entry, this.#me) && entry.key !== this.#me;
    const mentions = room.mentions + (isNews && entry.notify.includes(this.#me) ? 1 : 0);
    const unread = room.unread === null ? null : room.unread + (isNews ? 1 : 0);
    const { latest } = room;
    const isChanged =
      content.kind === 'edit' &&
      !isTaggedEdit(entry) &&
      content.index === latest?.index &&
      entry.key === latest.key &&
      decodeContent(latest.content).kind === 'text' &&
      readPoll(latest) === null;
    return {
      ...room,
      nextIndex: entry.index + 1,
      latest: isMessage ? entry : isChanged ? withText(latest, content.text) : latest,
      unread,
      mentions,
    };
  }

  /**
   * Returns true if a new entry other than the listed latest message may mention the user. The
   * mention count is not enough, because it excludes entries that an open but unattended room
   * marked as read.
   */
  #mayHideMention({ name, nextIndex, latest, mentions }: RoomInfo, from: number): boolean {
    const unlisted = nextIndex - from - (latest !== null && latest.index >= from ? 1 : 0);
    return unlisted > 0 && (mentions > 0 || this.reading.next(name) > from);
  }

  async #notifyMention(room: RoomInfo, from: number): Promise<void> {
    const range = { after: Math.max(from, room.nextIndex - MAX_BEHIND) - 1, before: room.nextIndex, limit: MAX_BEHIND };
    const page = await this.#source.entries(room.name, range).catch(() => null);
    const naming = page?.entries.findLast((entry) => !entry.isHidden && entry.notify.includes(this.#me));
    if (naming !== undefined && naming.index !== room.latest?.index) {
      this.#notify(room, naming);
    }
  }

  #notify(room: RoomInfo, entry: Entry): void {
    if (entry.key !== this.#me) {
      this.#onNews(room, entry);
    }
  }

  /** Makes a room the current one and loads its entries. */
  async open(name: string): Promise<void> {
    const room = this.room(name);
    this.current = room;
    const next = this.reading.next(name);
    const info = this.info(name);
    room.firstNew = info !== undefined && this.#confirmedUnread(info) > 0 ? next : null;
    // While the replicas are known to be unreachable, do not wait for another query to fail.
    const isOffline = this.savedMs !== null || this.isBehind;
    const loaded = room.refresh().then(() => room.restore());
    await Promise.all([loaded, isOffline && room.restore(), info === undefined && this.learn(name)]);
  }

  /** Loads the details of a room that is missing from the list or has changed. */
  async learn(name: string): Promise<void> {
    try {
      const info = await this.#source.room(name, Math.max(this.info(name)?.floor ?? 0, this.reading.next(name)));
      await this.appearances.follow([info]);
      if (info.name === name) {
        // After rules version 1, a missing `latest` means that all messages were deleted.
        const latest = info.latest ?? (this.#source.version === 1 ? (this.info(name)?.latest ?? null) : null);
        const loaded = withNewerEntries({ ...info, latest }, this.savedMs === null ? this.info(name) : undefined);
        this.list = latestFirst([...this.list.filter((room) => room.name !== name), loaded]);
      }
    } catch {
      // The room view itself reports a room that does not exist.
    }
  }

  /** Marks the existing messages of a newly joined room as read. */
  enter(name: string): void {
    const info = this.info(name);
    if (info !== undefined && !this.reading.hasPosition(name)) {
      this.reading.markRead(name, info.nextIndex);
    }
  }

  /** Removes a room that the user has left. */
  forget(name: string): void {
    this.#rooms.delete(name);
    this.list = this.list.filter((room) => room.name !== name);
    if (this.current?.name === name) {
      this.current = null;
    }
  }
}
