/** Tracks since when each replica has been in its present condition. */

import type { ReplicaStatus } from './status.ts';
import { isLying } from './trust.ts';

/** A time in which a replica kept one demo behaviour, or was honest and online, or offline. */
export type Period = {
  condition: string;
  /** The time of the replica's last statement before the period, by its own clock. */
  sinceUs: number;
  /** The time of its newest statement. */
  latestUs: number;
};

/**
 * Returns the replica's period after a statement that it signed at `timeUs`. `stored` is its last
 * period in an earlier visit, which continues if the condition is the same.
 */
export function nextPeriod(before: Period | undefined, replica: ReplicaStatus, timeUs: number, stored?: Period): Period {
  const condition = isLying(replica) ? replica.behaviour : replica.reachable ? 'online' : 'offline';
  const known = before ?? (stored?.condition === condition ? stored : undefined);
  const sinceUs = known === undefined ? timeUs : known.condition === condition ? known.sinceUs : known.latestUs;
  return { condition, sinceUs, latestUs: timeUs };
}
