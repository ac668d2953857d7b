/**
 * Sends the waiting files one at a time, in order, across all rooms and tabs. Concurrent uploads
 * would make each other time out on a slow connection. Voice messages go first, and interrupt other
 * files. Text does not pass through this queue.
 */

import { deliver, type DeliveryServices, release } from '../../lib/blobs/delivery.ts';
import { MAX_PREVIEW_BYTES } from '../../lib/blobs/layout.ts';
import { BLOB_CHUNK_BYTES, Limiter, PermanentError } from 'outvote-client/blobs';
import { coalesced } from 'outvote-client/browser';
import { bytesOf } from 'outvote-client/encoding';
import { readStorage } from '../../lib/blobs/responses.ts';
import { uploadMarker } from '../../lib/blobs/upload-names.ts';
import type { OutgoingFile, StoredUpload } from '../../lib/blobs/upload-store.ts';
import { MAX_WAVEFORM_LEVELS } from '../../lib/chat/content.ts';
import { decodeWritten } from '../../lib/chat/operations.ts';
import { formatSize, MAX_BLOB_FILE_BYTES } from '../../lib/media/files.ts';
import { saveSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';
import { type BlobUpload, displayUpload } from './upload.svelte.ts';

/** The pauses after consecutive temporary failures. */
const RETRY_MS = [500, 2_000, 4_000, 8_000, 15_000, 30_000];
/** The part of the cluster's quota that one user may hold. */
const USER_SHARE = 1 / 4;

const isVoice = ({ waveform }: { waveform: Uint8Array }) => waveform.length > 0;

function checkSize(size: number): void {
  if (size > MAX_BLOB_FILE_BYTES) {
    const limit = `${MAX_BLOB_FILE_BYTES / 2 ** 20} MiB (${formatSize(MAX_BLOB_FILE_BYTES)})`;
    throw new Error(`the file is too large (${formatSize(size)}). The limit is ${limit}`);
  }
}

export class UploadQueue {
  readonly #chat: Chat;
  readonly #services: DeliveryServices;
  readonly #adding = new Limiter(1);
  readonly #refresh = coalesced(() => this.#display());
  readonly #run = coalesced(() => this.#sendAll());
  /** The upload that this tab is sending. */
  #current: { id: string; controller: AbortController } | null = null;
  /** Resolves once the storage of the cancelled uploads is free for the next one. */
  #released: Promise<unknown> = Promise.resolve();
  #failures = 0;
  #timer: ReturnType<typeof setTimeout> | undefined;

  constructor(chat: Chat, services: DeliveryServices) {
    this.#chat = chat;
    this.#services = services;
    addEventListener('online', () => chat.blobs.uploads.length > 0 && this.resume());
  }

  async check(size: number): Promise<void> {
    checkSize(size);
    const storage = await this.#services.ask({ kind: 'storage' }).then(readStorage, () => null);
    const charged = Math.max(size, BLOB_CHUNK_BYTES);
    if (storage !== null && storage.used + charged > storage.quota) {
      throw new Error('the chat has no space left for this file. Delete older files, or ask the machines’ owners for more space');
    } else if (storage !== null && charged > storage.quota * USER_SHARE) {
      throw new Error(`the file is too large. In this chat, each person may store ${formatSize(storage.quota * USER_SHARE)}`);
    }
  }

  async add(room: string, file: OutgoingFile, signal: AbortSignal): Promise<void> {
    checkSize(file.data.size);
    const fitting = {
      ...file,
      notify: [...file.notify],
      preview: file.preview.length > MAX_PREVIEW_BYTES ? new Uint8Array() : file.preview,
      durationMs: Math.round(file.durationMs) >>> 0,
      waveform: file.waveform.slice(0, MAX_WAVEFORM_LEVELS),
    };
    // A private room can turn on encryption while a file waits, so always encrypt its files.
    const isEncrypted = this.#chat.encryption.mayBeEncrypted(room);
    // Set the marker first, so that a later visit finds the chunks even if this tab closes now.
    this.#announce();
    try {
      const save = () => this.#services.store.add(room, fitting, isEncrypted, signal);
      await (isVoice(file) ? save() : this.#adding.run(save));
    } catch (cause) {
      const isUnreadable = cause instanceof DOMException && ['NotReadableError', 'NotFoundError'].includes(cause.name);
      const reason = isUnreadable
        ? 'the file was changed or moved. Attach it again'
        : 'this browser could not save the file. Check that your device has free space';
      throw new Error(reason, { cause });
    }
    await this.#changed();
  }

  /** Reads the stored uploads again, and continues them at once. */
  resume(): void {
    this.#failures = 0;
    void this.#refresh().catch(() => undefined);
    void this.#run();
  }

  #announce(): void {
    saveSetting(uploadMarker(this.#chat.device), Math.random());
  }

  async #changed(): Promise<void> {
    this.#announce();
    this.resume();
    await this.#refresh().catch(() => undefined);
  }

  /** Makes the displayed uploads match the stored ones, which other tabs also change. */
  async #display(): Promise<void> {
    const stored = await this.#services.store.list();
    const { blobs } = this.#chat;
    if (!stored.some(({ id }) => id === this.#current?.id)) {
      this.#current?.controller.abort();
    }
    blobs.uploads = stored.map((upload) => {
      const shown = blobs.uploads.find(({ id }) => id === upload.id) ?? this.#show(upload);
      shown.errorText = upload.errorText;
      shown.blobId = upload.reservation?.id ?? shown.blobId;
      shown.state = upload.errorText !== '' ? 'failed' : shown.state === 'failed' ? 'waiting' : shown.state;
      return shown;
    });
    this.#yieldToVoice();
  }

  /** Interrupts a file's chunks if a voice message waits. The replica keeps those that it has. */
  #yieldToVoice(): void {
    const { uploads } = this.#chat.blobs;
    const current = uploads.find(({ id }) => id === this.#current?.id);
    if (current?.state === 'uploading' && !isVoice(current) && uploads.some((one) => isVoice(one) && one.state !== 'failed')) {
      this.#current?.controller.abort();
    }
  }

  #show(upload: StoredUpload): BlobUpload {
    const { store } = this.#services;
    const { id } = upload;
    const apply = (change: Promise<unknown>) =>
      void change.then(
        () => this.#changed(),
        () => undefined,
      );
    return displayUpload(upload, {
      cancel: () => {
        if (this.#current?.id === id) {
          this.#current.controller.abort();
        }
        // An earlier visit may have left the message in the outbox.
        const { sender, blobs } = this.#chat;
        const blobId = blobs.uploads.find((one) => one.id === id)?.blobId ?? null;
        sender.waiting
          .filter(({ payload }) => decodeWritten(payload)?.blob?.id === blobId)
          .forEach((post) => sender.dismiss(post));
        const deleted = store.delete(id);
        if (blobId !== null || this.#current?.id === id) {
          // Waiting lets the outbox cancel the dismissed requests first. It must keep those that
          // have a nonce.
          const earlier = Promise.allSettled([this.#released, deleted]);
          this.#released = earlier.then(() => release(this.#services, upload, bytesOf(this.#chat.me)));
        }
        apply(deleted);
      },
      retry: () => apply(store.update(id, () => ({ errorText: '', isSubmitted: false }))),
    });
  }

  async #sendAll(): Promise<void> {
    clearTimeout(this.#timer);
    const { store } = this.#services;
    try {
      await store.deleteAbandoned();
      while (await store.exclusively(() => this.#sendNext())) {
        this.#failures = 0;
        this.#announce();
      }
    } catch {
      this.#timer = setTimeout(() => void this.#run(), RETRY_MS[Math.min(this.#failures, RETRY_MS.length - 1)]);
      this.#failures += 1;
    }
  }

  /** Ends the next upload, or throws if it must wait. Returns false if there is none. */
  async #sendNext(): Promise<boolean> {
    const { store } = this.#services;
    await this.#released;
    await this.#refresh();
    await this.#chat.upgraded;
    const waiting = (await store.list()).filter(({ errorText }) => errorText === '');
    const upload = waiting.find(isVoice) ?? waiting[0];
    if (upload === undefined) {
      return false;
    }
    const { id } = upload;
    const show = (change: Partial<BlobUpload>) => {
      Object.assign(this.#chat.blobs.uploads.find((one) => one.id === id) ?? {}, change);
      this.#yieldToVoice();
    };
    const controller = new AbortController();
    this.#current = { id, controller };
    try {
      await deliver(this.#services, upload, controller.signal, show);
      await store.delete(id);
    } catch (error) {
      if (error instanceof PermanentError) {
        await store.update(id, () => ({ errorText: error.message }));
      } else {
        show({ state: 'waiting' });
        if (!controller.signal.aborted) {
          throw error;
        }
      }
    } finally {
      this.#current = null;
    }
    await this.#refresh();
    return true;
  }
}
