/** The rooms that the visitor sees, latest message first, and which of them is open. */

import { toHex } from '../lib/bytes.ts';
import { contentOfText, decodeContent } from '../lib/chat/content.ts';
import { type Entry, readEntries } from '../lib/chat/entries.ts';
import { latestFirst, type RoomInfo } from '../lib/chat/rooms.ts';
import type { Source } from '../lib/chat/source.ts';
import { Timeline } from '../lib/chat/timeline.ts';
import type { Origin, Replicas } from '../lib/replicas.ts';
import type { Reading } from './reading.svelte.ts';
import { Room } from './room.svelte.ts';
import type { RoomServices } from './room-services.ts';

/**
 * Rooms whose newest message is asked for one by one, where replicas do not list it, or something
 * was done to it since.
 */
const MOST_PREVIEWS = 30;
/** What was done to it is sought among so many entries. */
const MOST_BEHIND = 100;

const saying = (entry: Entry, text: string): Entry => ({ ...entry, content: toHex(contentOfText(text)) });
const withoutLatest = (room: RoomInfo): RoomInfo => ({
  ...room,
  latest: room.latest && { ...room.latest, content: '', isHidden: true },
});

export class Rooms {
  list = $state.raw<readonly RoomInfo[]>([]);
  current = $state.raw<Room | null>(null);
  /** The title of the room that the visitor was put out of just now. */
  lost = $state('');
  readonly reading: Reading;
  readonly #services: RoomServices;
  readonly #source: Source;
  readonly #replicas: Replicas;
  readonly #me: string;
  readonly #rooms = new Map<string, Room>();
  /** What somebody else said, as soon as it is heard of. */
  readonly #onNews: (room: RoomInfo, entry: Entry) => void;

  constructor(services: RoomServices, reading: Reading, me: string, onNews: (room: RoomInfo, entry: Entry) => void) {
    this.#services = services;
    this.#source = services.source;
    this.#replicas = services.replicas;
    this.reading = reading;
    this.#me = me;
    this.#onNews = onNews;
  }

  info(name: string): RoomInfo | undefined {
    return this.list.find((room) => room.name === name);
  }

  /** All that were opened on this visit. */
  get opened(): Room[] {
    return [...this.#rooms.values()];
  }

  room(name: string): Room {
    const room = this.#rooms.get(name) ?? new Room(name, this.#services);
    this.#rooms.set(name, room);
    return room;
  }

  /** The room once more, for reading far back: it is not shown, and forgets nothing. */
  copyOf(name: string): Room {
    return Object.assign(new Room(name, this.#services), { isFollowed: false });
  }

  /** How many messages of a room the visitor has not seen. */
  unread({ name, nextIndex, unread }: RoomInfo): number {
    const news = this.#rooms.get(name)?.isClosed ? 0 : this.reading.newIn(name, nextIndex);
    // A replica counts only from where it was told that the visitor has read.
    return news === 0 || unread === null || !this.reading.knows(name) ? news : unread;
  }

  async refresh(): Promise<void> {
    try {
      const listed = await this.#source.rooms(
        this.list.length === 0 ? this.reading.places : this.list.map(({ name }) => [name, this.reading.next(name)]),
      );
      const previewed = await (this.#source.version > 1 ? this.#amend(listed) : this.#preview(listed));
      this.reading.take(previewed);
      const known = this.list.filter((room) => !previewed.some(({ name }) => name === room.name));
      const before = this.list;
      this.list = latestFirst([...previewed, ...known.filter((room) => this.#rooms.has(room.name))]);
      for (const room of before.length === 0 ? [] : previewed) {
        const earlier = before.find(({ name }) => name === room.name)?.latest;
        if (room.latest !== null && room.latest.index > (earlier?.index ?? -1)) {
          this.#tell(room, room.latest);
        }
      }
      const open = this.info(this.current?.name ?? '');
      if (open !== undefined) {
        // Something new may stand there, or the room itself, or the visitor was let in.
        void this.current?.heed(open.nextIndex);
      }
    } catch {
      // The list stays as it was.
    }
  }

  /** Replicas list the newest message as it was written. Its author may have changed it since. */
  #amend(listed: readonly RoomInfo[]): Promise<RoomInfo[]> {
    return Promise.all(
      listed.map(async (room, at): Promise<RoomInfo> => {
        const { name, latest, nextIndex } = room;
        if (latest === null || nextIndex <= latest.index + 1 || at >= MOST_PREVIEWS) {
          return room;
        }
        const known = this.info(name);
        if (known?.nextIndex === nextIndex && known.latest?.index === latest.index) {
          return { ...room, latest: known.latest };
        }
        try {
          const { json } = await this.#replicas.get(
            await this.#source.entriesPath(name, { after: latest.index - 1, limit: MOST_BEHIND }),
          );
          const timeline = new Timeline();
          readEntries(json, name).forEach((entry) => timeline.take(entry));
          const item = timeline.item(latest.index);
          if (item?.kind === 'message' && item.isDeleted) {
            return withoutLatest(room);
          }
          return item?.kind === 'message' && item.isEdited && item.file === null
            ? { ...room, latest: saying(latest, item.text) }
            : room;
        } catch {
          return room;
        }
      }),
    );
  }

  /** Replicas of before do not list the newest messages. */
  async #preview(listed: readonly RoomInfo[]): Promise<RoomInfo[]> {
    return Promise.all(
      listed.map(async (room, at): Promise<RoomInfo> => {
        const known = this.info(room.name)?.latest ?? null;
        if (room.nextIndex === 0 || at >= MOST_PREVIEWS || known?.index === room.nextIndex - 1) {
          return { ...room, latest: known };
        }
        try {
          const { json } = await this.#replicas.get(await this.#source.entriesPath(room.name, { limit: 1 }));
          return { ...room, latest: readEntries(json, room.name).at(-1) ?? known };
        } catch {
          return { ...room, latest: known };
        }
      }),
    );
  }

  /** A replica told of this over its stream. */
  hear(entry: Entry, origin: Origin): void {
    this.#rooms.get(entry.room)?.add([entry], origin);
    const content = decodeContent(entry.content);
    if (content.kind === 'hidden' && content.index === this.info(entry.room)?.latest?.index) {
      // Its text goes at once. The message before it comes with the list.
      this.list = this.list.map((room) => (room.name === entry.room ? withoutLatest(room) : room));
      void this.refresh();
    }
    const room = this.info(entry.room);
    if (room === undefined || entry.index < room.nextIndex) {
      return;
    }
    const isMessage = ['text', 'file', 'unknown'].includes(content.kind);
    // An edit is news to those whom it names.
    const isTold = isMessage || (content.kind === 'edit' && entry.notify.includes(this.#me));
    const isNews = isTold && entry.key !== this.#me;
    const mentions = room.mentions + (isNews && entry.notify.includes(this.#me) ? 1 : 0);
    const unread = room.unread === null ? null : room.unread + (isNews ? 1 : 0);
    const { latest } = room;
    const isChanged =
      content.kind === 'edit' &&
      content.index === latest?.index &&
      entry.key === latest.key &&
      decodeContent(latest.content).kind === 'text';
    const now = {
      ...room,
      nextIndex: entry.index + 1,
      latest: isMessage ? entry : isChanged ? saying(latest, content.text) : latest,
      unread,
      mentions,
    };
    this.list = latestFirst(this.list.map((other) => (other === room ? now : other)));
    if (isTold) {
      this.#tell(now, entry);
    }
  }

  #tell(room: RoomInfo, entry: Entry): void {
    if (entry.key !== this.#me) {
      this.#onNews(room, entry);
    }
  }

  /** Opens a room, and shows what stands in it. */
  async open(name: string): Promise<void> {
    const room = this.room(name);
    this.current = room;
    const next = this.reading.next(name);
    const info = this.info(name);
    room.firstNew = info !== undefined && this.unread(info) > 0 ? next : null;
    await Promise.all([room.refresh(), info === undefined ? this.learn(name) : undefined]);
  }

  /** Details of a room that the list does not show, or that changed. */
  async learn(name: string): Promise<void> {
    try {
      const info = await this.#source.room(name, this.reading.next(name));
      if (info !== null && info.name === name) {
        // Newer replicas name none where all messages were deleted.
        const latest = info.latest ?? (this.#source.version === 1 ? (this.info(name)?.latest ?? null) : null);
        this.list = latestFirst([...this.list.filter((room) => room.name !== name), { ...info, latest }]);
      }
    } catch {
      // A room that does not exist says so where its messages would be.
    }
  }

  /** The visitor came in: what was said before is no news. */
  enter(name: string): void {
    const info = this.info(name);
    if (info !== undefined && !this.reading.knows(name)) {
      this.reading.saw(name, info.nextIndex);
    }
  }

  /** The visitor left it. */
  forget(name: string): void {
    this.#rooms.delete(name);
    this.list = this.list.filter((room) => room.name !== name);
    if (this.current?.name === name) {
      this.current = null;
    }
  }
}
