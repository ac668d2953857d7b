/** Sends a reserved blob to the replicas, until a quorum has approved it. */

import { HttpError, type Origin, UnreachableError } from '../client/replicas.ts';
import type { Committee } from '../verify/committee.ts';
import { Approvals, type BlobApproval } from './approvals.ts';
import type { BlobClient } from './client.ts';
import { type PendingMessage, sendPaced, type Transfer, waitForMessages } from './pacing.ts';
import { pause } from './waiting.ts';

/** A failure that trying again does not fix. Its message is for the user. */
export class PermanentError extends Error {}

export type ReservedBlob = {
  id: string;
  manifest: Uint8Array;
  count: number;
  chunk(number: number): Promise<Uint8Array>;
  /** Receives the number of chunks that the current replica claims to have. */
  onProgress(chunks: number): void;
  pendingMessages(): readonly PendingMessage[];
  signal: AbortSignal;
};

/**
 * Tries each replica once, and returns a quorum of verified approvals. Throws `UnreachableError` if
 * a later attempt may succeed.
 */
export async function uploadBlob(client: BlobClient, committee: Committee, blob: ReservedBlob): Promise<BlobApproval[]> {
  const approvals = new Approvals(blob.id, committee);
  const origins = client.replicas.order();
  let fullDisks = 0;
  for (const origin of origins) {
    try {
      await sendMissing(client, origin, blob, approvals);
      await collectApprovals(client, origin, blob, approvals);
    } catch (error) {
      if (!(error instanceof HttpError || error instanceof UnreachableError)) {
        throw error;
      }
      fullDisks += Number(error instanceof HttpError && error.status === 507);
    }
    const quorum = approvals.quorum();
    if (quorum !== null) {
      return quorum;
    }
    client.replicas.mark(origin, false);
  }
  if (fullDisks === origins.length || fullDisks > committee.n - committee.quorum) {
    throw new PermanentError('the machines’ disks are full. Ask their owners to free some space');
  }
  throw new UnreachableError('too few machines have stored the file');
}

/** Sends the manifest and the chunks that this replica lacks. */
async function sendMissing(client: BlobClient, origin: Origin, blob: ReservedBlob, approvals: Approvals): Promise<void> {
  const { id, count, signal } = blob;
  const status = await client.status(origin, id, signal);
  await approvals.add(status.approvals);
  if (approvals.quorum() !== null) {
    return;
  }
  if (!status.hasManifest) {
    await client.put(origin, id, 'manifest', blob.manifest, signal);
  }
  const missing = Array.from({ length: count }, (_, number) => number).filter((number) => status.missing.has(number));
  let stored = count - missing.length;
  blob.onProgress(stored);
  // Stops the requests that are still in flight when one has failed.
  const requests = new AbortController();
  const stop = () => requests.abort();
  const transfer: Transfer = {
    read: (number) => blob.chunk(number),
    putChunk: (number, bytes) => client.put(origin, id, number, bytes, requests.signal),
    putPiece: (number, offset, bytes) => client.putPiece(origin, id, number, offset, bytes, requests.signal),
    ping: () => client.status(origin, id, requests.signal),
    waitForMessages: () => waitForMessages(blob.pendingMessages(), requests.signal),
    onChunkSent: () => blob.onProgress((stored += 1)),
    chunkMs: client.timing.putMs,
  };
  signal.throwIfAborted();
  signal.addEventListener('abort', stop);
  try {
    await sendPaced(transfer, missing);
  } finally {
    signal.removeEventListener('abort', stop);
    stop();
  }
}

/** Returns once there is a quorum, or once it is clear that this replica does not deliver one. */
async function collectApprovals(
  client: BlobClient,
  origin: Origin,
  { id, signal }: ReservedBlob,
  approvals: Approvals,
): Promise<void> {
  const { approvalsMs, pollMs, pollOthersMs } = client.timing;
  const done = new AbortController();
  // The replica may withhold approvals that the others have, so they are asked too.
  const pollOther = async (other: Origin) => {
    while (!done.signal.aborted) {
      await pause(pollOthersMs, done.signal)
        .then(() => client.status(other, id, done.signal))
        .then((status) => approvals.add(status.approvals))
        .catch(() => undefined);
    }
  };
  client.replicas.origins.filter((other) => other !== origin).forEach((other) => void pollOther(other));
  try {
    for (const endMs = performance.now() + approvalsMs; approvals.quorum() === null && performance.now() < endMs;) {
      const status = await client.status(origin, id, signal);
      await approvals.add(status.approvals);
      if (approvals.quorum() !== null || !status.hasManifest || status.missing.size > 0) {
        return;
      }
      await pause(pollMs, signal);
    }
  } finally {
    done.abort();
  }
}
