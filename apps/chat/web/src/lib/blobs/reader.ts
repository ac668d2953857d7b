/** Reads a message's preview and file. Only the necessary chunks are downloaded and decrypted. */

import { BLOB_CHUNK_BYTES, type BlobClient, type Manifest } from 'outvote-client/blobs';
import { concat } from 'outvote-client/encoding';
import type { FileReference } from '../chat/content.ts';
import { MAX_BLOB_FILE_BYTES } from '../media/files.ts';
import { BlobLayout, MAX_PREVIEW_BYTES } from './layout.ts';
import { safeType } from './media-types.ts';

const DAMAGED = 'the file is damaged or was changed. Ask the sender to send it again';

export type DownloadOptions = {
  /** Receives the number of bytes that have arrived so far. */
  onProgress?(bytes: number): void;
  /** Receives the file's bytes, piece by piece and in order. */
  onBytes?(bytes: Uint8Array): void;
  signal?: AbortSignal;
};

export class BlobReader {
  /** The size of the file, without the preview. */
  readonly size: number;
  readonly #client: BlobClient;
  readonly #file: FileReference;
  readonly #previewSize: number;
  readonly #layout: BlobLayout;
  #manifest: Manifest | null = null;
  /** The latest chunk, because players read one chunk in several small ranges. */
  #latest: { number: number; plaintext: Uint8Array } | null = null;

  constructor(client: BlobClient, file: FileReference) {
    this.#client = client;
    this.#file = file;
    this.size = file.size;
    this.#previewSize = file.blob?.previewSize ?? 0;
    this.#layout = new BlobLayout(this.#previewSize + this.size, file.key);
  }

  async preview(): Promise<Uint8Array> {
    const pieces: Uint8Array[] = [];
    await this.#readAll(0, this.#previewSize, (bytes) => pieces.push(bytes));
    return concat(...pieces);
  }

  /** Downloads the whole file. The browser decides whether it stays in memory or goes to disk. */
  async download({ onProgress, onBytes, signal }: DownloadOptions = {}): Promise<Blob> {
    await this.#loadManifest(signal);
    const pieces: Blob[] = [];
    let received = 0;
    const take = (bytes: Uint8Array) => {
      pieces.push(new Blob([bytes as BlobPart]));
      received += bytes.length;
      onBytes?.(bytes);
      onProgress?.(received);
    };
    await this.#readAll(this.#previewSize, this.#previewSize + this.size, take, signal);
    return new Blob(pieces, { type: safeType(this.#file.media) });
  }

  /** Returns the file's bytes from `start`, up to `end` or the end of their chunk. */
  async read(start: number, end: number): Promise<Uint8Array> {
    if (!(start >= 0 && start < end && end <= this.size)) {
      throw new RangeError('the range is outside the file');
    }
    return this.#readPiece(this.#previewSize + start, this.#previewSize + end);
  }

  /** Frees the cached chunk. */
  release(): void {
    this.#latest = null;
  }

  async #readAll(start: number, end: number, take: (bytes: Uint8Array) => void, signal?: AbortSignal): Promise<void> {
    for (let position = start; position < end;) {
      const bytes = await this.#readPiece(position, end, signal);
      position += bytes.length;
      take(bytes);
    }
  }

  async #readPiece(start: number, end: number, signal?: AbortSignal): Promise<Uint8Array> {
    const { plainChunkBytes, count, storedSize } = this.#layout;
    const number = Math.floor(start / plainChunkBytes);
    let plaintext = this.#latest?.number === number ? this.#latest.plaintext : null;
    if (plaintext === null) {
      const chunk = await this.#client.chunk(this.#file.file, await this.#loadManifest(signal), number, signal);
      // The author wrote the manifest, so a chunk can match its digest and still be too short.
      const isWhole = chunk.length === (number < count - 1 ? BLOB_CHUNK_BYTES : storedSize - number * BLOB_CHUNK_BYTES);
      plaintext = isWhole ? await this.#layout.decode(chunk, number) : null;
      if (plaintext === null) {
        throw new Error(DAMAGED);
      }
      this.#latest = { number, plaintext };
    }
    return plaintext.slice(start - number * plainChunkBytes, end - number * plainChunkBytes);
  }

  /** The message states the blob's size, so truncation shows without reading the last chunk. */
  async #loadManifest(signal?: AbortSignal): Promise<Manifest> {
    if (this.size > MAX_BLOB_FILE_BYTES || this.#previewSize > MAX_PREVIEW_BYTES) {
      throw new Error(DAMAGED);
    }
    this.#manifest ??= await this.#client.manifest(this.#file.file, signal);
    if (this.#manifest.size !== this.#layout.storedSize) {
      throw new Error(DAMAGED);
    }
    return this.#manifest;
  }
}
