/**
 * H39: a successor that the pinned committee has not authorised, because it lost its quorum.
 * Anybody with a backup can start one, so only the user can decide to follow it.
 */

import { field, originsIn, reachableFrom, Replicas } from 'outvote-client/client/replicas';
import { baseUrl } from 'outvote-client/browser/base-url';
import { areEqual, toHex } from 'outvote-client/encoding/bytes';
import { type Json, parseJson } from 'outvote-client/encoding/json';
import type { Committee } from 'outvote-client/verify/committee';
import { clustersBefore, readHandover } from 'outvote-client/verify/handover';
import { Pins } from '../storage/scope.ts';
import { firstOf, handoversIn } from './handover.ts';
import { lastSeen } from './last-seen.ts';
import { DESCRIPTION } from './pinned-committee.ts';

/** How long each old machine may take to respond. */
const PROBE_MS = 4_000;

export type Succession = {
  /** The last block that the successor took over, and its time. */
  lastBlock: number;
  timeMs: number;
  /** A later block of the old cluster that this browser has seen, or `null`. */
  seenBlock: number | null;
};

/** Returns what the described cluster has taken over from the pinned one without its approval. */
export function successionIn(description: Json, pinned: Committee, shown: Committee): Succession | null {
  const listed = handoversIn(description);
  const bytes = listed[clustersBefore(listed, firstOf(shown)).findIndex((cluster) => areEqual(cluster, pinned.cluster))];
  const handover = bytes && readHandover(bytes);
  if (handover === undefined || handover.approvals.length > 0) {
    return null;
  }
  const [lastBlock, seen] = [Number(handover.sequence), lastSeen(toHex(pinned.cluster))];
  return { lastBlock, timeMs: Number(handover.timeUs / 1_000n), seenBlock: seen > lastBlock ? seen : null };
}

/** Returns true if a quorum of the pinned cluster responds, so that it needs no successor. */
export async function isStillRunning(pinned: Committee): Promise<boolean> {
  const before = parseJson(new Pins(localStorage).getItem(DESCRIPTION) ?? 'null');
  const replicas = new Replicas(reachableFrom(baseUrl(), originsIn(before)));
  const described = await Promise.all(
    replicas.origins.map((origin) => replicas.getFrom(origin, '/api/v1/cluster', PROBE_MS).catch(() => null)),
  );
  return described.filter((one) => field(one, 'cluster') === toHex(pinned.cluster)).length >= pinned.quorum;
}
