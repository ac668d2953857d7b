/** What rooms are called on the page: one of two people by the other one, who may have a double. */

import type { RoomInfo } from '../lib/chat/rooms.ts';
import { titleOf } from '../lib/chat/titles.ts';
import type { Chat } from './chat.svelte.ts';

export function shownTitle({ people, rooms }: Chat, room: Pick<RoomInfo, 'name' | 'direct'> & Partial<RoomInfo>): string {
  if (room.direct !== null) {
    return people.shown(room.direct.key, room.direct.name);
  }
  const [title, plain] = [titleOf(room, rooms.looks.of(room.name)), titleOf(room)];
  // Titles are not unique, so who picks among rooms as a stranger reads the name, too.
  return room.role === null && title !== plain ? `${title} (${plain})` : title;
}

/** The same for a room that may not be listed. */
export function titleByName(chat: Chat, name: string): string {
  return shownTitle(chat, chat.rooms.info(name) ?? { name, direct: null });
}
