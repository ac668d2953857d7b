/** Relates read positions to the rows of a room. */

import type { Item } from '../../lib/chat/timeline.ts';
import type { UnconfirmedRequest } from '../../lib/chat/unconfirmed-request.ts';
import { withdrawalIndex } from '../../lib/chat/withdrawal.ts';
import type { WaitingRow } from '../unconfirmed/waiting-row.ts';

/**
 * A position whose `confirmed` has the indexes that its `waiting` messages have got since. The user
 * cannot read the entries before `first`.
 */
export type Reader = { user: string; first: number; next: number; waiting: readonly number[]; confirmed: readonly number[] };

/** G75: returns the number by which a mark names an unconfirmed message, once it is signed. */
export function withdrawalOf({ waiting: { own, identity } }: WaitingRow): number | undefined {
  if (own === null) {
    return (identity as UnconfirmedRequest).withdrawal;
  }
  return own.signedPayload === null ? undefined : withdrawalIndex(own.signedPayload);
}

/** U34: returns true if the user has read this confirmed entry. */
export const hasRead = ({ first, next, confirmed }: Reader, index: number) =>
  (first <= index && index < next) || confirmed.includes(index);

/**
 * Returns the users by the index of the last row that they have read. Nobody is listed at their own
 * message, which already shows that they were there.
 */
export function readersByRow(
  readers: readonly Reader[],
  rows: readonly Item[],
  pending: readonly WaitingRow[],
): Map<number, string[]> {
  const byRow = new Map<number, string[]>();
  const withdrawals = readers.some(({ waiting }) => waiting.length > 0) ? pending.map(withdrawalOf) : [];
  for (const reader of readers) {
    const row =
      pending.findLast((_, at) => reader.waiting.includes(withdrawals[at] ?? -1)) ??
      rows.findLast(({ kind, index }) => kind === 'message' && hasRead(reader, index));
    if (row !== undefined && row.key !== reader.user) {
      byRow.set(row.index, [...(byRow.get(row.index) ?? []), reader.user]);
    }
  }
  return byRow;
}
