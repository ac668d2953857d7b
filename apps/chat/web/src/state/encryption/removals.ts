/**
 * H40: after a move to a new cluster that continues from an older state, keeps room keys away from
 * the members and devices whose removal this browser has verified.
 */

import { RejectedError } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { clusterBefore } from '../../lib/committee/handover.ts';
import { Keyring } from '../../lib/encryption/keyring.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';
import { listIn, type Roster } from '../../lib/encryption/roster.ts';
import { escapeName } from '../../lib/text/escape.ts';
import type { Chat } from '../chat.svelte.ts';

export type Recipients = () => Promise<Roster> | Roster;

/**
 * Throws if the roster that `recipients` returns has such a member or device. Returns true if an
 * earlier cluster had already replaced the room's current key, which such a member may then know.
 */
export async function checkRemovals(chat: Chat, room: EncryptedRoom, recipients: Recipients): Promise<boolean> {
  let isExposed = false;
  // The room may not have been opened in every cluster. The loop also visits the added entries.
  const clusters = new Set([toHex(chat.committee.cluster)]);
  for (const cluster of clusters) {
    const before = clusterBefore(cluster);
    if (before !== null && !clusters.has(before)) {
      clusters.add(before);
      isExposed = (await checkAgainst(before, chat, room, recipients)) || isExposed;
    }
  }
  return isExposed;
}

async function checkAgainst(
  cluster: string,
  { device, lists }: Chat,
  { name: room, checked }: EncryptedRoom,
  recipients: Recipients,
): Promise<boolean> {
  const old = await new Keyring(cluster, device, room).checked();
  const common = old?.rotations.findIndex(({ id }, at) => id !== checked.rotations[at]?.id) ?? -1;
  if (old === undefined || common === -1) {
    return false;
  }
  const lastUs = old.rotations.at(-1)?.timeUs ?? 0;
  const { seats, made } = await recipients();
  for (const { person, name, list, keys } of seats) {
    const known = old.seats.find((entry) => entry.person === person);
    // Somebody whom a new rotation has left out is back through a new invitation, or through an old
    // link. An old link is nobody's new decision, so its guest must leave again.
    const hasOldLink = [...made].some(([link, { guests }]) => old.made.has(link) && guests.includes(person));
    const wasIn = (number: number) => listIn(checked, number, person) !== null;
    const hasLeftAgain = checked.rotations.some((_, at) => at >= common && !wasIn(at + 1) && (!hasOldLink || wasIn(at)));
    if (known === undefined && old.sat.has(person) && !hasLeftAgain) {
      throw undone(`${escapeName(name)} is back in this room. An owner or a moderator must remove them again`);
    }
    const unknown = keys.filter((key) => known?.keys.includes(key) === false);
    const devices = unknown.length === 0 ? undefined : (await lists.of(person, list)).ever;
    // A device that is older than the last verified roster, but not on it, was revoked.
    if (unknown.some((key) => (devices?.get(key)?.sinceUs ?? 0) <= lastUs)) {
      throw undone(`a revoked device of ${escapeName(name)} is listed again. They must revoke it again`);
    }
  }
  return checked.rotations.length === common;
}

const undone = (what: string) =>
  new RejectedError({ code: 'removal-undone', message: `the chat continues from an older state, and ${what}` });
