/** U32 to U35: receives read marks, and says who has read a message and who is typing. */

import { Backlog } from '../../lib/browser/tasks.ts';
import type { Item } from '../../lib/chat/timeline.ts';
import { MarkChecks } from '../../lib/read-marks/checks.ts';
import { Confirmations } from '../../lib/read-marks/confirmations.ts';
import { decodeMark, type ReadMark } from '../../lib/read-marks/format.ts';
import { MarkTable, positionsOf } from '../../lib/read-marks/table.ts';
import { MarkTransport } from '../../lib/read-marks/transport.ts';
import { clusterNowMs } from '../../lib/status/cluster-clock.ts';
import { blocked } from '../blocked.svelte.ts';
import type { Chat } from '../chat.svelte.ts';
import type { Room } from '../room.svelte.ts';
import type { WaitingRow } from '../unconfirmed/waiting-row.ts';
import { OwnMarks } from './own-marks.ts';
import { hasRead, type Reader, readersByRow } from './rows.ts';

/** The maximum number of marks from the stream that wait for their checks. */
const MAX_WAITING = 256;
/** The number of listed marks that are checked together, so that they share their queries. */
const AT_ONCE = 50;
/** A list is requested again after this long, because the stream may have omitted a mark. */
const RELIST_MS = 60_000;
/** The first and the longest pause after a failure to list marks. Each failure doubles it. */
const RETRY_MS = 2_000;
const MAX_RETRY_MS = 5 * 60_000;

export class ReadMarks {
  readonly #chat: Chat;
  readonly #table = new MarkTable();
  readonly #transport: MarkTransport;
  readonly #checks: MarkChecks;
  readonly #confirmations: Confirmations;
  readonly #own: OwnMarks;
  readonly #events = new Backlog<string>(MAX_WAITING, (signed) => this.#take(signed).then(() => undefined));
  /** For each of the two lists, what its last request depended on and when the next one is due. */
  readonly #listings = { own: { state: '', dueMs: 0, failures: 0 }, room: { state: '', dueMs: 0, failures: 0 } };
  #hasOwnList = false;
  #isIdle = false;

  constructor(chat: Chat) {
    const { cluster, replicas } = chat;
    const isStreaming = ({ id }: { id: number }) => Number(id === cluster.reporter?.id);
    this.#chat = chat;
    this.#transport = new MarkTransport(() => replicas.order().sort((a, b) => isStreaming(b) - isStreaming(a)));
    this.#checks = new MarkChecks(chat);
    this.#confirmations = new Confirmations(chat.source);
    this.#own = new OwnMarks(chat, this.#table, this.#transport, this.#checks);
  }

  /** Takes an unverified mark from the event stream. */
  receive(signed: string): void {
    const mark = decodeMark(signed);
    if (mark !== null && this.#isWanted(mark)) {
      this.#events.add(signed);
    }
  }

  /** Reports a keystroke in this room's composer, or with `null` that the text is gone. */
  setTyping(room: string | null): void {
    this.#own.setTyping(room);
  }

  /**
   * Called regularly. `connection` changes whenever the stream reopens. An idle tab sends nothing,
   * and lists only the user's own marks, once for each connection.
   */
  follow(connection: number, isIdle: boolean): void {
    const { rooms, userProfiles } = this.#chat;
    const info = rooms.info(rooms.current?.name ?? '');
    this.#isIdle = isIdle;
    this.#own.adopt();
    this.#own.keepPrivate();
    if (rooms.list.length > 0 && (!isIdle || this.#listings.own.state !== `${connection}`)) {
      void this.#relist('own', `${connection}`, () => this.#listOwn());
    }
    if (isIdle) {
      return;
    }
    if (this.#hasOwnList) {
      this.#own.sendNext();
    }
    if (info !== undefined && this.#maySee(info.name)) {
      const { name, members } = info;
      const end = (rooms.current?.entries.newest ?? -1) + 1;
      void this.#relist('room', `${connection} ${userProfiles?.revision} ${members} ${name}`, () => this.#listRoom(name));
      this.#table.expire(name, clusterNowMs());
      // A failed search only leaves a reader at an earlier message.
      this.#shown(this.#table.marksIn(name)).forEach((mark) => void this.#confirmations.seek(mark, end).catch(() => undefined));
    } else {
      this.#listings.room.state = '';
    }
  }

  async #relist(which: 'own' | 'room', state: string, list: () => Promise<boolean>): Promise<void> {
    if (this.#listings[which].state !== state || performance.now() >= this.#listings[which].dueMs) {
      const listing = { state, dueMs: Infinity, failures: this.#listings[which].failures };
      this.#listings[which] = listing;
      const isComplete = await list().catch(() => false);
      listing.dueMs = performance.now() + (isComplete ? RELIST_MS : Math.min(RETRY_MS * 2 ** listing.failures, MAX_RETRY_MS));
      listing.failures = isComplete ? 0 : listing.failures + 1;
    }
  }

  async #listOwn(): Promise<boolean> {
    const sinceUs = clusterNowMs() * 1_000;
    const listed = await this.#transport.list(await this.#chat.source.ownRooms());
    if (listed === null) {
      return false;
    }
    const isComplete = await this.#takeAll(listed);
    this.#own.reconcile(
      listed.flatMap((signed) => decodeMark(signed) ?? []),
      sinceUs,
    );
    this.#hasOwnList = true;
    return isComplete;
  }

  async #listRoom(room: string): Promise<boolean> {
    const listed = await this.#transport.list(await this.#chat.source.ownRooms(), room);
    if (this.#shown(this.#table.marksIn(room)).length > 0) {
      // Somebody whose mark is shown may have left.
      await this.#checks.loadMembers(room);
    }
    return listed !== null && this.#takeAll(listed);
  }

  async #takeAll(listed: readonly string[]): Promise<boolean> {
    const checked: boolean[] = [];
    for (let at = 0; at < listed.length; at += AT_ONCE) {
      checked.push(...(await Promise.all(listed.slice(at, at + AT_ONCE).map((signed) => this.#take(signed)))));
    }
    return checked.every(Boolean);
  }

  /** Keeps a mark if it is genuine. Returns false if too few replicas responded to decide that. */
  async #take(signed: string): Promise<boolean> {
    const mark = decodeMark(signed);
    try {
      if (mark !== null && this.#isWanted(mark) && (await this.#checks.isGenuine(mark, signed))) {
        this.#table.take(mark, clusterNowMs());
      }
      return true;
    } catch {
      return false;
    }
  }

  /** Other users' marks are needed only for the open room, and are listed when a room opens. */
  #isWanted(mark: ReadMark): boolean {
    const { me, rooms } = this.#chat;
    const isVisible = !this.#isIdle && mark.room === rooms.current?.name && this.#maySee(mark.room);
    return (mark.user === me || isVisible) && this.#table.isNew(mark);
  }

  /** U32: only a member who shares their own marks sees those of others. */
  #maySee(room: string): boolean {
    const { me, rooms, userProfiles } = this.#chat;
    return userProfiles?.sharesReading(me) === true && rooms.info(room)?.role != null;
  }

  /** U32, U33: returns those of one room's marks that are shown to the user. */
  #shown(marks: readonly ReadMark[]): ReadMark[] {
    const { me, userProfiles } = this.#chat;
    const isShown = (mark: ReadMark) =>
      mark.isShared &&
      mark.user !== me &&
      userProfiles?.sharesReading(mark.user) === true &&
      this.#checks.memberOf(mark.room, mark.user) !== undefined &&
      !this.#checks.isRevoked(mark) &&
      !blocked.has(mark.user);
    return this.#maySee(marks[0]?.room ?? '') ? marks.filter(isShown) : [];
  }

  #readersIn(room: string): Reader[] {
    const encrypted = this.#chat.encryption.known(room);
    return positionsOf(this.#shown(this.#table.marksIn(room))).map((position) => ({
      ...position,
      first: encrypted?.firstIndexOf(position.user) ?? 0,
      confirmed: position.waiting.flatMap((withdrawal) => this.#confirmations.indexOf(withdrawal) ?? []),
    }));
  }

  /** Returns the other users who have read a confirmed message, without its author. */
  readersOf(room: string, { index, key }: Item): string[] {
    return this.#readersIn(room).flatMap((reader) => (reader.user !== key && hasRead(reader, index) ? reader.user : []));
  }

  /** Returns the other users by the index of the last row that they have read. */
  readersByRow(room: Room, rows: readonly Item[], pending: readonly WaitingRow[]): Map<number, string[]> {
    // After a jump, the rows end before the newest messages, which others may have read.
    const end = room.hasLater ? (rows.at(-1)?.index ?? 0) : Infinity;
    return readersByRow(
      this.#readersIn(room.name).filter(({ next }) => next <= end),
      rows,
      pending,
    );
  }

  /** U35: returns the other users who are typing in a room, except those who are muted. */
  typingIn(room: string): string[] {
    const nowMs = clusterNowMs();
    const users = new Set(this.#shown(this.#table.typingIn(room, nowMs)).map(({ user }) => user));
    return [...users].filter((user) => (this.#checks.memberOf(room, user)?.mutedUntilUs ?? 0) <= nowMs * 1_000);
  }
}
