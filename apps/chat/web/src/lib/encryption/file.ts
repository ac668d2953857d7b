/**
 * Pads files, and decrypts those that earlier rules stored in the log. This mirrors
 * `apps/chat/core/src/formats/sealed/file.rs`.
 */

import { decrypt } from './cipher.ts';

/**
 * Returns a file's padded size, which hides its exact size. Except for small files, padding adds at
 * most an eighth.
 */
export function paddedSize(bytes: number, limit: number): number {
  const step = Math.max(256, 2 ** (31 - Math.clz32(bytes) - 3));
  return Math.min(Math.ceil(bytes / step) * step, limit);
}

export async function decryptFile(key: Uint8Array, sealed: Uint8Array, size: number): Promise<Uint8Array> {
  const plain = await decrypt(key, sealed);
  if (plain === null || plain.length < size) {
    throw new Error('the file is damaged or was changed. Ask the sender to send it again');
  }
  return plain.slice(0, size);
}
