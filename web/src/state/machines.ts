/** How each machine behind the chat is doing, in a word or two. */

import type { ReplicaStatus } from '../lib/status.ts';
import { clock } from '../lib/times.ts';
import { isLying, type Side } from '../lib/trust.ts';
import type { Chat } from './chat.svelte.ts';

export function stateOfMachine(chat: Chat, replica: ReplicaStatus, side: Side): string {
  const since = chat.cluster.awaySince(replica.id);
  const behindUs = -(replica.clock_ahead_us ?? 0);
  switch (side) {
    case 'agrees':
      return 'agrees';
    case 'lies':
      return replica.observer ? 'lied, votes no more' : 'lies';
    case 'away':
      return since === null ? 'away' : `away since ${clock(since * 1_000)}`;
    case 'voteless':
      return 'votes no more';
    case 'clock':
      return `clock ${Math.round(Math.abs(behindUs) / 100_000) / 10} s ${behindUs > 0 ? 'behind' : 'ahead'}`;
  }
}

/** Who is behind a failure in a demonstration. Replicas do not know who told them. */
export function whoBroke({ cluster, committee }: Chat, replica: ReplicaStatus): string {
  if (!committee.demo || !isLying(replica)) {
    return '';
  }
  const what = replica.behaviour === 'mute' ? 'fall silent' : 'lie';
  return cluster.told.get(replica.id) === replica.behaviour ? `You made it ${what}` : `Somebody made it ${what}`;
}
