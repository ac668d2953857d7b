/** Checks the signatures of handovers. Few visits need this, so it is loaded on demand. */

import { BorshError, Writer } from '../encoding/borsh.ts';
import { areEqual, utf8 } from '../encoding/bytes.ts';
import { type Committee, CommitteeError, decodeCommittee } from './committee.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import { type Handover, isSuccessor, readHandover } from './handover.ts';
import { Kind, signingBytes } from './signing.ts';

/** Returns the bytes that a replica signs to approve a statement. */
function approvalBytes({ replicaDomain }: Committee, replica: number, timeUs: bigint, statement: Uint8Array): Uint8Array {
  const body = new Writer().u16(replica).u64(timeUs).fixed(statement, 32).bytes();
  return signingBytes(replicaDomain, Kind.Approval, digest(body));
}

/**
 * Returns true if the handover's `successorKey` designated the first committee `next`. That alone
 * authorises nothing, but shows who claims a successor if the caller knows the key (H39).
 */
export async function isSignedClaim(handover: Handover, next: Uint8Array): Promise<boolean> {
  const { committee, signature, successorKey } = handover;
  const naming = approvalBytes(decodeCommittee(committee), 0, 0n, digest(utf8('outvote/named'), decodeCommittee(next).cluster));
  return signature !== null && isSuccessor(handover, next) && (await isValid(successorKey, naming, signature));
}

/**
 * Returns true if a quorum of the old committee approved the handover, and the key that they
 * approved designated `next`.
 */
async function namesNext(handover: Handover, next: Uint8Array): Promise<boolean> {
  const { approvals, statement, timeUs } = handover;
  const ended = decodeCommittee(handover.committee);
  const isAscending = approvals.every(({ replica }, at) => replica > (approvals[at - 1]?.replica ?? -1) && replica < ended.n);
  if (!isAscending || approvals.length < ended.quorum) {
    return false;
  }
  const checks = [
    isSignedClaim(handover, next),
    ...approvals.map((one) =>
      isValid(
        ended.members[one.replica]?.consensusKey ?? new Uint8Array(32),
        approvalBytes(ended, one.replica, timeUs, statement),
        one.signature,
      ),
    ),
  ];
  return (await Promise.all(checks)).every((holds) => holds);
}

/**
 * Returns true if these handovers, latest first, form a valid chain from committee `from` to
 * committee `to`.
 */
export function leads(handovers: readonly Uint8Array[], from: Uint8Array, to: Uint8Array): Promise<boolean> {
  return leadsFrom(handovers, (committee) => areEqual(committee, from), to);
}

/**
 * Like `leads`, but starts at the committee with this digest. A cluster ID therefore names only the
 * genesis committee, and not a later one that merely claims the ID.
 */
export function leadsFromCluster(handovers: readonly Uint8Array[], cluster: Uint8Array, to: Uint8Array): Promise<boolean> {
  return leadsFrom(handovers, (committee) => areEqual(decodeCommittee(committee).digest, cluster), to);
}

async function leadsFrom(
  handovers: readonly Uint8Array[],
  isFirst: (committee: Uint8Array) => boolean,
  to: Uint8Array,
): Promise<boolean> {
  let next = to;
  try {
    for (const handover of handovers.map(readHandover)) {
      if (!(await namesNext(handover, next))) {
        return false;
      }
      if (isFirst(handover.committee)) {
        return true;
      }
      next = handover.committee;
    }
  } catch (error) {
    if (!(error instanceof BorshError || error instanceof CommitteeError)) {
      throw error;
    }
  }
  return false;
}
