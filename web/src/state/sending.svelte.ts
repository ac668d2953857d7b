/** One thing that the visitor asked for, and how far it has come. */

import { toHex } from '../lib/bytes.ts';
import { type Content, decodeContent } from '../lib/chat/content.ts';
import { decodeWritten } from '../lib/chat/operations.ts';
import type { SignedRequest } from '../lib/request.ts';
import type { Outcome } from '../lib/submit.ts';

/** `elsewhere`: another tab has seen it to its end. */
export type SendingState = { kind: 'sending' | 'elsewhere' } | { kind: 'unsent'; why: string } | Outcome;

/** What an operation says in a room, as a message of its own; `null` for all else. */
function messageIn(payload: Uint8Array): { room: string; content: string } | null {
  const written = decodeWritten(payload);
  const content = written === null ? '' : toHex(written.content);
  return written !== null && ['text', 'file'].includes(decodeContent(content).kind) ? { room: written.room, content } : null;
}

export class Sending {
  /** Where its message will stand; `null` if it is none. */
  readonly room: string | null;
  /** What the message says, in hexadecimal. */
  readonly content: string;
  readonly said: Content;
  /** The newest message that its room showed when it was sent, if it is a post of this visit. */
  readonly after: number | null;
  state = $state.raw<SendingState>({ kind: 'sending' });
  /** Given up by the visitor, and still handed in, since later requests wait for it. */
  isHidden = $state(false);
  /** Resolves with the last state: agreed, refused, or never handed in. */
  readonly end: Promise<SendingState>;
  readonly #resolve: (state: SendingState) => void;
  /** Its place among the visitor's requests, once it has one. */
  nonce: number | null = null;
  request: SignedRequest | null = null;
  /** Its id among the letters, if it is one. */
  letter: number | null = null;
  /** Resolves once the outbox has it, which survives a reload, or it was never handed in. */
  kept: Promise<unknown> = Promise.resolve();
  isAsking = false;
  askedAtMs = 0;
  attempts = 0;
  readonly sentAtMs = Date.now();
  /** How long its agreement took, from the click to the proof. */
  tookMs = 0;
  timer: ReturnType<typeof setTimeout> | undefined;

  constructor(payload: Uint8Array, after: number | null = null) {
    const message = messageIn(payload);
    this.room = message?.room ?? null;
    this.content = message?.content ?? '';
    this.said = decodeContent(this.content);
    this.after = after;
    let resolve: (state: SendingState) => void = () => undefined;
    this.end = new Promise((known) => {
      resolve = known;
    });
    this.#resolve = resolve;
  }

  /** Whether nothing is proven yet; then it is handed in again and again. */
  get isOpen(): boolean {
    return this.state.kind === 'sending' || this.state.kind === 'pending' || this.state.kind === 'unproven';
  }

  /** Refused, or never handed in: nobody will agree on it. */
  get isOver(): boolean {
    return this.state.kind === 'rejected' || this.state.kind === 'unsent';
  }

  get isUnanswered(): boolean {
    return this.state.kind === 'sending' || this.state.kind === 'pending';
  }

  finish(state: SendingState): void {
    this.state = state;
    this.#resolve(state);
  }
}
