/**
 * A search through the user's rooms. Replicas cannot search encrypted text, so the messages are
 * read from them. They stay in the tab's memory for the next search, but are never stored, because
 * they may be deleted later.
 */

import { type Budget, type Found, isMatch, RoomSearch, searchable } from '../lib/chat/room-search.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { isAccessDenied, type ChatSource } from '../lib/chat/source.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import { coalesced } from 'outvote-client/browser';
import type { Chat } from './chat.svelte.ts';
import type { Rooms } from './rooms.svelte.ts';

/** Entries searched before the user asks for all: in the open room, and in each other room. */
const RECENT_HERE = 10_000;
const RECENT_ELSEWHERE = 1_000;
/** Holds about 100,000 short messages. */
const CACHE_BYTES = 24 * 1024 * 1024;
/** New messages are cached even if the cache is full, until it has grown by this fraction. */
const MAX_OVERDRAFT = 0.25;
/** A long search survives this many failed requests in a row. */
const MAX_FAILURES = 5;
const PAUSE_MS = 500;

/** `resumedAt` is where the room ended when the present search began. */
type Task = { search: RoomSearch; failures: number; isClosed: boolean; keyArrivals: number; resumedAt: number };

/** What the conversation shows of a room beyond its confirmed entries (U4, U13). */
export type Unsettled = (room: string) => { waiting: readonly MessageItem[]; withdrawn: readonly number[] };

export class Searching {
  isBusy = $state(false);
  /** Whether the user has asked to search all messages. */
  isExhaustive = $state(false);
  readonly #rooms: Rooms;
  readonly #source: ChatSource;
  readonly #unsettled: Unsettled;
  readonly #cacheBytes: number;
  readonly #budget: Budget;
  readonly #tasks = new Map<string, Task>();
  /** Replaced whenever a task changes, so that the getters are reactive. */
  #revision = $state.raw({});
  #query = '';
  #isStopped = false;

  constructor(rooms: Rooms, source: ChatSource, unsettled: Unsettled, cacheBytes = CACHE_BYTES) {
    this.#unsettled = unsettled;
    this.#rooms = rooms;
    this.#source = source;
    this.#cacheBytes = cacheBytes;
    this.#budget = { bytes: cacheBytes };
  }

  /**
   * Begins another search with the messages of the earlier ones. It forgets the rooms that the user
   * has lost, and those in which catching up would take longer than starting again.
   */
  begin(): void {
    const isOverdrawn = this.#budget.bytes < -MAX_OVERDRAFT * this.#cacheBytes;
    const lost = new Set(this.#rooms.opened.filter(({ isClosed }) => isClosed).map(({ name }) => name));
    const wanted = new Map(this.#wanted.map((room) => [room.name, room]));
    for (const [name, task] of this.#tasks) {
      const room = wanted.get(name);
      if (room === undefined || lost.has(name) || isOverdrawn || room.nextIndex - task.search.end > this.#recent(name)) {
        task.search.release();
        this.#tasks.delete(name);
      } else {
        task.failures = 0;
        task.resumedAt = room.nextIndex;
      }
    }
    this.isExhaustive = false;
    this.#isStopped = false;
  }

  /** The open room first, then the rooms that the user has joined or looked into. */
  get #wanted(): RoomInfo[] {
    void this.#revision;
    const { list, current, reading } = this.#rooms;
    const isOwn = ({ name, role }: RoomInfo) => name !== current?.name && (role !== null || reading.next(name) > 0);
    return [...list.filter(({ name }) => name === current?.name), ...list.filter(isOwn)].filter(
      ({ name }) => this.#tasks.get(name)?.isClosed !== true,
    );
  }

  /** Newest first. Until a room has been read, as when offline, its loaded messages count. */
  get matches(): Found[] {
    void this.#revision;
    if (this.#query === '') {
      return [];
    }
    // Until an earlier search has caught up, it may hold messages that have been deleted since.
    const searches = [...this.#tasks.values()].flatMap(({ search, resumedAt }) => (search.end >= resumedAt ? search : []));
    const loaded = this.#rooms.opened
      .filter(({ name }) => !searches.some(({ room, from, end }) => room === name && from < end))
      .flatMap(({ name, items }) => items.flatMap((item) => (item.kind === 'message' ? searchable(name, item) : [])))
      .filter((message) => isMatch(message, this.#query));
    const unsettled = new Map(this.#wanted.map(({ name }) => [name, this.#unsettled(name)]));
    const waiting = [...unsettled]
      .flatMap(([name, room]) => room.waiting.map((item) => searchable(name, item)))
      .filter((message) => isMatch(message, this.#query));
    return loaded
      .concat(...searches.map(({ matches }) => [...matches.values()]))
      .filter(({ room, index }) => unsettled.get(room)?.withdrawn.includes(index) !== true)
      .concat(waiting)
      .sort((a, b) => b.timeUs - a.timeUs || b.index - a.index);
  }

  /** The rooms that have not been searched to their beginning, and how far back the search got. */
  get unfinished(): { room: RoomInfo; sinceUs: number | undefined; hasFailed: boolean }[] {
    return this.#wanted.flatMap((room) => {
      const { search, failures = 0 } = this.#tasks.get(room.name) ?? {};
      const isDone = (search?.from ?? room.nextIndex) <= (room.floor ?? 0) && failures === 0;
      return isDone ? [] : { room, sinceUs: search?.sinceUs, hasFailed: failures > 0 };
    });
  }

  /** The number of messages that could not be searched because their keys have not arrived. */
  get locked(): number {
    return this.#wanted.reduce((sum, { name }) => sum + (this.#tasks.get(name)?.search.locked ?? 0), 0);
  }

  /** The share of the requested entries that has been searched, from 0 to 1. */
  get progress(): number {
    let done = 0;
    let total = 0;
    for (const room of this.#wanted) {
      const { start = room.nextIndex, from = start } = this.#tasks.get(room.name)?.search ?? {};
      done = done + start - from;
      total = total + start - Math.min(from, this.#limit(room, start));
    }
    return total === 0 ? 1 : done / total;
  }

  /** Whether some room has messages that only "Search all messages" reaches. */
  get hasOlder(): boolean {
    return this.#wanted.some((room) => {
      const { start = room.nextIndex, from = start } = this.#tasks.get(room.name)?.search ?? {};
      return Math.min(from, this.#limit(room, start)) > (room.floor ?? 0);
    });
  }

  #recent(room: string): number {
    return room === this.#rooms.current?.name ? RECENT_HERE : RECENT_ELSEWHERE;
  }

  #limit({ name, floor = 0 }: RoomInfo, start: number): number {
    return this.isExhaustive ? floor : Math.max(floor, start - this.#recent(name));
  }

  /** `query` must be `folded`. An empty query pauses the search. */
  setQuery(query: string): Promise<void> {
    this.#query = query;
    if (query !== '') {
      this.#tasks.forEach(({ search }) => search.setQuery(query));
    }
    this.#revision = {};
    return this.refresh();
  }

  searchAll(): Promise<void> {
    this.isExhaustive = true;
    this.#isStopped = false;
    return this.refresh();
  }

  /** The results so far stay, and `searchAll` continues from here. */
  stop(): void {
    this.#isStopped = true;
    this.isBusy = false;
  }

  /** Stops reading until the next search. */
  end(): void {
    this.#query = '';
  }

  /** Retries failed rooms, and takes in new messages, edits, deletions and keys. */
  refresh(): Promise<void> {
    this.#tasks.forEach((task) => (task.failures = Math.min(task.failures, 1)));
    this.isBusy = this.#query !== '' && this.#wanted.some((room) => this.#isUnread(room));
    return this.#run();
  }

  readonly #run = coalesced(async () => {
    while (this.#query !== '') {
      const rooms = this.#wanted.filter((room) => this.#taskOf(room).failures < MAX_FAILURES);
      const changed = rooms.find((room) => room.nextIndex > this.#taskOf(room).search.end);
      const unread = rooms.find((room) => this.#isUnread(room));
      const room = changed ?? unread;
      this.isBusy = unread !== undefined;
      if (room === undefined) {
        break;
      }
      await this.#step(room, room === changed);
      this.#revision = {};
    }
    this.isBusy = false;
    this.#revision = {};
  });

  /** Returns true if the results still lack a part of the room, apart from its latest changes. */
  #isUnread(room: RoomInfo): boolean {
    const { search, resumedAt } = this.#taskOf(room);
    const isCatchingUp = search.end < Math.min(resumedAt, room.nextIndex);
    return !this.#isStopped && (isCatchingUp || search.from > this.#limit(room, search.start));
  }

  async #step(room: RoomInfo, isNewer: boolean): Promise<void> {
    const task = this.#taskOf(room);
    const { search } = task;
    try {
      await (isNewer ? search.readNewer(room.nextIndex) : search.readOlder(this.#limit(room, search.start)));
      task.failures = 0;
    } catch (error) {
      task.isClosed = isAccessDenied(error);
      // If not even the first page arrives, the user is told at once.
      task.failures = task.isClosed || search.from === search.end ? MAX_FAILURES : task.failures + 1;
      if (task.failures < MAX_FAILURES) {
        await new Promise((resolve) => setTimeout(resolve, task.failures * PAUSE_MS));
      }
    }
  }

  /** A room in which something could not be decrypted is searched again when keys arrive. */
  #taskOf({ name, nextIndex }: RoomInfo): Task {
    const known = this.#tasks.get(name);
    const keyArrivals = this.#rooms.keyArrivals(name);
    if (known !== undefined && (known.keyArrivals === keyArrivals || !known.search.hasSkipped)) {
      return known;
    }
    known?.search.release();
    const search = new RoomSearch(this.#source, name, nextIndex, this.#query, this.#budget);
    const task = { search, failures: 0, isClosed: false, keyArrivals, resumedAt: nextIndex };
    this.#tasks.set(name, task);
    return task;
  }
}

const searchings = new WeakMap<Chat, Searching>();

/** Begins a search. All searches of a tab share one cache. */
export function beginSearch(chat: Chat): Searching {
  const searching = searchings.get(chat) ?? new Searching(chat.rooms, chat.source, (room) => chat.unconfirmed.unsettledIn(room));
  searchings.set(chat, searching);
  searching.begin();
  return searching;
}
