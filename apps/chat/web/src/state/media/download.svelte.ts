/** The download of a whole blob, with its progress. */

import { SvelteMap } from 'svelte/reactivity';
import type { FileReference } from '../../lib/chat/content.ts';
import { fileName } from '../../lib/media/files.ts';
import { saveBytes } from '../../lib/browser/save.ts';
import type { Chat } from '../chat.svelte.ts';

export class Download {
  receivedBytes = $state(0);
  isRunning = $state(false);
  errorText = $state('');
  readonly #chat: Chat;
  readonly #room: string;
  readonly #file: FileReference;
  #controller: AbortController | null = null;

  constructor(chat: Chat, room: string, file: FileReference) {
    this.#chat = chat;
    this.#room = room;
    this.#file = file;
  }

  /** Resolves to `null` if the download was cancelled, or failed as `errorText` explains. */
  async run(): Promise<Blob | null> {
    this.cancel();
    const { signal } = (this.#controller = new AbortController());
    this.isRunning = true;
    this.receivedBytes = 0;
    this.errorText = '';
    const onProgress = (bytes: number) => signal.aborted || (this.receivedBytes = bytes);
    const result = await this.#chat.blobs
      .download(this.#room, this.#file, { signal, onProgress })
      .catch((error: unknown) => (error instanceof Error ? error.message : String(error)));
    if (signal.aborted) {
      return null;
    }
    this.isRunning = false;
    this.errorText = typeof result === 'string' ? result : '';
    return typeof result === 'string' ? null : result;
  }

  cancel(): void {
    this.#controller?.abort();
    this.isRunning = false;
  }
}

/**
 * The running and failed downloads of files that the user wants to save, by blob ID. They outlive
 * their rows, which exist only while they are near the visible part of a room.
 */
export const saving = new SvelteMap<string, Download>();

export async function saveFile(chat: Chat, room: string, file: FileReference & { name: string }): Promise<void> {
  const download = new Download(chat, room, file);
  saving.set(file.file, download);
  const blob = await download.run();
  if (blob !== null) {
    saving.delete(file.file);
    saveBytes([blob], fileName(file.name, file.media));
  }
}
