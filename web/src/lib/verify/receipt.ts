/**
 * What a receipt proves, from its bytes and the committee alone; the mirror of
 * `crates/session/src/receipt/verify.rs`.
 */

import { areEqual, toHex, utf8 } from '../bytes.ts';
import { type Json, JsonError, parseJson } from '../json.ts';
import { areSound, checkBlock } from './block.ts';
import { headerId, payloadLeaf, replyDigest, resultLeaf } from './bodies.ts';
import { forkOf, lineageOf } from './lineage.ts';
import { type Committee, CommitteeError } from './committee.ts';
import { MAX_DEPTH, type Step, walk } from './digest.ts';
import { type Answer, type BlockProof, type Header, type Receipt, ReceiptError, type ResultKind, readReceipt } from './format.ts';
import { Kind } from './signing.ts';

const MOST_ANSWER_BYTES = 1024 * 1024;
const MOST_FILE_BYTES = 16 * 1024 * 1024;

/** What a sound receipt says. */
export type VerifiedReceipt = {
  sequence: bigint;
  timeUs: bigint;
  /** The block that ordered it: the same, unless it had to wait for an earlier nonce. */
  ordered: bigint;
  view: bigint;
  leader: number;
  /** The identity of the block that executed it. */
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
  /** Who signed that the block is committed. */
  committers: number[];
  /** Who signed the outcome. */
  repliers: number[];
  /** The committee of the block, whose numbers the leader and the committers have. */
  committee: Committee;
  /** The epoch of the repliers. */
  answeredIn: bigint;
};

/** The same for a receipt's file, as somebody hands it in. */
export async function verifyReceiptText(text: string, committee: Committee): Promise<VerifiedReceipt> {
  if (text.length > MOST_FILE_BYTES || utf8(text).length > MOST_FILE_BYTES) {
    throw new ReceiptError('it is longer than any receipt');
  }
  let json: Json;
  try {
    json = parseJson(text);
  } catch (error) {
    throw error instanceof JsonError ? new ReceiptError(`this is no receipt: ${error.message}`) : error;
  }
  return verifyReceipt(json, committee);
}

/** Checks a receipt. Throws a `ReceiptError` that names the first thing that does not hold. */
export async function verifyReceipt(json: Json, committee: Committee): Promise<VerifiedReceipt> {
  const receipt = readReceipt(json);
  if (!areEqual(receipt.cluster, committee.cluster)) {
    throw new ReceiptError(`it is a receipt of another cluster, ${toHex(receipt.cluster)}`);
  }
  // A copy: an open page's committee changes at a border.
  const known = { ...committee };
  const own = await answering(receipt, known);
  const ordered = await checkBlock(receipt.ordered, judgeOf(receipt.ordered, own, known));
  // R5: the operation's path leads to the payload root of its own header.
  if (!areEqual(follow(payloadLeaf(receipt.operation), receipt.payloadPath), ordered.payloadRoot)) {
    throw new ReceiptError('the operation is not the one in the block');
  }
  // R6: a held operation's result stands in the block that released it.
  const judge = judgeOf(receipt.released ?? receipt.ordered, own, known);
  const executed = receipt.released === null ? ordered : await checkBlock(receipt.released, judge);
  if (receipt.released !== null && executed.sequence <= ordered.sequence) {
    throw new ReceiptError('the releasing block does not come after the ordering block');
  }
  const block = headerId(executed);
  await checkReplies(receipt, executed, block, own);
  return { ...verdict(receipt, ordered, executed, block), committee: judge, answeredIn: own.epoch };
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

/** H24: the committee that answers for the receipt. Its past agrees with the one that is known. */
async function answering({ lineage }: Receipt, known: Committee): Promise<Committee> {
  const first = known.past[0]?.committee ?? known;
  if (first.epoch !== 0n || (lineage !== null && (!areEqual(lineage.first, first.bytes) || lineage.borders.length === 0))) {
    throw new ReceiptError('its committees do not begin with the cluster’s first one');
  }
  const own =
    lineage === null ? first : await (await import('./border.ts')).followBorders(lineage.first, lineage.borders).catch(unproven);
  if (forkOf(own, known) !== null) {
    throw new ReceiptError('it tells of another change of the members than the one that is known');
  }
  return own;
}

function unproven(error: unknown): never {
  throw error instanceof CommitteeError ? new ReceiptError(`its committees are not proven: ${error.message}`) : error;
}

/** H24: the committee of a block's place. Above its border a committee has no say. */
function judgeOf({ headers }: BlockProof, own: Committee, known: Committee): Committee {
  const { past } = known.epoch > own.epoch ? known : own;
  const judge = lineageOf(own)[past.filter(({ sequence }) => sequence < (headers[0]?.sequence ?? 0n)).length];
  if (judge === undefined) {
    throw new ReceiptError('its block lies above the border of the committee that signed it');
  }
  return judge;
}

/** R6: f + 1 members signed a result root that covers this operation's own result. */
async function checkReplies(receipt: Receipt, executed: Header, block: Uint8Array, committee: Committee): Promise<void> {
  const { operation, result } = receipt;
  if ('done' in result.answer && result.answer.done.length > MOST_ANSWER_BYTES) {
    throw new ReceiptError('the answer exceeds 1 MiB');
  }
  const leaf = resultLeaf(operation.request, operation.index, result.kind, result.answer);
  const root = follow(leaf, receipt.resultPath);
  const isAnswered = await areSound(receipt.replies, committee.weak, committee, Kind.Reply, (replica) =>
    replyDigest(executed.sequence, block, root, replica),
  );
  if (!isAnswered) {
    throw new ReceiptError(`the outcome is not proven: it takes exactly ${committee.weak} valid REPLY signatures`);
  }
}

function follow(leaf: Uint8Array, steps: Step[]): Uint8Array {
  if (steps.length > MAX_DEPTH) {
    throw new ReceiptError(`a path has at most ${MAX_DEPTH} steps`);
  }
  return walk(leaf, steps);
}
