/** The end times of mutes and bans. */

import { clusterNowMs } from '../cluster-clock.ts';
import { clock, fullTime } from '../times.ts';

export const HOUR_US = 3_600 * 1_000_000;
/** Stands for "until I allow it": replicas know only times. It lies in the year 2255. */
export const NO_END_US = 9e15;

/** How a sentence about a restriction ends, as " until 21:00"; nothing for one without an end. */
export function until(untilUs: number, fromUs = clusterNowMs() * 1_000): string {
  if (untilUs >= NO_END_US) {
    return '';
  }
  return ` until ${untilUs - fromUs < 12 * HOUR_US ? clock(untilUs) : fullTime(untilUs)}`;
}
