/** Encrypts and decrypts attachments. This mirrors `apps/chat/core/src/formats/sealed/file.rs`. */

import { concat } from 'outvote-client/encoding';
import { MAX_FILE_BYTES } from '../media/files.ts';
import { decrypt, encrypt } from './cipher.ts';

export const MAX_SEALED_FILE_BYTES = MAX_FILE_BYTES - 16;

/**
 * Returns a file's padded size, which hides its exact size. Except for small files, padding adds at
 * most an eighth.
 */
export function paddedSize(bytes: number, limit = MAX_SEALED_FILE_BYTES): number {
  const step = Math.max(256, 2 ** (31 - Math.clz32(bytes) - 3));
  return Math.min(Math.ceil(bytes / step) * step, limit);
}

/** Pads and encrypts a file. `key` must be random and never reused. */
export async function encryptFile(key: Uint8Array, bytes: Uint8Array): Promise<Uint8Array> {
  if (bytes.length > MAX_SEALED_FILE_BYTES) {
    throw new Error('the file is slightly too large for an encrypted room');
  }
  return encrypt(key, concat(bytes, new Uint8Array(paddedSize(bytes.length) - bytes.length)));
}

export async function decryptFile(key: Uint8Array, sealed: Uint8Array, size: number): Promise<Uint8Array> {
  const plain = await decrypt(key, sealed);
  if (plain === null || plain.length < size) {
    throw new Error('the file is damaged or was changed. Ask the sender to send it again');
  }
  return plain.slice(0, size);
}
