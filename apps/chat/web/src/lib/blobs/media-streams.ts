/** Gives the service worker the bytes of the audio and video files that this tab plays. */

import { CLAIM, MEDIA_PATH, type MediaRequest } from '../../worker/media-protocol.ts';
import { baseUrl } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { isAppStorable, registerWorker } from '../browser/service-worker.ts';
import { playableType } from './media-types.ts';
import type { BlobReader } from './reader.ts';

/** How long the worker may take to reply. The worker of an earlier version never replies. */
const CLAIM_MS = 3_000;

/** Returns true once a worker that serves media controls this tab. */
async function claimTab(): Promise<boolean> {
  const { serviceWorker } = navigator;
  const scope = `${baseUrl()}/`;
  // Registering needs the server, which may be down while another replica works.
  const known = await serviceWorker.getRegistration(scope);
  const { active } = known?.scope === scope && known.active !== null ? known : await registerWorker();
  return new Promise((resolve) => {
    const { port1, port2 } = new MessageChannel();
    port1.onmessage = () => {
      // The reply can overtake the change of controller, and until then requests bypass the worker.
      if (serviceWorker.controller === active) {
        resolve(true);
      } else {
        serviceWorker.addEventListener('controllerchange', () => resolve(true), { once: true });
      }
    };
    active?.postMessage(CLAIM, [port2]);
    setTimeout(resolve, CLAIM_MS, false);
  });
}

export class MediaStreams {
  /** The files by their tokens, which are random so that no other tab or site can guess a URL. */
  readonly #readers = new Map<string, BlobReader>();
  /** The file that was read last. Only it keeps its latest chunk in memory. */
  #latest: BlobReader | null = null;

  constructor() {
    navigator.serviceWorker?.addEventListener('message', (event) => void this.#reply(event));
  }

  /** Returns a URL for a media element, or `null` if the file cannot be streamed. */
  async urlOf(reader: BlobReader, media: string): Promise<string | null> {
    const type = playableType(media);
    if (type === null || !isAppStorable() || !(await claimTab().catch(() => false))) {
      return null;
    }
    const token = toHex(crypto.getRandomValues(new Uint8Array(16)));
    this.#readers.set(token, reader);
    return `${baseUrl()}/${MEDIA_PATH}${token}?${new URLSearchParams({ type, size: String(reader.size) })}`;
  }

  async #reply({ data, ports: [port] }: MessageEvent<MediaRequest | null>): Promise<void> {
    const reader = this.#readers.get(data?.mediaToken ?? '');
    if (data === null || reader === undefined) {
      return;
    }
    if (this.#latest !== reader) {
      this.#latest?.release();
      this.#latest = reader;
    }
    port?.postMessage(await reader.read(data.start, data.end).catch(() => null));
  }
}
