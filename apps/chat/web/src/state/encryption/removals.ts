/**
 * H40: after a move to a new cluster that continues from an older state, keeps room keys away from
 * the members and devices whose removal this browser has verified.
 */

import { RejectedError } from 'outvote-client/core';
import { toHex } from 'outvote-client/encoding';
import { clusterBefore } from '../../lib/committee/handover.ts';
import { Keyring } from '../../lib/encryption/keyring.ts';
import type { RosterEntry } from '../../lib/encryption/responses.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';
import { listIn } from '../../lib/encryption/roster.ts';
import { escapeName } from '../../lib/text/escape.ts';
import type { Chat } from '../chat.svelte.ts';

export type Recipients = () => Promise<readonly RosterEntry[]> | readonly RosterEntry[];

/** Throws if the roster that `recipients` returns has such a member or device. */
export async function checkRemovals(chat: Chat, room: EncryptedRoom, recipients: Recipients): Promise<void> {
  // The room may not have been opened in every cluster. The loop also visits the added entries.
  const clusters = new Set([toHex(chat.committee.cluster)]);
  for (const cluster of clusters) {
    const before = clusterBefore(cluster);
    if (before !== null && !clusters.has(before)) {
      clusters.add(before);
      await checkAgainst(before, chat, room, recipients);
    }
  }
}

async function checkAgainst(
  cluster: string,
  { device, lists }: Chat,
  { name: room, checked }: EncryptedRoom,
  recipients: Recipients,
): Promise<void> {
  const old = await new Keyring(cluster, device, room).checked();
  const common = old?.rotations.findIndex(({ id }, at) => id !== checked.rotations[at]?.id) ?? -1;
  if (old === undefined || common === -1) {
    return;
  }
  const lastUs = old.rotations.at(-1)?.timeUs ?? 0;
  for (const { person, name, list, keys } of await recipients()) {
    const known = old.seats.find((entry) => entry.person === person);
    // Somebody whom a new rotation has left out was invited again on purpose.
    const hasLeftAgain = checked.rotations.some((_, at) => at >= common && listIn(checked, at + 1, person) === null);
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
}

const undone = (what: string) =>
  new RejectedError({ code: 'removal-undone', message: `the chat continues from an older state, and ${what}` });
