/**
 * The trust anchor (trust on first use): the committee that this browser first saw at this address.
 * A different committee triggers a warning, unless proofs lead to it from the pinned one.
 */

import { areEqual, fromHex, toHex } from '../encoding/bytes.ts';
import { field, formatJson, type Json, type JsonObject, parseJson } from '../encoding/json.ts';
import { committeeIn, latestCommitteeOf, placeIn, verifyCommitteeChain } from './current-committee.ts';
import { type Committee, CommitteeError, decodeCommittee } from '../verify/committee.ts';

/** The names of the pinned committee and its description in a `Store`. */
export const COMMITTEE = 'outvote.committee';
export const DESCRIPTION = 'outvote.description';

export type Store = Pick<Storage, 'getItem' | 'setItem'>;

export type PinCheck =
  | { kind: 'pinned'; committee: Committee; isNew: boolean }
  /** The replica presents a different committee from the pinned one. */
  | { kind: 'changed'; pinned: Committee; shown: Committee };

/**
 * Compares a committee with the pinned one, or pins it on the first visit. A committee from a later
 * epoch must include its verified history.
 */
export function checkPin(cluster: Json, store: Store, shown = committeeIn(cluster)): PinCheck {
  if (shown.epoch !== BigInt(shown.past.length)) {
    throw new CommitteeError('the server claims that the machines have changed, but sent no proof');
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
    throw new CommitteeError(
      'this browser’s saved list of machines is damaged. Clearing this site’s data fixes that, but also signs you out',
    );
  }
  const pinned = decodeCommittee(bytes);
  if (shown.past.some(({ committee }) => areEqual(committee.digest, pinned.digest))) {
    store.setItem(COMMITTEE, shownHex);
    return { kind: 'pinned', committee: shown, isNew: false };
  }
  // Both committees are demos, so the demo was reset. Nobody relies on its security.
  if (pinned.demo && shown.demo) {
    store.setItem(COMMITTEE, shownHex);
    return { kind: 'pinned', committee: shown, isNew: true };
  }
  return { kind: 'changed', pinned, shown };
}

/**
 * Pins a verified later committee, unless another tab has pinned one that is not its predecessor.
 */
export function pin(committee: Committee, store: Store): void {
  if (committee.past.some((ended) => toHex(ended.committee.bytes) === store.getItem(COMMITTEE))) {
    store.setItem(COMMITTEE, toHex(committee.bytes));
  }
}

/** Stores the cluster description and its proofs, if it describes the pinned committee. */
export function keepDescription(description: Json, store: Store): void {
  if (field(description, 'committee') === store.getItem(COMMITTEE)) {
    store.setItem(DESCRIPTION, formatJson(description));
  }
}

/** Pins the committee that the replica presents, after the user has chosen to trust it. */
export function replacePin(cluster: Json, store: Store): Committee {
  const committee = committeeIn(cluster);
  store.setItem(COMMITTEE, String(field(cluster, 'committee')));
  return committee;
}

/**
 * H22: returns the later of the served and the pinned committee. The serving replica may be behind,
 * and a browser never goes back to an earlier committee.
 */
export async function latestDescribed(description: Json, store: Store): Promise<[Json, Committee]> {
  const shown = await verifyCommitteeChain(description);
  const pinned = store.getItem(COMMITTEE);
  if (pinned !== null && pinned !== field(description, 'committee')) {
    try {
      const before = parseJson(store.getItem(DESCRIPTION) ?? 'null');
      const known = await verifyCommitteeChain(before);
      if (
        field(before, 'committee') === pinned &&
        areEqual(known.cluster, shown.cluster) &&
        latestCommitteeOf(shown, [known]) === known
      ) {
        const me = BigInt(placeIn(known, shown, Number(field(description, 'me'))));
        return [{ ...(before as JsonObject), me }, known];
      }
    } catch {
      // There is no valid stored description, so only the pinned committee is checked.
    }
  }
  return [description, shown];
}
