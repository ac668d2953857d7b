/** Shows notifications for new messages, and withdraws them when the message is read or deleted. */

import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { isProvisional, messageId, provisionalIndex } from '../lib/chat/order.ts';
import { countsAsNew } from '../lib/chat/previews.ts';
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
 * `confirmed` has the real index of each provisional one, once it is known.
 */
type VisibleNotification = { indexes: number[]; checked: number; confirmed: Map<number, number> };

export class Notifier {
  readonly #chat: Chat;
  readonly #system: Pick<Notifications, 'show' | 'withdraw'>;
  readonly #visible = new Map<string, VisibleNotification>();
  /** For each room, the read position at which the next message is known to be unread. */
  readonly #unreadAt = new Map<string, number>();

  constructor(chat: Chat, system: Pick<Notifications, 'show' | 'withdraw'>) {
    this.#chat = chat;
    this.#system = system;
  }

  /** Announces another user's new entry, unless that happened while it was unconfirmed (U18). */
  notify(room: RoomInfo, entry: Entry): void {
    const { announced, push } = this.#chat;
    // The replicas also send pushes for blocked senders, so every entry is claimed.
    const isDue = push?.claim({ room: room.name, index: entry.index });
    // The claim also brings what the worker has announced.
    void Promise.resolve(isDue).then(async (isOwnTurn = true) => {
      announced.reload();
      if (isOwnTurn && !(announced.hasAnyIn(room.name) && (await this.#wasAnnounced(entry)))) {
        this.#show(room, entry);
      }
    });
  }

  async #wasAnnounced(listed: Entry): Promise<boolean> {
    const { announced, source } = this.#chat;
    const has = (entry: Entry) => announced.has(provisionalIndex(messageId(entry)));
    if (has(listed) || listed.secret !== undefined) {
      return has(listed);
    }
    // The room list has only the beginning of an unencrypted text.
    const page = await source.entries(listed.room, { after: listed.index - 1, limit: 1 }).catch(() => null);
    return page?.entries.some((entry) => entry.isHidden || has(entry)) === true;
  }

  /** U18: announces an unconfirmed message, unless this device has done so before. */
  async announce(entry: Entry): Promise<void> {
    const { announced, me, push, rooms } = this.#chat;
    const room = rooms.info(entry.room);
    await push?.adoptWorkerChanges();
    if (room !== undefined && entry.key !== me && announced.add(room.name, [entry.index])) {
      this.#show(room, entry);
    }
  }

  /** Shows a notification, if the user's preferences call for one. */
  #show(room: RoomInfo, entry: Entry): void {
    const chat = this.#chat;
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
    this.#system.show({ room: room.name, index, title: shownTitle(chat, room), body, hasSound: notificationSettings.hasSound });
    const checked = isProvisional(index) ? room.nextIndex - 1 : entry.index;
    const visible = this.#visible.get(room.name) ?? { indexes: [], checked, confirmed: new Map<number, number>() };
    const all = [...visible.indexes.filter((other) => other !== index), index];
    this.#visible.set(room.name, { ...visible, indexes: all });
    this.#withdraw(room.name, (other) => all.slice(0, -MAX_VISIBLE).includes(other));
  }

  withdraw(room: string, index: number): void {
    this.#withdraw(room, (other) => other === index);
  }

  /**
   * Withdraws the notifications of read or deleted messages. Deletions must be queried, because
   * entries of private rooms are not pushed.
   */
  readonly follow = coalesced(async () => {
    const { announced, rooms } = this.#chat;
    for (const room of [...this.#visible.keys()]) {
      const isGone = rooms.info(room) === undefined;
      const isRead = (index: number) => index < rooms.reading.next(room) || announced.isRead(index);
      this.#withdraw(room, (index) => isGone || (isWatched() && isRead(index)));
      // A failure is retried on the next change.
      await this.#seekDeletions(room).catch(() => undefined);
    }
    await Promise.allSettled(rooms.list.filter(({ name }) => announced.hasAnyIn(name)).map((room) => this.#skipRead(room)));
  });

  /** U18: moves the read position past the messages that were read before their confirmation. */
  async #skipRead({ name, nextIndex }: RoomInfo): Promise<void> {
    const { announced, me, rooms, source } = this.#chat;
    const next = rooms.reading.next(name);
    if (next >= nextIndex || this.#unreadAt.get(name) === next) {
      return;
    }
    const { entries } = await source.entries(name, { after: next - 1, limit: MAX_ROOMS });
    const messages = entries.filter((entry) => entry.key !== me && !entry.isHidden && countsAsNew(entry, me));
    const unread = messages.find((entry) => !announced.isRead(provisionalIndex(messageId(entry))));
    this.#unreadAt.set(name, unread?.index ?? -1);
    if (messages[0] !== unread) {
      rooms.readElsewhere(name, unread?.index ?? (entries.at(-1)?.index ?? 0) + 1);
    }
  }

  async #seekDeletions(room: string): Promise<void> {
    const { rooms, source } = this.#chat;
    for (;;) {
      const after = this.#visible.get(room)?.checked ?? Infinity;
      const isDue = after + 1 < (rooms.info(room)?.nextIndex ?? 0);
      const entries = isDue ? (await source.entries(room, { after, limit: MAX_ROOMS })).entries : [];
      const last = entries.at(-1);
      const visible = this.#visible.get(room);
      if (last === undefined || visible === undefined) {
        return;
      }
      visible.checked = last.index;
      for (const entry of visible.indexes.some(isProvisional) ? entries : []) {
        const index = provisionalIndex(messageId(entry));
        if (visible.indexes.includes(index)) {
          visible.confirmed.set(index, entry.index);
        }
      }
      const deleted = entries
        .map(({ content }) => decodeContent(content))
        .flatMap((one) => (one.kind === 'hidden' ? one.index : []));
      this.#withdraw(room, (index) => deleted.includes(index));
    }
  }

  #withdraw(room: string, test: (index: number) => boolean): void {
    const visible = this.#visible.get(room);
    if (visible === undefined) {
      return;
    }
    const isOver = (index: number) => test(index) || test(visible.confirmed.get(index) ?? index);
    visible.indexes.filter(isOver).forEach((index) => this.#system.withdraw({ room, index }));
    visible.indexes = visible.indexes.filter((index) => !isOver(index));
    if (visible.indexes.length === 0) {
      this.#visible.delete(room);
    }
  }
}
