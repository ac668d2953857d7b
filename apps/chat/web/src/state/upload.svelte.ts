/** A file in the composer. It is prepared here, and `chat.blobs` uploads it once it is sent. */

import type { PreparedBlob } from '../lib/media/prepare.ts';
import type { Recording } from '../lib/media/voice.ts';
import type { Chat } from './chat.svelte.ts';

const notLoaded = () => Promise.reject(new Error('part of the app could not be loaded. Reload the page'));
const loadPreparation = () => import('../lib/media/prepare.ts').catch(notLoaded);

export class Upload {
  readonly name: string;
  /** The media type that the browser assumes, before the file is examined. */
  readonly type: string;
  /**
   * The text that accompanies the file, followed by the index of the message that it replies to.
   */
  text = '';
  reply: number | null = null;
  blob = $state.raw<PreparedBlob | null>(null);
  errorText = $state('');
  /**
   * True while the upload waits for the user's confirmation, because the file may contain location
   * data.
   */
  isHeld = $state(false);
  readonly #controller = new AbortController();
  /** Aborts once the file is cancelled, or has left the composer. */
  readonly signal = this.#controller.signal;
  #goOn: () => void = () => undefined;
  /**
   * Resolves once the message can be sent, or with `null` if the upload failed or was stopped.
   */
  readonly done: Promise<PreparedBlob | null>;

  constructor(chat: Chat, file: File, recording?: Recording) {
    this.name = file.name;
    this.type = file.type;
    this.done = this.#prepareBlob(chat, file, recording).catch((error: unknown) => this.fail(error));
  }

  fail(error: unknown): null {
    this.errorText = error instanceof Error ? error.message : String(error);
    return null;
  }

  get isStopped(): boolean {
    return this.signal.aborted;
  }

  /** True if the upload has failed or is waiting for the user's confirmation. */
  get isStuck(): boolean {
    return this.isHeld || this.errorText !== '';
  }

  allow(): void {
    this.isHeld = false;
    this.#goOn();
  }

  stop(): void {
    this.#controller.abort();
    this.#goOn();
  }

  async #askAboutLocation({ mayRevealLocation }: { mayRevealLocation: boolean }): Promise<void> {
    if (mayRevealLocation && !this.isStopped) {
      this.isHeld = true;
      await new Promise<void>((resolve) => (this.#goOn = resolve));
    }
  }

  async #prepareBlob(chat: Chat, file: File, recording?: Recording): Promise<PreparedBlob | null> {
    await chat.blobs.check(file.size);
    this.blob = await (await loadPreparation()).prepareBlob(file, recording);
    await this.#askAboutLocation(this.blob);
    return this.isStopped ? null : this.blob;
  }
}
