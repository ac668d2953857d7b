/** Handles long presses and swipes on a room's messages. */

import { ignoreRelease } from '../lib/browser/fields.ts';
import { ENOUGH_PULL, Swipe } from '../lib/browser/swipe.ts';
import { isProvisional } from '../lib/chat/order.ts';
import type { Item } from '../lib/chat/timeline.ts';
import type { Room } from './room.svelte.ts';
import { view } from './view.svelte.ts';

/** The duration of a long press, which opens the message's actions. */
const LONG_MS = 450;

export class Gestures {
  /** The message that is being swiped, and its offset in pixels. */
  pulled = $state.raw<{ index: number; by: number; isEnough: boolean } | null>(null);
  readonly #room: Room;
  #on: { swipe: Swipe; index: number; mayAnswer: boolean } | null = null;
  #holding: ReturnType<typeof setTimeout> | undefined;

  constructor(room: Room) {
    this.#room = room;
  }

  press({ pointerType, isPrimary, clientX, clientY, target }: PointerEvent, item: Item | undefined): void {
    this.cancel();
    if (pointerType !== 'touch' || !isPrimary || item?.kind !== 'message') {
      return;
    }
    // Dragging an audio player's slider must not start a reply.
    const mayAnswer = !item.isDeleted && !(target instanceof HTMLInputElement);
    this.#on = { swipe: new Swipe(clientX, clientY), index: item.index, mayAnswer };
    const symbol = (target as Element).closest<HTMLElement>('[data-symbol]')?.dataset['symbol'];
    const line = { room: this.#room.name, index: item.index };
    this.#holding = setTimeout(() => {
      this.cancel();
      ignoreRelease();
      if (!isProvisional(item.index)) {
        view.dialog = symbol === undefined ? { kind: 'actions', ...line } : { kind: 'reactors', symbol, ...line };
      } else if (mayAnswer) {
        // A reply is the only action on an unconfirmed message.
        this.#room.composer.answer(item.index);
      }
    }, LONG_MS);
  }

  move({ clientX, clientY }: PointerEvent): void {
    if (this.#on === null) {
      return;
    }
    const { swipe, index, mayAnswer } = this.#on;
    swipe.move(clientX, clientY);
    if (swipe.kind !== 'rest') {
      clearTimeout(this.#holding);
    }
    this.pulled = swipe.kind === 'pull' && mayAnswer ? { index, by: swipe.pull, isEnough: swipe.pull >= ENOUGH_PULL } : null;
  }

  lift(): void {
    if (this.pulled?.isEnough === true) {
      this.#room.composer.answer(this.pulled.index);
    }
    this.cancel();
  }

  cancel(): void {
    clearTimeout(this.#holding);
    this.#on = null;
    this.pulled = null;
  }
}
