/**
 * Recognises polls and votes among a room's entries. This mirrors
 * `apps/chat/core/src/formats/poll.rs` and uses the same test vectors.
 */

import { bytesOf, Reader, toHex, utf8, Writer } from 'outvote-client/encoding';
import { type Content, decodeContent, MAX_CHOICES, type Poll } from '../chat/content.ts';
import type { Entry } from '../chat/entries.ts';

export const MIN_CHOICES = 2;
export const MAX_QUESTION_BYTES = 500;
export const MAX_LABEL_BYTES = 200;
export const MAX_PLACES = 1_000;

/** The last line of a poll's text before rules version 12, which stored polls still have. */
const OLD_ENDING = '\nUpdate your app to vote.';

const prefixOf = (word: string) => toHex(utf8(`outvote ${word}`)).padEnd(48, '0');
const POLL_PREFIX = prefixOf('poll');
const VOTE_PREFIX = prefixOf('vote');
/** G93: replicas tag a message whose original text an edit has erased. */
const EDIT_PREFIX = prefixOf('edit');
const tagOf = (prefix: string, number: number) => prefix + toHex(new Writer().u64(BigInt(number)).bytes());

type Tagged = Pick<Entry, 'notify' | 'content'>;
/** The rule of G80 that a poll breaks. */
export type PollFault = 'question' | 'choice-count' | 'label' | 'repeated-label' | 'places';

export const pollTag = ({ deadlineUs }: Poll) => tagOf(POLL_PREFIX, deadlineUs);
export const voteTag = (poll: number) => tagOf(VOTE_PREFIX, poll);

/** Returns true if this key in a list of users to notify is a tag, and so names nobody. */
export const isTag = (key: string) => [POLL_PREFIX, VOTE_PREFIX, EDIT_PREFIX].some((prefix) => key.startsWith(prefix));
export const hasEditTag = (notify: readonly string[]) => notify.at(-1)?.startsWith(EDIT_PREFIX) === true;

function numberIn([key]: readonly string[], prefix: string): number | null {
  return key?.startsWith(prefix) ? Number(new Reader(bytesOf(key.slice(prefix.length))).u64()) : null;
}

/** G77: returns the index of the poll in which this entry votes. It may still be encrypted. */
export function votedPoll(entry: Tagged): number | null {
  return /^0[25]/.test(entry.content) ? numberIn(entry.notify, VOTE_PREFIX) : null;
}

/** G78: returns true for an edit with a vote tag, which no client applies. */
export const isTaggedEdit = (entry: Tagged) => entry.content.startsWith('01') && numberIn(entry.notify, VOTE_PREFIX) !== null;

/** Returns true if the text is not blank, has no control characters and is short enough. */
export function isLine(text: string, maxBytes: number): boolean {
  return utf8(text).length <= maxBytes && !/\p{Cc}/u.test(text) && /\P{White_Space}/u.test(text);
}

/** G80: returns what is wrong with a poll, or `null` if it is valid. */
export function faultOf({ question, choices }: Poll): PollFault | null {
  if (!isLine(question, MAX_QUESTION_BYTES)) {
    return 'question';
  } else if (choices.length < MIN_CHOICES || choices.length > MAX_CHOICES) {
    return 'choice-count';
  } else if (!choices.every(({ label }) => isLine(label, MAX_LABEL_BYTES))) {
    return 'label';
  } else if (new Set(choices.map(({ label }) => label)).size < choices.length) {
    return 'repeated-label';
  }
  return choices.some(({ places }) => places > MAX_PLACES) ? 'places' : null;
}

/** Returns the question and the choices as plain text, for quotes, searches and exports. */
export function pollSummary({ question, choices }: Poll): string {
  const lines = choices.map(({ label, places }, at) => `${at + 1}. ${label}${places === 0 ? '' : ` (places: ${places})`}`);
  return [`📊 ${question}`, ...lines].join('\n');
}

/**
 * Returns only the question if the text begins like a poll. The room list has nothing else to go
 * by, because replicas shorten a preview's text and drop its trailing fields.
 */
export const withoutChoices = (text: string) => /^📊 [^\n]*(?=\n1\. )/u.exec(text)?.[0] ?? text;

/** G80: returns the poll in a decrypted entry, if it is valid and matches its tag. */
export function readPoll(entry: Tagged, content: Content = decodeContent(entry.content)): Poll | null {
  if (content.kind !== 'text' || content.poll === undefined) {
    return null;
  }
  const { poll, text } = content;
  const hasTag = Number.isSafeInteger(poll.deadlineUs) && numberIn(entry.notify, POLL_PREFIX) === poll.deadlineUs;
  return hasTag && faultOf(poll) === null && [pollSummary(poll), pollSummary(poll) + OLD_ENDING].includes(text) ? poll : null;
}
