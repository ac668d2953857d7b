/** Connects an audio or video element to a blob. */

import type { FileReference } from '../../lib/chat/content.ts';
import { hasAudioFocus, takeAudioFocus } from '../../lib/media/audio-focus.ts';
import { resumeStalls } from '../../lib/media/stalls.ts';
import type { Chat } from '../chat.svelte.ts';
import { Download } from './download.svelte.ts';

export class Playback {
  /**
   * `unplayable` means that the file arrives, but this browser cannot decode it. `interrupted`
   * means that the browser opened the file and failed later, so a part of it can still be played.
   */
  failure = $state<'unavailable' | 'unplayable' | 'interrupted' | null>(null);
  /** Runs only where no service worker streams the file. */
  readonly download: Download;
  readonly #streamUrl: () => Promise<string | null>;
  #url: string | null = null;
  #element: HTMLMediaElement | null = null;
  #isClosed = false;
  #wasOpened = false;
  #stopWatching: (() => void) | null = null;

  constructor(chat: Chat, room: string, file: FileReference) {
    this.download = new Download(chat, room, file);
    this.#streamUrl = () => chat.blobs.streamUrl(room, file).catch(() => null);
  }

  /** Plays from the element's position. If the file is not loaded yet, starts at `seconds`. */
  async play(element: HTMLMediaElement, seconds = 0): Promise<void> {
    takeAudioFocus(this);
    // The element's own controls and the keyboard's media keys can also start it.
    this.#element = element;
    element.onplay = () => this.#onPlay(element);
    // A file that has ended is loaded again, because Chromium cannot seek in Firefox's recordings.
    if (this.#url === null || this.failure !== null || element.ended) {
      this.failure = null;
      this.#url ??= await this.#load();
      if (this.#url === null || this.#isClosed) {
        return;
      }
      element.onerror = () => void this.#diagnose(element);
      element.onloadedmetadata = () => (this.#wasOpened = true);
      element.src = this.#url;
      element.currentTime = seconds;
    }
    if (hasAudioFocus(this)) {
      // A browser may refuse to start long after the user's tap. The next tap then starts at once.
      await element.play().catch(() => undefined);
    }
  }

  interrupt(): void {
    this.#element?.pause();
  }

  close(): void {
    this.#isClosed = true;
    this.#stopWatching?.();
    this.download.cancel();
    URL.revokeObjectURL(this.#url ?? '');
  }

  #onPlay(element: HTMLMediaElement): void {
    takeAudioFocus(this);
    this.#stopWatching?.();
    this.#stopWatching = resumeStalls(element, navigator.userAgent);
  }

  async #load(): Promise<string | null> {
    const streamed = await this.#streamUrl();
    if (streamed !== null || this.#isClosed) {
      return streamed;
    }
    const blob = await this.download.run();
    this.failure = this.download.errorText === '' ? null : 'unavailable';
    return blob && URL.createObjectURL(blob);
  }

  /** Browsers report the same error for an unknown format and for a failed first request. */
  async #diagnose({ error, src }: HTMLMediaElement): Promise<void> {
    const hasArrived =
      src.startsWith('blob:') ||
      (error?.code !== MediaError.MEDIA_ERR_NETWORK &&
        (await fetch(src, { headers: { range: 'bytes=0-1' } })
          .then(async (response) => response.ok && (await response.blob()).size > 0)
          .catch(() => false)));
    this.failure = !hasArrived ? 'unavailable' : this.#wasOpened ? 'interrupted' : 'unplayable';
    if (!hasArrived) {
      // Ask for a new URL next time, in case the service worker has changed.
      this.#url = null;
    }
  }
}
