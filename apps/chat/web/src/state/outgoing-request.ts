/** One outgoing request, with the message that it shows while it waits. */

import { Submission, type SubmissionState } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { type Content, decodeContent } from '../lib/chat/content.ts';
import { decodeWritten } from '../lib/chat/operations.ts';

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

export class OutgoingRequest extends Submission {
  /** The room of the message, or `null` if the request is not a message. */
  readonly room: string | null;
  /** The message's content in hexadecimal. */
  readonly content: string;
  readonly decoded: Content;
  /**
   * The index of the room's newest displayed entry at the time of sending. It is set only for posts
   * from this visit.
   */
  readonly after: number | null;
  readonly sentAtMs = Date.now();

  constructor(payload: Uint8Array, after: number | null = null) {
    super(payload);
    const message = messageIn(payload);
    this.room = message?.room ?? null;
    this.content = message?.content ?? '';
    this.decoded = decodeContent(this.content);
    this.after = after;
  }

  get isUnanswered(): boolean {
    return this.state.kind === 'sending' || this.state.kind === 'pending';
  }
}
