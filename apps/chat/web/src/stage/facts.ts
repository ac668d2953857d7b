/** Collects the current state of the replicas for the live ("Now") view. */

import type { ClusterFacts, Machine } from '../lib/stage/live-view.ts';
import type { ReplicaStatus } from '../lib/status/status.ts';
import { clock } from '../lib/text/times.ts';
import { isLying } from '../lib/status/trust.ts';
import type { Chat } from '../state/chat.svelte.ts';
import { demo } from '../state/demo.svelte.ts';
import { sequenceOf } from './messages.ts';
import { recorder } from './recorder.svelte.ts';

/** Returns a replica's state. Every replica that the status chip counts as a liar is one here. */
function stateOf({ cluster }: Chat, replica: ReplicaStatus): Machine['state'] {
  const { id } = replica;
  const side = cluster.side(replica);
  const hasMadeUp = recorder.news.some(({ kind, machine }) => kind === 'made' && machine === id) || cluster.caught[id]?.length;
  if (cluster.evidence.some(({ check }) => check?.kind === 'proven' && check.accused === id)) {
    return 'proven';
  }
  if (side === 'lies') {
    return replica.behaviour === 'corrupt-answers' && hasMadeUp ? 'lies' : 'told';
  }
  return side === 'away' || side === 'voteless' ? side : 'here';
}

export function factsOf(chat: Chat): Omit<ClusterFacts, 'back' | 'sent'> {
  const { cluster, rooms } = chat;
  const room = rooms.current;
  const messages = room?.items.filter((item) => item.kind === 'message' && !item.isDeleted) ?? [];
  const place = (index: number) => sequenceOf(chat, { room: room?.name ?? '', index }) ?? 0;
  const machines = (cluster.status?.replicas ?? []).map((replica): Machine => {
    const sinceMs = cluster.offlineSince(replica.id);
    return {
      id: replica.id,
      state: stateOf(chat, replica),
      leads: replica.leader,
      behaviour: isLying(replica) ? replica.behaviour : '',
      behind: cluster.lag(replica) === 0 ? 0 : messages.filter(({ index }) => place(index) > replica.committed).length,
      since: sinceMs === null ? '' : clock(sinceMs * 1_000),
    };
  });
  const last = messages.findLast(({ key }) => key === chat.me);
  return {
    machines: machines.sort((a, b) => a.id - b.id),
    messageCount: room === null || room.hasEarlier ? null : messages.length,
    news: recorder.news,
    replacing: demo.replacing,
    own: last && recorder.plain.find((story) => story.place === place(last.index)),
  };
}
