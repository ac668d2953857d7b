/**
 * Downloads attachments when they become visible, and accepts them only if they match the digest in
 * their message.
 */

import { bytesOf } from '../lib/bytes.ts';
import type { File } from '../lib/chat/content.ts';
import { toDataUrl } from '../lib/files.ts';
import { decryptFile } from '../lib/encryption/file.ts';
import type { Chat } from './chat.svelte.ts';

const MAX_KEPT = 60;

/** The fields of a message that identify and decrypt its file. */
type Named = Pick<File, 'file' | 'media' | 'size' | 'key'>;

export class Attachments {
  readonly #chat: Chat;
  readonly #pictures = new Map<string, Promise<string>>();

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** Returns a picture's `data:` URL, which is cached for all components that show it. */
  picture(room: string, author: string, file: Named): Promise<string> {
    const known = this.#pictures.get(file.file);
    if (known !== undefined) {
      return known;
    }
    const loading = this.bytes(room, author, file).then((bytes) => toDataUrl(bytes, file.media));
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

  async bytes(room: string, author: string, { file, key, size }: Named): Promise<Uint8Array> {
    const stored = await this.#chat.source.file(room, author, file);
    return key === undefined ? stored : decryptFile(bytesOf(key), stored, size);
  }
}
