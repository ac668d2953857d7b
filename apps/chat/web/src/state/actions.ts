/**
 * User actions on messages, such as sending, editing and reacting. Each is an entry in the room and
 * goes through consensus like a message.
 */

import { recordUnsavedFile } from '../lib/blobs/unsaved-files.ts';
import { fromHex, toHex, wellFormed } from 'outvote-client/encoding';
import { encodeContent, MESSAGE_ID_BYTES, type Text } from '../lib/chat/content.ts';
import { mentionsIn } from '../lib/chat/markup.ts';
import { AT } from '../lib/chat/mentions.ts';
import type { Operation, Role } from '../lib/chat/operations.ts';
import { isProvisional, NAME_DELAY_US, NAMED } from '../lib/chat/order.ts';
import type { Person, RoomInfo } from '../lib/chat/rooms.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import type { Written } from '../lib/chat/drafts.ts';
import { isSameEmoji } from '../lib/text/emoji-comparison.ts';
import { directRoom } from '../lib/encryption/digests.ts';
import { clusterNowMs } from '../lib/status/cluster-clock.ts';
import { sentence } from '../lib/text/english.ts';
import type { Chat } from './chat.svelte.ts';
import type { Room } from './room.svelte.ts';
import type { OutgoingRequest, OutgoingState } from './outgoing-request.ts';
import { isStanding } from './unconfirmed/waiting-row.ts';
import type { Upload } from './upload.svelte.ts';

const MAX_MENTIONS = 16;
/** How often a new direct message room is looked for in the list. */
const LISTED_POLL_MS = 200;

/** Returns the quoted message's index, or its ID while it is unconfirmed. */
function quoteOf(chat: Chat, room: Room, index: number | null): { reply: number | null; quoted: string | null } {
  if (index === null || !isProvisional(index)) {
    return { reply: index, quoted: null };
  }
  const item = chat.unconfirmed.itemAt(room, index);
  return item && 'waiting' in item ? { reply: null, quoted: item.waiting.id } : { reply: item?.index ?? null, quoted: null };
}

/** U5, U16: adds the time of writing, and names the unconfirmed messages that the user sees. */
function stamped(chat: Chat, room: Room, text: Text): Text {
  const { reply, quoted } = quoteOf(chat, room, text.reply);
  const seen = chat.unconfirmed.rowsOf(room).filter(isStanding);
  const writtenUs = Math.round(clusterNowMs()) * 1_000;
  // An answer moves with a confirmed text that is still waiting for a message.
  const unsettled = room.entries.unsettledSince(writtenUs - NAME_DELAY_US);
  const after = [...unsettled.slice(-NAMED), ...seen.slice(-NAMED).map(({ waiting }) => waiting.id)];
  const salt = toHex(crypto.getRandomValues(new Uint8Array(MESSAGE_ID_BYTES)));
  return { ...text, reply, writtenUs, names: { salt, after, quoted } };
}

/** Posts an entry. A text gets its stamp first. */
export function write(
  chat: Chat,
  room: Room,
  content: Parameters<typeof encodeContent>[0],
  notify: readonly string[] = [],
): OutgoingRequest {
  const after = room.isLoaded ? room.entries.newest : null;
  const dated = content.kind === 'text' ? stamped(chat, room, content) : content;
  return chat.sender.send({ kind: 'post-content', room: room.name, notify, content: encodeContent(dated) }, after);
}

/** Returns the keys of the users that a text mentions, excluding its author. */
function mentioned(chat: Chat, text: string): string[] {
  const keys = AT.test(text) ? mentionsIn(text, chat.people.all) : [];
  return keys.filter((key) => key !== chat.me).slice(0, MAX_MENTIONS);
}

/** Keeps the text in the stored draft until the outbox has it, so that a reload cannot lose it. */
function keep(room: Room, written: Written, sending: OutgoingRequest): void {
  room.composer.hold(written);
  void sending.kept.then(() => room.composer.letGo(written));
}

/** Sends a text message without touching the current draft. */
export function sendText(chat: Chat, room: Room, text: string): void {
  write(chat, room, { kind: 'text', text, reply: null, originalTimeUs: null });
}

const isEditPending = ({ sender }: Chat, room: Room, index: number) =>
  sender.waiting.some(({ change }) => change?.kind === 'edit' && change.room === room.name && change.index === index);

/** Sends the composer's text as a new message, a reply or an edit. */
export function sendDraft(chat: Chat, room: Room, written: string): void {
  const text = wellFormed(written);
  const { reply, editing } = room.composer;
  if (editing !== null) {
    // An edit notifies only the users that the message did not already mention.
    const before = room.entries.item(editing);
    const alreadyMentioned = before?.kind === 'message' ? mentioned(chat, before.text) : [];
    const named = mentioned(chat, text).filter((key) => !alreadyMentioned.includes(key));
    if (before?.kind !== 'message' || before.text !== text || isEditPending(chat, room, editing)) {
      write(chat, room, { kind: 'edit', index: editing, text }, named);
    }
  } else {
    keep(room, { text, reply }, write(chat, room, { kind: 'text', text, reply, originalTimeUs: null }, mentioned(chat, text)));
  }
  room.composer.sent();
}

/**
 * Sends a message for each file once it is ready. The typed text goes with the first file.
 */
export async function sendFiles(chat: Chat, room: Room, files: readonly Upload[], written: string): Promise<void> {
  const { composer } = room;
  // A provisional index stays, and is looked up when the upload has ended.
  const quote = quoteOf(chat, room, composer.reply).reply ?? composer.reply;
  files.slice(0, 1).forEach((first) => {
    first.text = wellFormed(written);
    first.reply = quote;
  });
  composer.attached = composer.attached.filter((one) => !files.includes(one));
  composer.leaving = [...composer.leaving, ...files];
  composer.sent();
  files.forEach(({ name, signal }) => recordUnsavedFile(chat.device, name, signal));
  for (const one of files) {
    const ready = await one.done;
    const { text, reply } = one;
    if (ready === null || one.isStopped) {
      continue;
    }
    // The user may have chosen the original file since it was prepared.
    const { outgoing } = one.blob ?? ready;
    await chat.blobs.send(room.name, { ...outgoing, text, reply, notify: mentioned(chat, text) }, one.signal).then(
      () => composer.detach(one),
      (error: unknown) => one.fail(error),
    );
  }
}

/** Toggles the user's reaction to a message. */
export function react(chat: Chat, room: Room, { index, reactions }: MessageItem, symbol: string): void {
  const isOn = reactions.find((one) => isSameEmoji(one.symbol, symbol))?.keys.includes(chat.me) !== true;
  write(chat, room, { kind: 'reaction', index, symbol, isOn });
}

/**
 * Returns the direct message room with this person and creates it if necessary, or returns `null`
 * on failure. While the quorum is missing, it returns the room before it exists.
 */
export async function openDirectMessage(chat: Chat, person: string): Promise<string | null> {
  const key = fromHex(person);
  const name = directRoom(chat.me, person);
  if (key === null) {
    return null;
  }
  const opening = chat.sender.send({ kind: 'open-direct', person: key });
  // Without a quorum, `Unconfirmed.follow` lists the room.
  while (opening.isOpen && chat.rooms.info(name) === undefined) {
    await Promise.race([opening.end, new Promise((resolve) => setTimeout(resolve, LISTED_POLL_MS))]);
  }
  if (!opening.isOpen) {
    await chat.rooms.refresh();
  }
  return opening.isOver ? null : (chat.rooms.info(name)?.name ?? null);
}

/**
 * Returns a person's role. Rules version 1 has no roles, only the single owner that the room
 * records.
 */
export function roleIn(chat: Chat, room: RoomInfo | undefined, { key, role }: Person): Role {
  return chat.version === 1 && key === room?.owner ? 'owner' : role;
}

/** Returns a sentence that explains why a request failed, or `''` if it did not fail. */
export function failureMessage(end: OutgoingState): string {
  return 'reason' in end ? sentence(end.reason) : '';
}

/** Submits an operation other than a message. Returns an error message, or `''` on success. */
export async function submitOperation(chat: Chat, operation: Operation): Promise<string> {
  const end = await chat.sender.send(operation).end;
  void chat.rooms.refresh();
  return failureMessage(end);
}
