/**
 * Decides what the user has read, from the messages on the screen. A read position covers all
 * earlier messages, so it never passes an unread one, unless the user has chosen to move on.
 * Messages are named by their indexes, which are provisional for unconfirmed ones.
 */

import { placeOf } from '../browser/rows.ts';
import { isProvisional } from './order.ts';

/** The messages that a room had at some moment: the entries up to `newest`, and `waiting`. */
export type Horizon = { newest: number; waiting: readonly number[] };

export const NO_MESSAGES: Horizon = { newest: -1, waiting: [] };

export const isBeyond = (index: number, { newest, waiting }: Horizon) =>
  isProvisional(index) ? !waiting.includes(index) : index > newest;

/** A room as it is displayed. Every list is in the order of the display. */
export type Screen = {
  /** The confirmed rows. The unconfirmed messages in `waiting` follow them. */
  rows: readonly { index: number; below?: number }[];
  waiting: readonly number[];
  /** The last entry up to which all are loaded, and whether `rows` end before it. */
  newest: number;
  hasLater: boolean;
  /** The unread messages. An entry that is not loaded, and may be unread, counts as one. */
  unread: readonly number[];
  /** The messages that the user can see. */
  visible: readonly number[];
  /** The messages that the user has chosen to pass, for example by scrolling. */
  skipped: Horizon;
};

/** Returns a message's place in the display. An entry before the loaded rows has the place -1. */
export function placeOn({ rows, waiting }: Pick<Screen, 'rows' | 'waiting'>, index: number): number {
  if (isProvisional(index)) {
    return rows.length + waiting.indexOf(index);
  }
  const place = placeOf(rows, index);
  return rows[place]?.index === index ? place : place - 1;
}

/**
 * Returns the index below which all entries are read, and the unconfirmed messages that are read.
 * Returns `null` if an unread message is above the screen.
 */
export function seenOn(screen: Screen): { next: number; waiting: number[] } | null {
  const { rows, waiting, newest, hasLater, unread, visible, skipped } = screen;
  const [first] = visible;
  if (first === undefined && rows.length + waiting.length > 0) {
    return null;
  }
  const top = first === undefined ? 0 : placeOn(screen, first);
  const bottom = placeOn(screen, visible.at(-1) ?? -1);
  if (unread.some((index) => isBeyond(index, skipped) && placeOn(screen, index) < top)) {
    return null;
  }
  // Edits and reactions have no rows, so those after the last row are read with it.
  const last = bottom >= rows.length - 1 && !hasLater ? newest : (rows[bottom]?.below ?? rows[bottom]?.index ?? -1);
  // U17: a message can stand below one with a higher index.
  const next = unread.reduce(
    (lowest, index) => (index < lowest && placeOn(screen, index) > bottom ? index : lowest),
    Math.min(last, newest) + 1,
  );
  return { next, waiting: waiting.slice(0, Math.max(0, bottom + 1 - rows.length)) };
}
