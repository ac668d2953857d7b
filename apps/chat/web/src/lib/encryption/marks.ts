/**
 * The locally stored record (a "mark") of each encrypted room. A marked room is always treated as
 * encrypted, so replicas cannot downgrade it.
 */

import { cell } from 'outvote-client/browser';
import { saveSetting, readSetting } from '../storage/settings.ts';
import type { Title } from './title.ts';

/** A title, with the index of its message and the number of the key rotation that encrypted it. */
export type TitleRecord = Title & { index: number; rotation: number };
export type Mark = {
  title?: TitleRecord;
  /** The lowest index of a valid encrypted message. Plaintext messages after it are ignored. */
  since?: number;
  /**
   * K3: how the user got the room, by creating it or through this link. It is cleared once the
   * roster confirms that.
   */
  origin?: 'own' | { link: string; inviter: string } | undefined;
  /** K3: the verified founder of an ID-named room. */
  founder?: string;
  /**
   * K14: set if this device joined the room or gave it its first key, or if the user accepted it.
   * The value is the number of the pinned rotation that the user chose to do without, or 0.
   */
  accepted?: number;
  /** K4: the ID of the newest rotation, and when this device first saw it, by its own clock. */
  seen?: { id: string; atMs: number };
  /** K11: the ID of the last rotation that was reported as the work of a copy of this device. */
  reported?: string;
  /** H40: set if the mark comes from before a successor, which may lack the room. */
  isInherited?: true;
};

const isNewer = (title: TitleRecord, known?: TitleRecord) =>
  known === undefined || (title.number - known.number || title.index - known.index) > 0;

export class Marks {
  readonly #prefix: string;
  /** Replaced whenever a mark changes, to trigger reactive updates. */
  readonly #news = cell({});
  readonly #known = new Map<string, Mark | null>();

  constructor(cluster: string, device: string) {
    this.#prefix = `outvote.sealed.${cluster}.${device}.`;
    addEventListener('storage', (event) => {
      const { key } = event as { key?: string | null };
      if (key?.startsWith(this.#prefix)) {
        this.#known.delete(key.slice(this.#prefix.length));
        this.#news.value = {};
      }
    });
  }

  of(room: string): Mark | null {
    void this.#news.value;
    if (!this.#known.has(room)) {
      this.#known.set(room, readSetting(this.#prefix + room) as Mark | null);
    }
    return this.#known.get(room) ?? null;
  }

  /** Returns true if the room is encrypted, and is known to exist in the present cluster. */
  exists(room: string): boolean {
    const mark = this.of(room);
    return mark !== null && (!mark.isInherited || mark.seen !== undefined);
  }

  set(room: string, change: Mark = {}): void {
    if (this.of(room) === null || Object.keys(change).length > 0) {
      // Another tab may have stored something newer that this one has not heard of yet.
      const known = { ...this.of(room), ...change };
      const stored = readSetting(this.#prefix + room) as Mark | null;
      const mark = { ...known, ...stored, ...change };
      for (const { title, since } of [known, stored ?? {}]) {
        Object.assign(
          mark,
          title && isNewer(title, mark.title) && { title },
          (since ?? Infinity) < (mark.since ?? Infinity) && { since },
        );
      }
      this.#known.set(room, mark);
      saveSetting(this.#prefix + room, mark);
      this.#news.value = {};
    }
  }

  /** The rooms whose titles are stored. */
  get titled(): string[] {
    const places = Object.keys(localStorage).filter((name) => name.startsWith(this.#prefix));
    return places.map((place) => place.slice(this.#prefix.length)).filter((room) => this.of(room)?.title !== undefined);
  }

  /** Deletes these rooms' titles, and keeps the records that prevent a downgrade. */
  forgetTitles(rooms = this.titled): void {
    for (const room of rooms) {
      const stored = readSetting(this.#prefix + room) as Mark | null;
      if (stored !== null) {
        saveSetting(this.#prefix + room, { ...stored, title: undefined });
        this.#known.delete(room);
        this.#news.value = {};
      }
    }
  }

  accept(room: string, accepted = this.of(room)?.accepted ?? 0): void {
    this.set(room, { accepted });
  }

  noteTitle(room: string, title: TitleRecord): void {
    if (isNewer(title, this.of(room)?.title)) {
      this.set(room, { title });
    }
  }
}
