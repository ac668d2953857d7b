/** What is new in which room, as far as this browser knows what its visitor has seen. */

import type { RoomInfo } from '../lib/chat/rooms.ts';
import { keepSeen, readSeen, type Seen } from '../lib/seen.ts';

export class Reading {
  readonly #cluster: string;
  #seen = $state.raw<Seen>(new Map());

  constructor(cluster: string) {
    this.#cluster = cluster;
    this.#seen = readSeen(cluster, localStorage) ?? new Map();
  }

  /**
   * The rooms were listed. On the first visit nothing is new; later, another tab may have read on.
   */
  take(rooms: readonly RoomInfo[]): void {
    const begin = () =>
      keepSeen(
        this.#cluster,
        localStorage,
        rooms.map(({ name, nextIndex }) => [name, nextIndex]),
      );
    this.#seen = readSeen(this.#cluster, localStorage) ?? begin();
  }

  /** The index behind the last entry that was in sight. */
  next(room: string): number {
    return this.#seen.get(room) ?? 0;
  }

  /** Whether anything of this room was ever in sight. */
  knows(room: string): boolean {
    return this.#seen.has(room);
  }

  /** What a replica is told, to count what is new: the rooms that were read last come first. */
  get places(): [string, number][] {
    return [...this.#seen].reverse();
  }

  /** How many of a room's messages below this index were not seen yet. */
  newIn(room: string, nextIndex: number): number {
    return Math.max(0, nextIndex - (this.#seen.get(room) ?? 0));
  }

  /** Everything below this index was in sight. */
  saw(room: string, nextIndex: number): void {
    if (this.newIn(room, nextIndex) > 0) {
      this.#seen = keepSeen(this.#cluster, localStorage, [[room, nextIndex]]);
    }
  }
}
