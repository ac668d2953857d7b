/** Short display texts for replicas and membership changes. */

import { baseUrl } from 'outvote-client/browser';
import { originsIn, reachableFrom } from 'outvote-client/core';
import type { PendingChange } from '../lib/committee/pending-changes.ts';
import { escapeName } from '../lib/text/escape.ts';
import { midSentence } from '../lib/committee/machine-names.ts';
import type { ReplicaStatus } from '../lib/status/status.ts';
import { clock, dayName } from '../lib/text/times.ts';
import { isLying, type ReplicaState } from '../lib/status/trust.ts';
import { changesOf } from './changes.svelte.ts';
import type { Chat } from './chat.svelte.ts';
import { demo } from './demo.svelte.ts';

export function stateOfMachine(chat: Chat, replica: ReplicaStatus, side: ReplicaState): string {
  if (demo.replacing === replica.id) {
    return 'being replaced';
  }
  const seenMs = chat.cluster.offlineSince(replica.id);
  const sinceUs = changesOf(chat).offlineSinceUs(replica.id) ?? (seenMs === null ? null : seenMs * 1_000);
  const behindUs = -(replica.clock_ahead_us ?? 0);
  switch (side) {
    case 'agrees':
      return 'agrees';
    case 'lies':
      return replica.observer ? 'lied, now excluded' : 'lying';
    case 'away':
      return sinceUs === null ? 'offline' : `offline since ${dayName(sinceUs).replace('Today', clock(sinceUs))}`;
    case 'voteless':
      return 'excluded';
    case 'clock':
      return `clock ${Math.round(Math.abs(behindUs) / 100_000) / 10} s ${behindUs > 0 ? 'behind' : 'ahead'}`;
  }
}

/** Returns the other machines that have signed an address at which they serve the web app. */
export function otherAddresses({ description, replicas, cluster }: Chat): { id: number; url: string; name: string }[] {
  const here = baseUrl();
  // Links may lead to plain HTTP, which a web app on HTTPS cannot contact itself.
  return reachableFrom(here.replace(/^https/, 'http'), originsIn(description))
    .map(({ id, url }) => replicas.responsive.find((origin) => origin.id === id) ?? { id, url })
    .filter(({ url }) => url !== here)
    .map(({ id, url }) => ({ id, url, name: cluster.nameOf(id) }));
}

/** Returns a short name for a replica, which is its owner's name if that is known. */
export function ownerName({ cluster, encryption, me }: Chat, id: number): string {
  const owner = encryption.hosts.ownerOf(id);
  return owner === null ? cluster.nameOf(id).replace('’s machine', '') : owner.key === me ? 'You' : escapeName(owner.name);
}

/** Returns a one-line description of a membership change. */
export function titleOfChange({ cluster }: Chat, { leave, come }: Pick<PendingChange, 'leave' | 'come'>): string {
  const gone = leave.map((id) => midSentence(cluster.nameOf(id))).join(' and ');
  const others = come.map(({ name }) => (name === '' ? 'a new machine' : `${escapeName(name)}’s machine`)).join(' and ');
  if (gone === '') {
    return others === '' ? 'Change whether the chat is protected against lying machines' : `Add ${others}`;
  }
  return others === '' ? `Continue without ${gone}` : `Replace ${gone} with ${others}`;
}

/**
 * Returns a text that says whether this user or somebody else made a demo replica faulty. Replicas
 * do not record who did.
 */
export function describeFaultOrigin({ cluster, committee }: Chat, replica: ReplicaStatus): string {
  if (!committee.demo || !isLying(replica)) {
    return '';
  }
  const what = replica.behaviour === 'mute' ? 'fall silent' : 'lie';
  return cluster.requestedBehaviours.get(replica.id) === replica.behaviour ? `You made it ${what}` : `Somebody made it ${what}`;
}
