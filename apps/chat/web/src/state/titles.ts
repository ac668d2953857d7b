/**
 * The display titles of rooms. A direct message room is named after the other user, with a key tag
 * if that name is ambiguous.
 */

import type { RoomInfo } from '../lib/chat/rooms.ts';
import { titleOf } from '../lib/chat/titles.ts';
import type { Chat } from './chat.svelte.ts';

export function shownTitle({ people, rooms }: Chat, room: Pick<RoomInfo, 'name' | 'direct'> & Partial<RoomInfo>): string {
  if (room.direct !== null) {
    return people.shown(room.direct.key, room.direct.name);
  }
  const [title, plain] = [titleOf(room, rooms.appearances.of(room.name)), titleOf(room)];
  // Titles are not unique, so outsiders also see the name, and later private rooms get a number.
  const isEarlier = (other: RoomInfo) =>
    other.createdUs < (room.createdUs ?? 0) &&
    other.role !== null &&
    other.direct === null &&
    titleOf(other, rooms.appearances.of(other.name)) === title;
  const earlier = room.access === 'invite-only' ? rooms.list.filter(isEarlier).length : 0;
  return earlier > 0 ? `${title} (${earlier + 1})` : room.role === null && title !== plain ? `${title} (${plain})` : title;
}

/** Returns the display title for a room name, even if the room is not in the list. */
export function titleByName(chat: Chat, name: string): string {
  return shownTitle(chat, chat.rooms.info(name) ?? { name, direct: null });
}
