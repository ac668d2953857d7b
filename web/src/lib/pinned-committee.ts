/**
 * The trust anchor: the committee that this browser saw first at this address. A different one
 * later is an alarm, unless proofs lead from the one to the other.
 */

import { areEqual, fromHex, toHex } from './bytes.ts';
import { formatJson, type Json } from './json.ts';
import { field } from './replicas.ts';
import { COMMITTEE, DESCRIPTION } from './scope.ts';
import { type Committee, CommitteeError, decodeCommittee } from './verify/committee.ts';

export { COMMITTEE, DESCRIPTION };

export type Store = Pick<Storage, 'getItem' | 'setItem'>;

export type PinCheck =
  | { kind: 'pinned'; committee: Committee; isNew: boolean }
  /** The replica shows another committee than the one that was pinned. */
  | { kind: 'changed'; pinned: Committee; shown: Committee };

/** The committee in an answer of `/api/v1/cluster`, checked against what the answer says of it. */
export function committeeIn(cluster: Json): Committee {
  const text = field(cluster, 'committee');
  const bytes = typeof text === 'string' ? fromHex(text) : null;
  if (bytes === null) {
    throw new CommitteeError('the replica shows no committee');
  }
  const committee = decodeCommittee(bytes);
  const said: [string, Uint8Array][] = [
    ['cluster', committee.cluster],
    ['client_domain', committee.clientDomain],
    ['replica_domain', committee.replicaDomain],
  ];
  const wrong = said.find(([name, value]) => field(cluster, name) !== undefined && field(cluster, name) !== toHex(value));
  if (wrong !== undefined) {
    throw new CommitteeError(`the replica's ${wrong[0]} does not belong to its committee`);
  }
  return committee;
}

/** Compares with what is pinned; pins on the first visit. A later committee comes proven. */
export function checkPin(cluster: Json, store: Store, shown = committeeIn(cluster)): PinCheck {
  if (shown.epoch !== BigInt(shown.past.length)) {
    throw new CommitteeError('the replica shows a later committee without its proofs');
  }
  const shownHex = String(field(cluster, 'committee'));
  const pinnedHex = store.getItem(COMMITTEE);
  if (pinnedHex === null) {
    store.setItem(COMMITTEE, shownHex);
    return { kind: 'pinned', committee: shown, isNew: true };
  }
  if (pinnedHex === shownHex) {
    return { kind: 'pinned', committee: shown, isNew: false };
  }
  const bytes = fromHex(pinnedHex);
  if (bytes === null) {
    throw new CommitteeError('what this browser pinned earlier is damaged; clear this site’s data to start over');
  }
  const pinned = decodeCommittee(bytes);
  if (shown.past.some(({ committee }) => areEqual(committee.digest, pinned.digest))) {
    store.setItem(COMMITTEE, shownHex);
    return { kind: 'pinned', committee: shown, isNew: false };
  }
  // A demonstration that was started over: nobody relies on either.
  if (pinned.demo && shown.demo) {
    store.setItem(COMMITTEE, shownHex);
    return { kind: 'pinned', committee: shown, isNew: true };
  }
  return { kind: 'changed', pinned, shown };
}

/** Goes on to a committee that is proven, unless another tab has gone further, or elsewhere. */
export function pin(committee: Committee, store: Store): void {
  if (committee.past.some((ended) => toHex(ended.committee.bytes) === store.getItem(COMMITTEE))) {
    store.setItem(COMMITTEE, toHex(committee.bytes));
  }
}

/** Keeps what is said of the pinned committee, with its proofs. */
export function keepDescription(description: Json, store: Store): void {
  if (field(description, 'committee') === store.getItem(COMMITTEE)) {
    store.setItem(DESCRIPTION, formatJson(description));
  }
}

/** The visitor decided to trust the committee that the replica shows now. */
export function trust(cluster: Json, store: Store): Committee {
  const committee = committeeIn(cluster);
  store.setItem(COMMITTEE, String(field(cluster, 'committee')));
  return committee;
}
