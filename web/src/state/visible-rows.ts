/** Who wrote what stays in sight is known by name. What somebody scrolls past costs nothing. */

import type { Item } from '../lib/chat/timeline.ts';
import type { People } from './people.svelte.ts';

export class VisibleRows {
  readonly #people: People;
  #before: ReadonlySet<Item> = new Set();

  constructor(people: People) {
    this.#people = people;
  }

  /** These are in sight now. While somebody scrolls, those count that were so at the last look. */
  look(items: readonly Item[], isMoving = false): void {
    for (const item of items.filter((one) => !isMoving || this.#before.has(one))) {
      this.#people.hear(item.key, item.author);
    }
    this.#before = new Set(items);
  }
}
