/** U19: finds the unconfirmed messages that a push is about, and checks them as the page does. */

import { decodeContent } from '../lib/chat/content.ts';
import { messageId, provisionalIndex } from '../lib/chat/order.ts';
import type { RoomInfo } from '../lib/chat/rooms.ts';
import { Checks } from '../lib/chat/unconfirmed-checks.ts';
import { fetchUnconfirmed, readUnconfirmed, type UnconfirmedRequest, worthChecking } from '../lib/chat/unconfirmed-request.ts';
import type { Session } from './session.ts';

/** The number of the latest messages that are checked, because a push has little time. */
const MAX_CHECKED = 50;

export type Unconfirmed = {
  room: RoomInfo;
  /** The provisional index. */
  index: number;
  key: string;
  notify: readonly string[];
  content: string;
  /** The number by which `Seen` names the message. */
  withdrawal: number;
};

/** Returns the signed requests that any replica lists, because one could withhold some. */
async function listed({ committee, replicas, source }: Session): Promise<UnconfirmedRequest[]> {
  const ownRooms = await source.ownRooms();
  const lists = await Promise.all(
    replicas.responsive.map((origin) => fetchUnconfirmed(replicas, origin, ownRooms).catch(() => [])),
  );
  const requests = await Promise.all([...new Set(lists.flat())].map((hex) => readUnconfirmed(hex, committee.clientDomain)));
  return requests.filter((request) => request !== null && request !== 'forged');
}

/** Returns the other users' unconfirmed messages, oldest first. */
export async function findUnconfirmed(session: Session): Promise<Unconfirmed[]> {
  const requests = await listed(session);
  const withdrawn = new Set(requests.filter(({ content }) => content === null).map(({ withdrawalId }) => withdrawalId));
  const checks = new Checks(session);
  const check = async (request: UnconfirmedRequest): Promise<Unconfirmed[]> => {
    const room = session.rooms.info(request.room);
    const key = room === undefined ? null : await checks.userOf(request.device);
    const content = key === null || key === session.me ? null : await checks.contentOf(request, key);
    if (room === undefined || key === null || content === null || decodeContent(content).kind !== 'text') {
      return [];
    }
    const { notify, withdrawal } = request;
    return [{ room, index: provisionalIndex(messageId({ key, content })), key, notify, content, withdrawal }];
  };
  const standing = requests.filter(({ room, withdrawalId }) => !withdrawn.has(withdrawalId) && session.rooms.info(room));
  return (await Promise.all(worthChecking(standing, session.me, MAX_CHECKED).map(check))).flat();
}
