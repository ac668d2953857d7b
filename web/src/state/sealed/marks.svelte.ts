/**
 * What this browser knows of sealed rooms before it asks. A room that has a mark stays sealed,
 * whatever replicas say later.
 */

import { keep, readKept } from '../../lib/kept.ts';
import type { Title } from '../../lib/sealed/title.ts';

/** A title, its line's index, and the number of the rotation under which that stands. */
export type Said = Title & { index: number; rotation: number };
export type Mark = {
  title?: Said;
  /** The lowest index at which a sealed line has counted. No plain line counts behind it. */
  since?: number;
  /** K3: the visitor made the room, or came by this link, and the roster is yet to show that. */
  origin?: 'own' | { link: string; inviter: string } | undefined;
  /** K3: the verified founder of an ID-named room. */
  founder?: string;
};

const isNewer = (title: Said, known?: Said) =>
  known === undefined || (title.number - known.number || title.index - known.index) > 0;

export class Marks {
  readonly #prefix: string;
  /** Another one whenever a mark changes. */
  #news = $state.raw({});
  readonly #known = new Map<string, Mark | null>();

  constructor(cluster: string, device: string) {
    this.#prefix = `outvote.sealed.${cluster}.${device}.`;
    addEventListener('storage', ({ key }) => {
      if (key?.startsWith(this.#prefix)) {
        this.#known.delete(key.slice(this.#prefix.length));
        this.#news = {};
      }
    });
  }

  of(room: string): Mark | null {
    void this.#news;
    if (!this.#known.has(room)) {
      this.#known.set(room, readKept(this.#prefix + room) as Mark | null);
    }
    return this.#known.get(room) ?? null;
  }

  set(room: string, change: Mark = {}): void {
    if (this.of(room) === null || Object.keys(change).length > 0) {
      // Another tab may have stored something newer that this one has not heard of yet.
      const [known, stored] = [{ ...this.of(room), ...change }, readKept(this.#prefix + room) as Mark | null];
      const mark = { ...known, ...stored, ...change };
      for (const { title, since } of [known, stored ?? {}]) {
        Object.assign(
          mark,
          title && isNewer(title, mark.title) && { title },
          (since ?? Infinity) < (mark.since ?? Infinity) && { since },
        );
      }
      this.#known.set(room, mark);
      keep(this.#prefix + room, mark);
      this.#news = {};
    }
  }

  hearTitle(room: string, title: Said): void {
    if (isNewer(title, this.of(room)?.title)) {
      this.set(room, { title });
    }
  }
}
