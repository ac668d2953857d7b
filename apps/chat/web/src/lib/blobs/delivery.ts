/** The steps that take a stored file to its room: reserve, upload and post. */

import { encodeContent } from '../chat/content.ts';
import type { Operation } from '../chat/operations.ts';
import type { Query } from '../chat/queries.ts';
import { abortable, type BlobClient, type PendingMessage, PermanentError, uploadBlob } from 'outvote-client/blobs';
import { RejectedError } from 'outvote-client/core';
import { type Committee, digest } from 'outvote-client/verify';
import { readBlob, readReserved } from './responses.ts';
import { layoutOf, type StoredUpload, type UploadStore } from './upload-store.ts';

/** The rejections after which another attempt can succeed. All others are permanent. */
const TEMPORARY = ['no-such-blob', 'blob-posted', 'bad-approvals', 'nonce-reused', 'state-damaged', 'question-outdated'];

export type BlobOperation = Operation & { kind: 'reserve-blob' | 'post-blob' | 'drop-file' };

export type DeliveryServices = {
  store: UploadStore;
  client: BlobClient;
  committee: Committee;
  /** Both return the verified result, or throw `RejectedError` or `PermanentError`. */
  ask(query: Query): Promise<Uint8Array>;
  submit(operation: BlobOperation, signal: AbortSignal): Promise<Uint8Array>;
  /** Returns the final index of a quoted message, or `null` if it will not be confirmed. */
  confirmedIndex(room: string, index: number, signal: AbortSignal): Promise<number | null>;
  /** The requests that take precedence over the upload. */
  pendingMessages(): readonly PendingMessage[];
};

export type Progress = { state: 'uploading' | 'posting'; blobId: string; sentBytes: number };

/**
 * Continues an upload from wherever it stopped, and resolves once its message is in the room.
 * Throws `PermanentError` if the upload cannot succeed, and any other error if it may later.
 */
export async function deliver(
  services: DeliveryServices,
  upload: StoredUpload,
  signal: AbortSignal,
  onProgress: (progress: Progress) => void,
): Promise<void> {
  try {
    const blobId = await abortable(findReservation(services, upload, signal), signal);
    if (blobId !== null) {
      await uploadAndPost(services, upload, blobId, signal, onProgress);
    }
  } catch (error) {
    throw error instanceof RejectedError && !TEMPORARY.includes(error.code) ? new PermanentError(error.message) : error;
  }
}

/**
 * G71: frees the storage that `author` has reserved for a cancelled upload. A failure is ignored,
 * because either nothing was reserved, or the reservation expires by itself.
 */
export async function release(services: DeliveryServices, upload: StoredUpload, author: Uint8Array): Promise<void> {
  const operation = { kind: 'drop-file', room: upload.room, author, file: digest(upload.manifest) } as const;
  const submit = () => services.submit(operation, new AbortController().signal);
  // The cancellation gave up the nonce of a request that may have been executed nevertheless.
  await submit()
    .catch((error: unknown) => (error instanceof RejectedError && error.code === 'nonce-reused' ? submit() : undefined))
    .catch(() => undefined);
}

/** Returns the ID of the upload's reservation, or `null` if its message is already in the room. */
async function findReservation(services: DeliveryServices, upload: StoredUpload, signal: AbortSignal): Promise<string | null> {
  const { room, reservation, isSubmitted } = upload;
  if (reservation === null) {
    // Wait for a connection first. Requests wait in the outbox, and could not be cancelled there.
    await services.ask({ kind: 'storage' });
  } else {
    try {
      return readBlob(await services.ask({ kind: 'blob', id: reservation.id })).index === null ? reservation.id : null;
    } catch (error) {
      if (!(error instanceof RejectedError && error.code === 'no-such-blob')) {
        throw error;
      } else if (isSubmitted) {
        throw new PermanentError('the file may have been sent and deleted already. Check the room before you try again');
      }
    }
  }
  signal.throwIfAborted();
  const manifestDigest = digest(upload.manifest);
  const answer = await services.submit(
    { kind: 'reserve-blob', room, digest: manifestDigest, size: layoutOf(upload).storedSize },
    signal,
  );
  // If two tabs have reserved the file, both use the first reservation, so it is posted only once.
  const change = { reservation: readReserved(answer, manifestDigest), isSubmitted: false };
  return (
    (await update(services, upload, (now) => (now.reservation?.id === reservation?.id ? change : {}))).reservation?.id ?? null
  );
}

async function uploadAndPost(
  services: DeliveryServices,
  upload: StoredUpload,
  blobId: string,
  signal: AbortSignal,
  onProgress: (progress: Progress) => void,
): Promise<void> {
  const { room, notify, size, name, media, width, height, text, key, preview, durationMs, waveform, manifest } = upload;
  const { count } = layoutOf(upload);
  const approvals = await uploadBlob(services.client, services.committee, {
    id: blobId,
    manifest,
    count,
    signal,
    pendingMessages: () => services.pendingMessages(),
    onProgress: (chunks) =>
      onProgress({ state: 'uploading', blobId, sentBytes: Math.round((size * chunks) / Math.max(count, 1)) }),
    async chunk(number) {
      const chunk = await services.store.chunk(upload.id, number);
      if (chunk === undefined) {
        throw new PermanentError('this browser has lost the file. Attach it again');
      }
      return chunk;
    },
  });
  const reply = upload.reply === null ? null : await services.confirmedIndex(room, upload.reply, signal);
  await update(services, upload, () => ({ isSubmitted: true }));
  signal.throwIfAborted();
  onProgress({ state: 'posting', blobId, sentBytes: size });
  const file = { file: blobId, size, name, media, width, height, blob: { previewSize: preview.length, durationMs, waveform } };
  const content = encodeContent({ kind: 'file', ...file, text, reply, originalTimeUs: null, ...(key !== undefined && { key }) });
  await services.submit({ kind: 'post-blob', room, notify, content, blob: { id: blobId, approvals } }, signal);
}

async function update(
  { store }: DeliveryServices,
  { id }: StoredUpload,
  change: (now: StoredUpload) => Partial<StoredUpload>,
): Promise<StoredUpload> {
  const upload = await store.update(id, change);
  if (upload === undefined) {
    throw new PermanentError('it was cancelled');
  }
  return upload;
}
