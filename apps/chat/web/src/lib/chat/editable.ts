/** Decides whether the user is offered to edit one of their messages. */

import type { MessageItem } from './timeline.ts';

const DAY_US = 24 * 3_600 * 1_000_000;

/** Returns true if an edit by the message's author would take effect at this time. */
export function isEditable({ isDeleted, poll, timeUs }: MessageItem, nowUs: number): boolean {
  return !isDeleted && poll === undefined && nowUs - timeUs < DAY_US;
}
