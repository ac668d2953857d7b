/** The display names of replicas, used consistently throughout the web app. */

import { skeletonOf } from '../text/lookalike-names.ts';
import { field, type Json, listIn, textIn } from 'outvote-client/encoding';
import { NO_REPLICA_ID } from 'outvote-client/verify';
import { escapeName } from '../text/escape.ts';

export type NameOf = (id: number) => string;

/** The name of the serving replica while no signature shows which member it is. */
export const SERVING_MACHINE = 'The machine at this address';

export const replicaName: NameOf = (id) => (id === NO_REPLICA_ID ? 'A former machine' : `Machine ${id}`);

/**
 * The machine that the visitor runs: the local one, or one that has their name. This only selects
 * wording and grants no rights. `cluster` is a description that profiles have confirmed.
 */
export function ownMachine(cluster: Json, isLocal: boolean, name: string | null): number | null {
  const me = isLocal ? Number(field(cluster, 'me') ?? 0) : NO_REPLICA_ID;
  const id =
    me === NO_REPLICA_ID ? ownersIn(cluster).findIndex((owner) => owner.toLowerCase() === (name || null)?.toLowerCase()) : me;
  return id < 0 ? null : id;
}

function ownersIn(cluster: Json): string[] {
  return listIn(field(cluster, 'members'), Infinity).map((member) => textIn(field(member, 'name')));
}

/** In a demo all machines are the visitor's, so they have numbers instead of names. */
export function namesOf(cluster: Json, isDemo: boolean, own: () => number | null): NameOf {
  const owners = isDemo ? [] : ownersIn(cluster);
  return (id) => {
    const name = owners[id] ?? '';
    if (!isDemo && id === own()) {
      return 'Your machine';
    }
    // A machine must not be able to pass for another one by choosing a similar name.
    const isAmbiguous = owners.filter((other) => skeletonOf(other) === skeletonOf(name)).length > 1;
    return name === '' ? replicaName(id) : `${escapeName(name)}’s machine${isAmbiguous ? ` ${id}` : ''}`;
  };
}

/** Adapts a replica's display name for use in the middle of a sentence. */
export function midSentence(name: string): string {
  return name.replace(/^(Machine|Your machine|The machine|A former)/, (word) => word.toLowerCase());
}
