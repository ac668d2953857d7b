/** Describes a poll's result for the export of a room, as `outvote chat export` does. */

import type { Poll } from '../chat/content.ts';
import type { Named } from '../chat/rooms.ts';
import type { MessageItem } from '../chat/timeline.ts';
import { escapeName } from '../text/escape.ts';
import { Ballots, type BallotSource } from './ballots.ts';
import { doubtsOf, tally, type Voter } from './tally.ts';

/** The field `poll` of a message in `messages.json`. */
export type ExportedPoll = {
  index: number;
  author: string;
  question: string;
  choices: { label: string; places: number | null; voters: Named[]; waiting: Named[] }[];
  deadline_us: number | null;
  ended: boolean;
  final: boolean;
  /** G81: false if this device lacks the room key of a vote. */
  complete: boolean;
  unverified: Named[];
};

const named = (voters: readonly Voter[] = []): Named[] => voters.map(({ key, author }) => ({ key, name: author }));

export async function exportPoll(
  source: BallotSource,
  room: string,
  { index, author }: MessageItem,
  poll: Poll,
  nowUs: number,
): Promise<ExportedPoll> {
  const ballots = new Ballots(source, room, index);
  await ballots.refresh();
  const standings = tally(poll, index, ballots.votes ?? []);
  return {
    index,
    author,
    question: poll.question,
    choices: poll.choices.map(({ label, places }, at) => ({
      label,
      places: places || null,
      voters: named(standings[at]?.placed),
      waiting: named(standings[at]?.waiting),
    })),
    deadline_us: poll.deadlineUs || null,
    ended: ballots.isFinal || (poll.deadlineUs !== 0 && nowUs >= poll.deadlineUs),
    final: ballots.isFinal,
    complete: ballots.lockedCount === 0,
    unverified: named(doubtsOf(ballots.votes ?? [])),
  };
}

/** Returns the result for `messages.txt`, in which the choices are numbered as in the poll. */
export function resultAnnotations({ choices, final, unverified }: ExportedPoll): string[] {
  const names = (people: readonly Named[]) => people.map(({ name }) => escapeName(name)).join(', ');
  const counts = choices.map(({ voters, waiting }, at) => {
    const queue = waiting.length === 0 ? '' : `; waiting: ${names(waiting)}`;
    return `[choice ${at + 1}: ${voters.length === 0 ? 'no votes' : names(voters)}${queue}]`;
  });
  const doubts = unverified.length === 0 ? [] : [`[not read or not verified: ${names(unverified)}]`];
  return [final ? '(final result)' : '(votes so far)', ...counts, ...doubts];
}
