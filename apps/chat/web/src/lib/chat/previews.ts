/** Applies edits and deletions to the newest message that the room list shows for a room. */

import { toHex } from 'outvote-client/encoding';
import { type Content, contentOfText, decodeContent } from './content.ts';
import type { Entry } from './entries.ts';
import type { RoomInfo } from './rooms.ts';
import { Timeline } from './timeline.ts';

/** Returns true for a message, as opposed to an edit, a reaction or a note. */
export const isStandalone = (content: Content) =>
  ['text', 'file'].includes(content.kind) || (content.kind === 'unknown' && !content.isNote);

/** Returns true if the entry is new for this user: a message, or an edit that mentions them. */
export function countsAsNew(entry: Entry, me: string): boolean {
  const content = decodeContent(entry.content);
  return isStandalone(content) || (content.kind === 'edit' && entry.notify.includes(me));
}

export const withText = (entry: Entry, text: string): Entry => ({ ...entry, content: toHex(contentOfText(text)) });

export const withoutLatest = (room: RoomInfo): RoomInfo => ({
  ...room,
  latest: room.latest && { ...room.latest, content: '', isHidden: true },
});

/** Returns the room as changed by `entries`, which begin with its newest message. */
export function withLaterChanges(room: RoomInfo, entries: readonly Entry[]): RoomInfo {
  const { latest } = room;
  const timeline = new Timeline();
  entries.forEach((entry) => timeline.take(entry));
  const item = latest && timeline.item(latest.index);
  if (latest === null || item?.kind !== 'message') {
    return room;
  }
  const edited = item.isEdited && item.file === null ? { ...room, latest: withText(latest, item.text) } : room;
  return item.isDeleted ? withoutLatest(room) : edited;
}

/** Keeps the entries in `known` that the event stream delivered while `loaded` was in flight. */
export function withNewerEntries(loaded: RoomInfo, known: RoomInfo | undefined): RoomInfo {
  if (known === undefined || known.nextIndex <= loaded.nextIndex) {
    return loaded;
  }
  const { nextIndex, latest, unread, mentions } = known;
  return { ...loaded, nextIndex, latest, unread, mentions };
}
