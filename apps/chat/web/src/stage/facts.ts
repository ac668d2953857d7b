/** Collects the current state of the replicas for the live ("Now") view. */

import { accountOf } from '../lib/stage/account.ts';
import type { ClusterFacts, Machine } from '../lib/stage/live-view.ts';
import { clock } from '../lib/text/times.ts';
import type { Chat } from '../state/chat.svelte.ts';
import { demo } from '../state/demo.svelte.ts';
import { sequenceOf } from './messages.ts';
import { recorder } from './recorder.svelte.ts';
import { reportsOf } from './reports.ts';

export function factsOf(chat: Chat): Omit<ClusterFacts, 'back'> {
  const { cluster, rooms } = chat;
  const room = rooms.current;
  const messages = room?.items.filter((item) => item.kind === 'message' && !item.isDeleted) ?? [];
  const place = (index: number) => sequenceOf(chat, { room: room?.name ?? '', index }) ?? 0;
  const { machines, latest } = accountOf(reportsOf(cluster), recorder.news);
  const detailed = machines.map((machine): Machine => {
    const { id, behaviour } = machine;
    const replica = cluster.status?.replicas[id];
    const sinceMs = cluster.offlineSince(id);
    const isLevel = replica === undefined || cluster.lag(replica) === 0;
    return {
      ...machine,
      isToldByUser: cluster.requestedBehaviours.get(id) === behaviour,
      behind: isLevel ? 0 : messages.filter(({ index }) => place(index) > replica.committed).length,
      since: sinceMs === null ? '' : clock(sinceMs * 1_000),
    };
  });
  const ownPlaces = messages.filter(({ key }) => key === chat.me).map(({ index }) => place(index));
  return {
    machines: detailed,
    latest,
    messageCount: room === null || room.hasEarlier ? null : messages.length,
    replacing: demo.replacing,
    ownPlaces,
    own: recorder.plain.find((story) => story.place === ownPlaces.at(-1)),
  };
}
