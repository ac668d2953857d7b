/** Uploads and downloads whole blobs, which the application reserves and posts by commands. */

import { encodeCertificate } from '../blobs/approvals.ts';
import type { BlobClient } from '../blobs/client.ts';
import { BLOB_CHUNK_BYTES, chunkCount, chunkDigest, encodeManifest, MAX_BLOB_BYTES } from '../blobs/manifest.ts';
import { uploadBlob } from '../blobs/uploader.ts';
import { concat, toHex } from '../encoding/bytes.ts';
import type { Committee } from '../verify/committee.ts';
import { digest } from '../verify/digest.ts';

/** The values from which an application's command reserves a blob ID. */
export type BlobDescription = { digest: string; size: bigint };

async function chunkOf(data: Blob, number: number): Promise<Uint8Array> {
  return new Uint8Array(await data.slice(number * BLOB_CHUNK_BYTES, (number + 1) * BLOB_CHUNK_BYTES).arrayBuffer());
}

async function manifestOf(data: Blob): Promise<Uint8Array> {
  if (!(data instanceof Blob)) {
    throw new TypeError('expected a Blob or a File. Wrap other data with new Blob([data])');
  } else if (data.size > MAX_BLOB_BYTES) {
    throw new RangeError(`a blob can have at most 128 MiB, but this one has ${data.size} bytes`);
  }
  const digests: Uint8Array[] = [];
  while (digests.length < chunkCount(data.size)) {
    digests.push(await chunkDigest(await chunkOf(data, digests.length)));
  }
  return encodeManifest({ size: data.size, digests });
}

/** Returns the size of `data` and the digest of its manifest. */
export async function describeBlob(data: Blob): Promise<BlobDescription> {
  return { digest: toHex(digest(await manifestOf(data))), size: BigInt(data.size) };
}

export async function upload(
  client: BlobClient,
  committee: Committee,
  id: string,
  data: Blob,
  signal: AbortSignal,
): Promise<Uint8Array> {
  const manifest = await manifestOf(data);
  if (!id.endsWith(toHex(digest(manifest)))) {
    throw new RangeError('this blob ID was reserved for other data. Reserve one with the result of describeBlob');
  }
  const chunk = (number: number) => chunkOf(data, number);
  const blob = {
    id,
    manifest,
    count: chunkCount(data.size),
    chunk,
    onProgress: () => undefined,
    pendingMessages: () => [],
    signal,
  };
  return encodeCertificate(id, await uploadBlob(client, committee, blob));
}

export async function download(client: BlobClient, id: string, signal: AbortSignal): Promise<Uint8Array<ArrayBuffer>> {
  const manifest = await client.manifest(id, signal);
  const chunks = [] as Uint8Array[];
  while (chunks.length < manifest.digests.length) {
    chunks.push(await client.chunk(id, manifest, chunks.length, signal));
  }
  return concat(...chunks);
}
