/** A file in a sealed room; the mirror of `apps/chat/src/sealed/file.rs`. */

import { concat } from '../bytes.ts';
import { MOST_FILE_BYTES } from '../files.ts';
import { decrypt, encrypt } from './cipher.ts';

export const MOST_SEALED_FILE_BYTES = MOST_FILE_BYTES - 16;

/** At most an eighth more, so that a size tells little. */
export function paddedSize(bytes: number): number {
  const step = Math.max(256, 2 ** (31 - Math.clz32(bytes) - 3));
  return Math.min(Math.ceil(bytes / step) * step, MOST_SEALED_FILE_BYTES);
}

/** `key` is random, and never used again. */
export async function sealFile(key: Uint8Array, bytes: Uint8Array): Promise<Uint8Array> {
  if (bytes.length > MOST_SEALED_FILE_BYTES) {
    throw new Error('it is a few bytes too large for this room');
  }
  return encrypt(key, concat(bytes, new Uint8Array(paddedSize(bytes.length) - bytes.length)));
}

export async function openFile(key: Uint8Array, sealed: Uint8Array, size: number): Promise<Uint8Array> {
  const plain = await decrypt(key, sealed);
  if (plain === null || plain.length < size) {
    throw new Error('its author stored another file than the one that the message names');
  }
  return plain.slice(0, size);
}
