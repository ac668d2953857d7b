/** Formats the duration of audio and video. */

import { formatSize } from './files.ts';

/** Formats a duration as a player does, for example `0:07` or `1:02:03`. */
export function formatDuration(ms: number): string {
  const seconds = Math.round(ms / 1_000);
  const hours = Math.floor(seconds / 3_600);
  const minutes = Math.floor(seconds / 60) % 60;
  const padded = (value: number) => String(value).padStart(2, '0');
  return `${hours > 0 ? `${hours}:${padded(minutes)}` : minutes}:${padded(seconds % 60)}`;
}

/** Returns a file's duration, if it has one, and its size. */
export function summaryOf(size: number, durationMs: number): string {
  return durationMs > 0 ? `${formatDuration(durationMs)} · ${formatSize(size)}` : formatSize(size);
}
