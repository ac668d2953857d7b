/**
 * The messages that a search looks through. They are read from the replicas and are gone with the
 * search, so that this browser keeps no text that was deleted meanwhile.
 */

import type { RoomInfo } from '../lib/chat/rooms.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import type { Room } from './room.svelte.ts';
import type { Rooms } from './rooms.svelte.ts';

/** Entries that one step reads back: of the open room, and of each other one. */
const [STEP_HERE, STEP_ELSEWHERE] = [10_000, 1_000];

export class Searching {
  isBusy = $state(false);
  readonly #rooms: Rooms;
  #copies = $state.raw<ReadonlyMap<string, Room>>(new Map());
  #isOver = false;

  constructor(rooms: Rooms) {
    this.#rooms = rooms;
  }

  /** The open room first, then those that the visitor is in or has looked into. */
  get #wanted(): RoomInfo[] {
    const { list, current, reading } = this.#rooms;
    const isOwn = ({ name, role }: RoomInfo) => name !== current?.name && (role !== null || reading.next(name) > 0);
    return [...list.filter(({ name }) => name === current?.name), ...list.filter(isOwn)];
  }

  /** Until a room was read for the search, and offline, it is what the page shows of it. */
  get messages(): { room: string; item: MessageItem }[] {
    const shown = this.#rooms.opened.filter(({ name }) => !this.#copies.has(name));
    return [...this.#copies.values(), ...shown].flatMap(({ name, items }) =>
      items.flatMap((item) => (item.kind === 'message' && !item.isDeleted ? [{ room: name, item }] : [])),
    );
  }

  /** The rooms that were not read to their beginning, each with the time of its oldest row. */
  get unfinished(): { room: RoomInfo; sinceUs: number | undefined }[] {
    return this.#wanted.flatMap((room) => {
      const copy = this.#copies.get(room.name);
      const oldest = copy?.items[0];
      const sinceUs = (oldest?.kind === 'message' ? oldest.saidUs : null) ?? oldest?.timeUs;
      return room.nextIndex === 0 || copy?.isClosed || (copy?.isLoaded && !copy.hasEarlier) ? [] : [{ room, sinceUs }];
    });
  }

  /** Reads one step further back in each room. */
  async step(): Promise<void> {
    this.isBusy = true;
    for (const { room } of this.unfinished) {
      if (this.#isOver) {
        break;
      }
      const copy = this.#copies.get(room.name) ?? this.#rooms.copyOf(room.name);
      const from = copy.isLoaded ? copy.lines.first : room.nextIndex;
      await copy.refresh();
      if (copy.error === '') {
        await copy.reach(Math.max(0, from - (room.name === this.#rooms.current?.name ? STEP_HERE : STEP_ELSEWHERE)));
      }
      if (copy.isLoaded || copy.isClosed) {
        this.#copies = new Map(this.#copies).set(room.name, copy);
      }
    }
    this.isBusy = false;
  }

  /** What is written or deleted during the search counts, too. */
  follow(list: readonly RoomInfo[]): void {
    for (const { name, nextIndex } of list) {
      const copy = this.#copies.get(name);
      if (copy?.isLoaded && nextIndex > copy.lines.newest + 1) {
        void copy.refresh();
      }
    }
  }

  end(): void {
    this.#isOver = true;
  }
}

/** Earlier versions of the page kept what they had shown, and never learned of later deletions. */
export function dropKeptTexts(): void {
  try {
    indexedDB.deleteDatabase('outvote-read');
  } catch {
    // A window that keeps nothing.
  }
}
