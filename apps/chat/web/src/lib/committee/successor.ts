/**
 * H39: a successor that the pinned committee has not authorised, because it lost its quorum.
 * Anybody with a backup can start one, so only the user can decide to follow it.
 */

import { isSignedClaim } from 'outvote-client/audit';
import { baseUrl } from 'outvote-client/browser';
import { DESCRIPTION, originsIn, reachableFrom, Replicas } from 'outvote-client/core';
import { areEqual, field, fromHex, type Json, parseJson, toHex } from 'outvote-client/encoding';
import { clustersBefore, type Committee, decodeCommittee, readHandover } from 'outvote-client/verify';
import type { Mark } from '../encryption/marks.ts';
import { Pins } from '../storage/scope.ts';
import { readSetting, saveSetting } from '../storage/settings.ts';
import { carry } from './carry.ts';
import { firstOf, handoversIn } from './handover.ts';
import { lastSeen } from './last-seen.ts';
import { midSentence, namesOf } from './machine-names.ts';

/** How long each old machine may take to respond. */
const PROBE_MS = 4_000;

export type Succession = {
  /** The last block that the successor took over, and its time. */
  lastBlock: number;
  timeMs: number;
  /** A later block of the old cluster that this browser has seen, or `null`. */
  seenBlock: number | null;
  /** True if the successor continues an ancestor of the pinned cluster, and not that cluster. */
  isSecondAttempt: boolean;
  /** The known machine that has signed the claim, or `null` if there is none. */
  signer: Promise<string | null>;
};

const storedDescription = () => parseJson(new Pins(localStorage).getItem(DESCRIPTION) ?? 'null');

/** Returns the committees of the clusters that the pinned one provably claims to continue. */
function ancestorsOf(pinned: Committee): Committee[] {
  const stored = storedDescription();
  const listed = handoversIn(stored);
  const hex = field(stored, 'first_committee');
  const first = (pinned.epoch > 0n && typeof hex === 'string' && fromHex(hex)) || pinned.bytes;
  const proven = areEqual(decodeCommittee(first).digest, pinned.cluster) ? clustersBefore(listed, first).length : 0;
  return listed.slice(0, proven).map((bytes) => decodeCommittee(readHandover(bytes).committee));
}

/** The claim's own copy of the old committee could be invented, so only stored keys count. */
async function signerOf(latest: Uint8Array | undefined, pinned: Committee, shown: Committee): Promise<string | null> {
  const claim = latest && readHandover(latest);
  if (claim === undefined || !(await isSignedClaim(claim, firstOf(shown)))) {
    return null;
  }
  const idIn = ({ members }: Committee) => members.findIndex(({ consensusKey }) => areEqual(consensusKey, claim.successorKey));
  if (idIn(pinned) === -1) {
    return ancestorsOf(pinned).some((earlier) => idIn(earlier) !== -1) ? 'a machine that had already left this chat' : null;
  }
  const stored = storedDescription();
  const names = field(stored, 'committee') === toHex(pinned.bytes) ? stored : null;
  return midSentence(namesOf(names, pinned.demo, () => null)(idIn(pinned)));
}

/** Returns what the described cluster has taken over from the pinned one without its approval. */
export function successionIn(description: Json, pinned: Committee, shown: Committee): Succession | null {
  const listed = handoversIn(description);
  const known = [pinned, ...ancestorsOf(pinned)].map(({ cluster }) => toHex(cluster));
  const bytes = listed[clustersBefore(listed, firstOf(shown)).findIndex((cluster) => known.includes(toHex(cluster)))];
  const handover = bytes && readHandover(bytes);
  if (handover === undefined || handover.approvals.length > 0) {
    return null;
  }
  const lastBlock = Number(handover.sequence);
  const seen = lastSeen(toHex(pinned.cluster));
  return {
    lastBlock,
    timeMs: Number(handover.timeUs / 1_000n),
    seenBlock: seen > lastBlock ? seen : null,
    isSecondAttempt: !areEqual(decodeCommittee(handover.committee).cluster, pinned.cluster),
    signer: signerOf(listed[0], pinned, shown),
  };
}

/** Returns true if a quorum of the pinned cluster responds, so that it needs no successor. */
export async function isStillRunning(pinned: Committee): Promise<boolean> {
  const replicas = new Replicas(reachableFrom(baseUrl(), originsIn(storedDescription())));
  const described = await Promise.all(
    replicas.origins.map((origin) => replicas.getFrom(origin, '/api/v1/cluster', PROBE_MS).catch(() => null)),
  );
  return described.filter((one) => field(one, 'cluster') === toHex(pinned.cluster)).length >= pinned.quorum;
}

/** The settings that refer to blocks, entries, device lists or names that a successor may lack. */
const OF_LOST_HISTORY = /^outvote\.(block|seen|notebook|code-uses|name)\./;

/** H40: takes the keys, the user's choices and the duty to encrypt along to a successor. */
export async function carryToSuccessor(from: string, to: string): Promise<void> {
  await carry(from, to);
  for (const place of Object.keys(localStorage).filter((name) => name.includes(to))) {
    if (OF_LOST_HISTORY.test(place)) {
      localStorage.removeItem(place);
    } else if (place.startsWith('outvote.sealed.')) {
      const { title, since, origin, founder, accepted, reported } = (readSetting(place) as Mark | null) ?? {};
      // Like a title from a link, this one gives way to any that the successor has.
      const fallback = title && { ...title, number: 0, index: -1, rotation: 0 };
      saveSetting(place, { title: fallback, since, origin, founder, accepted: accepted && 0, reported, isInherited: true });
    }
  }
}
