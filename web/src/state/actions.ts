/** What people do to messages: all of it is written into the room, and agreed on like a message. */

import { fromHex, wellFormed } from '../lib/bytes.ts';
import { encodeContent } from '../lib/chat/content.ts';
import { mentionsIn } from '../lib/chat/markup.ts';
import { AT } from '../lib/chat/mentions.ts';
import type { Operation, Role } from '../lib/chat/operations.ts';
import type { Person, RoomInfo } from '../lib/chat/rooms.ts';
import type { MessageItem } from '../lib/chat/timeline.ts';
import type { Written } from '../lib/drafts.ts';
import { isSameEmoji } from '../lib/emoji-comparison.ts';
import { directRoom } from '../lib/sealed/digests.ts';
import { sentence } from '../lib/words.ts';
import type { Chat } from './chat.svelte.ts';
import type { Room } from './room.svelte.ts';
import type { Sending, SendingState } from './sending.svelte.ts';
import type { Upload } from './upload.svelte.ts';

const MOST_MENTIONS = 16;

function write(chat: Chat, room: Room, content: Parameters<typeof encodeContent>[0], notify: readonly string[] = []): Sending {
  const after = room.isLoaded ? room.lines.newest : null;
  return chat.sender.send({ kind: 'post-content', room: room.name, notify, content: encodeContent(content) }, after);
}

/** Whom a text names, but for the author. */
function mentioned(chat: Chat, text: string): string[] {
  const keys = AT.test(text) ? mentionsIn(text, chat.people.all) : [];
  return keys.filter((key) => key !== chat.me).slice(0, MOST_MENTIONS);
}

/** Until the outbox has a message, a reload would lose it. */
function keep(room: Room, written: Written, sending: Sending): void {
  room.writing.hold(written);
  void sending.kept.then(() => room.writing.letGo(written));
}

/** Says this, whatever is being written. */
export function sayLine(chat: Chat, room: Room, text: string): void {
  write(chat, room, { kind: 'text', text, reply: null, saidUs: null });
}

/** Sends what was written: a message, an answer, or another text for an earlier one. */
export function say(chat: Chat, room: Room, written: string): void {
  const text = wellFormed(written);
  const { reply, editing } = room.writing;
  if (chat.version === 1) {
    const after = room.isLoaded ? room.lines.newest : null;
    keep(room, { text, reply }, chat.sender.send({ kind: 'post', room: room.name, text }, after));
  } else if (editing !== null) {
    // Nobody is told twice.
    const before = room.lines.item(editing);
    const told = before?.kind === 'message' ? mentioned(chat, before.text) : [];
    const named = mentioned(chat, text).filter((key) => !told.includes(key));
    write(chat, room, { kind: 'edit', index: editing, text }, named);
  } else {
    keep(room, { text, reply }, write(chat, room, { kind: 'text', text, reply, saidUs: null }, mentioned(chat, text)));
  }
  room.writing.sent();
}

/** Sends files, each as soon as all of it is there. What was written goes with the first. */
export async function show(chat: Chat, room: Room, files: readonly Upload[], written: string): Promise<void> {
  const { writing } = room;
  files.slice(0, 1).forEach((first) => ([first.text, first.reply] = [wellFormed(written), writing.reply]));
  [writing.attached, writing.leaving] = [writing.attached.filter((one) => !files.includes(one)), [...writing.leaving, ...files]];
  writing.sent();
  for (const one of files) {
    const ready = await one.done;
    if (ready !== null && !one.isStopped) {
      const { file, size, name, media, width, height, key } = ready;
      const { text, reply } = one;
      keep(
        room,
        { text, reply },
        write(
          chat,
          room,
          { kind: 'file', file, size, name, media, width, height, text, reply, saidUs: null, ...(key !== undefined && { key }) },
          mentioned(chat, text),
        ),
      );
      room.writing.detach(one);
    }
  }
}

/** Adds the visitor's reaction, or takes it back. */
export function react(chat: Chat, room: Room, { index, reactions }: MessageItem, symbol: string): void {
  const isOn = reactions.find((one) => isSameEmoji(one.symbol, symbol))?.keys.includes(chat.me) !== true;
  write(chat, room, { kind: 'reaction', index, symbol, isOn });
}

/**
 * The room in which the two write to each other alone, made if there is none; `null` if that
 * failed.
 */
export async function directWith(chat: Chat, person: string): Promise<string | null> {
  const key = fromHex(person);
  if (key === null || (await act(chat, { kind: 'open-direct', person: key })) !== '') {
    return null;
  }
  await chat.rooms.refresh();
  return chat.rooms.info(directRoom(chat.me, person))?.name ?? null;
}

/** Replicas of before know one owner, whom the room names. */
export function roleIn(chat: Chat, room: RoomInfo | undefined, { key, role }: Person): Role {
  return chat.version === 1 && key === room?.owner ? 'owner' : role;
}

/** Where replicas speak to people at a terminal, or say more than is needed here. */
const REASONS: Record<string, string> = {
  'last-owner': 'Name another owner first.',
  'room-exists': 'There is a room with this name already.',
  'bad-name': 'This is no name: it is too long, or has signs that nobody sees.',
};

/** Why something was not done, as a sentence; `''` if it was. */
export function whyNot(end: SendingState): string {
  return end.kind === 'rejected' ? (REASONS[end.code] ?? sentence(end.reason)) : end.kind === 'unsent' ? sentence(end.why) : '';
}

/** Does something that is no message, and says why it was refused; `''` if it was done. */
export async function act(chat: Chat, operation: Operation): Promise<string> {
  const end = await chat.sender.send(operation).end;
  void chat.rooms.refresh();
  return whyNot(end);
}
