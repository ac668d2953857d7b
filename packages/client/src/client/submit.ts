/**
 * Submits a signed request. A gateway's response counts only with a valid receipt. If a gateway
 * stalls or lies, the same bytes are sent to the other replicas.
 */

import { areEqual, toHex } from '../encoding/bytes.ts';
import { field, type Json } from '../encoding/json.ts';
import { HEDGE_MS, type Origin, HttpError, type Replicas } from './replicas.ts';
import type { SignedRequest } from './request.ts';
import type { Committee } from '../verify/committee.ts';
import { ReceiptError, type Rejection } from '../verify/format.ts';
import { type VerifiedReceipt, verifyReceipt } from '../verify/receipt.ts';

/** How long to wait for a request's outcome before reporting it as pending. */
export const SUBMIT_TIMEOUT_MS = 12_000;
/**
 * The delay before a request without a proven outcome is sent to all replicas. A second replica is
 * asked earlier, in case the first hangs.
 */
const ASK_ALL_MS = 2_000;

export type Outcome =
  | { kind: 'agreed'; verdict: VerifiedReceipt; receipt: Json }
  | { kind: 'rejected'; code: string; reason: string; verdict: VerifiedReceipt; receipt: Json }
  /** No outcome was proven in time. `reason` is the most recent reason. */
  | { kind: 'pending'; reason: string }
  /** A gateway claimed an outcome with an invalid receipt, and no other outcome was proven. */
  | { kind: 'unproven'; claimed: string; reason: string };

export const NO_RESPONSE: Outcome = { kind: 'pending', reason: 'no machine responded in time' };

/** The gateways in the order in which to ask them, and how long the first one may take. */
export type Transport = Pick<Replicas, 'order' | 'post'> & { hedgeMs?: number };

export type Report = { outcome: Outcome; liars: { replica: number; reason: string }[] };

/** Returns the reason to report for a rejection. An application may reword it for its users. */
export type Describe = (rejection: Rejection) => string;

type Response = { proven: Outcome } | { claimed: string; reason: string } | { pending: string };

/** Verifies one gateway's response, and classifies it as proven, pending or a false claim. */
async function verifyResponse(
  json: Json,
  request: SignedRequest,
  session: Uint8Array,
  committee: Committee,
  describe: Describe,
): Promise<Response> {
  const claimed = field(json, 'outcome');
  const receipt = field(json, 'receipt');
  if (claimed !== 'committed' && claimed !== 'rejected') {
    return { pending: 'the machines have not agreed yet' };
  }
  if (receipt === undefined || receipt === null) {
    // The proof may take longer than the agreement, so this is not a lie. It is unsigned, though.
    return { pending: 'a machine reports a result, but has not sent its proof yet' };
  }
  try {
    const verdict = await verifyReceipt(receipt, committee);
    // H21: ignore replies from an earlier committee, because former members could invent an
    // outcome.
    if (verdict.answeredIn < committee.epoch) {
      return { pending: 'the current machines have not responded yet' };
    }
    const isItsNonce = areEqual(verdict.session, session) && verdict.nonce === request.nonce;
    const isIt = areEqual(verdict.request, request.digest);
    if (isItsNonce && isIt && areEqual(verdict.payload, request.payload)) {
      return proven(verdict, receipt, describe);
    }
    // E2: a nonce is used only once. If an abandoned request with this nonce was executed after
    // all, this request never will be.
    const isDisplaced = isItsNonce && !isIt && isEnd(verdict);
    return isDisplaced ? { proven: displaced(verdict, receipt) } : { claimed, reason: 'the proof is about another operation' };
  } catch (error) {
    if (error instanceof ReceiptError) {
      return { claimed, reason: error.message };
    }
    throw error;
  }
}

/** Returns true if this result is final for the request. This mirrors `ResultKind::is_end`. */
function isEnd({ kind, answer }: VerifiedReceipt): boolean {
  const isPutOff = 'refused' in answer && answer.refused.code === 'too-many-new-sessions';
  return (kind === 'applied' || kind === 'refused') && !isPutOff;
}

function displaced(verdict: VerifiedReceipt, receipt: Json): Outcome {
  const reason = 'something else that you sent took its place. Send it again';
  return { kind: 'rejected', code: 'nonce-reused', reason, verdict, receipt };
}

function proven(verdict: VerifiedReceipt, receipt: Json, describe: Describe): Response {
  if (verdict.kind === 'held') {
    return { pending: 'it is waiting for an earlier message of yours' };
  }
  if (verdict.kind === 'duplicate') {
    return { pending: 'it was already delivered, but its proof has not arrived' };
  }
  if (verdict.kind !== 'nonce-reused' && !isEnd(verdict)) {
    return { pending: 'the machines are busy' };
  }
  if ('refused' in verdict.answer) {
    const { refused } = verdict.answer;
    return { proven: { kind: 'rejected', code: refused.code, reason: describe(refused), verdict, receipt } };
  }
  return { proven: verdict.kind === 'applied' ? { kind: 'agreed', verdict, receipt } : displaced(verdict, receipt) };
}

/** Submits a request, and waits up to `timeoutMs` for a proven outcome. */
export async function submit(
  replicas: Transport,
  committee: Committee,
  session: Uint8Array,
  request: SignedRequest,
  timeoutMs = SUBMIT_TIMEOUT_MS,
  describe: Describe = ({ message }) => message,
): Promise<Report> {
  const liars: Report['liars'] = [];
  let last: Outcome = NO_RESPONSE;
  let finish: (outcome: Outcome) => void = () => undefined;
  const finished = new Promise<Outcome>((resolve) => {
    finish = resolve;
  });
  const body = { request: toHex(request.bytes) };

  const submitNow = async (origin: Origin): Promise<boolean> => {
    try {
      const json = await replicas.post(origin, '/api/v1/submit', body, timeoutMs);
      const response = await verifyResponse(json, request, session, committee, describe);
      if ('proven' in response) {
        finish(response.proven);
        return true;
      }
      if ('pending' in response) {
        last = last.kind === 'unproven' ? last : { kind: 'pending', reason: response.pending };
      } else {
        liars.push({ replica: origin.id, reason: response.reason });
        last = { kind: 'unproven', claimed: response.claimed, reason: response.reason };
      }
    } catch (error) {
      const isRefusal = error instanceof HttpError && last.kind === 'pending';
      last = isRefusal ? { kind: 'pending', reason: error.message } : last;
    }
    return false;
  };

  const deadline = delay(timeoutMs);
  const everybody = askInWaves(replicas.order(), submitNow, Math.min(ASK_ALL_MS, timeoutMs / 2), replicas.hedgeMs);
  // The first proven outcome ends the wait, without waiting for the remaining responses.
  const outcome = await Promise.race([finished, everybody.then((isProven) => (isProven ? finished : null)), deadline.over]);
  deadline.cancel();
  return { outcome: outcome ?? last, liars };
}

/**
 * Submits to the first replica, then the second, then all others. Each wave starts when the earlier
 * ones have responded without a proof or are slow. Returns true if any replica proved an outcome.
 */
async function askInWaves(
  order: readonly Origin[],
  submitNow: (origin: Origin) => Promise<boolean>,
  allMs: number,
  hedgeMs = HEDGE_MS,
): Promise<boolean> {
  const asked: Promise<boolean>[] = [];
  const proven = { is: false };
  const note = (isProven: boolean) => {
    proven.is ||= isProven;
    return isProven;
  };
  for (const [wave, pauseMs] of [
    [order.slice(0, 1), Math.min(hedgeMs, allMs)],
    [order.slice(1, 2), allMs],
  ] as const) {
    asked.push(...wave.map((origin) => submitNow(origin).then(note)));
    const pause = delay(pauseMs);
    await Promise.race([Promise.all(asked), pause.over]);
    pause.cancel();
    if (proven.is) {
      return true;
    }
  }
  asked.push(...order.slice(2).map(submitNow));
  return (await Promise.all(asked)).includes(true);
}

function delay(ms: number): { over: Promise<undefined>; cancel(): void } {
  let timer: ReturnType<typeof setTimeout>;
  const over = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), ms);
  });
  return { over, cancel: () => clearTimeout(timer) };
}
