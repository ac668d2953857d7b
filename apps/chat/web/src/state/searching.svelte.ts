/**
 * A search through the user's rooms. Replicas cannot search encrypted text, so the messages are
 * read from them and dropped with the search: the browser stores no text that may be deleted later.
 */

import { type Budget, type Found, isMatch, RoomSearch, searchable } from '../lib/chat/room-search.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { isAccessDenied, type ChatSource } from '../lib/chat/source.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import { coalesced } from 'outvote-client/browser';
import type { Rooms } from './rooms.svelte.ts';

/** Entries searched before the user asks for all: in the open room, and in each other room. */
const RECENT_HERE = 10_000;
const RECENT_ELSEWHERE = 1_000;
/** Holds about 100,000 short messages. */
const CACHE_BYTES = 24 * 1024 * 1024;
/** A long search survives this many failed requests in a row. */
const MAX_FAILURES = 5;
const PAUSE_MS = 500;

type Task = { search: RoomSearch; failures: number; isClosed: boolean; keyArrivals: number };

/** What the conversation shows of a room beyond its confirmed entries (U4, U13). */
export type Unsettled = (room: string) => { waiting: readonly MessageItem[]; withdrawn: readonly number[] };

export class Searching {
  isBusy = $state(false);
  /** Whether the user has asked to search all messages. */
  isExhaustive = $state(false);
  readonly #rooms: Rooms;
  readonly #source: ChatSource;
  readonly #unsettled: Unsettled;
  readonly #budget: Budget;
  readonly #tasks = new Map<string, Task>();
  /** Replaced whenever a task changes, so that the getters are reactive. */
  #revision = $state.raw({});
  #query = '';
  #isStopped = false;
  #isOver = false;

  constructor(rooms: Rooms, source: ChatSource, unsettled: Unsettled, cacheBytes = CACHE_BYTES) {
    this.#unsettled = unsettled;
    this.#rooms = rooms;
    this.#source = source;
    this.#budget = { bytes: cacheBytes };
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
    const searches = [...this.#tasks.values()].map(({ search }) => search);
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
    return this.#wanted.some(
      (room) => this.#limit(room, this.#tasks.get(room.name)?.search.start ?? room.nextIndex) > (room.floor ?? 0),
    );
  }

  #limit({ name, floor = 0 }: RoomInfo, start: number): number {
    const recent = name === this.#rooms.current?.name ? RECENT_HERE : RECENT_ELSEWHERE;
    return this.isExhaustive ? floor : Math.max(floor, start - recent);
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

  end(): void {
    this.#isOver = true;
  }

  /** Retries failed rooms, and takes in new messages, edits, deletions and keys. */
  refresh(): Promise<void> {
    this.#tasks.forEach((task) => (task.failures = Math.min(task.failures, 1)));
    this.isBusy = this.#query !== '' && this.#wanted.some((room) => this.#hasOlderWork(room));
    return this.#run();
  }

  readonly #run = coalesced(async () => {
    while (!this.#isOver && this.#query !== '') {
      const rooms = this.#wanted.filter((room) => this.#taskOf(room).failures < MAX_FAILURES);
      const changed = rooms.find((room) => room.nextIndex > this.#taskOf(room).search.end);
      const unread = rooms.find((room) => this.#hasOlderWork(room));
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

  #hasOlderWork(room: RoomInfo): boolean {
    const { search } = this.#taskOf(room);
    return !this.#isStopped && search.from > this.#limit(room, search.start);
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
    const task = { search, failures: 0, isClosed: false, keyArrivals };
    this.#tasks.set(name, task);
    return task;
  }
}
