/**
 * The secret halves of the invitation links that were made in this browser: the log knows the
 * public ones alone, and a link that is shown again takes both.
 */

export type OwnLink = {
  /** The ticket's key and what it is made of, in hexadecimal. */
  key: string;
  seed: string;
  /** Whether it was copied, or its code shown: somebody may have it. */
  isGiven: boolean;
  /** What replicas are not told of a link into a sealed room, or do not list. */
  label?: string;
  hasHistory?: boolean;
};

/** More than a room can have. */
const MOST = 200;

export class OwnLinks {
  readonly #place: string;

  constructor(cluster: string) {
    this.#place = `outvote.links.${cluster}`;
  }

  get #all(): OwnLink[] {
    try {
      return JSON.parse(localStorage.getItem(this.#place) ?? '[]') as OwnLink[];
    } catch {
      return [];
    }
  }

  find(key: string): OwnLink | undefined {
    return this.#all.find((link) => link.key === key);
  }

  /** Keeps a link, in place of what was kept of it. */
  keep(link: OwnLink): void {
    const others = this.#all.filter(({ key }) => key !== link.key);
    try {
      localStorage.setItem(this.#place, JSON.stringify([...others, link].slice(-MOST)));
    } catch {
      // It works, and cannot be shown again.
    }
  }
}
