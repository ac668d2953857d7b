/** Helpers for room roles and moderation. */

import { type Role, ROLES } from './operations.ts';
import type { Person, RoomInfo } from './rooms.ts';

/** A moderator acts on members, an owner on all but owners. */
export function outranks(own: Role, other: Role): boolean {
  return ROLES.indexOf(own) > ROLES.indexOf(other);
}

/** Returns the moderators who receive a report, excluding the reporter and the reported author. */
export function recipientsOf(room: Pick<RoomInfo, 'direct' | 'moderators'>, reporter: string, author: string): string[] {
  return room.direct === null ? [...new Set(room.moderators)].filter((key) => key !== reporter && key !== author) : [];
}

/** Sorts people as owners, moderators, members and finally banned users. */
export function inOrder(people: readonly Person[]): Person[] {
  const rank = ({ role, bannedUntilUs }: Person) => (bannedUntilUs > 0 ? -1 : ROLES.indexOf(role));
  return [...people].sort((a, b) => rank(b) - rank(a) || a.name.localeCompare(b.name));
}

/**
 * Returns the candidates for ownership when a room's only owner leaves, or an empty list if no
 * successor is needed. Moderators come first and distrusted people last, because the first
 * candidate is preselected.
 */
export function ownerCandidates(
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
