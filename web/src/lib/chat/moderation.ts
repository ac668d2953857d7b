/** Who looks after a room, and what follows from that. */

import { clusterNowMs } from '../cluster-clock.ts';
import { clock, fullTime } from '../times.ts';
import { type Role, ROLES } from './operations.ts';
import type { Person, RoomInfo } from './rooms.ts';

export const HOUR_US = 3_600 * 1_000_000;
/** Stands for "until I allow it": replicas know only times. It lies in the year 2255. */
export const NO_END_US = 9e15;

/** A moderator acts on members, an owner on all but owners. */
export function outranks(own: Role, other: Role): boolean {
  return ROLES.indexOf(own) > ROLES.indexOf(other);
}

/** Who gets a report: never the one whom it is about. */
export function recipientsOf(room: Pick<RoomInfo, 'direct' | 'moderators'>, reporter: string, author: string): string[] {
  return room.direct === null ? [...new Set(room.moderators)].filter((key) => key !== reporter && key !== author) : [];
}

/** Owners first, then moderators, then members, and last who was put out for a time. */
export function inOrder(people: readonly Person[]): Person[] {
  const rank = ({ role, bannedUntilUs }: Person) => (bannedUntilUs > 0 ? -1 : ROLES.indexOf(role));
  return [...people].sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name));
}

/**
 * Who could own the room after this person; nobody where none is needed. Moderators come first, and
 * distrusted people last: the first one is chosen already.
 */
export function heirsOf(
  people: readonly Person[],
  leaver: string,
  isDistrusted: (person: Person) => boolean = () => false,
): Person[] {
  const owners = people.filter(({ role }) => role === 'owner');
  if (owners.length !== 1 || owners[0]?.key !== leaver) {
    return [];
  }
  return inOrder(people)
    .filter(({ key, bannedUntilUs }) => key !== leaver && bannedUntilUs === 0)
    .sort((a, b) => Number(isDistrusted(a)) - Number(isDistrusted(b)));
}

/** How a sentence about a restriction ends, as " until 21:00"; nothing for one without an end. */
export function until(untilUs: number, fromUs = clusterNowMs() * 1_000): string {
  if (untilUs >= NO_END_US) {
    return '';
  }
  return ` until ${untilUs - fromUs < 12 * HOUR_US ? clock(untilUs) : fullTime(untilUs)}`;
}
