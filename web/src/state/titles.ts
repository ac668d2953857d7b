/** What rooms are called on the page: one of two people by the other one, who may have a double. */

import type { RoomInfo } from '../lib/chat/rooms.ts';
import { titleOf } from '../lib/chat/titles.ts';
import type { Chat } from './chat.svelte.ts';

export function shownTitle(chat: Chat, room: Pick<RoomInfo, 'name' | 'direct'>): string {
  return room.direct === null ? titleOf(room) : chat.people.shown(room.direct.key, room.direct.name);
}
