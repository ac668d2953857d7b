/**
 * Handing in a request. A gateway's word counts for nothing without a receipt that holds; when one
 * stalls or lies, the others are asked with the same bytes.
 */

import { areEqual, toHex } from './bytes.ts';
import type { Json } from './json.ts';
import { field, HEDGE_MS, type Origin, Refusal, type Replicas } from './replicas.ts';
import type { SignedRequest } from './request.ts';
import type { Committee } from './verify/committee.ts';
import { ReceiptError } from './verify/format.ts';
import { type VerifiedReceipt, verifyReceipt } from './verify/receipt.ts';
import { unblanked } from './words.ts';

/** How long a request may take before it is called pending. */
export const PATIENCE_MS = 12_000;
/**
 * After so long without a proven outcome everybody is asked. One more is asked earlier, in case the
 * first one hangs.
 */
const ASK_ALL_MS = 2_000;

export type Outcome =
  | { kind: 'agreed'; verdict: VerifiedReceipt; receipt: Json }
  | { kind: 'rejected'; code: string; reason: string; verdict: VerifiedReceipt; receipt: Json }
  /** Nobody proved an outcome in time; `why` is the last thing heard. */
  | { kind: 'pending'; why: string }
  /** A gateway claimed an outcome and its proof does not hold, and nobody proved another one. */
  | { kind: 'unproven'; claimed: string; why: string };

export type Report = { outcome: Outcome; liars: { replica: number; why: string }[] };

type Heard = { proven: Outcome } | { claimed: string; why: string } | { pending: string };

/** What one gateway's answer is worth. */
async function judge(json: Json, request: SignedRequest, session: Uint8Array, committee: Committee): Promise<Heard> {
  const claimed = field(json, 'outcome');
  const receipt = field(json, 'receipt');
  if (claimed !== 'committed' && claimed !== 'rejected') {
    return { pending: 'the replicas have not agreed yet' };
  }
  if (receipt === undefined || receipt === null) {
    // The proof may take longer than the agreement, so this is not a lie. It is unsigned, though.
    return { pending: 'a machine reports a result, but has not sent its proof yet' };
  }
  try {
    const verdict = await verifyReceipt(receipt, committee);
    // H21: former members could make up what became of a request.
    if (verdict.answeredIn < committee.epoch) {
      return { pending: 'the present members have not answered yet' };
    }
    const isItsNonce = areEqual(verdict.session, session) && verdict.nonce === request.nonce;
    const isIt = areEqual(verdict.request, request.digest);
    if (isItsNonce && isIt && areEqual(verdict.payload, request.payload)) {
      return proven(verdict, receipt);
    }
    // E2: a nonce is used once. One that was given up may have been executed all the same, and then
    // this one never is.
    const isDisplaced = isItsNonce && !isIt && isEnd(verdict);
    return isDisplaced ? { proven: displaced(verdict, receipt) } : { claimed, why: 'the proof is about another operation' };
  } catch (error) {
    if (error instanceof ReceiptError) {
      return { claimed, why: error.message };
    }
    throw error;
  }
}

/**
 * Whether a request came to its end with this, and not only for now; the mirror of
 * `ResultKind::is_end`.
 */
function isEnd({ kind, answer }: VerifiedReceipt): boolean {
  const isPutOff = 'refused' in answer && answer.refused.code === 'too-many-new-sessions';
  return (kind === 'applied' || kind === 'refused') && !isPutOff;
}

function displaced(verdict: VerifiedReceipt, receipt: Json): Outcome {
  const reason = 'another request of yours took its turn; send it again';
  return { kind: 'rejected', code: 'nonce-reused', reason, verdict, receipt };
}

function proven(verdict: VerifiedReceipt, receipt: Json): Heard {
  if (verdict.kind === 'held') {
    return { pending: 'it waits for an earlier one of yours' };
  }
  if (verdict.kind === 'duplicate') {
    return { pending: 'it was executed before; its proof has not arrived' };
  }
  if (verdict.kind !== 'nonce-reused' && !isEnd(verdict)) {
    return { pending: 'there was no room for it' };
  }
  if ('refused' in verdict.answer) {
    const { code, message } = verdict.answer.refused;
    return { proven: { kind: 'rejected', code, reason: unblanked(message), verdict, receipt } };
  }
  return { proven: verdict.kind === 'applied' ? { kind: 'agreed', verdict, receipt } : displaced(verdict, receipt) };
}

/** Hands the request in and waits for a proven outcome, at most `patienceMs`. */
export async function submit(
  replicas: Replicas,
  committee: Committee,
  session: Uint8Array,
  request: SignedRequest,
  patienceMs = PATIENCE_MS,
): Promise<Report> {
  const liars: Report['liars'] = [];
  let last: Outcome = { kind: 'pending', why: 'no replica answered in time' };
  let finish: (outcome: Outcome) => void = () => undefined;
  const finished = new Promise<Outcome>((resolve) => {
    finish = resolve;
  });
  const body = { request: toHex(request.bytes) };

  const handIn = async (origin: Origin): Promise<boolean> => {
    try {
      const json = await replicas.post(origin, '/api/v1/submit', body, patienceMs);
      const heard = await judge(json, request, session, committee);
      if ('proven' in heard) {
        finish(heard.proven);
        return true;
      }
      if ('pending' in heard) {
        last = last.kind === 'unproven' ? last : { kind: 'pending', why: heard.pending };
      } else {
        liars.push({ replica: origin.id, why: heard.why });
        last = { kind: 'unproven', claimed: heard.claimed, why: heard.why };
      }
    } catch (error) {
      const isRefusal = error instanceof Refusal && last.kind === 'pending';
      last = isRefusal ? { kind: 'pending', why: error.message } : last;
    }
    return false;
  };

  const deadline = delay(patienceMs);
  const everybody = askInWaves(replicas.order(), handIn, Math.min(ASK_ALL_MS, patienceMs / 2));
  // Somebody's proof ends the race at once; the rest of the answers are not worth a wait then.
  const outcome = await Promise.race([finished, everybody.then((isProven) => (isProven ? finished : null)), deadline.over]);
  deadline.cancel();
  return { outcome: outcome ?? last, liars };
}

/**
 * Asks the first one, then one more, then everybody else: each time as soon as those before have
 * nothing proven to say, or take their time. Says whether anybody had a proof.
 */
async function askInWaves(
  order: readonly Origin[],
  handIn: (origin: Origin) => Promise<boolean>,
  allMs: number,
): Promise<boolean> {
  const asked: Promise<boolean>[] = [];
  const proven = { is: false };
  const note = (isProven: boolean) => {
    proven.is ||= isProven;
    return isProven;
  };
  for (const [wave, pauseMs] of [
    [order.slice(0, 1), Math.min(HEDGE_MS, allMs)],
    [order.slice(1, 2), allMs],
  ] as const) {
    asked.push(...wave.map((origin) => handIn(origin).then(note)));
    const pause = delay(pauseMs);
    await Promise.race([Promise.all(asked), pause.over]);
    pause.cancel();
    if (proven.is) {
      return true;
    }
  }
  asked.push(...order.slice(2).map(handIn));
  return (await Promise.all(asked)).includes(true);
}

function delay(ms: number): { over: Promise<undefined>; cancel(): void } {
  let timer: ReturnType<typeof setTimeout>;
  const over = new Promise<undefined>((resolve) => {
    timer = setTimeout(() => resolve(undefined), ms);
  });
  return { over, cancel: () => clearTimeout(timer) };
}
