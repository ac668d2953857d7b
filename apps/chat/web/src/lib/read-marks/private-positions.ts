/** U29: remembers what the user has read with read marks switched off, so that it stays private. */

import { readSetting, saveSetting } from '../storage/settings.ts';
import type { ReadMark } from './format.ts';

type Position = Pick<ReadMark, 'next' | 'waiting'>;

export class PrivatePositions {
  readonly #place: string;

  constructor(place: string) {
    this.#place = place;
  }

  /** Other tabs change the positions too, so they are always read from the storage. */
  get #all(): Map<string, Position> {
    return new Map(readSetting(this.#place) as [string, Position][] | null);
  }

  /** Records how far the user has read these rooms without sharing it. */
  keep(positions: readonly (readonly [room: string, position: Position])[]): void {
    const all = this.#all;
    const further = positions.filter(([room, position]) => isFurther(position, all.get(room)));
    if (further.length > 0) {
      saveSetting(this.#place, [...new Map([...all, ...further])]);
    }
  }

  /** Call this when the user shows up in a room in any case, as by typing. */
  release(room: string): void {
    const all = this.#all;
    if (all.delete(room)) {
      saveSetting(this.#place, [...all]);
    }
  }

  /** Returns true if sharing this position would only reveal what was read privately. */
  covers(room: string, position: Position): boolean {
    const kept = this.#all.get(room);
    return kept !== undefined && !isFurther(position, kept);
  }
}

function isFurther({ next, waiting }: Position, kept: Position = { next: 0, waiting: null }): boolean {
  return next > kept.next || (next === kept.next && waiting !== null && waiting !== kept.waiting);
}
