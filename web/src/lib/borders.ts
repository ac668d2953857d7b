/** Which committee counts, where the members of a cluster have changed. */

import { areEqual, bytesOf, fromHex } from './bytes.ts';
import { field, type Json } from './json.ts';
import { committeeIn } from './pinned-committee.ts';
import { type Committee, CommitteeError } from './verify/committee.ts';
import { type Fork, forkOf } from './verify/lineage.ts';

/** The number of a machine that is no member. */
export const NO_PLACE = 65_535;

/** H12: the committee in an answer of `/api/v1/cluster`, once the proofs there lead to it. */
export async function provenIn(description: Json): Promise<Committee> {
  const shown = committeeIn(description);
  if (shown.epoch === 0n) {
    return shown;
  }
  const { followBorders, readBorder } = await import('./verify/border.ts');
  const borders = field(description, 'borders');
  const proofs = (Array.isArray(borders) ? borders : []).map((one) => readBorder(bytesOf(String(one))));
  const proven = await followBorders(fromHex(String(field(description, 'first_committee'))) ?? shown.bytes, proofs);
  if (!areEqual(proven.digest, shown.digest)) {
    throw new CommitteeError('the replica’s proofs do not lead to its committee');
  }
  return proven;
}

/**
 * H20, H22: the latest of these proven committees of one cluster, the first among equals. None, if
 * any two have different pasts.
 */
export function latestOf(known: Committee, shown: readonly Committee[]): Committee | { fork: Fork } {
  let latest = known;
  for (const one of shown) {
    const fork = forkOf(latest, one);
    if (fork !== null) {
      return { fork };
    }
    latest = one.epoch > latest.epoch ? one : latest;
  }
  return latest;
}

/** The place that a member of one committee has in another. */
export function placeIn(other: Committee, committee: Committee, place: number): number {
  const key = committee.members[place]?.consensusKey ?? new Uint8Array();
  const found = other.members.findIndex(({ consensusKey }) => areEqual(consensusKey, key));
  return found < 0 ? NO_PLACE : found;
}
