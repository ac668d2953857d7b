/** What people are called. Each name came in a proven answer, and names never change. */

import { lookOf, looksTagged, tagged } from '../lib/alike.ts';
import type { Source } from '../lib/chat/source.ts';
import { escapeName } from '../lib/escape.ts';

/** What there is to a name alone. */
type Look = { escaped: string; look: string; isTagged: boolean };

export class People {
  readonly #names = new Map<string, string>();
  readonly #asked = new Set<string>();
  /** Whose names look alike, by that look. */
  readonly #alike = new Map<string, readonly string[]>();
  readonly #looks = new Map<string, Look>();
  readonly #source: Pick<Source, 'nameOf' | 'keyOf'>;
  /**
   * Another one whenever more is known. Each row of a room reads names: to follow one value costs
   * it less than to follow those of all maps.
   */
  #news = $state.raw({});

  constructor(source: Pick<Source, 'nameOf' | 'keyOf'>) {
    this.#source = source;
  }

  /** The name of a key, as far as it is known. */
  nameOf(key: string): string {
    void this.#news;
    return this.#names.get(key) ?? '';
  }

  /**
   * What a person is called where people read it; `said` is the name beside their entry. Who could
   * be taken for somebody else is told apart by the beginning of the key.
   */
  shown(key: string, said = ''): string {
    const name = this.nameOf(key) || said;
    if (name === '') {
      return '';
    }
    const { escaped, look, isTagged } = this.#look(name);
    const others = (this.#alike.get(look) ?? []).filter((other) => other !== key);
    return isTagged || others.length > 0 ? tagged(escaped, key, others) : escaped;
  }

  #look(name: string): Look {
    const look = this.#looks.get(name) ?? { escaped: escapeName(name), look: lookOf(name), isTagged: looksTagged(name) };
    this.#looks.set(name, look);
    return look;
  }

  /** A proven answer names this person. Where it has only the key, the name is asked for. */
  hear(key: string, name: string): void {
    if (this.#names.has(key)) {
      return;
    }
    if (name !== '') {
      const { look } = this.#look(name);
      this.#names.set(key, name);
      this.#alike.set(look, [...(this.#alike.get(look) ?? []), key]);
      this.#news = {};
    } else if (!this.#asked.has(key)) {
      this.#asked.add(key);
      void this.#source.nameOf(key).then((known) => (known === null ? this.#asked.delete(key) : this.hear(key, known)));
    }
  }

  keyOf(name: string): Promise<string | null> {
    return this.#source.keyOf(name);
  }

  /** Everybody who was heard of. */
  get all(): { key: string; name: string }[] {
    void this.#news;
    return [...this.#names].map(([key, name]) => ({ key, name }));
  }
}
