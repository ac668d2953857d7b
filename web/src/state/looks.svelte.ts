/** The titles and pictures of rooms, which the list of rooms does not carry. */

import type { Look, RoomInfo } from '../lib/chat/rooms.ts';
import type { Source } from '../lib/chat/source.ts';

/** Rooms in one question: it stands in an address, which has an end. */
const AT_ONCE = 30;

export class Looks {
  #all = $state.raw<ReadonlyMap<string, Look>>(new Map());
  readonly #source: Pick<Source, 'titles' | 'version'>;
  /** By room, the latest question, and up to which entry its answer holds. */
  readonly #asked = new Map<string, { nextIndex: number }>();

  /** The title of a sealed room, which no replica knows. */
  sealed: (room: string) => Look | undefined = () => undefined;

  constructor(source: Pick<Source, 'titles' | 'version'>) {
    this.#source = source;
  }

  of(room: string): Look | undefined {
    return this.sealed(room) ?? this.#all.get(room);
  }

  /** Asks for those that may have been renamed: that writes an entry which is no message. */
  async follow(rooms: readonly Pick<RoomInfo, 'name' | 'direct' | 'nextIndex' | 'latest'>[]): Promise<void> {
    if (this.#source.version < 4) {
      return;
    }
    const due = rooms.filter(({ name, direct, nextIndex, latest }) => {
      const asked = this.#asked.get(name);
      if (asked !== undefined && asked.nextIndex === latest?.index) {
        asked.nextIndex += 1;
      }
      return direct === null && this.sealed(name) === undefined && nextIndex > (asked?.nextIndex ?? 0);
    });
    const parts = Array.from({ length: Math.ceil(due.length / AT_ONCE) }, (_, at) => due.slice(at * AT_ONCE, (at + 1) * AT_ONCE));
    await Promise.all(parts.map((part) => this.#ask(part)));
  }

  async #ask(rooms: readonly Pick<RoomInfo, 'name' | 'nextIndex'>[]): Promise<void> {
    const questions = new Map(rooms.map(({ name, nextIndex }) => [name, { nextIndex }]));
    questions.forEach((question, name) => this.#asked.set(name, question));
    const found = await this.#source.titles([...questions.keys()]).catch(() => null);
    const all = new Map(this.#all);
    for (const [name, question] of questions) {
      const look = found?.get(name);
      if (this.#asked.get(name) !== question) {
        continue; // A later answer counts.
      } else if (found === null) {
        this.#asked.delete(name);
      } else if (look === undefined) {
        all.delete(name);
      } else {
        all.set(name, look);
      }
    }
    this.#all = all;
  }
}
