/** Finds the messages that a push is about. Everything here is verified and decrypted. */

import { Blocked } from '../lib/chat/blocked.ts';
import { decodeContent } from '../lib/chat/content.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { messageId, provisionalIndex } from '../lib/chat/order.ts';
import { countsAsNew, withLaterChanges } from '../lib/chat/previews.ts';
import { readRooms } from '../lib/chat/responses.ts';
import { type Appearance, latestFirst, type RoomInfo } from '../lib/chat/rooms.ts';
import { MAX_ROOMS, MAX_SEEN } from '../lib/chat/source.ts';
import { previewOf, shownTitle } from '../lib/chat/titles.ts';
import { MarkChecks } from '../lib/read-marks/checks.ts';
import { decodeMark } from '../lib/read-marks/format.ts';
import { MarkTransport } from '../lib/read-marks/transport.ts';
import { readUserProfiles } from '../lib/user-profiles/format.ts';
import { Announced } from '../lib/notifications/announced.ts';
import { NotificationPreferences } from '../lib/notifications/preferences.ts';
import { laterOf, type SharedState } from '../lib/push/shared-state.ts';
import { loadReadPositions, type ReadPositions, saveReadPositions } from '../lib/chat/read-positions.ts';
import type { RoomNotice } from './push-notifications.ts';
import type { Session } from './session.ts';
import { findUnconfirmed, type Unconfirmed } from './unconfirmed.ts';

/** The number of a room's latest entries that are searched for a message to show. */
const MAX_ENTRIES = 100;

export type Unread = {
  notices: RoomNotice[];
  /** The number of unread messages that qualify for a notification. */
  count: number;
  /** For each room that was searched, the index after its last entry. */
  handled: ReadonlyMap<string, number>;
  /** The block up to which all messages were found, or `null` if a room could not be loaded. */
  block: number | null;
  /** The unconfirmed messages that were found, oldest first. */
  unconfirmed: Unconfirmed[];
};

export function readPreferences(): NotificationPreferences {
  const preferences = new NotificationPreferences(new Blocked());
  preferences.read();
  return preferences;
}

async function listRooms({ source }: Session, seen: ReadPositions): Promise<RoomInfo[]> {
  return latestFirst(readRooms(await source.ask({ kind: 'my-rooms', seen: [...seen], limit: MAX_ROOMS })).rooms);
}

/** U34: applies what the user has read on other devices since the page was last open. */
async function adoptMarks(session: Session, state: SharedState): Promise<void> {
  const { me, replicas, rooms, source } = session;
  const checks = new MarkChecks(session);
  const known = loadReadPositions(state.cluster, localStorage);
  const listed = await new MarkTransport(() => replicas.responsive).list(await source.ownRooms());
  for (const signed of listed ?? []) {
    const mark = decodeMark(signed);
    const next = Math.min(mark?.next ?? 0, rooms.info(mark?.room ?? '')?.nextIndex ?? 0);
    if (mark?.user === me && next > (known?.get(mark.room) ?? 0) && (await checks.isGenuine(mark, signed))) {
      saveReadPositions(state.cluster, localStorage, [[mark.room, next]]);
    }
  }
}

/** Returns the rooms with unread entries, as the replicas count them from the read positions. */
async function unreadRooms(session: Session, state: SharedState): Promise<{ rooms: RoomInfo[]; read: ReadPositions }> {
  const load = () => loadReadPositions(state.cluster, localStorage) ?? new Map<string, number>();
  const sent = new Map([...load()].slice(-MAX_SEEN));
  session.rooms.list = await listRooms(session, sent);
  // Without the other devices' read positions, a message is at worst announced needlessly.
  await adoptMarks(session, state).catch(() => undefined);
  const read = load();
  const behind = session.rooms.list.filter(({ name, nextIndex }) => nextIndex > (read.get(name) ?? 0));
  const positions = new Map(behind.slice(0, MAX_SEEN).map(({ name }) => [name, read.get(name) ?? 0]));
  if ([...positions].some(([name, next]) => sent.get(name) !== next)) {
    session.rooms.list = await listRooms(session, positions);
  }
  return { rooms: session.rooms.list.filter(({ unread }) => (unread ?? 0) > 0), read };
}

/** Returns a room's latest message from index `from` on that the user wants to hear of. */
async function latestWanted({ source, people, me }: Session, isWanted: (entry: Entry) => boolean, room: RoomInfo, from: number) {
  const range = { after: Math.max(from, room.nextIndex - MAX_ENTRIES) - 1, before: room.nextIndex, limit: MAX_ENTRIES };
  const { entries } = await source.entries(room.name, range);
  // A response is cut off if its entries are long.
  while ((entries.at(-1)?.index ?? Infinity) + 1 < room.nextIndex) {
    const more = await source.entries(room.name, { ...range, after: entries.at(-1)?.index ?? 0 });
    if (more.entries.length === 0) {
      break;
    }
    entries.push(...more.entries);
  }
  entries.forEach(({ key, author }) => people.noteName(key, author));
  const at = entries.findLastIndex((entry) => entry.key !== me && !entry.isHidden && countsAsNew(entry, me) && isWanted(entry));
  return withLaterChanges({ ...room, latest: entries[at] ?? null }, entries.slice(at)).latest;
}

/** G85: a sender's unique name must not pass for somebody else's display name. */
async function loadDisplayNames({ people, source }: Session): Promise<void> {
  people.setDisplayNames(readUserProfiles(await source.ask({ kind: 'user-profiles', after: 0 })).profiles);
}

export async function findUnread(session: Session, state: SharedState): Promise<Unread> {
  const { source, people, encryption, me } = session;
  // Every response below is from this block or a later one.
  const block = source.mark;
  const preferences = readPreferences();
  const { rooms: unread, read } = await unreadRooms(session, state);
  const countIn = (room: RoomInfo) =>
    preferences.countWanted(room, Math.min(room.unread ?? 0, room.nextIndex - (room.floor ?? 0)));
  const rooms = await encryption.list(unread.filter((room) => countIn(room) > 0));
  const known = laterOf(laterOf(read, state.handledByPage), state.handledByWorker);
  const firstNew = ({ name, floor = 0 }: RoomInfo) => Math.max(floor, known.get(name) ?? 0);
  const due = rooms.filter((room) => room.nextIndex > firstNew(room));
  const announced = new Announced(state.cluster);
  const isNews = (room: RoomInfo) => (entry: Entry) =>
    preferences.isWanted(room, entry, me) && !announced.has(provisionalIndex(messageId(entry)));
  // With a quorum, a message is confirmed before its push leaves.
  const lacksQuorum = session.freshStatements.length < session.committee.quorum;
  const unconfirmed = lacksQuorum || due.length === 0 ? await findUnconfirmed(session).catch(() => null) : [];
  const wanted = (unconfirmed ?? []).filter((one) => preferences.isWanted(one.room, one, me));
  const waiting = [...new Map(wanted.filter(({ index }) => !announced.has(index)).map((one) => [one.room.name, one])).values()];
  const plain = [...due, ...waiting.map(({ room }) => room)].filter(
    ({ name, direct }) => direct === null && encryption.marks.of(name)?.title === undefined,
  );
  const [titles, found] = await Promise.all([
    plain.length === 0 ? new Map<string, Appearance>() : source.titles(plain.map(({ name }) => name)),
    Promise.allSettled(due.map((room) => latestWanted(session, isNews(room), room, firstNew(room)))),
    due.length + waiting.length > 0 && loadDisplayNames(session).catch(() => undefined),
  ]);
  const appearances = { of: (room: string) => encryption.marks.of(room)?.title ?? titles.get(room) };
  const loaded = due.flatMap((room, at) => (found[at]?.status === 'fulfilled' ? { room, entry: found[at].value } : []));
  const latest = [
    ...waiting.toReversed().map((one) => ({ room: one.room, entry: { ...one, author: '', isHidden: false } })),
    ...loaded.filter(({ room }) => !waiting.some((one) => one.room.name === room.name)),
  ];
  const notices = latest.flatMap(({ room, entry }) => {
    if (entry === null || entry.isHidden) {
      return [];
    }
    const content = decodeContent(entry.content);
    return {
      room: room.name,
      index: content.kind === 'edit' ? content.index : entry.index,
      title: shownTitle({ people, rooms: { list: session.rooms.list, appearances } }, room),
      body: previewOf(content, room.direct === null ? people.shown(entry.key, entry.author) : ''),
    };
  });
  return {
    notices,
    count: rooms.reduce((sum, room) => sum + countIn(room), wanted.filter(({ index }) => !announced.isRead(index)).length),
    handled: new Map(loaded.map(({ room }) => [room.name, room.nextIndex])),
    block: loaded.length === due.length && (unconfirmed !== null || !lacksQuorum) ? block : null,
    unconfirmed: unconfirmed ?? [],
  };
}
