/**
 * A file upload. Its chunks are sent in the background while the user is still writing the message.
 */

import { fromHex, toHex } from '../lib/bytes.ts';
import { toDataUrl, isPicture, CHUNK_BYTES, type Ready } from '../lib/files.ts';
import { encryptFile } from '../lib/encryption/file.ts';
import { random } from '../lib/encryption/hpke.ts';
import { digest } from '../lib/verify/digest.ts';
import type { Chat } from './chat.svelte.ts';

export class Upload {
  readonly name: string;
  /**
   * The text that accompanies the file, followed by the index of the message that it replies to.
   */
  text = '';
  reply: number | null = null;
  ready = $state.raw<Ready | null>(null);
  sent = $state(0);
  errorText = $state('');
  /**
   * True while the upload waits for the user's confirmation, because the file may contain location
   * data.
   */
  isHeld = $state(false);
  isStopped = false;
  #goOn: () => void = () => undefined;
  /**
   * Resolves once the whole file is uploaded, or with `null` if the upload failed or was stopped.
   */
  readonly done: Promise<Ready | null>;

  constructor(chat: Chat, room: string, file: File) {
    this.name = file.name;
    this.done = this.#run(chat, room, file).catch((error: unknown) => {
      this.errorText = error instanceof Error ? error.message : String(error);
      return null;
    });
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
    this.isStopped = true;
    this.#goOn();
  }

  async #run(chat: Chat, room: string, file: File): Promise<Ready | null> {
    const { prepare } = await import('../lib/pictures/prepare.ts').catch(() => {
      throw new Error('part of the app could not be loaded. Reload the page');
    });
    const plain = await prepare(file);
    if (plain.mayRevealLocation && !this.isStopped) {
      this.isHeld = true;
      await new Promise<void>((resolve) => (this.#goOn = resolve));
    }
    const key = (await chat.encryption.encryptsFiles(room)) ? random(32) : null;
    const stored = key === null ? plain.bytes : await encryptFile(key, plain.bytes);
    const ready: Ready = key === null ? plain : { ...plain, file: toHex(digest(stored)), key: toHex(key) };
    if (isPicture(ready.media)) {
      chat.attachments.keep(ready.file, toDataUrl(ready.bytes, ready.media));
    }
    this.ready = ready;
    for (let number = 0; number * CHUNK_BYTES < stored.length && !this.isStopped; number += 1) {
      const data = stored.slice(number * CHUNK_BYTES, (number + 1) * CHUNK_BYTES);
      const operation = {
        kind: 'put-piece',
        room,
        file: fromHex(ready.file) ?? new Uint8Array(),
        size: stored.length,
        number,
        data,
      } as const;
      const end = await chat.sender.send(operation).end;
      if (end.kind === 'rejected' || end.kind === 'unsent') {
        throw new Error(end.kind === 'rejected' ? end.reason : end.reason);
      }
      this.sent = Math.min(ready.size, this.sent + data.length);
    }
    return this.isStopped ? null : ready;
  }
}
