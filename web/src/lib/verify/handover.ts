/**
 * How a chat went on under a new committee, and who may follow without a question; the mirror of
 * `crates/crypto/src/handover.rs`.
 */

import { BorshError, Reader, Writer } from '../borsh.ts';
import { areEqual, concat, utf8 } from '../bytes.ts';
import { type Committee, CommitteeError, decodeCommittee } from './committee.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import { Kind, signingBytes } from './signing.ts';

const MOST_MEMBERS = 128;
/** A committee's bytes before the list of its members, and those of each member. */
const [HEAD_BYTES, MEMBER_BYTES] = [74, 64];
const SALT_BYTES = 32;

type Approval = { replica: number; signature: Uint8Array };
type Handover = {
  /** The committee that ended, as bytes. */
  committee: Uint8Array;
  /** What its members signed together; the next one's salt is its digest. */
  record: Uint8Array;
  /** What they agreed to, and when. */
  statement: Uint8Array;
  timeUs: bigint;
  successorKey: Uint8Array;
  approvals: Approval[];
  /** Names the next committee; `null` if somebody merely took the state over. */
  signature: Uint8Array | null;
};

const signed = (reader: Reader): Approval => ({ replica: reader.u16(), signature: reader.fixed(64) });

function readHandover(bytes: Uint8Array): Handover {
  const reader = new Reader(bytes);
  const [head, count] = [reader.fixed(HEAD_BYTES), reader.u32()];
  // H11: a later committee ends with the cluster's name.
  const nameBytes = new Reader(head.subarray(SALT_BYTES)).u64() === 0n ? 0 : 32;
  const committee = concat(head, new Writer().u32(count).bytes(), reader.fixed(count * MEMBER_BYTES + nameBytes));
  const checkpoint = reader.fixed(8 + 32 + 32);
  reader.list(MOST_MEMBERS, signed);
  const [sequence, timeUs, successorKey] = [reader.u64(), reader.u64(), reader.fixed(32)];
  const approvals = reader.list(MOST_MEMBERS, signed);
  reader.fixed(SALT_BYTES);
  const signature = reader.option((rest) => rest.fixed(64));
  reader.end();
  const what = new Writer().u64(sequence).u64(timeUs).fixed(successorKey, 32).bytes();
  return {
    committee,
    record: bytes.slice(0, bytes.length - (signature === null ? 1 : 65)),
    statement: digest(utf8('outvote/handover'), checkpoint, what),
    timeUs,
    successorKey,
    approvals,
    signature,
  };
}

/** What is signed by who agrees to a statement. */
function approvalBytes({ replicaDomain }: Committee, replica: number, timeUs: bigint, statement: Uint8Array): Uint8Array {
  const body = new Writer().u16(replica).u64(timeUs).fixed(statement, 32).bytes();
  return signingBytes(replicaDomain, Kind.Approval, digest(body));
}

function isSuccessor({ record }: Handover, next: Uint8Array): boolean {
  // H12: anybody can make a later committee with this salt, and under the name that was signed.
  const isFirst = next.subarray(SALT_BYTES, SALT_BYTES + 8).every((byte) => byte === 0);
  return isFirst && areEqual(digest(utf8('outvote/successor'), record), next.slice(0, SALT_BYTES));
}

/** Whether a quorum of the committee that ended had the next one named. */
async function namesNext(handover: Handover, next: Uint8Array): Promise<boolean> {
  const { approvals, signature, successorKey, statement, timeUs } = handover;
  const [ended, successor] = [decodeCommittee(handover.committee), decodeCommittee(next)];
  const isAscending = approvals.every(({ replica }, at) => replica > (approvals[at - 1]?.replica ?? -1) && replica < ended.n);
  if (signature === null || !isAscending || approvals.length < ended.quorum || !isSuccessor(handover, next)) {
    return false;
  }
  const naming = digest(utf8('outvote/named'), successor.cluster);
  const checks = [
    isValid(successorKey, approvalBytes(ended, 0, 0n, naming), signature),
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
 * The names of the clusters from whose state this committee went on, the latest first. Each salt is
 * the digest of the handover before it, so nobody can add one.
 */
export function clustersBefore(handovers: readonly Uint8Array[], committee: Uint8Array): Uint8Array[] {
  const clusters: Uint8Array[] = [];
  let next = committee;
  try {
    for (const handover of handovers.map(readHandover)) {
      if (!isSuccessor(handover, next)) {
        break;
      }
      next = handover.committee;
      clusters.push(decodeCommittee(next).cluster);
    }
  } catch (error) {
    if (!(error instanceof BorshError || error instanceof CommitteeError)) {
      throw error;
    }
  }
  return clusters;
}

/** Whether these handovers, the latest first, lead from the one committee to the other. */
export function leads(handovers: readonly Uint8Array[], from: Uint8Array, to: Uint8Array): Promise<boolean> {
  return leadsFrom(handovers, (committee) => areEqual(committee, from), to);
}

/** The same from the first committee of the cluster with this name. A later one only claims it. */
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
