/** Sends polls and votes, which are ordinary entries with a tag (G76, G77). */

import type { Poll } from '../../lib/chat/content.ts';
import { pollSummary, pollTag, voteTag } from '../../lib/polls/format.ts';
import { encodeVote, type Vote } from '../../lib/polls/tally.ts';
import { write } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';
import type { Room } from '../room.svelte.ts';

export function sendPoll(chat: Chat, room: Room, poll: Poll): OutgoingRequest {
  return write(chat, room, { kind: 'text', text: pollSummary(poll), reply: null, originalTimeUs: null, poll }, [pollTag(poll)]);
}

export function sendVote(chat: Chat, room: string, vote: Vote): OutgoingRequest {
  return chat.sender.send({ kind: 'post-content', room, notify: [voteTag(vote.poll)], content: encodeVote(vote) });
}
