/** Collects what the web app knows about each replica, for the Stage's account. */

import type { Report } from '../lib/stage/account.ts';
import { isLying } from '../lib/status/trust.ts';
import type { Cluster } from '../state/cluster.svelte.ts';

export function reportsOf(cluster: Cluster): Report[] {
  return (cluster.status?.replicas ?? []).map((replica) => ({
    id: replica.id,
    side: cluster.side(replica),
    leads: replica.leader,
    behaviour: isLying(replica) ? replica.behaviour : '',
    sinceUs: cluster.sinceUs(replica.id),
    isProven: cluster.evidence.some(({ check }) => check.accused === replica.id),
    isCaught: cluster.caught[replica.id] !== undefined,
  }));
}
