/**
 * H40: prepares everything unsent for a successor, in which new messages get the indices of lost
 * ones. This mirrors `apps/chat/client/src/session/pending_after_move.rs`.
 */

import { orphanOutbox, ownKey, rewriteOutbox } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { UploadStore } from '../lib/blobs/upload-store.ts';
import { decodeContent, encodeContent, NOTEBOOK } from '../lib/chat/content.ts';
import { detachDrafts } from '../lib/chat/drafts.ts';
import { decodeWritten, encodeWritten, NUMBERS } from '../lib/chat/operations.ts';
import { OutgoingRequest } from './outgoing-request.ts';

/** Turns a reply into an ordinary message. Returns `null` for an operation that must be dropped. */
export function withoutReference(operation: Uint8Array): Uint8Array | null {
  const written = decodeWritten(operation);
  if (written === null) {
    return operation[0] === NUMBERS['hide-message'] ? null : operation;
  }
  // Notes hold read positions. A withdrawal names its message by a digest, which may change here.
  if (written.content[0] === NOTEBOOK || new OutgoingRequest(operation).isWithdrawn) {
    return null;
  }
  const content = decodeContent(toHex(written.content));
  if (content.kind === 'edit' || content.kind === 'reaction' || (content.kind === 'text' && content.reported)) {
    return null;
  }
  return 'reply' in content && content.reply !== null
    ? encodeWritten({ ...written, content: encodeContent({ ...content, reply: null }) })
    : operation;
}

/** Removes all references to messages from the outbox, the uploads and the drafts. */
export async function preparePending(from: string, to: string, isSecondAttempt: boolean): Promise<void> {
  if (isSecondAttempt) {
    await orphanOutbox(from);
  }
  await rewriteOutbox((await ownKey(from, false)).publicKey, from, to, withoutReference);
  await UploadStore.detachReplies();
  detachDrafts(to, localStorage);
}
