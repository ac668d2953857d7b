/** U12 to U14: fetches, shows and settles the unconfirmed messages of other devices. */

import { cell, coalesced } from 'outvote-client/browser';
import { type Origin, RejectedError } from 'outvote-client/core';
import { decodeContent } from '../../lib/chat/content.ts';
import type { Entry } from '../../lib/chat/entries.ts';
import { Checks } from '../../lib/chat/unconfirmed-checks.ts';
import { conversationOrder } from '../../lib/chat/order.ts';
import { fetchUnconfirmed, MAX_REQUESTS, readUnconfirmed, type UnconfirmedRequest } from '../../lib/chat/unconfirmed-request.ts';
import { clusterNowMs } from '../../lib/status/cluster-clock.ts';
import { blocked } from '../blocked.svelte.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';
import { inState, waitingRow, type WaitingRow, type WaitingState } from './waiting-row.ts';

/** The maximum number of requests from one replica whose signature checks are remembered. */
const MAX_REMEMBERED = 2 * MAX_REQUESTS;
/** The minimum pauses between two requests to one replica, and between two rounds of checks. */
const FETCH_PAUSE_MS = 200;
const SETTLE_PAUSE_MS = 500;
/** U14: a message that the quorum has not executed within this time is no longer shown. */
const OVERDUE_MS = 60_000;

type UnconfirmedMessage = {
  request: UnconfirmedRequest;
  /** The author. */
  key: string;
  /** The plain content in hexadecimal. */
  content: string;
  row: WaitingRow;
  /** The lowest index that the message can get. */
  from: number;
  shownAtMs: number;
  state: WaitingState;
};

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

const isEntryOf = ({ key, content, from }: UnconfirmedMessage, entry: Entry) =>
  entry.key === key && entry.index >= from && entry.content === content;

/** Returns the messages without the newest one of the author who has the most. */
function withoutHeaviest(messages: readonly UnconfirmedMessage[]): UnconfirmedMessage[] {
  const counts = new Map<string, number>();
  messages.forEach(({ key }) => counts.set(key, (counts.get(key) ?? 0) + 1));
  const most = Math.max(...counts.values());
  const dropped = messages.findLast(({ key }) => counts.get(key) === most);
  return messages.filter((one) => one !== dropped);
}

export class Inbox {
  readonly #chat: Chat;
  readonly #checks: Checks;
  readonly #messages = cell<readonly UnconfirmedMessage[]>([]);
  /** U13: the position at which a replica first listed each request, by its device and nonce. */
  readonly #arrivals = new Map<string, number>();
  readonly #arrivalCount = cell(0);
  /** The withdrawals that each replica has sent. A liar can displace only its own. */
  readonly #withdrawals = new Map<Origin, Set<string>>();
  /**
   * By author and room, the shown messages that were withdrawn since everything was last settled.
   */
  readonly #withdrawnBy = new Map<string, Set<string>>();
  /** The devices and nonces of the messages that have become overdue since `#lackedQuorumAtMs`. */
  readonly #overdue = new Set<string>();
  #lackedQuorumAtMs = 0;
  readonly #fetches = new Map<Origin, () => Promise<void>>();

  constructor(chat: Chat) {
    this.#chat = chat;
    this.#checks = new Checks(chat);
  }

  get isUnsettled(): boolean {
    return this.#messages.value.some(({ state }) => state !== 'rejected');
  }

  /** U13: returns a room's unconfirmed messages in order, merged with this device's `own`. */
  rowsOf(room: string, own: readonly WaitingRow[]): WaitingRow[] {
    const others = this.#shownIn(room).map(({ row, request }) => ({ row, arrival: this.#arrivalOf(request) }));
    const all = [...others, ...own.map((row) => ({ row, arrival: this.#ownArrivalOf(row.waiting.own) }))];
    // This device's messages keep their order, also when some of them are not listed.
    for (let at = all.length - 2; at >= others.length; at -= 1) {
      const [one, next] = all.slice(at, at + 2);
      if (one !== undefined && next !== undefined) {
        one.arrival = Math.min(one.arrival, next.arrival);
      }
    }
    const rows = all.sort((a, b) => a.arrival - b.arrival).map(({ row }) => row);
    const positions = new Map(rows.map(({ waiting }, at) => [waiting.id, at] as const).reverse());
    const named = (at: number) => {
      const text = decodeContent(rows[at]?.waiting.entry.content ?? '');
      return text.kind === 'text' ? (text.names?.after.flatMap((id) => positions.get(id) ?? []) ?? []) : [];
    };
    return conversationOrder([...rows.keys()], named).flatMap((at) => rows[at] ?? []);
  }

  #arrivalOf({ device, nonce }: { device: string; nonce: number | null }): number {
    void this.#arrivalCount.value;
    return this.#arrivals.get(`${device}/${nonce}`) ?? Number.MAX_SAFE_INTEGER;
  }

  #ownArrivalOf(one: OutgoingRequest | null): number {
    return this.#arrivalOf({ device: this.#chat.device, nonce: one?.nonce ?? null });
  }

  #noteArrival({ device, nonce }: UnconfirmedRequest): void {
    const name = `${device}/${nonce}`;
    if (!this.#arrivals.has(name)) {
      this.#arrivals.set(name, (this.#arrivalCount.value += 1));
      const isKept = (other: string) =>
        this.#messages.value.some(({ request }) => `${request.device}/${request.nonce}` === other);
      const excess = this.#arrivals.size > 2 * MAX_REMEMBERED ? [...this.#arrivals.keys()].slice(0, MAX_REMEMBERED) : [];
      excess.filter((other) => !isKept(other)).forEach((other) => this.#arrivals.delete(other));
    }
  }

  /** U15: returns true if another device's message waits above this request. */
  hasEarlier(one: OutgoingRequest): boolean {
    const arrival = this.#ownArrivalOf(one);
    // Nobody can hold the request back for longer with a supply of new messages.
    const isOverdue = Date.now() - one.sentAtMs > OVERDUE_MS && performance.now() - this.#lackedQuorumAtMs > OVERDUE_MS;
    return !isOverdue && this.#waitingIn(one.room ?? '').some(({ request }) => this.#arrivalOf(request) < arrival);
  }

  #waitingIn(room: string): UnconfirmedMessage[] {
    return this.#shownIn(room).filter(({ state }) => state === 'waiting');
  }

  /** U18: returns the other users' unconfirmed messages in a room that the user has not read. */
  unreadIn(room: string): WaitingRow[] {
    const { announced, me } = this.#chat;
    return this.#waitingIn(room).flatMap(({ key, row }) => (key === me || announced.isRead(row.index) ? [] : row));
  }

  /**
   * U4: returns the indexes of a room's confirmed messages whose withdrawal is not executed yet.
   */
  withdrawnIn(room: string): number[] {
    const withdrawn = this.#messages.value.filter(({ request, state }) => request.room === room && state === 'deleted');
    const entries = this.#loadedFrom(room, Math.min(...withdrawn.map(({ from }) => from)));
    return entries.flatMap((entry) => (withdrawn.some((one) => isEntryOf(one, entry)) ? entry.index : []));
  }

  #loadedFrom(room: string, from: number): Entry[] {
    const loaded = from === Infinity ? undefined : this.#chat.rooms.opened.find(({ name }) => name === room)?.entries;
    return loaded?.recent.flatMap(({ index }) => (index >= from && loaded.at(index)?.entry) || []) ?? [];
  }

  #shownIn(room: string): UnconfirmedMessage[] {
    const shown = this.#messages.value.filter((one) => one.request.room === room && !blocked.has(one.key));
    const entries = this.#loadedFrom(room, Math.min(...shown.map((one) => one.from)));
    return shown.filter((one) => !this.#isAmong(one, entries));
  }

  /** Returns true if the confirmed entries include this message. */
  #isAmong({ request, key, from, content, state }: UnconfirmedMessage, entries: readonly Entry[]): boolean {
    const own = entries.filter((entry) => entry.key === key && entry.index >= from);
    // A deleted entry has no content. It may be this message, unless a withdrawal accounts for it.
    const explained = state === 'deleted' ? 0 : (this.#withdrawnBy.get(`${key} ${request.room}`)?.size ?? 0);
    const mayBeDeleted = state !== 'rejected' && own.filter(({ isHidden }) => isHidden).length > explained;
    return mayBeDeleted || own.some((entry) => entry.content === content);
  }

  dismiss({ waiting }: WaitingRow): void {
    this.#messages.value = this.#messages.value.filter(({ request }) => request !== waiting.identity);
    if (!this.isUnsettled) {
      this.#withdrawnBy.clear();
    }
  }

  #setState({ request, row }: UnconfirmedMessage, state: 'deleted' | 'rejected'): void {
    this.#messages.value = this.#messages.value.map((other) =>
      other.request === request && other.state !== 'deleted' ? { ...other, state, row: inState(row, state) } : other,
    );
    this.#chat.notifier.withdraw(request.room, row.index);
    if (state === 'rejected') {
      // U18: the author may send it again, which is news if the user has not read it.
      this.#chat.announced.forgetUnread(row.index);
      // U14: no moderator can delete this text, so it does not stay either.
      setTimeout(() => this.dismiss(row), OVERDUE_MS);
    }
  }

  /** Asks every replica, because any one of them may withhold a message or a withdrawal. */
  refresh(): void {
    for (const origin of this.#chat.replicas.origins) {
      const known = new Map<string, UnconfirmedRequest | null>();
      // A failed request is repeated with the next hint, or after a few seconds.
      const fetch = () => this.#fetch(origin, known).catch(() => undefined);
      const paced =
        this.#fetches.get(origin) ?? coalesced(async () => void (await Promise.all([fetch(), pause(FETCH_PAUSE_MS)])));
      this.#fetches.set(origin, paced);
      void paced();
    }
    void this.settle();
  }

  async #fetch(origin: Origin, known: Map<string, UnconfirmedRequest | null>): Promise<void> {
    const { replicas, source, committee, client, device } = this.#chat;
    const listed = await fetchUnconfirmed(replicas, origin, await source.ownRooms());
    const taken: Promise<boolean>[] = [];
    [...known.keys()].filter((hex) => !listed.includes(hex)).forEach((hex) => known.delete(hex));
    for (const hex of listed) {
      const request = known.has(hex) ? (known.get(hex) ?? null) : await readUnconfirmed(hex, committee.clientDomain);
      if (request === 'forged') {
        client.onLie(origin.id, 'it sent an unconfirmed message that its author has not signed');
        break;
      }
      known.set(hex, request);
      if (request !== null) {
        this.#noteArrival(request);
      }
      if (request === null || request.device === device) {
        continue;
      }
      const user = await this.#checks.userOf(request.device);
      if (user === null) {
        break; // Honest replicas store nothing for strangers, so the rest is not worth a query each.
      } else if (request.content === null) {
        this.#withdraw(origin, request.withdrawalId);
      } else if (!blocked.has(user)) {
        taken.push(
          this.#take(request, user).then(
            () => true,
            () => false,
          ),
        );
      }
    }
    // An acknowledgement covers all earlier messages, so none of them may have failed to load.
    const isComplete = (await Promise.all(taken)).every(Boolean);
    const last = this.#messages.value.toSorted((a, b) => this.#arrivalOf(a.request) - this.#arrivalOf(b.request)).at(-1);
    if (last !== undefined && isComplete) {
      this.#chat.push?.acknowledgeUnconfirmed(last.request.withdrawal);
    }
  }

  #withdraw(origin: Origin, id: string): void {
    const ids = this.#withdrawals.get(origin) ?? new Set<string>();
    this.#withdrawals.set(origin, new Set([...ids.add(id)].slice(-MAX_REMEMBERED)));
    const message = this.#messages.value.find(({ request, state }) => request.withdrawalId === id && state !== 'deleted');
    if (message !== undefined) {
      const name = `${message.key} ${message.request.room}`;
      this.#withdrawnBy.set(name, (this.#withdrawnBy.get(name) ?? new Set<string>()).add(id));
      this.#setState(message, 'deleted');
    }
  }

  #isNew({ device, nonce, withdrawalId }: UnconfirmedRequest): boolean {
    return (
      !this.#overdue.has(`${device}/${nonce}`) &&
      !this.#messages.value.some(({ request }) => request.device === device && request.nonce === nonce) &&
      ![...this.#withdrawals.values()].some((ids) => ids.has(withdrawalId))
    );
  }

  async #take(request: UnconfirmedRequest, key: string): Promise<void> {
    // The room's length is from before the nonce is checked, so the message cannot be below it.
    const from = this.#chat.rooms.info(request.room)?.nextIndex;
    const content = from !== undefined && this.#isNew(request) ? await this.#checks.contentOf(request, key) : null;
    const text = decodeContent(content ?? '');
    if (from === undefined || content === null || text.kind !== 'text' || !this.#isNew(request)) {
      return;
    }
    const { room, notify } = request;
    const timeUs = Math.min(text.writtenUs ?? Infinity, clusterNowMs() * 1_000);
    const row = waitingRow({ room, key, timeUs, notify, content }, request, null);
    // An author can find two texts with one provisional index, and so redirect a quote.
    if (this.#messages.value.some((one) => one.row.index === row.index && one.row.waiting.id !== row.waiting.id)) {
      return;
    }
    // A rejected message may return under a new room key.
    const others = this.#messages.value.filter((one) => one.state !== 'rejected' || one.key !== key || one.content !== content);
    const all = [...others, { request, key, content, row, from, shownAtMs: performance.now(), state: 'waiting' as const }];
    this.#messages.value = all.length > MAX_REQUESTS ? withoutHeaviest(all) : all;
    void this.#chat.notifier.announce(row.waiting.entry);
    void this.settle();
  }

  /** Repeats the checks, which query the replicas only after a new block or a failure. */
  readonly settle = coalesced(async () => {
    if (this.#chat.unconfirmed.lacksQuorum) {
      this.#lackedQuorumAtMs = performance.now();
      this.#overdue.clear();
    }
    const open = this.#messages.value.filter(({ state }) => state !== 'rejected');
    await Promise.allSettled([...open.map((message) => this.#settle(message)), open.length > 0 && pause(SETTLE_PAUSE_MS)]);
  });

  async #settle(message: UnconfirmedMessage): Promise<void> {
    const { request, key, from } = message;
    // A member and a liar could otherwise keep a text on display that no moderator can delete.
    const isOverdue = performance.now() - Math.max(message.shownAtMs, this.#lackedQuorumAtMs) > OVERDUE_MS;
    if ((await this.#checks.contentOf(request, key, true)) !== null) {
      if (isOverdue) {
        this.#overdue.add(`${request.device}/${request.nonce}`);
        this.dismiss(message.row);
      }
      return;
    }
    const entries = await this.#checks
      .entriesFrom(request.room, from)
      .catch((error: unknown) => (error instanceof RejectedError ? null : Promise.reject(error)));
    if (message.state === 'deleted' && !isOverdue && entries?.some((entry) => isEntryOf(message, entry))) {
      return; // The confirmed copy stays hidden until the withdrawal is executed.
    }
    if (entries === null || message.state === 'deleted' || this.#isAmong(message, entries)) {
      // The confirmed copy must be loaded first, or the message would vanish for a moment.
      await this.#chat.rooms.opened.find(({ name }) => name === request.room)?.refresh();
      this.dismiss(message.row);
    } else {
      this.#setState(message, 'rejected');
    }
  }
}
