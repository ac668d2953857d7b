/**
 * The composer's state for one room: a draft, a reply, an edit and attachments. Starting one does
 * not discard the others.
 */

import { draftStore, type Edit, saveDraft, saveEdit, readDraft, readEdit, type Written } from '../lib/chat/drafts.ts';
import type { Upload } from './upload.svelte.ts';

export class ComposerState {
  /** The files attached to the draft, followed by those that were sent but are still uploading. */
  attached = $state.raw<readonly Upload[]>([]);
  leaving = $state.raw<readonly Upload[]>([]);
  readonly #room: string;
  #draft = $state('');
  #reply = $state<number | null>(null);
  #edit = $state.raw<Edit | null>(null);
  /** Messages that were sent but are not stored in the outbox yet. */
  #held: readonly Written[] = [];

  constructor(room: string) {
    this.#room = room;
    ({ text: this.#draft, reply: this.#reply } = readDraft(room, draftStore()));
    this.#edit = readEdit(room, sessionStorage);
  }

  /** The text in the input field: the edit if one is open, and otherwise the draft. */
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

  /** The index of the message that the input field's text replies to. */
  get reply(): number | null {
    return this.#edit?.isOpen ? null : this.#reply;
  }

  /** The index of the message that is being edited. */
  get editing(): number | null {
    return this.#edit?.isOpen ? this.#edit.index : null;
  }

  /**
   * Makes the draft a reply to this message. An unfinished edit is kept until the user edits that
   * message again.
   */
  answer(index: number): void {
    this.#reply = index;
    this.#edit = this.#edit && { ...this.#edit, isOpen: false };
    this.#keep();
  }

  /** Starts or resumes editing one of the user's messages. */
  change(index: number, text: string): void {
    this.#edit = { index, text: this.#edit?.index === index ? this.#edit.text : text, isOpen: true };
    this.#keep();
  }

  /** Cancels the open edit, or otherwise the reply. The draft's text is kept. */
  cancel(): void {
    if (this.#edit?.isOpen) {
      this.#edit = null;
    } else {
      this.#reply = null;
    }
    this.#keep();
  }

  /** Clears the input field after its text has been sent. */
  sent(): void {
    this.#draft = this.#edit?.isOpen ? this.#draft : '';
    this.cancel();
  }

  /** Discards the edit if its message was deleted, because it would retain the deleted text. */
  dropEditIf(isDeleted: (index: number) => boolean): void {
    if (this.#edit !== null && isDeleted(this.#edit.index)) {
      this.#edit = null;
      this.#keep();
    }
  }

  /** Restores a rejected message to the draft, in front of any text typed since. */
  putBack(text: string): void {
    this.#draft = [text, this.#draft].filter(Boolean).join('\n');
    this.#keep();
  }

  /** Replaces the draft with one from another of the user's devices. */
  takeDraft({ text, reply }: Written): void {
    this.#draft = text;
    this.#reply = reply;
    this.#keep();
  }

  /**
   * Stores a sent message together with the draft until `letGo` is called, so that it survives a
   * reload.
   */
  hold(written: Written): void {
    this.#held = [...this.#held, written];
    this.#keep();
  }

  letGo(written: Written): void {
    this.#held = this.#held.filter((one) => one !== written);
    this.#keep();
  }

  /** Removes a file that was cancelled or has been sent. */
  detach(file: Upload): void {
    file.stop();
    const isOther = (one: Upload) => one !== file;
    this.attached = this.attached.filter(isOther);
    this.leaving = this.leaving.filter(isOther);
    this.#keep();
  }

  /**
   * Stores the draft together with all unsent text, so that a reload restores all of it to the
   * composer.
   */
  #keep(): void {
    const all = [...this.#held, ...this.leaving, { text: this.#draft, reply: this.#reply }];
    const text = all
      .map((one) => one.text)
      .filter(Boolean)
      .join('\n');
    saveDraft(this.#room, { text, reply: all.find((one) => one.reply !== null)?.reply ?? null }, draftStore());
    saveEdit(this.#room, this.#edit, sessionStorage);
  }
}
