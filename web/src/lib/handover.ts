/**
 * A chat that goes on under a new committee: a browser that trusted the old one goes along, with
 * its key, its name and what it has read.
 */

import { provenIn } from './borders.ts';
import { COMMITTEE, type Store } from './pinned-committee.ts';
import { areEqual, fromHex, toHex } from './bytes.ts';
import type { Json } from './json.ts';
import { carryKeys } from './keys.ts';
import { field } from './replicas.ts';
import { lineageOf } from './verify/lineage.ts';
import { type Committee, decodeCommittee } from './verify/committee.ts';
import { clustersBefore, lastBlockBefore } from './verify/handover.ts';

const signatures = () => import('./verify/succession.ts');
const place = (cluster: string) => `outvote.before.${cluster}`;

/** The cluster in which this one's visitor wrote before, in hexadecimal; `null` if in none. */
export function clusterBefore(cluster: string): string | null {
  return localStorage.getItem(place(cluster));
}

function handoversIn(cluster: Json): Uint8Array[] {
  const list = field(cluster, 'handovers');
  return (Array.isArray(list) ? list : []).flatMap((one) => (typeof one === 'string' ? (fromHex(one) ?? []) : []));
}

/** The bytes of the committee with which a proven one's cluster began. */
function firstOf(committee: Committee): Uint8Array {
  return (lineageOf(committee)[0] ?? committee).bytes;
}

/** The chat's name now, and those under which it was kept before. */
export function clustersOf(description: Json, now: Committee): string[] {
  return [now.cluster, ...clustersBefore(handoversIn(description), firstOf(now))].map(toHex);
}

/** How many blocks were ordered before the last handover. */
export function blocksBefore(description: Json, now: Committee): number {
  return lastBlockBefore(handoversIn(description), firstOf(now));
}

/** Whether the committee that a replica shows keeps the chat of this name. */
export async function keeps(cluster: Json, name: Uint8Array): Promise<boolean> {
  const committee = await provenIn(cluster);
  return (
    areEqual(committee.cluster, name) ||
    (await (await signatures()).leadsFromCluster(handoversIn(cluster), name, firstOf(committee)))
  );
}

/** Pins the committee that a replica shows, if the pinned one had it named. */
export async function followHandover(cluster: Json, shown: Committee, store: Store): Promise<void> {
  const from = fromHex(store.getItem(COMMITTEE) ?? '');
  if (
    from === null ||
    from.length === 0 ||
    areEqual(from, shown.bytes) ||
    !(await (await signatures()).leads(handoversIn(cluster), from, firstOf(shown)))
  ) {
    return;
  }
  await carry(toHex(decodeCommittee(from).cluster), toHex(shown.cluster));
  store.setItem(COMMITTEE, toHex(shown.bytes));
}

/**
 * Copies the browser's data to the next cluster. The chat may continue from an older snapshot, so
 * the next request number is not copied, and neither are verified names, which may be free again.
 */
export async function carry(from: string, to: string): Promise<void> {
  await carryKeys(from, to);
  for (const name of Object.keys(localStorage).filter((name) => name.includes(from) && !name.startsWith('outvote.names.'))) {
    localStorage.setItem(name.replace(from, to), localStorage.getItem(name) ?? '');
  }
  localStorage.setItem(place(to), from);
}
