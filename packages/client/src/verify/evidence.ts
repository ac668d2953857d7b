/**
 * Verifies evidence of equivocation: two conflicting messages that one replica signed for the same
 * slot. This mirrors `crates/engine/types/src/evidence.rs` for pairs of headers or votes. The rarer
 * evidence about view changes is checked only by the replicas and the command-line client.
 */

import { BorshError, Reader } from '../encoding/borsh.ts';
import { areEqual, fromHex } from '../encoding/bytes.ts';
import { COMMIT_PHASE, headerId, PREPARE_PHASE, readHeader, type Vote, voteDigest } from './bodies.ts';
import type { Committee } from './committee.ts';
import { isValid } from './ed25519.ts';
import { Kind, signingBytes } from './signing.ts';

const TWO_HEADERS = 0;
const TWO_VOTES = 1;

export type EvidenceCheck =
  | { kind: 'proven'; accused: number; rule: string; view: bigint; sequence: bigint }
  | { kind: 'unproven'; reason: string }
  /** The web app cannot verify this kind of evidence. */
  | { kind: 'unchecked' };

type Half = {
  signer: number;
  /**
   * The header's epoch, or `null` for a vote. A vote has no epoch field, but its signature is valid
   * in only one epoch.
   */
  epoch: bigint | null;
  view: bigint;
  sequence: bigint;
  kind: Kind;
  digest: Uint8Array;
  signature: Uint8Array;
};

function readSignedHeader(reader: Reader): Half {
  const header = readHeader(reader);
  const { leader: signer, epoch, view, sequence } = header;
  return { signer, epoch, view, sequence, kind: Kind.Header, digest: headerId(header), signature: reader.fixed(64) };
}

function readSignedVote(reader: Reader): Half {
  const vote: Vote = {
    phase: reader.u8(),
    view: reader.u64(),
    sequence: reader.u64(),
    id: reader.fixed(32),
    replica: reader.u16(),
  };
  if (vote.phase !== PREPARE_PHASE && vote.phase !== COMMIT_PHASE) {
    throw new BorshError('there is no such vote');
  }
  const kind = vote.phase === PREPARE_PHASE ? Kind.Prepare : Kind.Commit;
  const { replica: signer, view, sequence } = vote;
  return { signer, epoch: null, view, sequence, kind, digest: voteDigest(vote), signature: reader.fixed(64) };
}

const RULES: Partial<Record<Kind, string>> = {
  [Kind.Header]: 'two proposals for one slot',
  [Kind.Prepare]: 'two PREPARE votes for one slot',
  [Kind.Commit]: 'two COMMIT votes for one slot',
};

/** Verifies a piece of evidence, given as its canonical encoding in hexadecimal. */
export async function checkEvidence(proof: string, committee: Committee): Promise<EvidenceCheck> {
  const bytes = fromHex(proof);
  if (bytes === null || bytes.length === 0) {
    return { kind: 'unproven', reason: 'its proof is missing' };
  }
  const reader = new Reader(bytes);
  try {
    const number = reader.u8();
    if (number !== TWO_HEADERS && number !== TWO_VOTES) {
      return { kind: 'unchecked' };
    }
    const read = () => (number === TWO_HEADERS ? readSignedHeader(reader) : readSignedVote(reader));
    const one = read();
    const two = read();
    reader.end();
    return await compare(one, two, committee);
  } catch (error) {
    if (error instanceof BorshError) {
      return { kind: 'unproven', reason: error.message };
    }
    throw error;
  }
}

async function compare(one: Half, two: Half, committee: Committee): Promise<EvidenceCheck> {
  // X1: the same slot means the same epoch, view and sequence number. Two headers that name another
  // epoch also count, because they were signed in the current one. Replicas keep only one proof per
  // liar and rule, so this may be the only proof available.
  const isOneSlot =
    one.signer === two.signer &&
    one.epoch === two.epoch &&
    one.view === two.view &&
    one.sequence === two.sequence &&
    one.kind === two.kind;
  if (!isOneSlot || areEqual(one.digest, two.digest)) {
    return { kind: 'unproven', reason: 'its two statements do not contradict each other' };
  }
  const member = committee.members[one.signer];
  const verdicts = await Promise.all(
    [one, two].map((half) => {
      const bytes = signingBytes(committee.replicaDomain, half.kind, half.digest);
      return member === undefined ? false : isValid(member.consensusKey, bytes, half.signature);
    }),
  );
  if (!verdicts.every((holds) => holds)) {
    return { kind: 'unproven', reason: 'one of its signatures is invalid' };
  }
  const { signer: accused, view, sequence } = one;
  return { kind: 'proven', accused, rule: RULES[one.kind] ?? '', view, sequence };
}
