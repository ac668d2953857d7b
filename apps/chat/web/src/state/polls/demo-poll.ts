/**
 * The poll in the demo's empty lobby. Every visitor who votes posts it, and the replicas accept it
 * once. The visitor's choice waits in the storage until that poll is shown, also after a reload.
 */

import type { Poll } from '../../lib/chat/content.ts';
import { LOBBY } from '../../lib/chat/rooms.ts';
import { pollSummary } from '../../lib/polls/format.ts';
import { readSetting, saveSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';
import type { Room } from '../room.svelte.ts';
import { sendPoll } from './sending.ts';
import type { Voting } from './voting.svelte.ts';

export const DEMO_POLL: Poll = {
  question: 'How do you get to the lake on Saturday?',
  choices: [
    { label: 'In Ada’s car', places: 2 },
    { label: 'By train', places: 0 },
    { label: 'By bike', places: 0 },
  ],
  deadlineUs: 0,
};

const placeOf = ({ devices }: Chat) => devices.place('demo-vote');

export function postDemoPoll(chat: Chat, lobby: Room, choice: number): void {
  saveSetting(placeOf(chat), choice);
  sendPoll(chat, lobby, DEMO_POLL);
}

/** Casts the stored choice, if this confirmed poll is the demo's. */
export function castDemoVote(chat: Chat, room: Room, poll: Poll, voting: Voting): void {
  const choice = room.name === LOBBY ? readSetting(placeOf(chat)) : null;
  if (typeof choice === 'number' && pollSummary(poll) === pollSummary(DEMO_POLL)) {
    void voting.vote(choice).kept.then(() => localStorage.removeItem(placeOf(chat)));
  }
}
