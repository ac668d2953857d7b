/** Describes the differences between two cluster status reports in sentences for the user. */

import { type NameOf, replicaName, within } from './machine-names.ts';
import type { ReplicaStatus, Status } from './status.ts';
import { isLying } from './trust.ts';

/**
 * A notice about the cluster. A later notice with the same `about` topic replaces the earlier one,
 * so that other notices do not scroll away unread.
 */
export type Happening = { about: string; text: string };

export function happenings(before: Status, now: Status, nameOf: NameOf = replicaName): Happening[] {
  const leader = ({ replicas }: Status) => replicas.find((replica) => replica.leader)?.id;
  const [old, next] = [leader(before), leader(now)];
  const isNew = now.view > before.view && old !== undefined && next !== undefined && old !== next;
  const text = () => `Most machines gave up on ${within(nameOf(old ?? 0))}, so ${within(nameOf(next ?? 0))} leads now.`;
  const changed = now.replicas.flatMap((replica) => {
    const earlier = before.replicas.find(({ id }) => id === replica.id);
    return earlier === undefined ? [] : changes(earlier, replica, nameOf(replica.id));
  });
  return [...changed, ...(isNew ? [{ about: 'leader', text: text() }] : [])];
}

function changes(before: ReplicaStatus, now: ReplicaStatus, name: string): Happening[] {
  const found: [boolean, string, string][] = [
    [before.reachable !== now.reachable, 'link', now.reachable ? 'is back' : 'does not answer any more'],
    [isLying(now) && before.behaviour !== now.behaviour, 'behaviour', `was told to lie: ${now.behaviour}`],
    [isLying(before) && now.behaviour === 'honest', 'behaviour', 'keeps to the rules again'],
    [!before.observer && now.observer, 'vote', 'has lost its vote for good'],
    [
      before.repairing !== now.repairing,
      'data',
      now.repairing ? 'had other data than the rest, and fetches theirs' : 'has the same data as the others again',
    ],
  ];
  const so = found.filter(([isSo]) => isSo);
  return so.map(([, matter, what]) => ({ about: `${matter} ${now.id}`, text: `${name} ${what}.` }));
}
