/** Shows notifications for new messages, and withdraws them when the message is read or deleted. */

import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { MAX_ROOMS } from '../lib/chat/source.ts';
import { previewOf } from '../lib/chat/titles.ts';
import { isWatched, type Notifications } from '../lib/notifications/show.ts';
import { coalesced } from 'outvote-client/browser';
import type { Chat } from './chat.svelte.ts';
import { notificationSettings } from './notification-settings.svelte.ts';
import { shownTitle } from './titles.ts';

/** The maximum number of notifications shown for one room at a time. */
const MAX_VISIBLE = 5;

/**
 * A room's messages that have a notification, and the last entry that was checked for deletions.
 */
type VisibleNotification = { indexes: number[]; checked: number };

export class Notifier {
  readonly #chat: Chat;
  readonly #system: Pick<Notifications, 'show' | 'withdraw'>;
  readonly #visible = new Map<string, VisibleNotification>();

  constructor(chat: Chat, system: Pick<Notifications, 'show' | 'withdraw'>) {
    [this.#chat, this.#system] = [chat, system];
  }

  /** Shows a notification for another user's entry, if the user's preferences call for one. */
  notify(room: RoomInfo, entry: Entry): void {
    const chat = this.#chat;
    // The replicas also send pushes for blocked senders, so every entry is claimed.
    const isDue = chat.push?.claim({ room: room.name, index: entry.index });
    notificationSettings.read();
    if (
      notificationSettings.permission !== 'granted' ||
      entry.isHidden ||
      isWatched() ||
      !notificationSettings.isWanted(room, entry, chat.me)
    ) {
      return;
    }
    const content = decodeContent(entry.content);
    // File an edit's notification under the edited message, so that deleting the message withdraws
    // it.
    const index = content.kind === 'edit' ? content.index : entry.index;
    const body = previewOf(content, room.direct === null ? chat.people.shown(entry.key, entry.author) : '');
    this.#system.show(
      { room: room.name, index, title: shownTitle(chat, room), body, hasSound: notificationSettings.hasSound },
      isDue,
    );
    const { indexes, checked } = this.#visible.get(room.name) ?? { indexes: [], checked: entry.index };
    const all = [...indexes.filter((other) => other !== index), index];
    this.#visible.set(room.name, { indexes: all, checked });
    this.#withdraw(room.name, (other) => all.slice(0, -MAX_VISIBLE).includes(other));
  }

  /**
   * Withdraws the notifications of read or deleted messages. Deletions must be queried, because
   * entries of private rooms are not pushed.
   */
  readonly follow = coalesced(async () => {
    const { rooms } = this.#chat;
    for (const room of [...this.#visible.keys()]) {
      const isGone = rooms.info(room) === undefined;
      this.#withdraw(room, (index) => isGone || (isWatched() && index < rooms.reading.next(room)));
      // A failure is retried on the next change.
      await this.#seekDeletions(room).catch(() => undefined);
    }
  });

  async #seekDeletions(room: string): Promise<void> {
    const { rooms, source } = this.#chat;
    for (;;) {
      const after = this.#visible.get(room)?.checked ?? Infinity;
      const isDue = after + 1 < (rooms.info(room)?.nextIndex ?? 0);
      const entries = isDue ? (await source.entries(room, { after, limit: MAX_ROOMS })).entries : [];
      const [last, visible] = [entries.at(-1), this.#visible.get(room)];
      if (last === undefined || visible === undefined) {
        return;
      }
      visible.checked = last.index;
      const deleted = entries
        .map(({ content }) => decodeContent(content))
        .flatMap((one) => (one.kind === 'hidden' ? one.index : []));
      this.#withdraw(room, (index) => deleted.includes(index));
    }
  }

  #withdraw(room: string, isOver: (index: number) => boolean): void {
    const visible = this.#visible.get(room);
    if (visible === undefined) {
      return;
    }
    visible.indexes.filter(isOver).forEach((index) => this.#system.withdraw({ room, index }));
    visible.indexes = visible.indexes.filter((index) => !isOver(index));
    if (visible.indexes.length === 0) {
      this.#visible.delete(room);
    }
  }
}
