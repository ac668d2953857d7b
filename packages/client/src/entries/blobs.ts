/** Transfers blobs chunk by chunk, for applications that encrypt, stream or resume them. */

export type { BlobApproval } from '../blobs/approvals.ts';
export { BlobClient } from '../blobs/client.ts';
export { BLOB_CHUNK_BYTES, chunkCount, chunkDigest, encodeManifest, type Manifest } from '../blobs/manifest.ts';
export type { PendingMessage } from '../blobs/pacing.ts';
export { PermanentError, uploadBlob } from '../blobs/uploader.ts';
export { abortable, Limiter, pause } from '../blobs/waiting.ts';
