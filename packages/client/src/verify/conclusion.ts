/**
 * Determines what a valid receipt proves about its request. This mirrors
 * `crates/client/session/src/receipt/conclusion.rs`, including its wording.
 */

import type { Answer, ResultKind } from './format.ts';

/**
 * `open` means that the request may have been applied in another block, which then has its own
 * receipt.
 */
export type Conclusion = 'applied' | 'not-applied' | 'open';

/**
 * The temporary rejection of a new session by the rate limit. An application's rejection may use
 * the same code but is final, so the message is compared too.
 */
const PUT_OFF = { code: 'too-many-new-sessions', message: 'too many new sessions at once; try again in a second' };

type Result = { kind: ResultKind; answer: Answer };

export function conclusionOf({ kind, answer }: Result): Conclusion {
  switch (kind) {
    case 'applied':
      return 'applied';
    case 'held':
    case 'duplicate':
    case 'too-far':
      return 'open';
    case 'nonce-reused':
      return 'not-applied';
    case 'refused':
      return 'refused' in answer && answer.refused.code === PUT_OFF.code && answer.refused.message === PUT_OFF.message
        ? 'open'
        : 'not-applied';
  }
}

/**
 * Explains the conclusion in a sentence without a full stop. Escape the result, because it may
 * contain the application's error message.
 */
export function explanationOf(result: Result): string {
  const conclusion = conclusionOf(result);
  if (conclusion === 'applied') {
    return 'it was applied';
  }
  if (conclusion === 'not-applied') {
    return result.kind === 'refused' && 'refused' in result.answer
      ? `it was refused (${result.answer.refused.code}): ${result.answer.refused.message}`
      : 'it was not applied and never will be: another request of the same session used its nonce (request number)';
  }
  const reasons: Partial<Record<ResultKind, string>> = {
    held: 'it had to wait for an earlier request of its session',
    duplicate: 'its nonce (request number) had already been used',
    'too-far': 'it was deferred because too many earlier requests of its session were missing',
  };
  const reason = reasons[result.kind] ?? 'it was deferred because too many new sessions started at once';
  const other = result.kind === 'duplicate' ? 'an earlier' : 'a later';
  return `${reason}, and this receipt does not say whether it was applied. If it was, ${other} block has a receipt that says so`;
}
