/**
 * Verifies a receipt, using only its contents and the committee. This mirrors
 * `crates/client/session/src/receipt/verify.rs`.
 */

import { areEqual, toHex, utf8 } from '../encoding/bytes.ts';
import { type Json, JsonError, parseJson } from '../encoding/json.ts';
import { areSignaturesValid, checkBlock } from './block.ts';
import { headerId, payloadLeaf, replyDigest, resultLeaf } from './bodies.ts';
import { forkOf, lineageOf } from './lineage.ts';
import { type Committee, CommitteeError } from './committee.ts';
import { MAX_DEPTH, type Step, walk } from './digest.ts';
import { type Answer, type BlockProof, type Header, type Receipt, ReceiptError, type ResultKind, readReceipt } from './format.ts';
import { NESTED_STEPS, requestLeaf } from './nested.ts';
import { Kind } from './signing.ts';

const MAX_ANSWER_BYTES = 1024 * 1024;
const MAX_FILE_BYTES = 16 * 1024 * 1024;

/** The facts that a valid receipt proves. */
export type VerifiedReceipt = {
  sequence: bigint;
  timeUs: bigint;
  /**
   * The block that ordered the operation. It equals `sequence`, unless the operation had to wait
   * for an earlier nonce.
   */
  ordered: bigint;
  view: bigint;
  leader: number;
  /** The ID of the block that executed the operation. */
  block: Uint8Array;
  author: Uint8Array;
  session: Uint8Array;
  nonce: bigint;
  index: number;
  query: boolean;
  request: Uint8Array;
  payload: Uint8Array;
  kind: ResultKind;
  answer: Answer;
  /** The replicas that signed the block's commit certificate. */
  committers: number[];
  /** The replicas that signed the operation's result. */
  repliers: number[];
  /** The block's committee, to which the replica IDs in `leader` and `committers` refer. */
  committee: Committee;
  /** The epoch of the committee to which `repliers` belong. */
  answeredIn: bigint;
};

/** Parses and verifies the text of a receipt file that the user supplied. */
export async function verifyReceiptText(text: string, committee: Committee): Promise<VerifiedReceipt> {
  if (text.length > MAX_FILE_BYTES || utf8(text).length > MAX_FILE_BYTES) {
    throw new ReceiptError('it is longer than any receipt');
  }
  let json: Json;
  try {
    json = parseJson(text);
  } catch (error) {
    throw error instanceof JsonError ? new ReceiptError(`this is not a receipt: ${error.message}`) : error;
  }
  return verifyReceipt(json, committee);
}

/** Verifies a receipt. Throws a `ReceiptError` that describes the first failed check. */
export async function verifyReceipt(json: Json, committee: Committee): Promise<VerifiedReceipt> {
  const receipt = readReceipt(json);
  if (!areEqual(receipt.cluster, committee.cluster)) {
    throw new ReceiptError(`it is a receipt of another cluster, ${toHex(receipt.cluster)}`);
  }
  // Copy the committee, because a membership change may update it in place during verification.
  const known = { ...committee };
  const own = await answering(receipt, known);
  const ordered = await checkBlock(receipt.ordered, committeeFor(receipt.ordered, own, known));
  // R5: the operation's Merkle path must lead to the payload root of the block that ordered it.
  const root = payloadRoot(receipt);
  if (root === null || !areEqual(root, ordered.payloadRoot)) {
    throw new ReceiptError('the operation is not the one in the block');
  }
  // R6: the result of an operation that waited for an earlier nonce is in the block that released
  // it.
  const signers = committeeFor(receipt.released ?? receipt.ordered, own, known);
  const executed = receipt.released === null ? ordered : await checkBlock(receipt.released, signers);
  if (receipt.released !== null && executed.sequence <= ordered.sequence) {
    throw new ReceiptError('the releasing block does not come after the ordering block');
  }
  const block = headerId(executed);
  await checkReplies(receipt, executed, block, own);
  return { ...verdict(receipt, ordered, executed, block), committee: signers, answeredIn: own.epoch };
}

function verdict(receipt: Receipt, ordered: Header, executed: Header, block: Uint8Array) {
  const { operation, result } = receipt;
  return {
    sequence: executed.sequence,
    timeUs: executed.timeUs,
    ordered: ordered.sequence,
    view: executed.view,
    leader: executed.leader,
    block,
    author: operation.author,
    session: operation.session,
    nonce: operation.nonce,
    index: operation.index,
    query: operation.query,
    request: operation.request,
    payload: operation.payload,
    kind: result.kind,
    answer: result.answer,
    committers: (receipt.released ?? receipt.ordered).commits.map((commit) => commit.replica),
    repliers: receipt.replies.map((reply) => reply.replica),
  };
}

/**
 * H24: returns the committee that signed the receipt's replies, after checking that its history
 * agrees with the known one.
 */
async function answering({ lineage }: Receipt, known: Committee): Promise<Committee> {
  const first = known.past[0]?.committee ?? known;
  if (first.epoch !== 0n || (lineage !== null && (!areEqual(lineage.first, first.bytes) || lineage.proofs.length === 0))) {
    throw new ReceiptError('its committees do not begin with the cluster’s first one');
  }
  const own =
    lineage === null
      ? first
      : await (await import('./epoch-change.ts')).followEpochChanges(lineage.first, lineage.proofs).catch(unproven);
  if (forkOf(own, known) !== null) {
    throw new ReceiptError('its membership change conflicts with the known one');
  }
  return own;
}

function unproven(error: unknown): never {
  throw error instanceof CommitteeError ? new ReceiptError(`its committees are not proven: ${error.message}`) : error;
}

/**
 * H24: returns the committee responsible for a block's sequence number. A committee cannot certify
 * blocks after its epoch's final block.
 */
function committeeFor({ headers }: BlockProof, own: Committee, known: Committee): Committee {
  const { past } = known.epoch > own.epoch ? known : own;
  const signers = lineageOf(own)[past.filter(({ sequence }) => sequence < (headers[0]?.sequence ?? 0n)).length];
  if (signers === undefined) {
    throw new ReceiptError('its block comes after the final block of the committee that signed it');
  }
  return signers;
}

/** R6: verifies that f + 1 members signed a result root that includes this operation's result. */
async function checkReplies(receipt: Receipt, executed: Header, block: Uint8Array, committee: Committee): Promise<void> {
  const { operation, result } = receipt;
  if ('done' in result.answer && result.answer.done.length > MAX_ANSWER_BYTES) {
    throw new ReceiptError('the answer exceeds 1 MiB');
  }
  const leaf = resultLeaf(operation.request, operation.index, result.kind, result.answer);
  const root = walk(leaf, limited(receipt.resultPath));
  const isAnswered = await areSignaturesValid(receipt.replies, committee.weak, committee, Kind.Reply, (replica) =>
    replyDigest(executed.sequence, block, root, replica),
  );
  if (!isAnswered) {
    throw new ReceiptError(`the outcome is not proven: it takes exactly ${committee.weak} valid REPLY signatures`);
  }
}

/** Returns the root that the operation's Merkle path leads to, or `null` if it is malformed. */
function payloadRoot({ operation, isNested, payloadPath }: Receipt): Uint8Array | null {
  const steps = limited(payloadPath);
  if (!isNested) {
    return walk(payloadLeaf(operation), steps);
  }
  // M15: the first steps lead to the request's leaf.
  const leaf = requestLeaf(operation, steps);
  return leaf === null ? null : walk(leaf, steps.slice(NESTED_STEPS));
}

function limited(steps: Step[]): Step[] {
  if (steps.length > MAX_DEPTH) {
    throw new ReceiptError(`a path has at most ${MAX_DEPTH} steps`);
  }
  return steps;
}
