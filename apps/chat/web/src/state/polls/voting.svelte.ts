/** The state of one confirmed poll: its votes, and the user's vote while it is being sent. */

import { RejectedError } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { saveBytes } from '../../lib/browser/save.ts';
import { decodeWritten } from '../../lib/chat/operations.ts';
import { Ballots } from '../../lib/polls/ballots.ts';
import { savedResult } from '../../lib/polls/saved-result.ts';
import { readVote, type Vote } from '../../lib/polls/tally.ts';
import { sentence } from '../../lib/text/english.ts';
import { failureMessage } from '../actions.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingRequest, OutgoingState } from '../outgoing-request.ts';
import type { Room } from '../room.svelte.ts';
import { sendVote } from './sending.ts';

export const TOO_LATE = 'The deadline has passed, so your vote was not counted.';
const REJECTIONS: Record<string, string> = {
  'poll-closed': TOO_LATE,
  'poll-open': 'The machines’ clocks have not reached the deadline yet. Try again in a moment.',
  'no-such-poll': 'This poll was deleted.',
};

const describe = (end: OutgoingState) => (end.kind === 'rejected' ? REJECTIONS[end.code] : undefined) ?? failureMessage(end);

export class Voting {
  readonly ballots: Ballots;
  /** G80: true if the replicas do not know this message as a poll. */
  isMissing = $state(false);
  /** True if the last attempt to load the votes failed. */
  isBehind = $state(false);
  isSaving = $state(false);
  errorText = $state('');
  readonly #chat: Chat;
  readonly #room: string;
  readonly #index: number;
  /** The user's latest vote, until the count includes it or it has failed. */
  #sent = $state.raw<Vote | null>(null);
  readonly #followed = new WeakSet<OutgoingRequest>();

  constructor(chat: Chat, room: string, index: number) {
    this.#chat = chat;
    this.#room = room;
    this.#index = index;
    this.ballots = new Ballots(chat.source, room, index);
  }

  get pending(): Vote | null {
    return this.#sent;
  }

  async refresh(): Promise<void> {
    try {
      await this.ballots.refresh();
      this.isBehind = false;
    } catch (error) {
      this.isMissing = error instanceof RejectedError && error.code === 'no-such-poll';
      this.isBehind = !this.isMissing;
    }
  }

  /** Votes for a choice, or retracts the user's vote. */
  vote(choice: number | null): OutgoingRequest {
    const vote = { poll: this.#index, choice };
    this.errorText = '';
    const request = sendVote(this.#chat, this.#room, vote);
    void this.#follow(request, vote);
    return request;
  }

  /** Finds the votes among the waiting requests that an earlier visit has left in the outbox. */
  adopt(requests: readonly OutgoingRequest[]): void {
    for (const request of requests.filter((one) => one.isOpen && !this.#followed.has(one))) {
      const written = decodeWritten(request.payload);
      const vote = written?.room === this.#room ? readVote({ ...written, content: toHex(written.content) }) : null;
      if (vote?.poll === this.#index) {
        void this.#follow(request, vote);
      }
    }
  }

  async #follow(request: OutgoingRequest, vote: Vote): Promise<void> {
    this.#followed.add(request);
    this.#sent = vote;
    const end = await request.end;
    if ('verdict' in end) {
      this.#chat.reached(end.verdict);
    }
    await this.refresh();
    if (this.#sent === vote) {
      this.#sent = null;
      this.errorText = describe(end);
    }
  }

  /** G79: lets the replicas certify the votes, and saves both in a file. */
  async saveResult(): Promise<void> {
    this.isSaving = true;
    this.errorText = '';
    try {
      const end = await this.#chat.sender.send({ kind: 'certify-poll', room: this.#room, index: this.#index }).end;
      if (end.kind !== 'agreed' || !('done' in end.verdict.answer)) {
        this.errorText = describe(end) || 'The result could not be certified. Try again.';
        return;
      }
      this.#chat.reached(end.verdict);
      await this.ballots.refresh();
      const text = savedResult(this.#room, this.ballots.stored, end.receipt, end.verdict.answer.done);
      saveBytes(text, `poll-${this.#index}.json`, 'application/json');
    } catch (error) {
      this.errorText = sentence((error as Error).message);
    } finally {
      this.isSaving = false;
    }
  }
}

const polls = new WeakMap<Room, Map<number, Voting>>();

/** Returns a poll's state, which outlasts its card, so that scrolling loads no vote twice. */
export function votingOf(chat: Chat, room: Room, index: number): Voting {
  const inRoom = polls.get(room) ?? new Map<number, Voting>();
  const voting = inRoom.get(index) ?? new Voting(chat, room.name, index);
  polls.set(room, inRoom.set(index, voting));
  return voting;
}
