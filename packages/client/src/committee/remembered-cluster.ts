/** Starts the web app through the replicas of the last visit, while its own replica is down. */

import { areEqual, toHex } from '../encoding/bytes.ts';
import { latestCommitteeOf, NO_REPLICA_ID, placeIn, verifyCommitteeChain } from './current-committee.ts';
import { field, type Json, type JsonObject } from '../encoding/json.ts';
import { originsIn, reachableFrom } from '../client/replicas.ts';

/**
 * Returns the cluster description with which the web app at `here` can start. `stored` is the one
 * from the last visit, and `reported` comes from another replica. Throws unless `reported` has the
 * same committee, or proves that its committee follows from the stored one (H12).
 */
export async function continueFrom(stored: Json, reported: Json, here: string): Promise<Json> {
  if (field(reported, 'committee') === field(stored, 'committee')) {
    return stored;
  }
  const known = await verifyCommitteeChain(stored);
  const later = await verifyCommitteeChain(reported);
  if (!areEqual(known.cluster, later.cluster) || latestCommitteeOf(known, [later]) !== later) {
    throw new Error('it belongs to a different set of machines');
  }
  // Addresses are unsigned, so the reporting replica must not be able to hide the known members.
  const storedOrigins = originsIn(stored);
  const reportedOrigins = originsIn(reported);
  const reportedMembers = field(reported, 'members');
  const members = later.members.map((_, id) => {
    const before = placeIn(known, later, id);
    const origin = storedOrigins.find((one) => one.id === before) ?? reportedOrigins.find((one) => one.id === id);
    const name = field(Array.isArray(reportedMembers) ? reportedMembers[id] : null, 'name') ?? null;
    return { id: BigInt(id), name, http: origin?.url ?? null };
  });
  // A new replica may have taken over the address that served the web app.
  const successor = reachableFrom(here, originsIn({ members })).find(({ url }) => url === here);
  const me = successor?.id ?? placeIn(later, known, Number(field(stored, 'me')));
  const standing = me === NO_REPLICA_ID ? 'former' : 'member';
  // Take only the verified fields. The others, such as the addresses for links, stay as stored.
  const proven = ['committee', 'first_committee', 'borders'].map((name) => [name, field(reported, name) ?? null] as const);
  return {
    ...(stored as JsonObject),
    ...Object.fromEntries(proven),
    replica_domain: toHex(later.replicaDomain),
    members,
    me: BigInt(me),
    standing,
  };
}
