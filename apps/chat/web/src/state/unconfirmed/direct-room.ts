/** U3: shows a direct message room that the replicas have not created yet. */

import { directRoom } from '../../lib/encryption/digests.ts';
import { latestFirst, type RoomInfo } from '../../lib/chat/rooms.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';

/** Lists the room as empty until `opening` has an outcome. Its messages wait on this device. */
export async function expectDirectRoom(chat: Chat, partner: string, opening: OutgoingRequest): Promise<void> {
  const { me, people, rooms, source } = chat;
  const name = directRoom(me, partner);
  const partnerName = people.nameOf(partner) || (await source.nameOf(partner).catch(() => null));
  if (!partnerName || !opening.isOpen || rooms.info(name) !== undefined) {
    return;
  }
  const room = rooms.room(name);
  const info: RoomInfo = {
    name,
    access: 'invite-only',
    direct: { key: partner, name: partnerName },
    owner: null,
    moderators: [],
    nextIndex: 0,
    members: 2,
    createdUs: opening.sentAtMs * 1_000,
    role: 'member',
    latest: null,
    unread: 0,
    mentions: 0,
  };
  room.isExpected = true;
  rooms.list = latestFirst([...rooms.list, info]);
  void room.refresh();
  void opening.end.then(() => {
    room.isExpected = false;
    void room.refresh();
  });
}
