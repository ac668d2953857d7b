/**
 * U16, U17: names messages by their IDs, and puts them into the order in which people saw them.
 * This mirrors `apps/chat/core/src/view/order.rs` and uses the same test vectors.
 */

import { bytesOf, toHex, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { MESSAGE_ID_BYTES } from './content.ts';
import type { Entry } from './entries.ts';

/** The number of unconfirmed messages that a new text names. */
export const NAMED = 4;
/** A text can name another that is at most this many entries away. */
export const NAME_REACH = 500;
/** The named text must be confirmed at most this long after the text that names it. */
export const NAME_DELAY_US = 10 * 60 * 1_000_000;
/** No room has this many entries. */
const FIRST_PROVISIONAL = 2 ** 52;

export function messageId({ key, content }: Pick<Entry, 'key' | 'content'>): string {
  return toHex(digest(utf8('outvote message id'), bytesOf(key), bytesOf(content)).subarray(0, MESSAGE_ID_BYTES));
}

/** Returns the number that stands for a message's index until it has one. It is never sent. */
export const provisionalIndex = (id: string) => FIRST_PROVISIONAL + Number.parseInt(id.slice(0, 12), 16);

export const isProvisional = (index: number) => index >= FIRST_PROVISIONAL;

/**
 * Takes ascending positions, and a function that returns the positions that one of them must
 * follow. Returns the positions in the order of their display.
 */
export function conversationOrder(positions: readonly number[], named: (position: number) => readonly number[]): number[] {
  const missing = new Map<number, Set<number>>();
  const followers = new Map<number, number[]>();
  const order: number[] = [];
  for (const position of positions) {
    const names = named(position).filter((name) => name > position || missing.has(name));
    if (names.length > 0) {
      missing.set(position, new Set(names));
      names.forEach((name) => followers.set(name, [...(followers.get(name) ?? []), position]));
      continue;
    }
    const released: number[] = [];
    for (let listed: number | undefined = position; listed !== undefined; listed = released.sort((a, b) => b - a).pop()) {
      order.push(listed);
      for (const follower of followers.get(listed) ?? []) {
        const left = missing.get(follower);
        if (left?.delete(listed) && left.size === 0) {
          missing.delete(follower);
          released.push(follower);
        }
      }
    }
  }
  return [...order, ...missing.keys()];
}
