/** Files that are stored as blobs. The transfers' code loads on demand. */

import type { DownloadOptions } from '../lib/blobs/reader.ts';
import { deleteUploads, uploadMarker } from '../lib/blobs/upload-names.ts';
import type { OutgoingFile } from '../lib/blobs/upload-store.ts';
import type { FileReference } from '../lib/chat/content.ts';
import { readSetting } from '../lib/storage/settings.ts';
import type { Transfers } from './blobs/transfers.ts';
import type { BlobUpload } from './blobs/upload.svelte.ts';
import type { Chat } from './chat.svelte.ts';

export type { BlobUpload, OutgoingFile };

export class Blobs {
  /** The files that the user has sent and that are not in their rooms yet, oldest first. */
  uploads = $state.raw<readonly BlobUpload[]>([]);
  readonly #chat: Chat;
  #transfers: Promise<Transfers> | null = null;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  #load(): Promise<Transfers> {
    return (this.#transfers ??= import('./blobs/transfers.ts').then(
      ({ Transfers }) => new Transfers(this.#chat),
      () => {
        this.#transfers = null;
        throw new Error('part of the app could not be loaded. Reload the page');
      },
    ));
  }

  /** Continues the uploads of earlier visits, and follows those of other tabs. */
  resume(): void {
    const marker = uploadMarker(this.#chat.device);
    const follow = () =>
      void this.#load().then(
        ({ queue }) => queue.resume(),
        () => undefined,
      );
    addEventListener('storage', ({ key }) => key === marker && follow());
    if (readSetting(marker) !== null) {
      follow();
    } else if (this.#chat.wasReset) {
      deleteUploads();
    }
  }

  /** Throws an error for the user if a file is too large, or the chat is known to be full. */
  async check(size: number): Promise<void> {
    return (await this.#load()).queue.check(size);
  }

  /** Queues a file. Resolves once it is stored, and throws if that fails or is cancelled. */
  async send(room: string, file: OutgoingFile, signal: AbortSignal): Promise<void> {
    return (await this.#load()).queue.add(room, file, signal);
  }

  async preview(_room: string, file: FileReference): Promise<Uint8Array> {
    return (await this.#load()).reader(file).preview();
  }

  async download(_room: string, file: FileReference, options?: DownloadOptions): Promise<Blob> {
    return (await this.#load()).reader(file).download(options);
  }

  /** Returns a URL for an audio or video element, or `null` if the file must be downloaded. */
  async streamUrl(_room: string, file: FileReference): Promise<string | null> {
    const transfers = await this.#load();
    return transfers.streams.urlOf(transfers.reader(file), file.media);
  }
}
