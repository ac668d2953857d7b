/** Invitation links as replicas list them. */

import { Reader } from '../borsh.ts';

export type IssuedInvitation = {
  key: string;
  /** What its maker calls it, maybe nothing. */
  label: string;
  /** The key of its maker. */
  by: string;
  isOpen: boolean;
  isUsedUp: boolean;
  uses: number;
  untilUs: number;
  came: readonly { name: string; timeUs: number }[];
};

const OVER = new Map([
  ['used-up', 'is used up'],
  ['expired', 'has run out'],
  ['withdrawn', 'was withdrawn'],
  ['unknown', 'is not known here'],
]);

/** Why an invitation lets nobody in, by what replicas say of it; `''` if it does. */
export function whyOver(state: string): string {
  const what = OVER.get(state);
  return what === undefined ? '' : `This invitation ${what}: ask whoever sent it for a new one.`;
}

/** The number of `TicketRedeemed` among the chat's answers. */
const REDEEMED = 10;
const MOST_NAME_BYTES = 1024;

/** The room into which an invitation led, and who came; `null` for another answer. */
export function readRedeemed(answer: Uint8Array): { room: string; name: string } | null {
  try {
    const reader = new Reader(answer);
    if (reader.u8() !== REDEEMED) {
      return null;
    }
    const room = reader.string(MOST_NAME_BYTES);
    reader.fixed(32);
    return { room, name: reader.string(MOST_NAME_BYTES) };
  } catch {
    return null;
  }
}
