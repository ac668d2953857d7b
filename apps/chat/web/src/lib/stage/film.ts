/**
 * The Stage's data model. A film is a sequence of steps, and each step is a picture with a two-part
 * caption.
 */

import { replicaName } from '../committee/machine-names.ts';
import { list } from '../text/english.ts';

/**
 * The vote that one replica has received from another. `a` is a vote for the committed value and
 * `b` for a different one, in lower case for round one and upper case for round two. `D` means
 * both, `k` "next leader", `n` "I saw no quorum", `.` no vote yet, and `-` that no vote
 * will come.
 */
export type Card = 'a' | 'A' | 'b' | 'B' | 'D' | 'k' | 'n' | '.' | '-';
export type Vote = { from: number; to: number; card: Card };
type ByMachine = Readonly<Record<number, string>>;

export type Picture = {
  /** -1 while none leads. */
  leader: number;
  liars: readonly number[];
  silent: readonly number[];
  /**
   * For each replica, a string with one `Card` per sender. It is empty if the replica's box shows a
   * note instead.
   */
  ballots: readonly string[];
  /**
   * Votes in `rest` are drawn stationary on the wires. Votes in `fly` are animated to their
   * recipients, in order.
   */
  rest?: readonly Vote[];
  fly?: readonly Vote[];
  /** Whether the liars' votes are crossed out, to show that the other votes are enough. */
  isCrossedOut?: boolean;
  /** Whether honest replicas have decided differently, so that their verdicts are failures. */
  isSplit?: boolean;
  /** The replica that is drawn with a broken connection. */
  cut?: number;
  notes?: ByMachine;
  /** Overrides the verdict that would be computed from a replica's votes. */
  verdicts?: ByMachine;
  /** Overrides the role labels "leader" and "liar". */
  roles?: ByMachine;
};

export type Overlap = {
  /** The machines from left to right. The first group lacks the last, and the second the first. */
  row: readonly number[];
  first: string;
  /** The second group is drawn only if it has a label. */
  second?: string;
  /** Whether the machines that are in both groups are highlighted. */
  isMarked?: boolean;
};

export type Step = Picture & {
  /** The time since the story began. It is absent for steps that were not recorded. */
  ms?: number;
  what: string;
  reason: string;
  /**
   * An extra panel below the caption: the order of leaders, a liar's two signatures, or the
   * message's receipt.
   */
  more?: 'order' | 'signatures' | 'proof' | undefined;
  /** Draws two overlapping groups of machines instead of their votes. */
  overlap?: Overlap;
};

/**
 * The labels of the two competing values: `a` and `b` on cards, and `ariaLabelA` and `ariaLabelB`
 * in sentences.
 */
export type Labels = { a: string; b: string; ariaLabelA: string; ariaLabelB: string };
export const DINNER: Labels = { a: 'pizza', b: 'sushi', ariaLabelA: 'pizza', ariaLabelB: 'sushi' };
export const LINE: Labels = { a: 'this', b: 'other', ariaLabelA: 'the message', ariaLabelB: 'something else' };

/** A chat message. */
export type Line = { text: string; isMine: boolean; room: string; index: number };

export type Film = {
  /** The frame's header: `title` names the film, and `how` says where it came from. */
  title: string;
  how: string;
  answers: Labels;
  /** The subject of the votes, unless the film uses the dinner example. */
  subject: string;
  steps: readonly Step[];
  /** Set only for events in this chat. `line` is the message concerned, if the web app has it. */
  here?: { line: Line | null };
};

export const quorumOf = (members: number) => Math.ceil((2 * members) / 3);

export const wordCount = (text: string) => text.split(' ').length;

/** Returns how long a step is shown during playback, based on the length of its caption. */
export const readingMs = ({ what, reason }: Step) => 1_200 + 270 * wordCount(`${what} ${reason}`);

export function duration(ms: number): string {
  return ms >= 1_000 ? `${(ms / 1_000).toFixed(1)} s` : `${ms >= 10 || ms === 0 ? Math.round(ms) : ms.toFixed(1)} ms`;
}

export function wordOn(card: string, { a, b }: Labels): string {
  return { a, A: a, b, B: b, D: 'both', k: 'next', n: 'none' }[card] ?? '';
}

/** Describes the votes that a replica has received, for screen readers. */
export function describeVotes(ballots: string, answers: Labels): string {
  const { ariaLabelA, ariaLabelB } = answers;
  const ariaLabel: Record<string, string> = {
    a: `${ariaLabelA} in round one`,
    A: `${ariaLabelA} in round two`,
    b: `${ariaLabelB} in round one`,
    B: `${ariaLabelB} in round two`,
    D: 'two conflicting votes',
    k: 'asks for a new leader',
    n: 'saw no quorum',
    '.': 'nothing yet',
    '-': 'no vote',
  };
  return `Votes received. ${[...ballots].map((card, from) => `${replicaName(from)}: ${ariaLabel[card]}`).join('. ')}`;
}

/**
 * Returns the conclusion that a replica draws from its votes, where a quorum of matching votes
 * decides.
 */
export function verdict({ ballots, liars, leader, isCrossedOut, verdicts }: Picture, id: number, answers: Labels): string {
  const quorum = quorumOf(ballots.length);
  const counted = [...(ballots[id] ?? '')].filter((_, from) => isCrossedOut !== true || !liars.includes(from));
  const [a = 0, A = 0, b = 0, B = 0, k = 0] = [...'aAbBk'].map((card) => counted.filter((one) => one === card).length);
  const received = Math.max(a + A, b + B);
  const found: [boolean, string][] = [
    [k >= quorum, `${replicaName(leader)} leads`],
    [k > 0, `${k} of ${quorum} requests`],
    [A >= quorum, answers === DINNER ? `Decides ${answers.a}` : 'Commits it'],
    [B >= quorum, answers === DINNER ? `Decides ${answers.b}` : 'Commits the other'],
    [A > 0, `${A} of ${quorum} in round two`],
    [received >= quorum, 'Sees a quorum'],
    [received > 0, `${received} of ${quorum} votes`],
  ];
  return verdicts?.[id] ?? found.find(([isSo]) => isSo)?.[1] ?? 'Waits for votes';
}

/**
 * Returns the replicas to which the first liar sent one of these cards. Uses the votes on the wires
 * if there are any, and otherwise the received votes.
 */
export function recipientsOf({ liars: [liar = 0], rest, ballots }: Picture, cards: string): number[] {
  const sent = rest ?? ballots.map((row, to) => ({ from: liar, to, card: row[liar] ?? '.' }));
  return sent
    .filter(({ from, card }) => from === liar && cards.includes(card))
    .map(({ to }) => to)
    .sort((x, y) => x - y);
}

/** Returns the note for a liar's box, which lists the value that it sent to each replica. */
export function conflictNotes(picture: Picture, answers: Labels, a = answers.a, b = answers.b): ByMachine {
  const lines = Object.entries({ aA: a, bB: b, D: 'both' }).flatMap(([cards, what]) => {
    const target = recipientsOf(picture, cards);
    return target.length === 0 ? [] : [`To ${list(target)}: ${what}`];
  });
  return { [picture.liars[0] ?? 0]: lines.join('\n') };
}

/** Returns the notes for the boxes of liars against which there is evidence. */
export const proven = ({ liars }: Picture): ByMachine =>
  Object.fromEntries(liars.map((id) => [id, 'Signed both.\nCannot lead again.']));
