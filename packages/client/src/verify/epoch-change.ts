/**
 * Verifies the proofs of membership changes ("border proofs") that lead from one committee to the
 * next. This mirrors `crates/engine/types/src/{change,epoch_change}.rs` and
 * `crates/engine/crypto/src/{epoch_change,lineage}.rs`.
 */

import { BorshError, Reader, Writer } from '../encoding/borsh.ts';
import { areEqual, toHex, utf8 } from '../encoding/bytes.ts';
import { areSignaturesValid, checkBlock } from './block.ts';
import { COMMIT_PHASE, headerId, readHeader } from './bodies.ts';
import { type Committee, CommitteeError, decodeCommittee, type Member, MAX_MEMBERS } from './committee.ts';
import { encodeCommittee, rulesIn, withRules, writeMember } from './committee-encoder.ts';
import { readCommitteeFields, readMember } from './committee-fields.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import { type BlockProof, type Header, ReceiptError, type SignaturePart } from './format.ts';
import { Kind, signingBytes } from './signing.ts';

const MAX_HEADERS = 4096;
const CHANGE_OF_MEMBERS = 1;

type Change = { mode: number; expiresUs: bigint; leave: number[]; joining: Member[] };

const readSigned = (reader: Reader): SignaturePart => ({ replica: reader.u16(), signature: reader.fixed(64) });
const keysOf = (members: readonly Member[]) => members.flatMap(({ consensusKey, linkKey }) => [consensusKey, linkKey]).map(toHex);

function need(holds: boolean, otherwise: string): asserts holds {
  if (!holds) {
    throw new CommitteeError(otherwise);
  }
}

/**
 * Converts decoding and receipt errors into a `CommitteeError`, and returns other errors unchanged.
 */
function asCommitteeError(error: unknown): unknown {
  return error instanceof BorshError || error instanceof ReceiptError ? new CommitteeError(error.message) : error;
}

/** Decodes a membership change proof from its canonical encoding. */
export function readEpochChangeProof(bytes: Uint8Array): BlockProof {
  try {
    const reader = new Reader(bytes);
    const headers = reader.list(MAX_HEADERS, readHeader);
    const phase = reader.u8();
    const view = reader.u64();
    const sequence = reader.u64();
    const id = reader.fixed(32);
    const commits = reader.list(MAX_MEMBERS, readSigned);
    reader.end();
    const last = headers.at(-1);
    const isForLast = last?.view === view && last.sequence === sequence && areEqual(headerId(last), id);
    need(phase === COMMIT_PHASE && isForLast, 'the certificate does not commit the last header of the proof');
    return { headers, commits };
  } catch (error) {
    throw asCommitteeError(error);
  }
}

/**
 * H2, H5: returns the membership change in a header, after verifying the members' approvals and the
 * newcomers' consents.
 */
async function checkChange({ control, timeUs }: Header, committee: Committee): Promise<Change> {
  const reader = new Reader(control ?? new Uint8Array(1));
  need(reader.u8() === CHANGE_OF_MEMBERS, 'the block contains no membership change');
  const mode = reader.u8();
  const expiresUs = reader.u64();
  const leave = reader.list(MAX_MEMBERS, () => reader.u16());
  const joining = reader.list(MAX_MEMBERS, readMember);
  const approvals = reader.list(MAX_MEMBERS, readSigned);
  const consents = reader.list(MAX_MEMBERS, () => reader.fixed(64));
  reader.end();
  need(timeUs <= expiresUs, 'the block is later than its change allows');
  const written = new Writer().u8(mode).u64(expiresUs);
  written.list(leave, (writer, place) => writer.u16(place)).list(joining, writeMember);
  const id = digest(written.bytes());
  const approval = (replica: number) => digest(id, new Writer().u16(replica).bytes());
  const verdicts = await Promise.all([
    areSignaturesValid(approvals, committee.quorum, committee, Kind.ChangeApproval, approval),
    ...joining.map(({ consensusKey: key }, at) =>
      isValid(key, signingBytes(committee.replicaDomain, Kind.Consent, digest(id, key)), consents[at] ?? new Uint8Array()),
    ),
  ]);
  need(consents.length === joining.length && !verdicts.includes(false), 'the change lacks an approval or a consent');
  return { mode, expiresUs, leave, joining };
}

/**
 * H1: returns the members after a change. Newcomers take the IDs of leaving members, and the last
 * members move into any remaining gaps.
 */
function membersAfter({ members: present }: Committee, { leave, joining }: Change): Member[] {
  const members = [...present.map((member, place) => joining[leave.indexOf(place)] ?? member), ...joining.slice(leave.length)];
  for (const place of leave.slice(joining.length).reverse()) {
    members.copyWithin(place, -1).pop();
  }
  return members;
}

/** H4: returns how many members may leave or join in one change. */
function atOnce({ mode, n, f, quorum }: Committee): number {
  return mode === 'federated' ? Math.max(n - quorum, 1) : f;
}

/**
 * H1, H4, H11: validates a change and returns the resulting committee. `id` is the block that
 * contains the change.
 */
function committeeAfter(ended: Committee, change: Change, id: Uint8Array): Committee {
  const { leave, joining } = change;
  const areMembers = leave.every((place, at) => place > (leave[at - 1] ?? -1) && place < ended.n);
  need(areMembers, 'the departing replicas are not members listed in ascending order');
  const used = new Set([ended, ...ended.past.map(({ committee }) => committee)].flatMap(({ members }) => keysOf(members)));
  need(!keysOf(joining).some((key) => used.has(key)), 'a former member’s key is reused');
  // The rules version, the demo flag and the consensus parameters are inherited.
  const inherited = readCommitteeFields(new Reader(ended.bytes));
  const next = decodeCommittee(
    encodeCommittee({
      ...inherited,
      salt: withRules(digest(utf8('outvote/border'), ended.digest, id), rulesIn(inherited.salt)),
      epoch: ended.epoch + 1n,
      mode: change.mode,
      members: membersAfter(ended, change),
      cluster: ended.cluster,
    }),
  );
  need(leave.length + joining.length > 0 || next.mode !== ended.mode, 'the change changes nothing');
  need(
    leave.length <= atOnce(ended) && (joining.length <= atOnce(next) || ended.n === 1),
    'too many replicas leave or join at once',
  );
  return next;
}

/** H10: verifies the proof of an epoch's final block, and returns the next committee. */
async function cross(ended: Committee, proof: BlockProof): Promise<Committee> {
  const finalBlock = await checkBlock(proof, ended, MAX_HEADERS);
  const areEmpty = proof.headers.every(
    ({ batches, leader, view, control }, at) =>
      batches.length === 0 && BigInt(leader) === view % BigInt(ended.n) && (at === 0 || control === null),
  );
  need(areEmpty, 'the proof’s headers do not lead from a change over empty blocks to the certified block');
  need(
    finalBlock.sequence > (ended.past.at(-1)?.sequence ?? 0n),
    'the epoch’s final block does not come after that of the previous epoch',
  );
  const id = headerId(finalBlock);
  const signers = proof.commits.map(({ replica }) => replica);
  const next = committeeAfter(ended, await checkChange(finalBlock, ended), id);
  return {
    ...next,
    past: [...ended.past, { committee: ended, sequence: finalBlock.sequence, timeUs: finalBlock.timeUs, id, signers }],
  };
}

/**
 * H12: applies the membership change proofs to the genesis committee, and returns the resulting
 * committee with its history.
 */
export async function followEpochChanges(first: Uint8Array, proofs: readonly BlockProof[]): Promise<Committee> {
  let committee = decodeCommittee(first);
  need(committee.epoch === 0n, 'a later committee needs a proof for every change since the first committee');
  try {
    for (const proof of proofs) {
      committee = await cross(committee, proof);
    }
  } catch (error) {
    throw asCommitteeError(error);
  }
  return committee;
}
