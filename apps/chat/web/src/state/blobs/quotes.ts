/** Finds the message that a file quotes. Unlike a text, a file can name it only by its index. */

import { pause } from 'outvote-client/blobs';
import { isProvisional, NAME_REACH } from '../../lib/chat/order.ts';
import type { Chat } from '../chat.svelte.ts';
import { isStanding } from '../unconfirmed/waiting-row.ts';

const POLL_MS = 500;

/**
 * Waits until the quoted message is confirmed, and returns its index. Returns `null` if it was
 * withdrawn or rejected, and throws if the room cannot be read.
 */
export async function confirmedIndex(chat: Chat, name: string, index: number, signal: AbortSignal): Promise<number | null> {
  if (!isProvisional(index)) {
    return index;
  }
  const room = chat.rooms.room(name);
  for (;;) {
    await room.refresh();
    if (room.error !== '' && !room.isClosed) {
      throw new Error(room.error);
    } else if (chat.unconfirmed.itemAt(room, index) === undefined) {
      // After a reload, the morning's messages may have pushed it out of the newest page.
      await room.reach(room.entries.newest - NAME_REACH);
    }
    const item = chat.unconfirmed.itemAt(room, index);
    if (item === undefined || !('waiting' in item)) {
      return item?.index ?? null;
    } else if (!isStanding(item)) {
      return null;
    }
    await pause(POLL_MS, signal);
  }
}
