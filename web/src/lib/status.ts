/** How the cluster stands, put together from what each member signed of itself. */

import type { Committee } from './verify/committee.ts';
import type { Statement } from './verify/statement.ts';

export type ReplicaStatus = {
  id: number;
  reachable: boolean;
  leader: boolean;
  view: number;
  committed: number;
  executed: number;
  sitting_out: boolean;
  observer: boolean;
  repairing: boolean;
  behaviour: string;
  /**
   * Its clock differs from the majority's by more than the protocol allows: a vote less, until it
   * is set.
   */
  clock_wrong: boolean;
  /** By how much a wrong clock is ahead; negative: behind. */
  clock_ahead_us: number | null;
};

export type Status = {
  view: number;
  replicas: ReplicaStatus[];
  /** `false` where the clocks differ, and no majority agrees on the time. */
  clocks_agree: boolean;
  /**
   * The date that new messages carry, where it lies ahead of the clocks: they once were wrong, and
   * the agreed time never goes back.
   */
  dated_us: number | null;
};

type Member = { statement: Statement | undefined; isAway: boolean };

/** The page says this in its own voice, and one member alone has signed it: a word, and no text. */
function behaviourOf(said: Statement | undefined): string {
  const behaviour = said?.behaviour ?? '';
  return /^[a-z0-9-]{0,24}$/.test(behaviour) ? behaviour : 'unknown';
}

/**
 * `convicts` are the members against which evidence holds. What concerns all members takes the word
 * of more of them than can lie.
 */
export function statusOf(members: readonly Member[], convicts: readonly number[], { n, f }: Pick<Committee, 'n' | 'f'>): Status {
  const here = members.flatMap(({ statement, isAway }) => (isAway ? [] : (statement ?? [])));
  const backed = (values: readonly (number | null)[]) =>
    values.filter((value) => value !== null).sort((a, b) => b - a)[f] ?? null;
  const view = backed(members.map(({ statement }) => statement?.view ?? null)) ?? 0;
  // A member that answers the page and hears no other one takes no part, if others do.
  const isCutOff = ({ hears }: Statement) => hears.length <= 1 && here.filter((other) => other.hears.length > 1).length > f;
  const replicas = members.map(({ statement: said, isAway }, id) => ({
    id,
    reachable: said !== undefined && !isAway && !isCutOff(said),
    leader: id === view % n,
    view: said?.view ?? 0,
    committed: said?.committed ?? 0,
    executed: said?.executed ?? 0,
    sitting_out: said?.isSittingOut ?? false,
    observer: said?.mayVote === false || convicts.includes(id),
    repairing: said?.isRepairing ?? false,
    behaviour: behaviourOf(said),
    clock_wrong: said?.isClockWrong ?? false,
    clock_ahead_us: said?.isClockWrong === true ? said.clockAheadUs : null,
  }));
  return {
    view,
    replicas,
    clocks_agree: here.filter(({ doClocksAgree }) => !doClocksAgree).length <= f,
    dated_us: backed(here.map(({ datedUs }) => datedUs)),
  };
}
