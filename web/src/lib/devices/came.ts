/**
 * How this browser has just become somebody's device. The page is loaded anew in between, so that
 * is kept, and with it a recovery code's secret until the code's room keys are taken.
 */

import { readKept } from '../kept.ts';

/** The authenticated first offer, and the nonce of the second once this device has accepted one. */
export type Linked = { by: 'device'; offer: string; oldDevice: string; name: string; nonce?: number };
export type Came = Linked | { by: 'code'; code: string; secret: string; outvoted: boolean; sinceMs: number };

const DAY_MS = 24 * 3_600_000;

const places = () => Object.keys(localStorage).filter((place) => place.startsWith('outvote.came.'));

/** Also under the chat's earlier names: a handover copies what is kept. */
export function forgetCame(device: string): void {
  places()
    .filter((place) => place.endsWith(`.${device}`))
    .forEach((place) => localStorage.removeItem(place));
}

/** Deletes what interrupted recoveries left a day ago. */
export function dropOldSecrets(nowMs: number): void {
  for (const place of places()) {
    const came = readKept(place) as Came | null;
    // The clock may have been set back.
    if (came?.by === 'code' && !(Math.abs(nowMs - came.sinceMs) < DAY_MS)) {
      localStorage.removeItem(place);
    }
  }
}
