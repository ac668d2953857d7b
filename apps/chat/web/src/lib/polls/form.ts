/** Turns what the user has typed into a poll, or explains what is wrong with it. */

import { wellFormed } from 'outvote-client/encoding';
import { MAX_CHOICES, type Poll } from '../chat/content.ts';
import { typedName } from '../text/escape.ts';
import { faultOf, MAX_PLACES, MIN_CHOICES, type PollFault } from './format.ts';

/** G76: how far ahead a deadline can be. */
const MAX_DURATION_MS = 366 * 24 * 3_600_000;

/** `deadline` is a local time such as `2027-03-01T18:00`. It and `places` may be empty. */
export type PollForm = { question: string; choices: readonly { label: string; places: string }[]; deadline: string };

export const TOO_MANY_CHOICES = `A poll can have at most ${MAX_CHOICES} choices.`;
const FAULTS: Record<PollFault, string> = {
  question: 'The question is too long. Shorten it.',
  'choice-count': TOO_MANY_CHOICES,
  label: 'A choice is too long. Shorten it.',
  'repeated-label': 'Two choices are the same. Change or remove one of them.',
  places: `The number of places must be between 1 and ${MAX_PLACES.toLocaleString('en')}. Leave it empty for no limit.`,
};

const oneLine = (text: string) => typedName(wellFormed(text).replace(/\p{Cc}/gu, ' '));

/** G76, G80: returns the poll, or a sentence for the user. Rows that are left empty are skipped. */
export function pollFrom(form: PollForm, nowMs: number): Poll | string {
  const question = oneLine(form.question);
  const rows = form.choices
    .map(({ label, places }) => ({ label: oneLine(label), places: places.trim() }))
    .filter(({ label, places }) => label !== '' || places !== '');
  const deadlineMs = form.deadline === '' ? null : new Date(form.deadline).getTime();
  if (question === '') {
    return 'The poll needs a question.';
  } else if (rows.some(({ label }) => label === '')) {
    return 'A choice has places but no text. Write the choice, or remove its places.';
  } else if (rows.length < MIN_CHOICES) {
    return 'The poll needs at least two choices.';
  } else if (rows.some(({ places }) => !/^(0*[1-9]\d*)?$/.test(places))) {
    return FAULTS.places;
  } else if (deadlineMs !== null && deadlineMs <= nowMs) {
    return 'The deadline is in the past. Choose a later one, or none.';
  } else if (deadlineMs !== null && (Number.isNaN(deadlineMs) || deadlineMs > nowMs + MAX_DURATION_MS)) {
    return 'The deadline is more than a year away. Choose an earlier one, or none.';
  }
  const choices = rows.map(({ label, places }) => ({ label, places: Number(places) }));
  const poll = { question, choices, deadlineUs: (deadlineMs ?? 0) * 1_000 };
  const fault = faultOf(poll);
  return fault === null ? poll : FAULTS[fault];
}
