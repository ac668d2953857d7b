/** Tracks the user's read position in each room, as known to this browser. */

import type { RoomInfo } from '../lib/chat/rooms.ts';
import { readSetting, saveSetting } from '../lib/storage/settings.ts';
import { saveReadPositions, loadReadPositions, type ReadPositions } from '../lib/chat/read-positions.ts';

export class Reading {
  readonly #cluster: string;
  #seen = $state.raw<ReadPositions>(new Map());
  /** The positions that the first visit has set, in the rooms that the user has not looked at. */
  #assumed: Map<string, number>;

  constructor(cluster: string) {
    this.#cluster = cluster;
    this.#seen = loadReadPositions(cluster, localStorage) ?? new Map();
    // Release 79c5a023 did not record which of its positions a first visit had set.
    const stored = readSetting(this.#assumedPlace) as [string, number][] | null;
    this.#assumed = new Map(stored ?? this.#seen);
    if (stored === null) {
      saveSetting(this.#assumedPlace, [...this.#assumed]);
    }
  }

  get #assumedPlace(): string {
    return `outvote.assumed-read.${this.#cluster}`;
  }

  /**
   * Reloads the read positions, which another tab may have advanced. On the first visit, marks all
   * listed rooms as read.
   */
  take(rooms: readonly RoomInfo[]): void {
    const begin = () => {
      this.#assumed = new Map(rooms.map(({ name, nextIndex }) => [name, nextIndex]));
      saveSetting(this.#assumedPlace, [...this.#assumed]);
      return saveReadPositions(this.#cluster, localStorage, this.#assumed);
    };
    this.#seen = loadReadPositions(this.#cluster, localStorage) ?? begin();
  }

  /** Returns the index after the last entry that the user has seen. */
  next(room: string): number {
    return this.#seen.get(room) ?? 0;
  }

  /** U28: like `next`, but 0 if only the first visit has marked the room as read. */
  seenNext(room: string): number {
    return this.next(room) === this.#assumed.get(room) ? 0 : this.next(room);
  }

  /** Returns true if the room has a stored read position. */
  hasPosition(room: string): boolean {
    return this.#seen.has(room);
  }

  /**
   * The read positions to send to the replicas for counting unread messages, most recently read
   * room first.
   */
  get places(): [string, number][] {
    return [...this.#seen].reverse();
  }

  /** Returns the number of unseen entries below this index. */
  newIn(room: string, nextIndex: number): number {
    return Math.max(0, nextIndex - (this.#seen.get(room) ?? 0));
  }

  /** Marks all entries below this index as read. */
  markRead(room: string, nextIndex: number): void {
    if (nextIndex >= (this.#assumed.get(room) ?? Infinity)) {
      this.#assumed.delete(room);
      saveSetting(this.#assumedPlace, [...this.#assumed]);
    }
    if (this.newIn(room, nextIndex) > 0) {
      this.#seen = saveReadPositions(this.#cluster, localStorage, [[room, nextIndex]]);
    }
  }
}
