/**
 * Loads a quoted message from before a room's loaded messages, without those in between. The
 * message joins the room's entries, so a later edit or deletion also changes its quotes.
 */

import { changeLogOf, MAX_PAGE } from '../lib/chat/change-log.ts';
import type { ChatSource } from '../lib/chat/source.ts';
import type { Room } from './room.svelte.ts';

/**
 * The pages after the message that are searched for its edits. An author can edit for only a day,
 * and a quote does not justify downloading a long history.
 */
const MAX_SCANNED_PAGES = 4;

/** Quotes load one at a time, so that they share their scans, and fast scrolling costs little. */
let queue: Promise<void> = Promise.resolve();

async function load(source: ChatSource, { name, entries: loaded }: Room, index: number): Promise<void> {
  if (index >= loaded.first || loaded.at(index) !== undefined) {
    return;
  }
  const { entries } = await source.entries(name, { after: index - 1, before: index + 1, limit: 1 });
  const log = changeLogOf(source, name);
  for (let page = 0; page < MAX_SCANNED_PAGES && entries[0]?.isHidden === false; page += 1) {
    const gap = log.firstGap({ from: index + 1, end: Math.min(loaded.first, index + 1 + MAX_SCANNED_PAGES * MAX_PAGE) });
    if (gap === null) {
      break;
    }
    await log.scan(gap);
  }
  loaded.add([...entries, ...log.changesOf(index)]);
  loaded.show();
}

/** `done` never rejects: a quote that cannot be loaded keeps its placeholder. */
export function loadQuoted(source: ChatSource, room: Room, index: number): { done: Promise<void>; cancel: () => void } {
  let isWanted = true;
  queue = queue.then(() => (isWanted ? load(source, room, index) : undefined)).catch(() => undefined);
  return { done: queue, cancel: () => (isWanted = false) };
}
