/** The latest verified mark of each device in each room, and what follows from them. */

import { cell } from 'outvote-client/browser';
import type { ReadMark } from './format.ts';

/** U35: how long a mark shows typing, and how far its time may be from this device's clock. */
const TYPING_MS = 6_000;
const MAX_SKEW_MS = 60_000;

/** U34: how far a user has read on any device. */
export type Position = { user: string; next: number; waiting: number[] };

type Kept = { mark: ReadMark; typingUntilMs: number };

export class MarkTable {
  /** The marks by room, and then by device. */
  readonly #rooms = new Map<string, Map<string, Kept>>();
  /** Replaced whenever a mark changes, to trigger reactive updates. */
  readonly #news = cell({});

  /** Returns true unless this mark or a later one of its device is known. */
  isNew({ room, device, timeUs }: ReadMark): boolean {
    return timeUs > (this.#rooms.get(room)?.get(device)?.mark.timeUs ?? -1);
  }

  /** Keeps a verified mark. A replay has no effect, because a repeated or older mark is ignored. */
  take(mark: ReadMark, nowMs: number): void {
    if (this.isNew(mark)) {
      const isTyping = mark.isTyping && Math.abs(mark.timeUs / 1_000 - nowMs) <= MAX_SKEW_MS;
      const devices = this.#rooms.get(mark.room) ?? new Map<string, Kept>();
      this.#rooms.set(mark.room, devices.set(mark.device, { mark, typingUntilMs: isTyping ? nowMs + TYPING_MS : 0 }));
      this.#news.value = {};
    }
  }

  /** Removes a mark, unless a later one has replaced it. */
  drop(mark: ReadMark): void {
    const devices = this.#rooms.get(mark.room);
    if (devices?.get(mark.device)?.mark.timeUs === mark.timeUs) {
      devices.delete(mark.device);
      this.#news.value = {};
    }
  }

  /** U35: ends the typing that has lasted long enough. */
  expire(room: string, nowMs: number): void {
    for (const kept of this.#rooms.get(room)?.values() ?? []) {
      if (kept.typingUntilMs !== 0 && kept.typingUntilMs <= nowMs) {
        kept.typingUntilMs = 0;
        this.#news.value = {};
      }
    }
  }

  #keptIn(room: string): Kept[] {
    void this.#news.value;
    return [...(this.#rooms.get(room)?.values() ?? [])];
  }

  marksIn(room: string): ReadMark[] {
    return this.#keptIn(room).map(({ mark }) => mark);
  }

  /** Returns the marks that currently show typing. */
  typingIn(room: string, nowMs: number): ReadMark[] {
    return this.#keptIn(room).flatMap(({ mark, typingUntilMs }) => (typingUntilMs > nowMs ? mark : []));
  }
}

/** U34: merges the marks of each user's devices. */
export function positionsOf(marks: readonly ReadMark[]): Position[] {
  const positions = new Map<string, Position>();
  for (const { user, next, waiting } of marks) {
    const known = positions.get(user) ?? { next: 0, waiting: [] };
    positions.set(user, {
      user,
      next: Math.max(known.next, next),
      waiting: [...known.waiting, ...(waiting === null ? [] : [waiting])],
    });
  }
  return [...positions.values()];
}

/**
 * U28, U29: returns true if the user's marks in a room, which are `known`, do not say what `wanted`
 * says about reading.
 */
export function isMarkDue(
  wanted: Pick<ReadMark, 'device' | 'next' | 'waiting' | 'isShared'>,
  known: readonly ReadMark[],
): boolean {
  const mustRetract = !wanted.isShared && known.some(({ device, isShared }) => device === wanted.device && isShared);
  const covering = known.filter(({ isShared }) => isShared || !wanted.isShared);
  const isFurther = wanted.next > Math.max(0, ...covering.map(({ next }) => next));
  return mustRetract || isFurther || (wanted.waiting !== null && !covering.some(({ waiting }) => waiting === wanted.waiting));
}
