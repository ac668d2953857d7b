/**
 * What stays in sight is checked, and the name of who wrote it is asked for.
 * What somebody scrolls past costs nothing.
 */

import type { Item } from '../lib/chat/timeline.ts';
import type { Chat } from './chat.svelte.ts';
import type { Room } from './room.svelte.ts';

export class VisibleRows {
  readonly #chat: Chat;
  readonly #room: Room;
  /** What was heeded, and what is to be called once it is out of sight. */
  readonly #heeded = new Map<Item, () => void>();
  #before: ReadonlySet<Item> = new Set();

  constructor(chat: Chat, room: Room) {
    this.#chat = chat;
    this.#room = room;
  }

  /**
   * These are in sight now. While somebody scrolls, those are heeded that were so at the last look,
   * too.
   */
  look(items: readonly Item[], isMoving = false): void {
    const now = new Set(items);
    for (const [item, leave] of this.#heeded) {
      if (!now.has(item)) {
        this.#heeded.delete(item);
        leave();
      }
    }
    for (const item of items) {
      if (!this.#heeded.has(item) && (!isMoving || this.#before.has(item))) {
        this.#heeded.set(item, this.#heed(item));
      }
    }
    this.#before = now;
  }

  #heed(item: Item): () => void {
    const { index, key, author } = item;
    this.#chat.people.hear(key, author);
    return this.#room.proving.see(index);
  }
}
