/** The parts that the commands, queries and watches of one connection share. */

import { pause } from '../blobs/waiting.ts';
import type { Replicas } from '../client/replicas.ts';
import type { CoreClient } from '../core-client.ts';
import type { Caller } from './caller.ts';
import type { Membership } from './membership.ts';
import type { StatusTracker } from './status.ts';

/** The pauses between attempts. The last one repeats. */
export const RETRY_MS = [250, 500, 1_000, 2_000, 5_000] as const;

export const retryPause = (attempt: number, signal: AbortSignal) =>
  pause(RETRY_MS[Math.min(attempt, RETRY_MS.length - 1)] ?? 0, signal);

export type Services = {
  core: CoreClient;
  replicas: Replicas;
  membership: Membership;
  caller: Caller;
  status: StatusTracker;
  closed: AbortSignal;
};
