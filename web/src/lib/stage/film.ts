/** What the Stage draws and says: films, made of steps, each a picture with two sentences. */

import { list } from '../words.ts';

/**
 * What a machine has from another one. `a` is the answer that is kept and `b` another one: small
 * in round one, capital in round two. `D` both, `k` "next leader", `n` "I have not counted three",
 * `.` nothing yet, `-` no vote will come.
 */
export type Card = 'a' | 'A' | 'b' | 'B' | 'D' | 'k' | 'n' | '.' | '-';
export type Vote = { from: number; to: number; card: Card };
type ByMachine = Readonly<Record<number, string>>;

export type Picture = {
  /** -1 while none leads. */
  leader: number;
  liars: readonly number[];
  silent: readonly number[];
  /** For each machine one card from each machine; empty where its box holds a note instead. */
  seats: readonly string[];
  /** Votes that tell the story rest on wires. The others fly to their seats, in this order. */
  rest?: readonly Vote[];
  fly?: readonly Vote[];
  /** Whether the liars' votes are struck out, to show that the rest is enough. */
  isStruck?: boolean;
  /** The machine whose cable broke. */
  cut?: number;
  notes?: ByMachine;
  /** In place of what counting the seats gives. */
  verdicts?: ByMachine;
  /** In place of "leads" and "lies". */
  roles?: ByMachine;
};

export type Step = Picture & {
  /** Since the beginning; missing where nothing was recorded. */
  ms?: number;
  what: string;
  why: string;
  /** Below the words: the order of leaders, a liar's two signatures, or the line's proof. */
  more?: 'order' | 'signatures' | 'proof' | undefined;
};

/** What cards call the two answers, and what sentences do. */
export type Answers = { a: string; b: string; spokenA: string; spokenB: string };
export const DINNER: Answers = { a: 'at 7', b: 'at 9', spokenA: 'at 7', spokenB: 'at 9' };
export const LINE: Answers = { a: 'line', b: 'other', spokenA: 'the line', spokenB: 'something else' };

/** A line of the chat. */
export type Line = { text: string; isMine: boolean; room: string; index: number };

export type Film = {
  /** The head of the frame: what this is, and how it came about. */
  title: string;
  how: string;
  answers: Answers;
  /** What the votes are about, unless it is the dinner. */
  subject: string;
  steps: readonly Step[];
  /** Only for what happened in this chat: the line, if the page has it. */
  here?: { line: Line | null };
};

export const quorumOf = (members: number) => Math.ceil((2 * members) / 3);

export const wordCount = (text: string) => text.split(' ').length;

/** How long a step is shown while a film plays. */
export const readingMs = ({ what, why }: Step) => 1_200 + 270 * wordCount(`${what} ${why}`);

export function duration(ms: number): string {
  return ms >= 1_000 ? `${(ms / 1_000).toFixed(1)} s` : `${ms >= 10 || ms === 0 ? Math.round(ms) : ms.toFixed(1)} ms`;
}

export function wordOn(card: string, { a, b }: Answers): string {
  return { a, A: a, b, B: b, D: 'both', k: 'next', n: 'no' }[card] ?? '';
}

/** A machine's seats, for who does not see them. */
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

/** What a machine makes of its seats: the whole rule is that enough equal ones decide. */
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

/** The machines that have one of these cards from the first liar: on its way, or else seated. */
export function whoWasTold({ liars: [liar = 0], rest, seats }: Picture, cards: string): number[] {
  const told = rest ?? seats.map((seat, to) => ({ from: liar, to, card: seat[liar] ?? '.' }));
  return told
    .filter(({ from, card }) => from === liar && cards.includes(card))
    .map(({ to }) => to)
    .sort((x, y) => x - y);
}

/** The note in a liar's box: to whom it said what. */
export function twoStories(picture: Picture, a: string, b: string): ByMachine {
  const lines = Object.entries({ aA: a, bB: b, D: 'both' }).flatMap(([cards, what]) => {
    const whom = whoWasTold(picture, cards);
    return whom.length === 0 ? [] : [`To ${list(whom)}: ${what}`];
  });
  return { [picture.liars[0] ?? 0]: lines.join('\n') };
}

/** The notes of liars that are proven. */
export const proven = ({ liars }: Picture): ByMachine =>
  Object.fromEntries(liars.map((id) => [id, 'Signed both.\nNever leads again.']));
