/** A file on its way: its pieces leave while its message is being written. */

import { fromHex } from '../lib/bytes.ts';
import { asAddress, isPicture, PIECE_BYTES, prepare, type Ready } from '../lib/files.ts';
import type { Chat } from './chat.svelte.ts';

export class Upload {
  readonly name: string;
  /** What is said with it, and the message that it answers. */
  text = '';
  reply: number | null = null;
  ready = $state.raw<Ready | null>(null);
  sent = $state(0);
  trouble = $state('');
  isStopped = false;
  /** Resolves once all of it is there; `null` where that failed. */
  readonly done: Promise<Ready | null>;

  constructor(chat: Chat, room: string, file: File) {
    this.name = file.name;
    this.done = this.#run(chat, room, file).catch((error: unknown) => {
      this.trouble = error instanceof Error ? error.message : String(error);
      return null;
    });
  }

  async #run(chat: Chat, room: string, file: File): Promise<Ready | null> {
    const ready = await prepare(file);
    if (isPicture(ready.media)) {
      chat.attachments.keep(ready.file, asAddress(ready.bytes, ready.media));
    }
    this.ready = ready;
    for (let number = 0; number * PIECE_BYTES < ready.size && !this.isStopped; number += 1) {
      const data = ready.bytes.slice(number * PIECE_BYTES, (number + 1) * PIECE_BYTES);
      const operation = {
        kind: 'put-piece',
        room,
        file: fromHex(ready.file) ?? new Uint8Array(),
        size: ready.size,
        number,
        data,
      } as const;
      const end = await chat.sender.send(operation).end;
      if (end.kind === 'rejected' || end.kind === 'unsent') {
        throw new Error(end.kind === 'rejected' ? end.reason : end.why);
      }
      this.sent += data.length;
    }
    return this.isStopped ? null : ready;
  }
}
