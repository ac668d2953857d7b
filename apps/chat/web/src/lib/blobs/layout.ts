/**
 * Divides a chat blob's plaintext into chunks, and encrypts them with the STREAM construction. This
 * mirrors `BlobLayout`.
 */

import { BLOB_CHUNK_BYTES, chunkCount } from 'outvote-client/blobs';
import { bytesOf, concat } from 'outvote-client/encoding';
import { decrypt, encrypt } from '../encryption/cipher.ts';
import { paddedSize } from '../encryption/file.ts';

export const MAX_PREVIEW_BYTES = 1024 * 1024;
const TAG_BYTES = 16;
const NO_DATA = new Uint8Array();

export class BlobLayout {
  /** The number of plaintext bytes in each chunk but the last. */
  readonly plainChunkBytes: number;
  readonly count: number;
  readonly storedSize: number;
  readonly #paddedSize: number;
  readonly #key: Uint8Array | null;

  /** `length` is the size of the preview and the file together. `key` is in hexadecimal. */
  constructor(length: number, key: string | undefined) {
    if (key === undefined) {
      this.#key = null;
      this.plainChunkBytes = BLOB_CHUNK_BYTES;
      this.#paddedSize = length;
      this.count = chunkCount(length);
      this.storedSize = length;
    } else {
      this.#key = bytesOf(key);
      this.plainChunkBytes = BLOB_CHUNK_BYTES - TAG_BYTES;
      this.#paddedSize = paddedSize(length, Infinity);
      this.count = Math.max(1, Math.ceil(this.#paddedSize / this.plainChunkBytes));
      this.storedSize = this.#paddedSize + TAG_BYTES * this.count;
    }
  }

  /** The chunk's number as 11 big-endian bytes, then 1 for the last chunk and 0 otherwise. */
  #nonce(number: number): Uint8Array {
    const nonce = new DataView(new ArrayBuffer(12));
    nonce.setUint32(7, number);
    nonce.setUint8(11, Number(number === this.count - 1));
    return new Uint8Array(nonce.buffer);
  }

  /** Returns a chunk as it is stored. A key must never be used for two different plaintexts. */
  async encode(plaintext: Blob, number: number): Promise<Uint8Array> {
    const start = number * this.plainChunkBytes;
    const bytes = new Uint8Array(await plaintext.slice(start, start + this.plainChunkBytes).arrayBuffer());
    if (this.#key === null) {
      return bytes;
    }
    const missing = Math.min(this.plainChunkBytes, this.#paddedSize - start) - bytes.length;
    const padded = missing === 0 ? bytes : concat(bytes, new Uint8Array(missing));
    return encrypt(this.#key, padded, NO_DATA, this.#nonce(number));
  }

  /** Returns a chunk's plaintext, or `null` if it was not encrypted for this position and key. */
  async decode(chunk: Uint8Array, number: number): Promise<Uint8Array | null> {
    return this.#key === null ? chunk : decrypt(this.#key, chunk, NO_DATA, this.#nonce(number));
  }
}
