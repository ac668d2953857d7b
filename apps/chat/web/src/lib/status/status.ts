/** Derives the cluster's status from the members' signed status statements. */

import type { Committee, Statement } from 'outvote-client/verify';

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
   * True if the replica's clock differs from the majority's by more than the protocol allows. Its
   * vote is lost until the clock is corrected.
   */
  clock_wrong: boolean;
  /** How far a wrong clock is ahead. A negative value means that it is behind. */
  clock_ahead_us: number | null;
};

export type Status = {
  view: number;
  replicas: ReplicaStatus[];
  /** False if the clocks differ so much that no majority agrees on the time. */
  clocks_agree: boolean;
  /**
   * The timestamp that new messages get, if it is in the future. This happens after clocks were
   * wrong, because the agreed time never decreases.
   */
  dated_us: number | null;
};

type Member = { statement: Statement | undefined; isOffline: boolean };

/**
 * Returns a replica's demo behaviour. Only a short identifier is accepted, because one replica
 * signed it and the web app shows it as its own text.
 */
function behaviourOf(signed: Statement | undefined): string {
  const behaviour = signed?.behaviour ?? '';
  return /^[a-z0-9-]{0,24}$/.test(behaviour) ? behaviour : 'unknown';
}

/**
 * Computes the cluster's status. `convicts` are the members against which there is valid evidence.
 * Cluster-wide facts require statements from more than `f` members.
 */
export function statusOf(members: readonly Member[], convicts: readonly number[], { n, f }: Pick<Committee, 'n' | 'f'>): Status {
  const here = members.flatMap(({ statement, isOffline }) => (isOffline ? [] : (statement ?? [])));
  const backed = (values: readonly (number | null)[]) =>
    values.filter((value) => value !== null).sort((a, b) => b - a)[f] ?? null;
  const view = backed(members.map(({ statement }) => statement?.view ?? null)) ?? 0;
  // A member that responds but hears no other member counts as unreachable, provided that other
  // members are connected.
  const isCutOff = ({ hears }: Statement) => hears.length <= 1 && here.filter((other) => other.hears.length > 1).length > f;
  const replicas = members.map(({ statement: signed, isOffline }, id) => ({
    id,
    reachable: signed !== undefined && !isOffline && !isCutOff(signed),
    leader: id === view % n,
    view: signed?.view ?? 0,
    committed: signed?.committed ?? 0,
    executed: signed?.executed ?? 0,
    sitting_out: signed?.isSittingOut ?? false,
    observer: signed?.mayVote === false || convicts.includes(id),
    repairing: signed?.isRepairing ?? false,
    behaviour: behaviourOf(signed),
    clock_wrong: signed?.isClockWrong ?? false,
    clock_ahead_us: signed?.isClockWrong === true ? signed.clockAheadUs : null,
  }));
  return {
    view,
    replicas,
    clocks_agree: here.filter(({ doClocksAgree }) => !doClocksAgree).length <= f,
    dated_us: backed(here.map(({ datedUs }) => datedUs)),
  };
}

/** If no replica is reachable, the likely cause is this device's own connection. */
export const isAnyReachable = (status: Status | null) => status?.replicas.some(({ reachable }) => reachable) === true;
