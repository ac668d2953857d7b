/**
 * Blob IDs and manifests. This mirrors `crates/engine/types/src/blob.rs` and `crates/server/blobs`.
 */

import { Reader, Writer } from '../encoding/borsh.ts';
import { areEqual, bytesOf, concat } from '../encoding/bytes.ts';
import { digest } from '../verify/digest.ts';

export const BLOB_CHUNK_BYTES = 256 * 1024;
export const MAX_BLOB_BYTES = 128 * 1024 * 1024;
const SIZE_BYTES = 8;
const DIGEST_BYTES = 32;
export const MAX_MANIFEST_BYTES = SIZE_BYTES + (DIGEST_BYTES * MAX_BLOB_BYTES) / BLOB_CHUNK_BYTES;

/** A blob's size, and the SHA-256 digest of each chunk. */
export type Manifest = { size: number; digests: readonly Uint8Array[] };

export const chunkCount = (size: number) => Math.ceil(size / BLOB_CHUNK_BYTES);

export function encodeManifest({ size, digests }: Manifest): Uint8Array {
  return concat(new Writer().u64(BigInt(size)).bytes(), ...digests);
}

/** Decodes a manifest. Returns `null` unless it is well formed and belongs to this blob ID. */
export function decodeManifest(bytes: Uint8Array, id: string): Manifest | null {
  if (bytes.length < SIZE_BYTES || !areEqual(digest(bytes), bytesOf(id).subarray(-DIGEST_BYTES))) {
    return null;
  }
  const reader = new Reader(bytes);
  const size = Number(reader.u64());
  return size <= MAX_BLOB_BYTES && bytes.length === SIZE_BYTES + DIGEST_BYTES * chunkCount(size)
    ? { size, digests: Array.from({ length: chunkCount(size) }, () => reader.fixed(DIGEST_BYTES)) }
    : null;
}

/** Hashes a chunk, with WebCrypto where it exists, because that does not block the page. */
export async function chunkDigest(chunk: Uint8Array): Promise<Uint8Array> {
  return crypto.subtle === undefined
    ? digest(chunk)
    : new Uint8Array(await crypto.subtle.digest('SHA-256', chunk as BufferSource));
}
