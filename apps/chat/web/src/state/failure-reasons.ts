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

/** Returns the end of a sentence, or `''` if the request's state has no reason. */
export const reasonOf = ({ state }: OutgoingRequest) =>
  (state.kind === 'rejected' ? REASONS[state.code] : undefined) ?? ('reason' in state ? state.reason : '');

/** G96: returns true if the request failed because an owner has recreated its room. */
export const isRoomReplaced = (request: OutgoingRequest) => reasonOf(request).includes('has replaced this room');
