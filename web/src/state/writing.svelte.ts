/** What is begun in one room: a draft, an answer, an edit, and files. None displaces another. */

import { type Edit, keepDraft, keepEdit, readDraft, readEdit, type Written } from '../lib/drafts.ts';
import type { Upload } from './upload.svelte.ts';

export class Writing {
  /** Files that go with the draft, and those that were sent and are on their way. */
  attached = $state.raw<readonly Upload[]>([]);
  leaving = $state.raw<readonly Upload[]>([]);
  readonly #room: string;
  #draft = $state('');
  #reply = $state<number | null>(null);
  #edit = $state.raw<Edit | null>(null);
  /** Messages on their way to the outbox. */
  #held: readonly Written[] = [];

  constructor(room: string) {
    this.#room = room;
    ({ text: this.#draft, reply: this.#reply } = readDraft(room, sessionStorage));
    this.#edit = readEdit(room, sessionStorage);
  }

  /** What stands in the field: the edit while one is open, otherwise the draft. */
  get text(): string {
    return this.#edit?.isOpen ? this.#edit.text : this.#draft;
  }

  set text(text: string) {
    if (this.#edit?.isOpen) {
      this.#edit = { ...this.#edit, text };
    } else {
      this.#draft = text;
    }
    this.#keep();
  }

  get draft(): string {
    return this.#draft;
  }

  /** The message that the field's text answers. */
  get reply(): number | null {
    return this.#edit?.isOpen ? null : this.#reply;
  }

  /** The message that the field's text changes. */
  get editing(): number | null {
    return this.#edit?.isOpen ? this.#edit.index : null;
  }

  /** The draft answers this message. A begun edit waits until its message is edited again. */
  answer(index: number): void {
    [this.#reply, this.#edit] = [index, this.#edit && { ...this.#edit, isOpen: false }];
    this.#keep();
  }

  /** Another text for one's own message is written next. */
  change(index: number, text: string): void {
    this.#edit = { index, text: this.#edit?.index === index ? this.#edit.text : text, isOpen: true };
    this.#keep();
  }

  /** Gives up the open edit, or else the answer. The draft stays. */
  cancel(): void {
    if (this.#edit?.isOpen) {
      this.#edit = null;
    } else {
      this.#reply = null;
    }
    this.#keep();
  }

  /** What stood in the field is on its way. */
  sent(): void {
    this.#draft = this.#edit?.isOpen ? this.#draft : '';
    this.cancel();
  }

  /** No edit outlives its message: it would keep the deleted text. */
  dropEditIf(isDeleted: (index: number) => boolean): void {
    if (this.#edit !== null && isDeleted(this.#edit.index)) {
      this.#edit = null;
      this.#keep();
    }
  }

  /** A message that was refused is a draft again, before what was begun since. */
  putBack(text: string): void {
    this.#draft = [text, this.#draft].filter(Boolean).join('\n');
    this.#keep();
  }

  /** The draft as another device of the visitor has it. */
  takeDraft({ text, reply }: Written): void {
    [this.#draft, this.#reply] = [text, reply];
    this.#keep();
  }

  /** Keeps this for a reload, beside the draft. */
  hold(written: Written): void {
    this.#held = [...this.#held, written];
    this.#keep();
  }

  letGo(written: Written): void {
    this.#held = this.#held.filter((one) => one !== written);
    this.#keep();
  }

  /** This file is not sent after all, or is there. */
  detach(file: Upload): void {
    file.stop();
    const isOther = (one: Upload) => one !== file;
    [this.attached, this.leaving] = [this.attached.filter(isOther), this.leaving.filter(isOther)];
    this.#keep();
  }

  /** After a reload all that was not sent by then is being written again. */
  #keep(): void {
    const all = [...this.#held, ...this.leaving, { text: this.#draft, reply: this.#reply }];
    const text = all
      .map((one) => one.text)
      .filter(Boolean)
      .join('\n');
    keepDraft(this.#room, { text, reply: all.find((one) => one.reply !== null)?.reply ?? null }, sessionStorage);
    keepEdit(this.#room, this.#edit, sessionStorage);
  }
}
