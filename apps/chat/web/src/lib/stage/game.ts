/**
 * The game in which the user plays lying replica 0. It has only one voting round, because its
 * leader never changes. Each honest replica votes for the value it received, while a liar can send
 * each replica a different vote.
 */

import { DINNER, type Picture, quorumOf } from './film.ts';

export type Answer = 'a' | 'b';

export type Game = {
  /** The value that the liars send to each honest replica. */
  sent: Readonly<Record<number, Answer>>;
  /** In the game with two liars, whether the honest replicas have compared their votes. */
  hasCompared: boolean;
  /** The combinations that the user has tried in the game with one liar. */
  tried: readonly string[];
};

export type Outcome = Picture & {
  what: string;
  reason: string;
  isSplit: boolean;
  /** The voters for each of the two values. */
  tally: readonly { answer: Answer; voters: readonly string[]; result: string }[];
};

const MACHINES = [0, 1, 2, 3];
export const QUORUM = quorumOf(MACHINES.length);
export const COMBINATIONS = 8;
/**
 * After this many attempts, the game explains why one liar cannot win and suggests adding a second.
 */
export const ENOUGH_TRIES = 3;
export const LIARS: Readonly<Record<number, string>> = { 0: 'you', 3: 'ally' };

export const ONE_LIAR: Game = { sent: { 1: 'a', 2: 'a', 3: 'a' }, hasCompared: false, tried: [] };
export const TWO_LIARS: Game = { sent: { 1: 'a', 2: 'a' }, hasCompared: false, tried: [] };

/** Flips the value that the liars send to replica `to`. */
export function flipCard(game: Game, to: number): Game {
  const sent = { ...game.sent, [to]: game.sent[to] === 'a' ? 'b' : 'a' } as const;
  return { sent, hasCompared: false, tried: [...new Set([...game.tried, Object.values(sent).join('')])] };
}

function captionForTwoLiars(isSplit: boolean, hasCompared: boolean): [string, string] {
  if (!isSplit) {
    return ['Now machine 3 lies with you.', 'It copies your votes. Can you make machines 1 and 2 decide on different dinners?'];
  }
  return hasCompared
    ? ['When they compare votes, it is too late.', 'Both decisions are final. Two liars have split the chat.']
    : ['Machines 1 and 2 decide differently.', 'Each sees a quorum: its own vote and the votes of two liars.'];
}

function captionForOneLiar(tries: number, winner: Answer, misled: number | undefined): [string, string] {
  if (tries === 0) {
    return [
      'You are a lying leader. Can you make two machines decide differently?',
      'This game skips round two, which matters only when the leader changes.',
    ];
  }
  const count = 'Two quorums need six votes. There are only five: two from you, and one from each honest machine.';
  if (tries === COMBINATIONS) {
    return ['You tried all 8 ways. One liar cannot split them.', count];
  }
  const all = `All decide on ${DINNER[winner]}.`;
  const [what, reason] =
    misled === undefined
      ? [all, 'You chose the dinner, but the honest machines still agree.']
      : [
          `${winner === 'a' ? 'Sushi' : 'Pizza'} is one vote short. ${all}`,
          `Machine ${misled} learns the decision from the others, so the honest machines still agree.`,
        ];
  return [what, tries < ENOUGH_TRIES ? reason : count];
}

export function outcomeOf({ sent, hasCompared, tried }: Game): Outcome {
  const honest = MACHINES.filter((id) => id in sent);
  const liars = MACHINES.filter((id) => !(id in sent));
  const tally = (['a', 'b'] as const).map((answer) => {
    const backers = honest.filter((id) => sent[id] === answer).map(String);
    const voters = backers.length === 0 ? [] : [...backers, ...liars.map((id) => LIARS[id] ?? '')];
    return { answer, voters, result: ['no votes', 'too few', 'one short'][voters.length] ?? 'quorum' };
  });
  const kept = tally.filter(({ voters }) => voters.length >= QUORUM).map(({ answer }) => answer);
  const [winner = 'a'] = kept;
  const isSplit = kept.length > 1;
  // In a split, the honest replicas decide without waiting for each other's vote.
  const ballot = (to: number, from: number) =>
    liars.includes(from) ? sent[to] : isSplit && !hasCompared && from !== to ? '.' : sent[from];
  const ballots = MACHINES.map((to) => (to in sent ? MACHINES.map((from) => ballot(to, from)).join('') : ''));
  const verdictOf = (id: number) => {
    const answer = sent[id] ?? 'a';
    const equal = [...(ballots[id] ?? '')].filter((card) => card === answer).length;
    return equal >= QUORUM ? `Decides ${DINNER[answer]}` : `Accepts ${DINNER[winner]}`;
  };
  const isSingleLiar = liars.length === 1;
  const misled = honest.find((id) => sent[id] !== winner);
  const [what, reason] = isSingleLiar
    ? captionForOneLiar(tried.length, winner, misled)
    : captionForTwoLiars(isSplit, hasCompared);
  const own = isSingleLiar ? 'Press a card to change what you propose.' : 'Press a card to change both of your votes.';
  return {
    ...{ leader: -1, liars, silent: [], ballots, what, reason, isSplit, tally },
    rest: liars.flatMap((from) => honest.map((to) => ({ from, to, card: sent[to] ?? 'a' }))),
    roles: Object.fromEntries(liars.map((id) => [id, LIARS[id] ?? ''])),
    notes: { 0: own, 3: 'Votes the same way as you.' },
    verdicts: Object.fromEntries(honest.map((id) => [id, verdictOf(id)])),
  };
}
