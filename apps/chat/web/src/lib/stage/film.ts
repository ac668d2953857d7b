/**
 * The Stage's data model. A film is a sequence of steps, and each step is a picture with a two-part
 * caption.
 */

import { list } from '../english.ts';

/**
 * The vote that one replica has received from another. `a` is a vote for the committed value and
 * `b` for a different one, in lower case for round one and upper case for round two. `D` means
 * both, `k` "next leader", `n` "I have not counted three", `.` no vote yet, and `-` that no vote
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
  seats: readonly string[];
  /**
   * Votes in `rest` are drawn stationary on the wires. Votes in `fly` are animated to their
   * recipients, in order.
   */
  rest?: readonly Vote[];
  fly?: readonly Vote[];
  /** Whether the liars' votes are crossed out, to show that the other votes are enough. */
  isStruck?: boolean;
  /** The replica that is drawn with a broken connection. */
  cut?: number;
  notes?: ByMachine;
  /** Overrides the verdict that would be computed from a replica's votes. */
  verdicts?: ByMachine;
  /** Overrides the role labels "leads" and "lies". */
  roles?: ByMachine;
};

export type Step = Picture & {
  /** The time since the story began. It is absent for steps that were not recorded. */
  ms?: number;
  what: string;
  why: string;
  /**
   * An extra panel below the caption: the order of leaders, a liar's two signatures, or the
   * message's receipt.
   */
  more?: 'order' | 'signatures' | 'proof' | undefined;
};

/**
 * The labels of the two competing values: `a` and `b` on cards, and `spokenA` and `spokenB` in
 * sentences.
 */
export type Answers = { a: string; b: string; spokenA: string; spokenB: string };
export const DINNER: Answers = { a: 'at 7', b: 'at 9', spokenA: 'at 7', spokenB: 'at 9' };
export const LINE: Answers = { a: 'line', b: 'other', spokenA: 'the line', spokenB: 'something else' };

/** A chat message. */
export type Line = { text: string; isMine: boolean; room: string; index: number };

export type Film = {
  /** The frame's header: `title` names the film, and `how` says where it came from. */
  title: string;
  how: string;
  answers: Answers;
  /** The subject of the votes, unless the film uses the dinner example. */
  subject: string;
  steps: readonly Step[];
  /** Set only for events in this chat. `line` is the message concerned, if the web app has it. */
  here?: { line: Line | null };
};

export const quorumOf = (members: number) => Math.ceil((2 * members) / 3);

export const wordCount = (text: string) => text.split(' ').length;

/** Returns how long a step is shown during playback, based on the length of its caption. */
export const readingMs = ({ what, why }: Step) => 1_200 + 270 * wordCount(`${what} ${why}`);

export function duration(ms: number): string {
  return ms >= 1_000 ? `${(ms / 1_000).toFixed(1)} s` : `${ms >= 10 || ms === 0 ? Math.round(ms) : ms.toFixed(1)} ms`;
}

export function wordOn(card: string, { a, b }: Answers): string {
  return { a, A: a, b, B: b, D: 'both', k: 'next', n: 'no' }[card] ?? '';
}

/** Describes the votes that a replica has received, for screen readers. */
export function spokenSeats(seats: string, { spokenA, spokenB }: Answers): string {
  const spoken: Record<string, string> = {
    a: `heard ${spokenA}`,
    A: `${spokenA}, counted three`,
    b: `heard ${spokenB}`,
    B: `${spokenB}, counted three`,
    D: 'both answers',
    k: 'next leader, please',
    n: 'has not counted three',
    '.': 'nothing yet',
    '-': 'no vote',
  };
  return `Has from ${[...seats].map((card, from) => `${from}: ${spoken[card]}`).join(', ')}`;
}

/**
 * Returns the conclusion that a replica draws from its votes, where a quorum of matching votes
 * decides.
 */
export function verdict({ seats, liars, leader, isStruck, verdicts }: Picture, id: number, answers: Answers): string {
  const quorum = quorumOf(seats.length);
  const counted = [...(seats[id] ?? '')].filter((_, from) => isStruck !== true || !liars.includes(from));
  const [a = 0, A = 0, b = 0, B = 0, k = 0] = [...'aAbBk'].map((card) => counted.filter((one) => one === card).length);
  const heard = Math.max(a + A, b + B);
  const found: [boolean, string][] = [
    [k >= quorum, `${k} equal: ${leader} leads`],
    [k > 0, `${k} of ${quorum}`],
    [A >= quorum, `${A} equal: keeps ${answers === LINE ? 'it' : answers.a}`],
    [B >= quorum, `${B} equal: keeps ${answers.b}`],
    [A > 0, `${A} of ${quorum} in round two`],
    [heard >= quorum, `${heard} equal`],
    [heard > 0, `${heard} of ${quorum}`],
  ];
  return verdicts?.[id] ?? found.find(([isSo]) => isSo)?.[1] ?? 'listens';
}

/**
 * Returns the replicas to which the first liar sent one of these cards. Uses the votes on the wires
 * if there are any, and otherwise the received votes.
 */
export function whoWasTold({ liars: [liar = 0], rest, seats }: Picture, cards: string): number[] {
  const told = rest ?? seats.map((seat, to) => ({ from: liar, to, card: seat[liar] ?? '.' }));
  return told
    .filter(({ from, card }) => from === liar && cards.includes(card))
    .map(({ to }) => to)
    .sort((x, y) => x - y);
}

/** Returns the note for a liar's box, which lists the value that it sent to each replica. */
export function twoStories(picture: Picture, a: string, b: string): ByMachine {
  const lines = Object.entries({ aA: a, bB: b, D: 'both' }).flatMap(([cards, what]) => {
    const whom = whoWasTold(picture, cards);
    return whom.length === 0 ? [] : [`To ${list(whom)}: ${what}`];
  });
  return { [picture.liars[0] ?? 0]: lines.join('\n') };
}

/** Returns the notes for the boxes of liars against which there is evidence. */
export const proven = ({ liars }: Picture): ByMachine =>
  Object.fromEntries(liars.map((id) => [id, 'Signed both.\nNever leads again.']));
