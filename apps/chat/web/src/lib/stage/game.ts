/**
 * The game in which the user plays lying replica 0. It merges the two voting rounds and computes
 * the outcome: each honest replica votes once, for the value it received, while a liar can send
 * each replica a different vote.
 */

import { DINNER, type Picture, quorumOf } from './film.ts';

export type Answer = 'a' | 'b';

export type Game = {
  /** The value that the liars send to each honest replica. */
  told: Readonly<Record<number, Answer>>;
  /** In the game with two liars, whether the honest replicas have compared their votes. */
  hasMet: boolean;
  /** The combinations that the user has tried in the game with one liar. */
  tried: readonly string[];
};

export type Outcome = Picture & {
  what: string;
  why: string;
  isSplit: boolean;
  /** The voters for each of the two values. */
  tally: readonly { answer: Answer; voters: readonly string[]; result: string }[];
};

const MACHINES = [0, 1, 2, 3];
export const QUORUM = quorumOf(MACHINES.length);
export const WAYS = 8;
/**
 * After this many attempts, the game explains why one liar cannot win and suggests adding a second.
 */
export const ENOUGH_TRIES = 3;
const LIARS: Readonly<Record<number, string>> = { 0: 'you', 3: 'ally' };

export const ONE_LIAR: Game = { told: { 1: 'a', 2: 'a', 3: 'a' }, hasMet: false, tried: [] };
export const TWO_LIARS: Game = { told: { 1: 'a', 2: 'a' }, hasMet: false, tried: [] };

/** Flips the value that the liars send to replica `to`. */
export function turnCard(game: Game, to: number): Game {
  const told = { ...game.told, [to]: game.told[to] === 'a' ? 'b' : 'a' } as const;
  return { told, hasMet: false, tried: [...new Set([...game.tried, Object.values(told).join('')])] };
}

function wordsForTwo(isSplit: boolean, hasMet: boolean): [string, string] {
  if (!isSplit) {
    return ['Now machine 3 lies with you.', 'You two tell the same. Can you make machines 1 and 2 keep different answers?'];
  }
  return hasMet
    ? [
        'When the two compare, it is too late.',
        'Each had three, and kept its answer without waiting. Two liars have split the chat.',
      ]
    : [
        'You told each honest machine another answer.',
        'Its own vote and yours make three. So it keeps that answer, and does not wait.',
      ];
}

function wordsForOne(tries: number, kept: Answer, misled: number | undefined): [string, string] {
  const [all, order] = [`They all keep “${DINNER[kept]}”.`, 'You chose the order, but split nobody.'];
  if (tries === 0) {
    return [
      'You lead, and you lie. Each honest machine passes on what you told it.',
      'Can you make two of them keep different answers?',
    ];
  }
  const count = 'Two answers need six votes. You have two, and three honest machines have one each: five.';
  if (tries === WAYS) {
    return ['All 8 ways tried: you cannot split them.', count];
  }
  const [what, why] =
    misled === undefined
      ? [all, order]
      : [`“At ${kept === 'a' ? 9 : 7}” is one vote short. ${all}`, `Machine ${misled} learns it from the others. ${order}`];
  return [what, tries < ENOUGH_TRIES ? why : count];
}

export function outcomeOf({ told, hasMet, tried }: Game): Outcome {
  const [honest, liars] = [MACHINES.filter((id) => id in told), MACHINES.filter((id) => !(id in told))];
  const tally = (['a', 'b'] as const).map((answer) => {
    const backers = honest.filter((id) => told[id] === answer).map(String);
    const voters = backers.length === 0 ? [] : [...backers, ...liars.map((id) => LIARS[id] ?? '')];
    return { answer, voters, result: ['no votes', 'too few', 'one short'][voters.length] ?? 'kept' };
  });
  const kept = tally.filter(({ voters }) => voters.length >= QUORUM).map(({ answer }) => answer);
  const [winner = 'a'] = kept;
  const isSplit = kept.length > 1;
  // In a split, the honest replicas decide without waiting for each other's vote.
  const seat = (to: number, from: number) =>
    liars.includes(from) ? told[to] : isSplit && !hasMet && from !== to ? '.' : told[from];
  const seats = MACHINES.map((to) => (to in told ? MACHINES.map((from) => seat(to, from)).join('') : ''));
  const verdictOf = (id: number) => {
    const answer = told[id] ?? 'a';
    const equal = [...(seats[id] ?? '')].filter((card) => card === answer).length;
    return equal >= QUORUM ? `${equal} equal: keeps ${DINNER[answer]}` : `only ${equal}: learns ${DINNER[winner]}`;
  };
  const isAlone = liars.length === 1;
  const misled = honest.find((id) => told[id] !== winner);
  const [what, why] = isAlone ? wordsForOne(tried.length, winner, misled) : wordsForTwo(isSplit, hasMet);
  const own = isAlone ? 'They pass on what you tell. Press a card to change it.' : 'Press a card: you both change what you tell.';
  return {
    ...{ leader: -1, liars, silent: [], seats, what, why, isSplit, tally },
    rest: liars.flatMap((from) => honest.map((to) => ({ from, to, card: told[to] ?? 'a' }))),
    roles: Object.fromEntries(liars.map((id) => [id, LIARS[id] ?? ''])),
    notes: { 0: own, 3: 'Says what you say.' },
    verdicts: Object.fromEntries(honest.map((id) => [id, verdictOf(id)])),
  };
}
