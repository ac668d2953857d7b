/**
 * Downloads attachments when they become visible, and accepts them only if they match the digest in
 * their message.
 */

import { bytesOf } from 'outvote-client/encoding';
import type { FileReference } from '../lib/chat/content.ts';
import { previewUrl, toDataUrl } from '../lib/media/files.ts';
import { decryptFile } from '../lib/encryption/file.ts';
import type { Chat } from './chat.svelte.ts';

const MAX_KEPT = 60;

export class Attachments {
  readonly #chat: Chat;
  readonly #pictures = new Map<string, Promise<string>>();

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /**
   * Returns the `data:` URL of a file's preview, or of the picture itself if it has no preview. The
   * URL is cached for all components that show it. A failure is not cached, and a component that
   * derives its picture from this call tries again when the connection returns.
   */
  picture(room: string, author: string, file: FileReference): Promise<string> {
    void this.#chat.cluster.connectionCount;
    const known = this.#pictures.get(file.file);
    if (known !== undefined) {
      return known;
    }
    const loading = file.blob?.previewSize
      ? this.#chat.blobs.preview(room, file).then(previewUrl)
      : this.bytes(room, author, file).then((bytes) => toDataUrl(bytes, file.media));
    this.keep(file.file, loading);
    loading.catch(() => this.#pictures.delete(file.file));
    return loading;
  }

  /** Adds a picture to the cache. Uploads use this to avoid downloading the user's own pictures. */
  keep(file: string, address: string | Promise<string>): void {
    const [oldest] = this.#pictures.keys();
    if (this.#pictures.size >= MAX_KEPT && oldest !== undefined) {
      this.#pictures.delete(oldest);
    }
    this.#pictures.set(file, Promise.resolve(address));
  }

  async bytes(room: string, author: string, reference: FileReference): Promise<Uint8Array> {
    const { file, key, size, blob } = reference;
    if (blob !== undefined) {
      return new Uint8Array(await (await this.#chat.blobs.download(room, reference)).arrayBuffer());
    }
    const stored = await this.#chat.source.file(room, author, file);
    return key === undefined ? stored : decryptFile(bytesOf(key), stored, size);
  }
}
