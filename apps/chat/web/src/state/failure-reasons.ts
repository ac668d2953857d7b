/** Explains why something that the user wrote in a room has failed. */

import type { OutgoingRequest } from './outgoing-request.ts';

const REASONS: Record<string, string> = {
  'not-a-member': 'you are no longer in this room',
  'no-such-room': 'there is no such room any more',
  muted: 'a moderator has muted or banned you in this room',
  banned: 'a moderator has muted or banned you in this room',
  'poll-closed': 'the poll’s deadline had passed',
  'no-such-poll': 'the poll was deleted',
};

const ROOM_REPLACED = 'an owner has replaced this room by a new one, which may have fewer readers: write there instead';

/** Returns the end of a sentence, or `''` if the request's state has no reason. */
export function reasonOf({ state }: OutgoingRequest): string {
  const reason = (state.kind === 'rejected' ? REASONS[state.code] : undefined) ?? ('reason' in state ? state.reason : '');
  // A rejected key rotation passes on only the replicas' text, which cannot have the room's title.
  return reason.includes('has replaced the room') ? ROOM_REPLACED : reason;
}

/** G96: returns true if the request failed because an owner has recreated its room. */
export const isRoomReplaced = (request: OutgoingRequest) => reasonOf(request) === ROOM_REPLACED;
