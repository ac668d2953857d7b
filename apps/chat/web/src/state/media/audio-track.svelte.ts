/**
 * The player of one audio file. A message's row exists only while it is near the visible part of
 * the room, so a track outlives its row: it plays on and keeps its position until the room closes.
 */

import type { FileReference } from '../../lib/chat/content.ts';
import type { Item } from '../../lib/chat/timeline.ts';
import type { Chat } from '../chat.svelte.ts';
import { Playback } from './playback.svelte.ts';

/** The started tracks that have no row, by blob ID. */
const parked = new Map<string, AudioTrack>();

export class AudioTrack {
  /** True from the press on Play, while the file may still be loading. */
  isPlaying = $state(false);
  seconds = $state(0);
  decodedSeconds = $state(NaN);
  readonly playback: Playback;
  readonly #audio = Object.assign(new Audio(), { preload: 'none' });
  readonly #id: string;
  /** Returns true while the track's message is in the open room. */
  readonly #isInOpenRoom: () => boolean;
  /** The position of the last error, in seconds. */
  #failedAt = NaN;
  #stopWatching: (() => void) | null = null;

  private constructor(chat: Chat, room: string, file: FileReference) {
    this.playback = new Playback(chat, room, file);
    this.#id = file.file;
    const hasFile = (item: Item) => item.kind === 'message' && item.file?.file === file.file;
    this.#isInOpenRoom = () => {
      const { current } = chat.rooms;
      return !chat.isOutside && current?.name === room && (current.items.some(hasFile) || current.entries.recent.some(hasFile));
    };
    const audio = this.#audio;
    audio.addEventListener('durationchange', () => (this.decodedSeconds = audio.duration));
    audio.addEventListener('timeupdate', () => audio.readyState > 0 && !audio.ended && (this.seconds = audio.currentTime));
    audio.addEventListener('play', () => (this.isPlaying = true));
    audio.addEventListener('pause', () => (this.isPlaying = false));
    audio.addEventListener('error', () => {
      this.#failedAt = this.seconds;
      this.isPlaying = false;
    });
    audio.addEventListener('ended', () => (this.seconds = 0));
  }

  /** Returns the track that an earlier row of this file has left, or else a new one. */
  static of(chat: Chat, room: string, file: FileReference): AudioTrack {
    const track = parked.get(file.file) ?? new AudioTrack(chat, room, file);
    track.#unpark();
    return track;
  }

  /** Puts the audio element into a row. Returns the function to call when that row is removed. */
  readonly attach = (row: Element): (() => void) => {
    row.append(this.#audio);
    return () => (this.isPlaying || this.seconds > 0 ? this.#park() : this.#close());
  };

  async toggle(): Promise<void> {
    this.isPlaying = !this.isPlaying;
    if (this.isPlaying) {
      // Decoding would fail again at the same position.
      if (this.playback.failure === 'interrupted' && this.seconds === this.#failedAt) {
        this.seconds = 0;
      }
      await this.playback.play(this.#audio, this.seconds);
      this.isPlaying = !this.#audio.paused && this.playback.failure === null;
    } else {
      this.playback.download.cancel();
      this.#audio.pause();
    }
  }

  seek(seconds: number): void {
    this.seconds = seconds;
    if (this.#audio.readyState > 0) {
      this.#audio.currentTime = seconds;
    }
  }

  #park(): void {
    // Browsers pause an element that is still outside the document at the end of this task.
    document.body.append(this.#audio);
    parked.set(this.#id, this);
    // Svelte cannot create an effect while it removes the row.
    queueMicrotask(() => {
      if (this.#audio.parentNode === document.body) {
        this.#stopWatching ??= $effect.root(() => {
          $effect(() => (this.#isInOpenRoom() ? undefined : this.#close()));
        });
      }
    });
  }

  #unpark(): void {
    if (parked.get(this.#id) === this) {
      parked.delete(this.#id);
    }
    this.#stopWatching?.();
    this.#stopWatching = null;
  }

  #close(): void {
    this.#unpark();
    this.#audio.pause();
    this.#audio.remove();
    this.playback.close();
  }
}
