/** Describes the differences between two cluster status reports in sentences for the user. */

import { type NameOf, replicaName, midSentence } from '../committee/machine-names.ts';
import { isAnyReachable, type ReplicaStatus, type Status } from './status.ts';
import { isLying } from './trust.ts';

/**
 * A notice about the cluster. A later notice with the same `about` topic replaces the earlier one,
 * so that other notices do not scroll away unread.
 */
export type StatusChange = { about: string; text: string };

export function statusChanges(before: Status, now: Status, nameOf: NameOf = replicaName): StatusChange[] {
  const leader = ({ replicas }: Status) => replicas.find((replica) => replica.leader)?.id;
  const old = leader(before);
  const next = leader(now);
  const isNew = now.view > before.view && old !== undefined && next !== undefined && old !== next;
  const text = () =>
    `The machines chose ${midSentence(nameOf(next ?? 0))} as their new leader, replacing ${midSentence(nameOf(old ?? 0))}.`;
  const wasCutOff = !isAnyReachable(before) || !isAnyReachable(now);
  const changed = now.replicas.flatMap((replica) => {
    const earlier = before.replicas.find(({ id }) => id === replica.id);
    return earlier === undefined ? [] : changes(earlier, replica, nameOf(replica.id), wasCutOff);
  });
  return [...changed, ...(isNew ? [{ about: 'leader', text: text() }] : [])];
}

function changes(before: ReplicaStatus, now: ReplicaStatus, name: string, wasCutOff: boolean): StatusChange[] {
  const found: [boolean, string, string][] = [
    [before.reachable !== now.reachable && !wasCutOff, 'link', now.reachable ? 'is back online' : 'stopped responding'],
    [isLying(now) && before.behaviour !== now.behaviour, 'behaviour', `was told to lie: ${now.behaviour}`],
    [isLying(before) && now.behaviour === 'honest', 'behaviour', 'is honest again'],
    [!before.observer && now.observer, 'vote', 'is permanently excluded from confirming messages'],
    [
      before.repairing !== now.repairing,
      'data',
      now.repairing ? 'had different data from the others, and is repairing it' : 'has the same data as the others again',
    ],
  ];
  const so = found.filter(([isSo]) => isSo);
  return so.map(([, matter, what]) => ({ about: `${matter} ${now.id}`, text: `${name} ${what}.` }));
}
