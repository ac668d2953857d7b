/** Connects blob uploads and downloads to the chat. This module is loaded on demand. */

import { abortable, BlobClient, PermanentError } from 'outvote-client/blobs';
import { RejectedError } from 'outvote-client/core';
import { areEqual } from 'outvote-client/encoding';
import type { BlobOperation } from '../../lib/blobs/delivery.ts';
import { MediaStreams } from '../../lib/blobs/media-streams.ts';
import { BlobReader } from '../../lib/blobs/reader.ts';
import { UploadStore } from '../../lib/blobs/upload-store.ts';
import type { FileReference } from '../../lib/chat/content.ts';
import { decodeWritten, encodeOperation } from '../../lib/chat/operations.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';
import type { ChatSender } from '../sender.ts';
import { confirmedIndex } from './quotes.ts';
import { UploadQueue } from './upload-queue.ts';

export class Transfers {
  readonly queue: UploadQueue;
  readonly streams = new MediaStreams();
  readonly #client: BlobClient;

  constructor(chat: Chat) {
    const { replicas, source, committee, sender, device } = chat;
    this.#client = new BlobClient(replicas, (id) => source.blobAccess(id));
    this.queue = new UploadQueue(chat, {
      store: new UploadStore(device),
      client: this.#client,
      committee,
      ask: (query) => source.ask(query),
      submit: (operation, signal) => submit(sender, operation, signal),
      confirmedIndex: (room, index, signal) => confirmedIndex(chat, room, index, signal),
      pendingMessages: () => sender.waiting.filter(({ isOpen }) => isOpen),
    });
  }

  reader(file: FileReference): BlobReader {
    return new BlobReader(this.#client, file);
  }
}

/** Submits an operation, unless an earlier visit has left the same one in the outbox. */
async function submit(sender: ChatSender, operation: BlobOperation, signal: AbortSignal): Promise<Uint8Array> {
  const isSame = ({ payload }: OutgoingRequest) =>
    operation.kind === 'post-blob'
      ? decodeWritten(payload)?.blob?.id === operation.blob.id
      : areEqual(payload, encodeOperation(operation));
  const request = sender.waiting.find(isSame) ?? sender.send(operation);
  const end = await abortable(request.end, signal).catch((error: unknown) => {
    sender.dismiss(request);
    throw error;
  });
  if (end.kind === 'agreed' && 'done' in end.verdict.answer) {
    return end.verdict.answer.done;
  } else if (end.kind === 'rejected') {
    throw new RejectedError({ code: end.code, message: end.reason });
  }
  throw 'reason' in end ? new PermanentError(end.reason) : new Error('another tab has taken over the request');
}
