/** Notifies of messages, and withdraws the notification of one that was deleted or read. */

import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { MOST_ROOMS } from '../lib/chat/source.ts';
import { previewOf } from '../lib/chat/titles.ts';
import { isWatched, type Notifications } from '../lib/notifications.ts';
import { coalesced } from '../lib/tasks.ts';
import type { Chat } from './chat.svelte.ts';
import { notices } from './notices.svelte.ts';
import { shownTitle } from './titles.ts';

/** Notifications of one room that stand at a time. */
const MOST_STANDING = 5;

/** The messages of a room that have a notification, and the last entry known to delete none. */
type Standing = { indexes: number[]; checked: number };

export class Notifier {
  readonly #chat: Chat;
  readonly #system: Pick<Notifications, 'show' | 'withdraw'>;
  readonly #standing = new Map<string, Standing>();

  constructor(chat: Chat, system: Pick<Notifications, 'show' | 'withdraw'>) {
    [this.#chat, this.#system] = [chat, system];
  }

  /** Somebody else has written this. */
  tell(room: RoomInfo, entry: Entry): void {
    const chat = this.#chat;
    notices.read();
    if (notices.permission !== 'granted' || entry.isHidden || isWatched() || !notices.isWanted(room, entry, chat.me)) {
      return;
    }
    const content = decodeContent(entry.content);
    // An edit goes when its message is deleted.
    const index = content.kind === 'edit' ? content.index : entry.index;
    const body = previewOf(content, room.direct === null ? chat.people.shown(entry.key, entry.author) : '');
    this.#system.show({ room: room.name, index, title: shownTitle(chat, room), body, isLoud: notices.isLoud });
    const { indexes, checked } = this.#standing.get(room.name) ?? { indexes: [], checked: entry.index };
    const all = [...indexes.filter((other) => other !== index), index];
    this.#standing.set(room.name, { indexes: all, checked });
    this.#withdraw(room.name, (other) => all.slice(0, -MOST_STANDING).includes(other));
  }

  /** Looks at what was read, and what was written since: closed rooms bring no entries unasked. */
  readonly follow = coalesced(async () => {
    const { rooms } = this.#chat;
    for (const room of [...this.#standing.keys()]) {
      const isGone = rooms.info(room) === undefined;
      this.#withdraw(room, (index) => isGone || (isWatched() && index < rooms.reading.next(room)));
      // It is tried again with the next change.
      await this.#seekDeletions(room).catch(() => undefined);
    }
  });

  async #seekDeletions(room: string): Promise<void> {
    const { rooms, source } = this.#chat;
    for (;;) {
      const after = this.#standing.get(room)?.checked ?? Infinity;
      const isDue = after + 1 < (rooms.info(room)?.nextIndex ?? 0);
      const entries = isDue ? (await source.entries(room, { after, limit: MOST_ROOMS })).entries : [];
      const [last, standing] = [entries.at(-1), this.#standing.get(room)];
      if (last === undefined || standing === undefined) {
        return;
      }
      standing.checked = last.index;
      const deleted = entries
        .map(({ content }) => decodeContent(content))
        .flatMap((one) => (one.kind === 'hidden' ? one.index : []));
      this.#withdraw(room, (index) => deleted.includes(index));
    }
  }

  #withdraw(room: string, isOver: (index: number) => boolean): void {
    const standing = this.#standing.get(room);
    if (standing === undefined) {
      return;
    }
    standing.indexes.filter(isOver).forEach((index) => this.#system.withdraw({ room, index }));
    standing.indexes = standing.indexes.filter((index) => !isOver(index));
    if (standing.indexes.length === 0) {
      this.#standing.delete(room);
    }
  }
}
