/**
 * Decodes handovers, with which a committee authorises a new cluster to continue its state. This
 * mirrors `crates/engine/crypto/src/handover.rs`.
 */

import { BorshError, Reader, Writer } from '../encoding/borsh.ts';
import { areEqual, utf8 } from '../encoding/bytes.ts';
import { CommitteeError, decodeCommittee } from './committee.ts';
import { MAX_MEMBERS, readCommitteeFields } from './committee-fields.ts';
import { digest } from './digest.ts';

const SALT_BYTES = 32;
/** A checkpoint is a block number and two digests. */
const CHECKPOINT_BYTES = 8 + 32 + 32;

type Approval = { replica: number; signature: Uint8Array };
export type Handover = {
  /** The encoded committee that handed over. */
  committee: Uint8Array;
  /** The record that the old members signed. The successor's genesis salt is its digest. */
  record: Uint8Array;
  /**
   * The digest that the old members approved, followed by the block number and time that it covers.
   */
  statement: Uint8Array;
  sequence: bigint;
  timeUs: bigint;
  successorKey: Uint8Array;
  approvals: Approval[];
  /**
   * The signature that designates the successor committee, or `null` if the state was taken over
   * without one.
   */
  signature: Uint8Array | null;
};

const signed = (reader: Reader): Approval => ({ replica: reader.u16(), signature: reader.fixed(64) });

export function readHandover(bytes: Uint8Array): Handover {
  const reader = new Reader(bytes);
  readCommitteeFields(reader);
  const committee = bytes.slice(0, reader.position);
  const checkpoint = reader.fixed(CHECKPOINT_BYTES);
  reader.list(MAX_MEMBERS, signed);
  const sequence = reader.u64();
  const timeUs = reader.u64();
  const successorKey = reader.fixed(32);
  const approvals = reader.list(MAX_MEMBERS, signed);
  reader.fixed(SALT_BYTES);
  const record = bytes.slice(0, reader.position);
  const signature = reader.option((rest) => rest.fixed(64));
  reader.end();
  const what = new Writer().u64(sequence).u64(timeUs).fixed(successorKey, 32).bytes();
  return {
    committee,
    record,
    statement: digest(utf8('outvote/handover'), checkpoint, what),
    sequence,
    timeUs,
    successorKey,
    approvals,
    signature,
  };
}

export function isSuccessor({ record }: Handover, next: Uint8Array): boolean {
  // H12: require epoch 0, because anybody can build a later committee with this salt and the signed
  // cluster ID.
  const { epoch, salt } = readCommitteeFields(new Reader(next));
  return epoch === 0n && areEqual(digest(utf8('outvote/successor'), record), salt);
}

/**
 * Returns the IDs of the clusters that preceded this genesis committee, latest first. Each salt is
 * the digest of the preceding handover, so no handover can be inserted. A cluster whose members
 * changed may appear twice, because its second entry supplies the first committee with the salt.
 */
export function clustersBefore(handovers: readonly Uint8Array[], committee: Uint8Array): Uint8Array[] {
  const clusters: Uint8Array[] = [];
  let next = committee;
  try {
    for (const handover of handovers.map(readHandover)) {
      const ended = decodeCommittee(handover.committee);
      const cluster = clusters.at(-1);
      const isFirstCommittee = cluster !== undefined && areEqual(ended.digest, cluster) && !areEqual(ended.bytes, next);
      if (!isFirstCommittee && !isSuccessor(handover, next)) {
        break;
      }
      next = handover.committee;
      clusters.push(ended.cluster);
    }
  } catch (error) {
    if (!(error instanceof BorshError || error instanceof CommitteeError)) {
      throw error;
    }
  }
  return clusters;
}

/** The number of the last block that earlier clusters ordered, or 0 without a valid handover. */
export function lastBlockBefore(handovers: readonly Uint8Array[], committee: Uint8Array): number {
  const [latest] = handovers;
  return latest && clustersBefore([latest], committee).length > 0 ? Number(readHandover(latest).sequence) : 0;
}
