/** A story is an event in the cluster, such as a commit or a lie, reduced to a few key moments. */

import type { TraceEvent } from './record.ts';
import type { Moment } from './ballots.ts';

/** The key moments of each kind of story. An optional moment may not have happened. */
export type Plot =
  /**
   * A block is committed. `counting` is the last moment before any replica has a quorum of votes.
   */
  | { kind: 'agree'; proposed: Moment; received: Moment; counting: Moment; kept: Moment }
  /** A replica signs two conflicting votes in round two. */
  | { kind: 'lies'; sent: Moment; kept: Moment; shown: Moment }
  /** The leader proposes two blocks for one sequence number, and is replaced. */
  | { kind: 'leader'; proposed: Moment; received: Moment; replaced: Moment; kept?: Moment }
  /** The leader is silent or late, and is replaced. */
  | { kind: 'dies'; missed: Moment; replaced: Moment; kept?: Moment }
  /** A replica sends a client a reply that differs from the other replicas' replies. */
  | { kind: 'made'; answered: Moment }
  /** Honest replicas commit different blocks, because there were too many liars. */
  | { kind: 'split'; proposed: Moment; kept: Moment };

export type Story = Plot & {
  /** The replica that the story is about: the liar, or else the leader. */
  machine: number;
  /** The sequence number of the story's block, or -1 if it has none. */
  place: number;
  /** The first eight digits of the block ID that most honest replicas voted for. */
  id?: string;
  /** The story's start time, in microseconds since 1970. */
  atUs: number;
  /** The trace lines from which the story can be rebuilt. */
  record: readonly TraceEvent[];
  /** The replicas that were known to lie at that time. They are never drawn as offline. */
  knownLiars?: readonly number[];
  /** The faulty behaviour that `machine` had at that time, or empty if it was honest. */
  behaviour?: string;
};

/** Returns true if the story's leader was replaced because it seemed to be offline. */
export function isLeaderOffline({ missed, machine, knownLiars = [] }: Story & { kind: 'dies' }): boolean {
  return missed.silent.includes(machine) && !knownLiars.includes(machine);
}

/**
 * Returns true if the story's leader was replaced for ignoring a user: it was told to, and it kept
 * sending heartbeats or left a request to its successor.
 */
export function isCensorship(story: Story): boolean {
  const isAwake = story.kind === 'dies' && (story.kept !== undefined || !story.missed.silent.includes(story.machine));
  return isAwake && story.behaviour === 'censor';
}

/**
 * Returns true if the story's leader was honest and online. Its timeout may then have been the
 * fault of the others, for example of those that slept.
 */
export function isBlameless(story: Story & { kind: 'dies' }): boolean {
  const { behaviour = '', knownLiars = [], machine } = story;
  return behaviour === '' && !knownLiars.includes(machine) && !isLeaderOffline(story);
}

/** Says why a leader was replaced. `it` names the message that waited. */
export function leadersFault(story: Story & { kind: 'dies' }, it = 'a message'): string {
  if (isCensorship(story)) {
    return `ignored ${it}`;
  } else if (isLeaderOffline(story) || story.behaviour === 'mute') {
    return 'stopped responding';
  }
  // The record shows no more than this, whether the leader was honest or had another lie to tell.
  return 'got nothing committed in time';
}

/** Summarises a story in one sentence, for lists and replay offers. */
export function summary(story: Story): string {
  const machine = `Machine ${story.machine}`;
  if (story.kind === 'dies') {
    return isBlameless(story) ? 'The leader changed.' : `${machine} ${leadersFault(story)}.`;
  }
  const lied = `${machine} signed two conflicting votes.`;
  const titles = { agree: 'A message was committed.', made: `${machine} made up an answer.`, split: 'The chat was split.' };
  return { ...titles, lies: lied, leader: lied }[story.kind];
}
