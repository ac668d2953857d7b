/** One outgoing request, with the message that it shows while it waits. */

import { cell } from 'outvote-client/browser';
import { Submission, type SubmissionState } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { type Content, decodeContent } from '../lib/chat/content.ts';
import { decodeWritten } from '../lib/chat/operations.ts';
import { votedPoll } from '../lib/polls/format.ts';
import { scoped } from '../lib/storage/scope.ts';
import { readSetting, saveSetting } from '../lib/storage/settings.ts';

export type OutgoingState = SubmissionState;

/**
 * Returns the room and content if the operation posts a text or file message, and `null` otherwise.
 * A blob's message does not count, because its upload shows its progress and handles its failure.
 */
function messageIn(payload: Uint8Array): { room: string; content: string } | null {
  const written = decodeWritten(payload);
  const content = written === null ? '' : toHex(written.content);
  const isMessage = written?.blob === undefined && ['text', 'file'].includes(decodeContent(content).kind);
  return written !== null && isMessage ? { room: written.room, content } : null;
}

/** An entry that has no row of its own, because it changes the message at `index`. */
export type Change = { kind: 'edit' | 'reaction' | 'vote'; room: string; index: number };

function changeIn(payload: Uint8Array): Change | null {
  const written = decodeWritten(payload);
  const content = written === null ? '' : toHex(written.content);
  const decoded = decodeContent(content);
  if (written === null || (decoded.kind !== 'edit' && decoded.kind !== 'reaction')) {
    return null;
  }
  const isVote = votedPoll({ notify: written.notify, content }) !== null;
  return { kind: isVote ? 'vote' : decoded.kind, room: written.room, index: decoded.index };
}

export class OutgoingRequest extends Submission {
  /** The room of the message, or `null` if the request is not a message. */
  readonly room: string | null;
  /** The message's content in hexadecimal. */
  readonly content: string;
  readonly decoded: Content;
  readonly change: Change | null;
  /**
   * The index of the room's newest displayed entry at the time of sending. For a post from an
   * earlier visit, it is -1 if the time of writing makes the content unique, and otherwise `null`.
   */
  readonly after: number | null;
  readonly sentAtMs = Date.now();
  /** U15: true if the last attempt only handed the request over. */
  isHeld = false;
  readonly #isWithdrawn = cell(false);

  constructor(payload: Uint8Array, after: number | null = null) {
    super(payload);
    const message = messageIn(payload);
    this.room = message?.room ?? null;
    this.content = message?.content ?? '';
    this.decoded = decodeContent(this.content);
    this.change = changeIn(payload);
    this.after = after ?? ('writtenUs' in this.decoded ? -1 : null);
  }

  get #withdrawalPlace(): string {
    return scoped(`outvote.withdrawn.${toHex(digest(this.payload))}`);
  }

  /** U4: true if the user has asked, in any tab, to delete this message once it is confirmed. */
  get isWithdrawn(): boolean {
    return this.#isWithdrawn.value || readSetting(this.#withdrawalPlace) === true;
  }

  /** Stores that request until the message has an outcome. */
  withdraw(): void {
    this.#isWithdrawn.value = true;
    saveSetting(this.#withdrawalPlace, true);
    this.end.then(({ kind }) => kind !== 'elsewhere' && localStorage.removeItem(this.#withdrawalPlace)).catch(() => undefined);
  }

  get isUnanswered(): boolean {
    return this.state.kind === 'sending' || this.state.kind === 'pending';
  }
}
