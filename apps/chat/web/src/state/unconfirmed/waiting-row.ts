/** U13: a message that waits for its confirmation is an ordinary row, with a state. */

import type { Entry } from '../../lib/chat/entries.ts';
import { messageId, provisionalIndex } from '../../lib/chat/order.ts';
import { type MessageItem, Timeline } from '../../lib/chat/timeline.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';

/** The author has `deleted` it, or it was `rejected` and will not be confirmed. */
export type WaitingState = 'waiting' | 'deleted' | 'rejected';

/** The row's `index` is provisional. */
export type WaitingRow = MessageItem & {
  waiting: {
    id: string;
    entry: Entry;
    state: WaitingState;
    /** This device's request, or `null` for another device's message. */
    own: OutgoingRequest | null;
    /** Stays the same while the row's state changes. */
    identity: object;
  };
};

export type WaitingMessage = Pick<Entry, 'room' | 'key' | 'timeUs' | 'notify' | 'content'>;

/** Returns the entry that a message will become, under its provisional index. */
export function provisionalEntry(message: WaitingMessage, id = messageId(message)): Entry {
  return { ...message, index: provisionalIndex(id), sequence: 0, position: 0, author: '', isHidden: false };
}

/** Returns the row of a text or a file. */
export function waitingRow(message: WaitingMessage, identity: object, own: OutgoingRequest | null): WaitingRow {
  const id = messageId(message);
  const entry = provisionalEntry(message, id);
  const timeline = new Timeline();
  timeline.take(entry);
  return { ...(timeline.item(entry.index) as MessageItem), waiting: { id, entry, state: 'waiting', own, identity } };
}

export function asDeleted<T extends MessageItem>(item: T): T {
  return { ...item, isDeleted: true, text: '', reply: null, quoted: undefined, reported: null, notify: [] };
}

export function inState(row: WaitingRow, state: WaitingState): WaitingRow {
  return { ...(state === 'deleted' ? asDeleted(row) : row), waiting: { ...row.waiting, state } };
}

/** Returns true unless the message has failed or was withdrawn. */
export function isStanding({ waiting: { state, own } }: WaitingRow): boolean {
  return state === 'waiting' && !own?.isOver && !own?.isWithdrawn;
}
