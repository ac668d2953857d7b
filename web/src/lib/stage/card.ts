/** What stands behind a card: what its signer said, and the rule that this keeps or breaks. */

import { list, number } from '../words.ts';
import { wishFor } from './narrator.ts';
import type { Heard } from './record.ts';
import type { Story } from './story.ts';

export type Judged = { rule: string; isKept: boolean; how: string };

const isSealed = ({ word }: Heard) => word === 'COMMIT';
const WEIGHT: Partial<Record<Heard['word'], number>> = { COMMIT: 2, PROPOSE: 1 };

/** For each thing that was said the vote that says the most. */
export function tellingVotes(votes: readonly Heard[]): Heard[] {
  const most = new Map<string, Heard>();
  for (const vote of votes) {
    const known = most.get(vote.id);
    if (known === undefined || (WEIGHT[vote.word] ?? 0) > (WEIGHT[known.word] ?? 0)) {
      most.set(vote.id, vote);
    }
  }
  return [...most.values()];
}

/** A vote as a sentence of its signer; `what` is what it votes for. */
export function sentenceOf(vote: Heard, what: string, story: Story): string {
  switch (vote.word) {
    case 'PROPOSE':
      return `Next in the chat: ${what}`;
    case 'COMMIT':
      return `I seal: ${what}`;
    case 'SUSPECT':
      return wishFor(vote.view % story.members, story);
    default:
      return `I heard: ${what}`;
  }
}

/** To whom its signer said something else for the same place. */
function othersOf(vote: Heard, story: Story): number[] {
  const isOther = (one: Heard) =>
    one.by === vote.by &&
    one.place === vote.place &&
    one.view === vote.view &&
    one.id !== vote.id &&
    one.place >= 0 &&
    isSealed(one) === isSealed(vote);
  return [...new Set(story.record.filter(isOther).map(({ to }) => to))].filter((to) => to !== vote.by).sort((a, b) => a - b);
}

export function judge(vote: Heard, story: Story): Judged {
  const signer = `Replica ${vote.by}`;
  if (vote.word === 'SUSPECT') {
    const rule = 'A replica that waits for the leader for half a second asks for the next one.';
    return { rule, isKept: true, how: `${signer} keeps it.` };
  }
  const heard = story.scene === 'trust' ? '' : `seals only what ${number(story.quorum)} have heard, and `;
  const rule = isSealed(vote)
    ? `A replica ${heard}never seals two things for one place.`
    : 'A replica votes for one thing in each place.';
  const others = othersOf(vote, story);
  if (others.length > 0) {
    const whom = `something else for replica${others.length === 1 ? '' : 's'} ${list(others)}`;
    return { rule, isKept: false, how: `${signer} breaks it: it signed ${others.includes(vote.to) ? 'both' : whom}.` };
  }
  // Of what honest ones said some may be missing in the record.
  const isBacked = story.record.some(({ by, id }) => by !== vote.by && id === vote.id);
  return isSealed(vote) && story.liars.includes(vote.by) && !isBacked
    ? { rule, isKept: false, how: `${signer} breaks it: nobody else had heard of this.` }
    : { rule, isKept: true, how: `${signer} keeps it.` };
}
