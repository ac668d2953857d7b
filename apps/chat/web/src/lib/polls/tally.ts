/**
 * Encodes, reads and counts votes. This mirrors `apps/chat/core/src/view/tally.rs` and uses the
 * same test vectors.
 */

import { concat, toHex } from 'outvote-client/encoding';
import { decodeContent, encodeContent, type Poll } from '../chat/content.ts';
import { type Entry, replayKey } from '../chat/entries.ts';
import { votedPoll } from './format.ts';

/** The reaction as which earlier clients show a vote. */
const VOTE_SYMBOL = '\u{1f5f3}\u{fe0f}';

/** The codes of the room changes "left", "removed" and "banned". */
const DEPARTURES = [1, 3, 5];

/** `choice` counts from 0, and is `null` for a retraction. */
export type Vote = { poll: number; choice: number | null };
export type Voter = Pick<Entry, 'key' | 'author'>;
/** G82: a choice's voters, in the order in which they chose it. */
export type Standing = { placed: Voter[]; waiting: Voter[] };

/** G81: a voter with a vote whose room key is missing, or whose signing device is not listed. */
export type Doubt = Voter & { reason: 'could not be read' | 'not verified' };

export function encodeVote({ poll, choice }: Vote): Uint8Array {
  const reaction = encodeContent({ kind: 'reaction', index: poll, symbol: VOTE_SYMBOL, isOn: choice !== null });
  return concat(reaction, Uint8Array.of(choice ?? 0));
}

/** Returns the vote in a decrypted entry, if it is canonical and matches its tag. */
export function readVote(entry: Pick<Entry, 'notify' | 'content'>): Vote | null {
  const poll = votedPoll(entry);
  if (poll === null || !Number.isSafeInteger(poll)) {
    return null;
  }
  const isOn = entry.content.slice(-4, -2) === '01';
  const vote = { poll, choice: isOn ? Number.parseInt(entry.content.slice(-2), 16) : null };
  return toHex(encodeVote(vote)) === entry.content ? vote : null;
}

/** G82: returns the voter whose departure this notice reports. */
function leaverIn({ content }: Entry): string | null {
  const notice = decodeContent(content);
  return notice.kind === 'changed' && DEPARTURES.includes(notice.change) ? notice.person : null;
}

/** G81, G82: counts the decrypted votes of the poll at `index`, which are sorted by index. */
export function tally({ choices, deadlineUs }: Poll, index: number, votes: readonly Entry[]): Standing[] {
  // A map keeps the order of insertion, which is the order of each choice's queue.
  const chosen = new Map<string, Voter & { choice: number }>();
  const copies = new Set<string | undefined>();
  for (const entry of votes) {
    const { key, author, timeUs } = entry;
    const leaver = leaverIn(entry);
    if (leaver !== null && choices[chosen.get(leaver)?.choice ?? -1]?.places) {
      chosen.delete(leaver);
    }
    const vote = readVote(entry);
    // An encrypted vote is ignored if its author has an earlier one with the same salt.
    const isRepeated = entry.salt !== undefined && copies.has(replayKey(entry));
    copies.add(replayKey(entry));
    if (vote?.poll !== index || isRepeated || (deadlineUs !== 0 && timeUs >= deadlineUs)) {
      continue;
    }
    const { choice } = vote;
    if (choice === null) {
      chosen.delete(key);
    } else if (choice < choices.length && chosen.get(key)?.choice !== choice) {
      chosen.delete(key);
      chosen.set(key, { key, author, choice });
    }
  }
  return choices.map(({ places }, at) => {
    const voters = [...chosen.values()].filter(({ choice }) => choice === at);
    const limit = places === 0 ? voters.length : places;
    return { placed: voters.slice(0, limit), waiting: voters.slice(limit) };
  });
}

/** Returns each voter who has a doubtful vote once, with the reason for the last such vote. */
export function doubtsOf(votes: readonly Entry[]): Doubt[] {
  const doubts = new Map<string, Doubt>();
  for (const { key, author, locked, isUnverified } of votes) {
    if (locked !== undefined || isUnverified) {
      doubts.set(key, { key, author, reason: isUnverified ? 'not verified' : 'could not be read' });
    }
  }
  return [...doubts.values()];
}
