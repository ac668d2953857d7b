/** U12 to U14: fetches, shows and settles the unconfirmed messages of other devices. */

import { cell, coalesced } from 'outvote-client/browser';
import { type Origin, RejectedError } from 'outvote-client/core';
import { field, listIn, textIn } from 'outvote-client/encoding';
import { decodeContent, type Text } from '../../lib/chat/content.ts';
import type { Entry } from '../../lib/chat/entries.ts';
import { readUnconfirmed, type UnconfirmedRequest } from '../../lib/chat/unconfirmed-request.ts';
import { clusterNowMs } from '../../lib/status/cluster-clock.ts';
import { blocked } from '../blocked.svelte.ts';
import type { Chat } from '../chat.svelte.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';
import type { Room } from '../room.svelte.ts';
import { Checks } from './checks.ts';

/** The maximum number of requests in a response, and of messages that are shown. */
const MAX_REQUESTS = 512;
/** The maximum number of requests from one replica whose signature checks are remembered. */
const MAX_REMEMBERED = 2 * MAX_REQUESTS;
/** The minimum pauses between two requests to one replica, and between two rounds of checks. */
const [FETCH_PAUSE_MS, SETTLE_PAUSE_MS] = [200, 500];
/** U14: a message that the quorum has not executed within this time is no longer shown. */
const OVERDUE_MS = 60_000;

export type UnconfirmedMessage = {
  request: UnconfirmedRequest;
  /** The author. */
  key: string;
  /** The plain content in hexadecimal. */
  content: string;
  text: Text;
  writtenUs: number;
  /** The lowest index that the message can get. */
  from: number;
  shownAtMs: number;
  /** The author has `deleted` it, or it was `rejected` and will not be confirmed. */
  state: 'waiting' | 'deleted' | 'rejected';
};

const pause = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));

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
  /** Sorted by the time of writing. */
  readonly #messages = cell<readonly UnconfirmedMessage[]>([]);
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
    [this.#chat, this.#checks] = [chat, new Checks(chat)];
  }

  get isUnsettled(): boolean {
    return this.#messages.value.some(({ state }) => state !== 'rejected');
  }

  /**
   * Returns the rows below a room's history: its unconfirmed messages, merged with the user's own.
   */
  rowsOf(room: Room, own: readonly OutgoingRequest[]): (OutgoingRequest | UnconfirmedMessage)[] {
    const others = room.hasLater || room.isClosed ? [] : this.#shownIn(room.name);
    const rows = own.flatMap((one) => {
      const writtenUs = (one.decoded.kind === 'text' ? one.decoded.writtenUs : undefined) ?? one.sentAtMs * 1_000;
      return [...others.splice(0, others.filter((other) => other.writtenUs <= writtenUs).length), one];
    });
    return [...rows, ...others];
  }

  /** Returns the room list's line about a room's newest unconfirmed message, if it has one. */
  previewOf(room: string): string | undefined {
    const last = this.#shownIn(room).findLast(({ state }) => state === 'waiting');
    return (
      last &&
      `Unconfirmed: ${last.key === this.#chat.me ? 'You' : this.#chat.people.shown(last.key)}: ${last.text.text.slice(0, 80)}`
    );
  }

  #shownIn(room: string): UnconfirmedMessage[] {
    const loaded = this.#chat.rooms.opened.find(({ name }) => name === room)?.entries;
    const shown = this.#messages.value.filter((one) => one.request.room === room && !blocked.has(one.key));
    const from = Math.min(...shown.map((one) => one.from));
    const entries = loaded?.recent.flatMap(({ index }) => (index >= from && loaded.at(index)?.entry) || []) ?? [];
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

  dismiss({ request }: UnconfirmedMessage): void {
    this.#messages.value = this.#messages.value.filter((other) => other.request !== request);
    if (!this.isUnsettled) {
      this.#withdrawnBy.clear();
    }
  }

  #setState({ request }: UnconfirmedMessage, state: UnconfirmedMessage['state']): void {
    this.#messages.value = this.#messages.value.map((other) => (other.request === request ? { ...other, state } : other));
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
    const response = await replicas.getFrom(origin, `/api/v1/unconfirmed?question=${await source.ownRooms()}`);
    const taken: Promise<void>[] = [];
    const listed = listIn(field(response, 'requests'), MAX_REQUESTS).map(textIn);
    [...known.keys()].filter((hex) => !listed.includes(hex)).forEach((hex) => known.delete(hex));
    for (const hex of listed) {
      const request = known.has(hex) ? (known.get(hex) ?? null) : await readUnconfirmed(hex, committee.clientDomain);
      if (request === 'forged') {
        client.onLie(origin.id, 'it sent an unconfirmed message that its author has not signed');
        break;
      }
      known.set(hex, request);
      if (request === null || request.device === device) {
        continue;
      }
      const user = await this.#checks.userOf(request.device);
      if (user === null) {
        break; // Honest replicas store nothing for strangers, so the rest is not worth a query each.
      } else if (request.content === null) {
        this.#withdraw(origin, request.withdrawalId);
      } else if (!blocked.has(user)) {
        taken.push(this.#take(request, user).catch(() => undefined));
      }
    }
    await Promise.all(taken);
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
    // One device's messages keep their order, even if its clock was set back.
    const earlier = this.#messages.value.filter(
      ({ request: { device, nonce } }) => device === request.device && nonce < request.nonce,
    );
    const writtenUs = Math.max(
      Math.min(text.writtenUs ?? Infinity, clusterNowMs() * 1_000),
      ...earlier.map((one) => one.writtenUs),
    );
    // A rejected message may return under a new room key.
    const others = this.#messages.value.filter((one) => one.state !== 'rejected' || one.key !== key || one.content !== content);
    const all = [
      ...others,
      { request, key, content, text, writtenUs, from, shownAtMs: performance.now(), state: 'waiting' as const },
    ].sort((a, b) => a.writtenUs - b.writtenUs || a.request.nonce - b.request.nonce);
    this.#messages.value = all.length > MAX_REQUESTS ? withoutHeaviest(all) : all;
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
    if ((await this.#checks.contentOf(request, key)) !== null) {
      // A member and a liar could otherwise keep a text on display that no moderator can delete.
      if (performance.now() - Math.max(message.shownAtMs, this.#lackedQuorumAtMs) > OVERDUE_MS) {
        this.#overdue.add(`${request.device}/${request.nonce}`);
        this.dismiss(message);
      }
      return;
    }
    const entries = await this.#checks
      .entriesFrom(request.room, from)
      .catch((error: unknown) => (error instanceof RejectedError ? null : Promise.reject(error)));
    if (entries === null || message.state === 'deleted' || this.#isAmong(message, entries)) {
      // The confirmed copy must be loaded first, or the message would vanish for a moment.
      await this.#chat.rooms.opened.find(({ name }) => name === request.room)?.refresh();
      this.dismiss(message);
    } else {
      this.#setState(message, 'rejected');
    }
  }
}
