/** Turns the replicas' announcements of a demo's reset into the status line's countdown. */

import { count, field, parseJson } from 'outvote-client/encoding';
import { demo } from '../state/demo.svelte.ts';

/**
 * A reset announcement expires after this long unless it is repeated. Replicas repeat it twice a
 * second.
 */
const REPEAT_MS = 5_000;
/** How long the replicas may take to restart after a reset. */
const BEGINNING_MS = 15_000;

let expiry: ReturnType<typeof setTimeout> | undefined;

/** Handles a `start-over` event. Every replica sends it, at slightly different times. */
export function onRestart(data: string): void {
  const parsed = parseJson(data);
  const before = demo.restart;
  const inS = count(field(parsed, 'in_s'));
  // If an announcement ends in its last second, the reset was carried out and not cancelled.
  const isDue = before !== null && before.inS <= 1;
  if (inS !== null) {
    // Do not let a slightly older event move the countdown back up.
    demo.restart = { by: String(field(parsed, 'by') ?? ''), inS: inS === (before?.inS ?? -2) + 1 ? inS - 1 : inS };
  } else {
    demo.restart = isDue ? { ...before, inS: 0 } : null;
  }
  clearTimeout(expiry);
  expiry = setTimeout(() => (demo.restart = null), isDue ? BEGINNING_MS : REPEAT_MS);
}
