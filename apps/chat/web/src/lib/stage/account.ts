/**
 * The Stage's one account of which replicas lie now, and of what happened last. Every label about
 * the present is derived from it, so that no two labels can contradict each other.
 */

import { needsLead } from '../status/behaviours.ts';
import type { ReplicaState } from '../status/trust.ts';
import type { Story } from './story.ts';

/** What the replicas' signed statements and the evidence say about one replica. */
export type Report = {
  id: number;
  side: ReplicaState;
  leads: boolean;
  /** The faulty behaviour that the replica was given, or empty if it is honest. */
  behaviour: string;
  /** Stories that ended before this time belong to an earlier behaviour or absence. */
  sinceUs: number;
  /** Whether there is evidence that it signed two conflicting messages. */
  isProven: boolean;
  /** Whether this tab has received a false response from it under its present behaviour. */
  isCaught: boolean;
};

export type Standing = Pick<Report, 'id' | 'leads' | 'behaviour'> & {
  /**
   * A replica that was instructed to lie is `told` until this tab has seen it lie. It is then
   * `lies` if it made up an answer, `proven` if it signed two conflicting messages, and `deposed`
   * if it misused the lead and lost it.
   */
  state: 'here' | 'away' | 'voteless' | 'told' | 'lies' | 'proven' | 'deposed';
  /** The latest recorded event that explains the state. */
  story?: Story | undefined;
};

export type Account<Machine extends Standing = Standing> = {
  machines: readonly Machine[];
  /** The last lie or view change, unless a later change of behaviour has outdated it. */
  latest: Story | undefined;
};

export const isLiar = ({ state }: Standing) => ['told', 'lies', 'proven', 'deposed'].includes(state);

const endOf = ({ record, atUs }: Story) => record.at(-1)?.atUs ?? atUs;
const isEquivocation = ({ kind }: Story) => kind === 'lies' || kind === 'leader' || kind === 'split';

function standingOf({ id, side, leads, behaviour, sinceUs, isProven, isCaught }: Report, news: readonly Story[]): Standing {
  const own = news.filter(({ machine }) => machine === id);
  const recent = (kind: Story['kind']) => own.find((story) => story.kind === kind && endOf(story) >= sinceUs);
  const standing = (state: Standing['state'], story?: Story) => ({ id, leads, behaviour, state, story });
  if (side === 'away') {
    return standing('away', recent('dies'));
  } else if (side !== 'lies') {
    return standing(side === 'voteless' ? 'voteless' : 'here');
  } else if (isProven) {
    // The stories of equivocations end with the membership of their liar, so each one is current.
    return standing('proven', own.find(isEquivocation));
  } else if (behaviour === 'corrupt-answers' && (isCaught || recent('made') !== undefined)) {
    return standing('lies', recent('made'));
  }
  const change = needsLead(behaviour) && !leads ? recent('dies') : undefined;
  return standing(change === undefined ? 'told' : 'deposed', change);
}

/** Returns true unless a replica's behaviour has changed since the story in a way that ends it. */
export function isCurrent(story: Story, reports: readonly Report[]): boolean {
  const { behaviour, sinceUs = Infinity } = reports.find(({ id }) => id === story.machine) ?? {};
  if (story.kind === 'dies') {
    return reports.length > 0 && reports.every((other) => other.behaviour === '' || endOf(story) >= other.sinceUs);
  }
  return behaviour === (story.kind === 'made' ? 'corrupt-answers' : 'equivocate') && endOf(story) >= sinceUs;
}

/** `news` has the recorded lies and view changes of the present committee, latest first. */
export function accountOf(reports: readonly Report[], news: readonly Story[]): Account {
  return {
    machines: reports.map((report) => standingOf(report, news)),
    latest: news.slice(0, 1).find((story) => isCurrent(story, reports)),
  };
}

/** Returns the recorded lie of a replica that lies now, if there is one. */
export const currentLie = ({ machines }: Account) => machines.filter(isLiar).find(({ story }) => story !== undefined)?.story;
