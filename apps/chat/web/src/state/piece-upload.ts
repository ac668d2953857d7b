/** Sends a file in pieces through consensus. Only a chat without blobs needs this. */

import { bytesOf, toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { encryptFile } from '../lib/encryption/file.ts';
import { random } from '../lib/encryption/hpke.ts';
import { CHUNK_BYTES, isPicture, type Ready, toDataUrl } from '../lib/media/files.ts';
import type { Chat } from './chat.svelte.ts';
import type { Upload } from './upload.svelte.ts';

/** Returns `null` if the upload was stopped. */
export async function uploadPieces(chat: Chat, room: string, upload: Upload, plain: Ready): Promise<Ready | null> {
  const key = (await chat.encryption.encryptsFiles(room)) ? random(32) : null;
  const stored = key === null ? plain.bytes : await encryptFile(key, plain.bytes);
  const ready: Ready = key === null ? plain : { ...plain, file: toHex(digest(stored)), key: toHex(key) };
  if (isPicture(ready.media)) {
    chat.attachments.keep(ready.file, toDataUrl(ready.bytes, ready.media));
  }
  upload.ready = ready;
  for (let number = 0; number * CHUNK_BYTES < stored.length && !upload.isStopped; number += 1) {
    const data = stored.slice(number * CHUNK_BYTES, (number + 1) * CHUNK_BYTES);
    const operation = { kind: 'put-piece', room, file: bytesOf(ready.file), size: stored.length, number, data } as const;
    const end = await chat.sender.send(operation).end;
    if ('reason' in end) {
      throw new Error(end.reason);
    }
    upload.sent = Math.min(ready.size, upload.sent + data.length);
  }
  return upload.isStopped ? null : ready;
}
