/** Determines the current committee of a cluster whose membership has changed. */

import { areEqual, bytesOf, fromHex, toHex } from '../encoding/bytes.ts';
import { field, type Json } from '../encoding/json.ts';
import { type Committee, CommitteeError, decodeCommittee } from '../verify/committee.ts';
import { type Fork, forkOf } from '../verify/lineage.ts';

/** The replica ID used for a replica that is not in the committee. */
export const NO_REPLICA_ID = 65_535;

/**
 * Decodes the committee in an `/api/v1/cluster` response, and checks that the response's cluster ID
 * and signing domains match it.
 */
export function committeeIn(cluster: Json): Committee {
  const text = field(cluster, 'committee');
  const bytes = typeof text === 'string' ? fromHex(text) : null;
  if (bytes === null) {
    throw new CommitteeError('the server did not say which machines run the cluster');
  }
  const committee = decodeCommittee(bytes);
  const fields: [string, Uint8Array][] = [
    ['cluster', committee.cluster],
    ['client_domain', committee.clientDomain],
    ['replica_domain', committee.replicaDomain],
  ];
  const wrong = fields.find(([name, value]) => field(cluster, name) !== undefined && field(cluster, name) !== toHex(value));
  if (wrong !== undefined) {
    throw new CommitteeError(`the server’s ${wrong[0]} does not match its list of machines`);
  }
  return committee;
}

/**
 * H12: returns the committee from an `/api/v1/cluster` response, after verifying that the included
 * membership change proofs lead to it.
 */
export async function verifyCommitteeChain(description: Json): Promise<Committee> {
  const shown = committeeIn(description);
  if (shown.epoch === 0n) {
    return shown;
  }
  const { followEpochChanges, readEpochChangeProof } = await import('../verify/epoch-change.ts');
  const listed = field(description, 'borders');
  const proofs = (Array.isArray(listed) ? listed : []).map((one) => readEpochChangeProof(bytesOf(String(one))));
  const proven = await followEpochChanges(fromHex(String(field(description, 'first_committee'))) ?? shown.bytes, proofs);
  if (!areEqual(proven.digest, shown.digest)) {
    throw new CommitteeError('the server could not prove which machines run the cluster');
  }
  return proven;
}

/**
 * H20, H22: returns the latest of these verified committees of one cluster, preferring the first on
 * a tie. Returns the fork instead if their histories conflict. A history that conflicts with
 * `known` itself is ignored, so that former members cannot stop a client that has moved past them.
 */
export function latestCommitteeOf(known: Committee, shown: readonly Committee[]): Committee | { fork: Fork } {
  let latest = known;
  for (const one of shown.filter((other) => forkOf(known, other) === null)) {
    const fork = forkOf(latest, one);
    if (fork !== null) {
      return { fork };
    }
    latest = one.epoch > latest.epoch ? one : latest;
  }
  return latest;
}

/** Translates a member's replica ID in `committee` to its ID in `other`, or to `NO_REPLICA_ID`. */
export function placeIn(other: Committee, committee: Committee, place: number): number {
  const key = committee.members[place]?.consensusKey ?? new Uint8Array();
  const found = other.members.findIndex(({ consensusKey }) => areEqual(consensusKey, key));
  return found < 0 ? NO_REPLICA_ID : found;
}
