/**
 * Files that stand in messages: fetched when they are in sight, and believed when their bytes are
 * what the message names.
 */

import { concat, fromHex, toHex } from '../lib/bytes.ts';
import type { File } from '../lib/chat/content.ts';
import { asAddress, MOST_FILE_BYTES } from '../lib/files.ts';
import { count } from '../lib/json.ts';
import { field, type Origin } from '../lib/replicas.ts';
import { digest } from '../lib/verify/digest.ts';
import type { Chat } from './chat.svelte.ts';

const MOST_KEPT = 60;

/** What it is known by. */
type Named = Pick<File, 'file' | 'media'>;

export class Attachments {
  readonly #chat: Chat;
  readonly #pictures = new Map<string, Promise<string>>();

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /** The picture's address, the same for all who show it. */
  picture(room: string, author: string, file: Named): Promise<string> {
    const known = this.#pictures.get(file.file);
    if (known !== undefined) {
      return known;
    }
    const made = this.bytes(room, author, file).then((bytes) => asAddress(bytes, file.media));
    this.keep(file.file, made);
    made.catch(() => this.#pictures.delete(file.file));
    return made;
  }

  /** The visitor's own pictures are here already. */
  keep(file: string, address: string | Promise<string>): void {
    const [oldest] = this.#pictures.keys();
    if (this.#pictures.size >= MOST_KEPT && oldest !== undefined) {
      this.#pictures.delete(oldest);
    }
    this.#pictures.set(file, Promise.resolve(address));
  }

  async bytes(room: string, author: string, { file }: Named): Promise<Uint8Array> {
    for (const origin of this.#chat.replicas.order()) {
      const bytes = await this.#from(origin, room, author, file).catch(() => null);
      if (bytes !== null && toHex(digest(bytes)) === file) {
        return bytes;
      }
      if (bytes !== null) {
        this.#chat.cluster.catchLiar(origin.id, 'it sent another file than the one that a message names');
      }
    }
    throw new Error('no machine has this file now');
  }

  async #from(origin: Origin, room: string, author: string, file: string): Promise<Uint8Array> {
    const parts: Uint8Array[] = [];
    let [from, length] = [0 as number | null, 0];
    while (from !== null && length <= MOST_FILE_BYTES) {
      const answer = await this.#chat.source.file(room, author, file, from, [origin]);
      const part = fromHex(String(field(answer, 'data') ?? '')) ?? new Uint8Array();
      parts.push(part);
      length += part.length;
      const next = count(field(answer, 'next'));
      from = next !== null && next > from && part.length > 0 ? next : null;
    }
    return concat(...parts);
  }
}
