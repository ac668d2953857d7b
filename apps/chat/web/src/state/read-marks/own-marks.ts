/** U28, U29, U34: sends this device's marks, and adopts those of the user's other devices. */

import type { RoomInfo } from '../../lib/chat/rooms.ts';
import type { MarkChecks } from '../../lib/read-marks/checks.ts';
import { type ReadMark, signMark } from '../../lib/read-marks/format.ts';
import { PrivatePositions } from '../../lib/read-marks/private-positions.ts';
import { isMarkDue, type MarkTable } from '../../lib/read-marks/table.ts';
import type { MarkTransport } from '../../lib/read-marks/transport.ts';
import { clusterNowMs } from '../../lib/status/cluster-clock.ts';
import type { Chat } from '../chat.svelte.ts';
import { withdrawalOf } from './rows.ts';

/** U28: the shortest pause between two marks, and the interval of marks while the user types. */
const PAUSE_MS = 1_000;
const TYPING_MS = 4_000;
/** The pause before a room's mark is sent again doubles with each failure, up to this limit. */
const MAX_RETRY_MS = 5 * 60_000;

export class OwnMarks {
  readonly #chat: Chat;
  readonly #table: MarkTable;
  readonly #transport: MarkTransport;
  readonly #private: PrivatePositions;
  readonly #checks: Pick<MarkChecks, 'isRevoked'>;
  /** The user's last keystroke in a message that has not been sent or cleared since. */
  #keystroke: { room: string; atMs: number } | null = null;
  /** When this tab last said that the user is typing, by room. */
  readonly #typingSentMs = new Map<string, number>();
  #nextSendMs = 0;
  readonly #failures = new Map<string, { pauseMs: number; untilMs: number }>();
  /** The furthest position that was adopted from another device, by room. */
  readonly #adopted = new Map<string, number>();

  constructor(chat: Chat, table: MarkTable, transport: MarkTransport, checks: Pick<MarkChecks, 'isRevoked'>) {
    this.#chat = chat;
    this.#table = table;
    this.#transport = transport;
    this.#checks = checks;
    this.#private = new PrivatePositions(chat.devices.place('read-privately'));
  }

  setTyping(room: string | null): void {
    this.#keystroke = room === null ? null : { room, atMs: performance.now() };
  }

  #marksIn(room: string): ReadMark[] {
    return this.#table.marksIn(room).filter((mark) => mark.user === this.#chat.me && !this.#checks.isRevoked(mark));
  }

  /** U34: marks as read what the user has read elsewhere, but nothing beyond the end of a room. */
  adopt(): void {
    const { announced, device, notifier, rooms, unconfirmed } = this.#chat;
    for (const { name, nextIndex } of rooms.list) {
      const marks = this.#marksIn(name).filter((mark) => mark.device !== device);
      const next = Math.min(nextIndex, Math.max(0, ...marks.map((mark) => mark.next)));
      if (next > (this.#adopted.get(name) ?? 0)) {
        const isPartlyRead = next > rooms.reading.next(name) && next < nextIndex;
        this.#adopted.set(name, next);
        if (next > rooms.reading.next(name) && !marks.some((mark) => mark.isShared && mark.next >= next)) {
          this.#private.keep([[name, { next, waiting: null }]]);
        }
        rooms.readElsewhere(name, next);
        if (isPartlyRead) {
          // The replicas count the messages that remain unread.
          void rooms.refresh();
        }
      }
      const rows = marks.some(({ waiting }) => waiting !== null) ? (unconfirmed.inbox?.rowsOf(name, []) ?? []) : [];
      const last = rows.findLastIndex((row) => marks.some(({ waiting }) => waiting === withdrawalOf(row)));
      if (
        announced.add(
          name,
          rows.slice(0, last + 1).map(({ index }) => index),
          true,
        )
      ) {
        void notifier.follow();
      }
    }
  }

  /** U29: while read marks are switched off, records the positions that must never be shared. */
  keepPrivate(): void {
    const { me, rooms, userProfiles } = this.#chat;
    if (userProfiles !== null && userProfiles.revision !== null && !userProfiles.sharesReading(me)) {
      this.#private.keep(rooms.list.map(({ name }) => [name, this.#positionIn(name)]));
    }
  }

  #positionIn(room: string): Pick<ReadMark, 'next' | 'waiting'> {
    const { announced, me, rooms, unconfirmed } = this.#chat;
    const seen = unconfirmed.inbox?.rowsOf(room, []).findLast(({ index, key }) => key !== me && announced.isRead(index));
    return { next: rooms.reading.seenNext(room), waiting: (seen && withdrawalOf(seen)) ?? null };
  }

  /** Sends the most urgent mark, if one is due and the pause since the last one has passed. */
  sendNext(): void {
    const { rooms, userProfiles } = this.#chat;
    // U29: a mark must say whether it is shared, which depends on the user's profile.
    const isConsentKnown = userProfiles?.isCurrent === true;
    const nowMs = performance.now();
    if (!isConsentKnown || nowMs < this.#nextSendMs || rooms.savedMs !== null) {
      return;
    }
    const current = rooms.info(rooms.current?.name ?? '');
    for (const room of current === undefined ? rooms.list : [current, ...rooms.list]) {
      const mark = nowMs < (this.#failures.get(room.name)?.untilMs ?? 0) ? null : this.#dueIn(room, nowMs);
      if (mark !== null) {
        void this.#send(mark);
        return;
      }
    }
  }

  #dueIn({ name: room, role }: RoomInfo, nowMs: number): ReadMark | null {
    const { device, me, userProfiles } = this.#chat;
    const known = this.#marksIn(room);
    // U32: somebody who has not joined a room stays unseen there.
    const isSharing = role !== null && userProfiles?.sharesReading(me) === true;
    const isTyping = isSharing && this.#keystroke?.room === room && nowMs - this.#keystroke.atMs < TYPING_MS;
    if (isTyping) {
      this.#private.release(room);
    }
    const position = this.#positionIn(room);
    const wanted = { device, ...position, isShared: isSharing && !this.#private.covers(room, position) };
    const typingSentMs = this.#typingSentMs.get(room);
    const isTypingDue = isTyping ? nowMs - (typingSentMs ?? -Infinity) >= TYPING_MS : typingSentMs !== undefined;
    if (!isTypingDue && !isMarkDue(wanted, known)) {
      return null;
    }
    // Only an accepted mark is known, so a clock that was once far ahead blocks nothing.
    const previousUs = known.find((mark) => mark.device === device)?.timeUs ?? 0;
    return { ...wanted, user: me, room, timeUs: Math.max(Math.round(clusterNowMs()) * 1_000, previousUs + 1), isTyping };
  }

  async #send(mark: ReadMark): Promise<void> {
    const { key, committee } = this.#chat;
    const startMs = performance.now();
    this.#nextSendMs = Infinity;
    const isStored = await signMark(mark, key, committee.clientDomain).then(
      (signed) => this.#transport.send(signed),
      () => false,
    );
    this.#nextSendMs = startMs + PAUSE_MS;
    if (isStored) {
      this.#failures.delete(mark.room);
      this.#table.take(mark, clusterNowMs());
      void (mark.isTyping ? this.#typingSentMs.set(mark.room, startMs) : this.#typingSentMs.delete(mark.room));
    } else {
      const pauseMs = Math.min(2 * (this.#failures.get(mark.room)?.pauseMs ?? PAUSE_MS), MAX_RETRY_MS);
      this.#failures.set(mark.room, { pauseMs, untilMs: performance.now() + pauseMs });
    }
  }

  /**
   * Takes the user's marks as a replica has just listed them. U28: a mark of this device that is
   * missing there is forgotten, so that it is sent again. `sinceUs` is when the list was requested.
   */
  reconcile(listed: readonly ReadMark[], sinceUs: number): void {
    const { device, rooms } = this.#chat;
    const isListed = (mark: ReadMark) =>
      listed.some((one) => one.device === device && one.room === mark.room && one.timeUs >= mark.timeUs);
    const own = rooms.list.flatMap(({ name }) => this.#marksIn(name)).filter((mark) => mark.device === device);
    own.filter((mark) => mark.timeUs < sinceUs && !isListed(mark)).forEach((mark) => this.#table.drop(mark));
    this.#failures.clear();
  }
}
