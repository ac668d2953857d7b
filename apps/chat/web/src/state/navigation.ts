/**
 * Decides which room is open. The room never changes while the user is typing, because the rest of
 * the sentence would be sent to the other room, possibly without encryption.
 */

import { draftStore, saveDraft, saveOpenRoom, savePollDraft, readOpenRoom } from '../lib/chat/drafts.ts';
import type { Chat } from './chat.svelte.ts';
import { view } from './view.svelte.ts';

/** The room that the address names, if any. */
export function namedRoom(): string | null {
  try {
    return decodeURIComponent(location.hash.slice(1)) || null;
  } catch {
    return null;
  }
}

/**
 * Opens a room and names it in the address, so that Back returns to the previous room. If the user
 * has started typing since asking for it, as during a slow invitation, the room is only offered.
 */
export function openRoom(chat: Chat, name: string): void {
  view.offeredRoom = view.isTyping && name !== chat.rooms.current?.name ? name : null;
  if (view.offeredRoom !== null) {
    return;
  }
  if (namedRoom() !== name) {
    view.go(`#${encodeURIComponent(name)}`);
    chat.follow();
  } else {
    view.isAtList = false;
    void chat.rooms.open(name);
  }
}

/**
 * Shows the room that the address names. If it names none, the list is shown beside the room that
 * this tab had open, so that a reload does not put the cursor into a different room.
 */
export function showRoom(chat: Chat, name: string | null): void {
  const { rooms, sender } = chat;
  view.isAtList = name === null && !view.isTyping;
  const previous = rooms.current;
  const wanted = name ?? previous?.name ?? readOpenRoom(chat.me, draftStore()) ?? rooms.list[0]?.name;
  if (wanted === undefined || wanted === previous?.name) {
    return;
  }
  // A room from which the user was removed stays listed while it holds unsent text.
  if (previous?.isLost && previous.composer.text === '' && !sender.waiting.some(({ room }) => room === previous.name)) {
    rooms.forget(previous.name);
  }
  saveOpenRoom(chat.me, wanted, draftStore());
  void rooms.open(wanted);
}

/** Drops a room that the user has left, and returns to the list if that room was open. */
export function closeRoom(chat: Chat, name: string): void {
  const wasOpen = chat.rooms.current?.name === name;
  chat.rooms.forget(name);
  chat.encryption.forget(name);
  saveDraft(name, { text: '', reply: null }, draftStore());
  savePollDraft(name, null, draftStore());
  if (wasOpen) {
    saveOpenRoom(chat.me, '', draftStore());
    view.panel = null;
    view.isTyping = false;
    view.go(location.pathname + location.search);
    chat.follow();
  }
}
