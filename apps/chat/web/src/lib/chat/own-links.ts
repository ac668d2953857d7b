/**
 * Stores the private keys of invitation links created in this browser. The log has only the public
 * keys, which are not enough to show a link again.
 */

export type OwnLink = {
  /** The invitation's public key, followed by its private seed, both in hexadecimal. */
  key: string;
  seed: string;
  /** Whether the link was copied or shown as a code, so that somebody else may have it. */
  isGiven: boolean;
  /** Details of a link to an encrypted room that the replicas do not receive or do not list. */
  label?: string;
  hasHistory?: boolean;
};

/** The maximum number of stored links, which is more than one room can have. */
const MAX_LINKS = 200;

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

  clear(): void {
    localStorage.removeItem(this.#place);
  }

  /** Stores a link, replacing any earlier record with the same key. */
  keep(link: OwnLink): void {
    const others = this.#all.filter(({ key }) => key !== link.key);
    try {
      localStorage.setItem(this.#place, JSON.stringify([...others, link].slice(-MAX_LINKS)));
    } catch {
      // The link still works, but it cannot be shown again.
    }
  }
}
