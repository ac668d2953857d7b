/** Deleting and reporting messages, and leaving rooms. Only dialogs need this, so it loads late. */

import { bytesOf, fromHex, wellFormed } from 'outvote-client/encoding';
import { decodeContent, encodeContent, encodeDeletedImport } from '../lib/chat/content.ts';
import { recipientsOf } from '../lib/chat/moderation.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import { plainTitle } from '../lib/chat/titles.ts';
import { submitOperation, openDirectMessage } from './actions.ts';
import type { Chat } from './chat.svelte.ts';
import { closeRoom } from './navigation.ts';
import type { Room } from './room.svelte.ts';
import { view } from './view.svelte.ts';

/** Deletes a message, its edits and its file. */
export function remove(chat: Chat, room: Room, { index, file, key }: MessageItem): Promise<unknown> {
  const hide = (at: number) => chat.sender.send({ kind: 'hide-message', room: room.name, index: at });
  const hidden = hide(index);
  // Replicas cannot tell which encrypted entries are its edits. The known ones go at once, in case
  // the web app is closed. `DeletedEdits` finds the others.
  const edits = room.entries.editsOf(index).filter((at) => room.entries.at(at)?.entry.secret !== undefined);
  edits.forEach(hide);
  // Deleting a message also releases its blob.
  if (file !== null && file.blob === undefined) {
    chat.sender.send({ kind: 'drop-file', room: room.name, author: bytesOf(key), file: bytesOf(file.file) });
  }
  const entry = room.entries.at(index)?.entry;
  const record = entry === undefined ? null : encodeDeletedImport(index, entry.author, decodeContent(entry.content));
  if (record !== null) {
    chat.sender.send({ kind: 'post-content', room: room.name, notify: [], content: record });
  }
  return hidden.end;
}

/** The people who receive a report about this message. */
export function reportRecipients(chat: Chat, room: Room, { key }: MessageItem): string[] {
  const info = chat.rooms.info(room.name);
  return info === undefined ? [] : recipientsOf(info, chat.me, key);
}

const MAX_QUOTED = 200;

/** Sends each moderator the same report as the command-line client. Returns who received it. */
export async function report(chat: Chat, room: Room, item: MessageItem, reason: string): Promise<string[]> {
  const { index, key, text, author } = item;
  const name = chat.people.nameOf(key) || author;
  const secret = room.entries.at(index)?.entry.secret;
  const isEncrypted = chat.encryption.isRoomEncrypted(room.name);
  const where = isEncrypted ? chat.rooms.appearances.of(room.name)?.title || plainTitle(room.name) : room.name;
  const summary = `reports message ${index} of ${where}, by ${name}: "${[...text].slice(0, MAX_QUOTED).join('')}"`;
  const reported = { room: room.name, index };
  const content = encodeContent({
    kind: 'text',
    text: wellFormed([summary, reason.trim()].filter(Boolean).join('\n')),
    reply: null,
    originalTimeUs: null,
    reported,
    ...(secret !== undefined && { secret }),
  });
  const notified: string[] = [];
  for (const moderator of reportRecipients(chat, room, item)) {
    const direct = await openDirectMessage(chat, moderator);
    if (
      direct !== null &&
      (await submitOperation(chat, { kind: 'post-content', room: direct, notify: [moderator], content })) === ''
    ) {
      notified.push(moderator);
    }
  }
  return notified;
}

/** Makes `successor` an owner and leaves the room. Returns an error message, or `''` on success. */
export async function leave(chat: Chat, room: string, successor: string | undefined): Promise<string> {
  const { dialog } = view;
  const person = successor === undefined ? null : fromHex(successor);
  const errorText =
    (person === null ? '' : await submitOperation(chat, { kind: 'set-role', room, person, role: 'owner' })) ||
    (await submitOperation(chat, { kind: 'leave', room }));
  // A user who has closed the dialog may be typing by now, so the room stays open then.
  if (errorText === '' && view.dialog === dialog) {
    view.dismiss();
    closeRoom(chat, room);
  }
  return errorText;
}
