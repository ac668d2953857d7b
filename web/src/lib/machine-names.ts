/** What the machines behind the chat are called: the same wherever they are spoken of. */

import { NO_PLACE } from './borders.ts';
import { escapeName } from './escape.ts';
import type { Json } from './json.ts';
import { field } from './replicas.ts';

export type NameOf = (id: number) => string;

export const replicaName: NameOf = (id) => (id === NO_PLACE ? 'A former machine' : `Machine ${id}`);

/**
 * The machine that the visitor runs: the one at which they sit, or one that bears their name. It
 * decides what they are told of machines, and gives no right.
 */
export function ownMachine(cluster: Json, isLocal: boolean, name: string | null): number | null {
  const members = field(cluster, 'members');
  const isOwn = (member: Json) => {
    const owner = field(member, 'name');
    return typeof owner === 'string' && owner.toLowerCase() === name?.toLowerCase();
  };
  const id = isLocal ? Number(field(cluster, 'me') ?? 0) : Array.isArray(members) ? members.findIndex(isOwn) : -1;
  return id < 0 || id === NO_PLACE ? null : id;
}

/** In a demonstration all are the visitor's, and the Stage numbers them. */
export function namesOf(cluster: Json, isDemo: boolean, own: () => number | null): NameOf {
  const members = field(cluster, 'members');
  return (id) => {
    const name = isDemo || !Array.isArray(members) ? '' : field(members[id], 'name');
    if (!isDemo && id === own()) {
      return 'Your machine';
    }
    return typeof name === 'string' && name !== '' ? `${escapeName(name)}’s machine` : replicaName(id);
  };
}

/** The same where no sentence begins. */
export function within(name: string): string {
  return name.replace(/^(Machine|Your machine|A former)/, (word) => word.toLowerCase());
}
