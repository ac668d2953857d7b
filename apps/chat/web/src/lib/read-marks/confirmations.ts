/** U34: finds the entry that an unconfirmed message has become, by its withdrawal index. */

import { cell } from 'outvote-client/browser';
import { bytesOf } from 'outvote-client/encoding';
import { encodeWritten } from '../chat/operations.ts';
import { NAME_REACH } from '../chat/order.ts';
import type { ChatSource } from '../chat/source.ts';
import { withdrawalIndex } from '../chat/withdrawal.ts';
import type { ReadMark } from './format.ts';

/** A member can name a new message in every mark, so each user's searches are this far apart. */
const PAUSE_MS = 3_000;
const MAX_REMEMBERED = 4_096;

export class Confirmations {
  readonly #source: Pick<ChatSource, 'storedEntries'>;
  readonly #found = cell<ReadonlyMap<number, number>>(new Map());
  /** The index up to which the room has been searched, by withdrawal index. */
  readonly #searched = new Map<number, number>();
  readonly #nextSearchMs = new Map<string, number>();

  constructor(source: Pick<ChatSource, 'storedEntries'>) {
    this.#source = source;
  }

  indexOf(withdrawal: number): number | undefined {
    return this.#found.value.get(withdrawal);
  }

  /**
   * Searches the entries from the mark's position up to `end`. They are needed as the replicas
   * store them, because a withdrawal index covers the encrypted content.
   */
  async seek({ room, next, user, waiting }: ReadMark, end: number): Promise<void> {
    if (waiting === null || this.#found.value.has(waiting)) {
      return;
    }
    const from = this.#searched.get(waiting) ?? next;
    const before = Math.min(end, next + NAME_REACH);
    if (from >= before || performance.now() < (this.#nextSearchMs.get(user) ?? 0)) {
      return;
    }
    // A long search earns a longer pause.
    this.#nextSearchMs.set(user, performance.now() + PAUSE_MS * (1 + (before - from) / 50));
    if (this.#searched.size >= MAX_REMEMBERED) {
      this.#searched.clear();
    }
    this.#searched.set(waiting, before);
    const { entries } = await this.#source.storedEntries(room, { after: from - 1, before, limit: NAME_REACH });
    const entry = entries.find(
      ({ notify, content }) =>
        withdrawalIndex(encodeWritten({ room, notify: [...notify], content: bytesOf(content) })) === waiting,
    );
    if (entry !== undefined) {
      this.#found.value = new Map(this.#found.value).set(waiting, entry.index);
    }
  }
}
