/** What the votes are about: lines of the chat, as far as this page has them. */

import { otherClaim } from '../lib/stage/narrator.ts';
import type { Heard } from '../lib/stage/record.ts';
import { list } from '../lib/words.ts';
import type { Chat } from '../state/chat.svelte.ts';
import { recording } from './recorder.svelte.ts';

export type Line = { text: string; isMine: boolean; room: string; index: number };

/** What stands in the block at this place. */
export function lineAt(chat: Chat, place: number): Line | null {
  const { rooms, me } = chat;
  const room = rooms.current;
  const item = room?.items.find((one) => 'text' in one && room.lines.at(one.index)?.entry.sequence === place + chat.blocksBefore);
  return room && item && 'text' in item ? { text: item.text, isMine: item.key === me, room: room.name, index: item.index } : null;
}

export type Told = { to: string; what: string; isLine: boolean };

/**
 * To whom a liar told each of its two stories, and what that was; `null` if this page did not hear
 * of both.
 */
export function storiesOf(chat: Chat, liar: number, ids: readonly string[]): Told[] | null {
  const isOf = (id: string) => (vote: Heard) => vote.by === liar && id.startsWith(vote.id) && vote.id !== '';
  const story = recording.recorder?.history.find(({ record }) => ids.every((id) => record.some(isOf(id))));
  if (story === undefined) {
    return null;
  }
  return ids.map((id) => {
    const votes = story.record.filter(isOf(id));
    const whom = [...new Set(votes.filter(({ from, to }) => from === liar && to !== liar).map(({ to }) => to))].sort();
    const isLine = votes.some(story.isLine);
    const line = lineAt(chat, story.place);
    return {
      to: list(whom),
      what: !isLine ? otherClaim(story) : line === null ? 'a line of the chat' : `“${line.text}”`,
      isLine,
    };
  });
}
