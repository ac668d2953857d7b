/**
 * Connects the chat to `apps/chat/docs/spec/unconfirmed-messages.md`. Most of that code is needed
 * only while the quorum is missing, so it is loaded on demand.
 */

import { coalesced } from 'outvote-client/browser';
import { toHex } from 'outvote-client/encoding';
import { TITLE } from '../../lib/chat/content.ts';
import { notShownYet } from '../../lib/chat/local-echo.ts';
import { decoded, decodeWritten, isExclusion, NUMBERS } from '../../lib/chat/operations.ts';
import { isProvisional, NAME_REACH, provisionalIndex } from '../../lib/chat/order.ts';
import type { Item } from '../../lib/chat/timeline.ts';
import { signedNonce } from '../../lib/client/nonces.ts';
import { directRoom } from '../../lib/encryption/digests.ts';
import { OFFLINE } from '../../lib/status/trust.ts';
import type { Chat } from '../chat.svelte.ts';
import { encryptingQueue, type Encryptor, freshness } from '../encrypted-send-queue.ts';
import type { OutgoingRequest } from '../outgoing-request.ts';
import type { Room } from '../room.svelte.ts';
import type { SenderSettings } from '../sender.ts';
import type { HandOver } from './hand-over.ts';
import type { Inbox } from './inbox.ts';
import { isStanding, waitingRow, type WaitingRow } from './waiting-row.ts';

/** U1: a request that has no outcome after this long is handed over. */
const SLOW_MS = 700;

/** A failed download is repeated with the next attempt or hint. */
const load = () => import('../../components/lazy.ts').catch(() => null);

/** Returns the other user, if the operation opens a direct message room. */
export const partnerIn = (payload: Uint8Array) =>
  decoded(payload, (number, reader) => (number === NUMBERS['open-direct'] ? toHex(reader.fixed(32)) : null));

export class Unconfirmed {
  /** The other devices' unconfirmed messages, once there may be any. */
  inbox = $state.raw<Inbox | null>(null);
  readonly #chat: Chat;
  #handOver: HandOver | undefined;
  /** The requests that no replica has stored, although some were reachable. */
  readonly #unstored = new WeakSet<OutgoingRequest>();
  readonly #ownRows = new WeakMap<OutgoingRequest, WaitingRow>();
  /** This device's next nonce according to the replicas, and the block for which it was asked. */
  #executed = { below: 0, block: -1 };

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  get lacksQuorum(): boolean {
    return this.#chat.cluster.shown?.trust.isEnough === false;
  }

  /** True if no replica responds. */
  get isOffline(): boolean {
    return this.#chat.cluster.shown?.marks.every((mark) => mark === 'away') === true;
  }

  /** Says when something that waits for a connection will be sent. */
  get whenConnected(): string {
    return this.#chat.cluster.shown?.outage === OFFLINE ? 'when you are back online' : 'when the connection is back';
  }

  /** True if all replicas must be asked regularly, because the event stream may omit hints. */
  get isPolled(): boolean {
    return (this.lacksQuorum && !this.isOffline) || this.inbox?.isUnsettled === true;
  }

  readonly #refresh = coalesced(async () => {
    const parts = await load();
    this.inbox ??= parts && new parts.Inbox(this.#chat);
    this.inbox?.refresh();
  });

  refresh(): void {
    void this.#refresh();
  }

  /** Returns the rows below a room's history, from this device and from others. */
  rowsOf(room: Room): WaitingRow[] {
    return this.#rowsIn(room.name, room);
  }

  /**
   * Returns what the conversation shows beyond a room's confirmed entries: the messages that are
   * expected to be confirmed, and the indexes of those that count as deleted already.
   */
  unsettledIn(name: string): { waiting: WaitingRow[]; withdrawn: number[] } {
    const room = this.#chat.rooms.opened.find((one) => one.name === name);
    return { waiting: this.#rowsIn(name, room).filter(isStanding), withdrawn: this.inbox?.withdrawnIn(name) ?? [] };
  }

  /**
   * Returns the last unconfirmed message of a room, for the room list. This device's own one counts
   * only if it has to wait, because otherwise it is confirmed in a moment.
   */
  latestIn(name: string): WaitingRow | undefined {
    const room = this.#chat.rooms.opened.find((one) => one.name === name);
    const rows = this.#rowsIn(name, room).filter(isStanding);
    return rows.some(({ waiting: { own } }) => own === null || own.isHandedOver || this.lacksQuorum) ? rows.at(-1) : undefined;
  }

  #rowsIn(name: string, room: Room | undefined): WaitingRow[] {
    const { me, sender } = this.#chat;
    const entries = room?.entries;
    const outgoing = sender.waiting.filter((one) => one.room === name && !one.isHidden);
    const confirmed = ((outgoing.length > 0 && entries?.recent) || [])
      .filter(({ key }) => key === me)
      .map(({ index }) => ({ index, content: entries?.at(index)?.entry.content ?? '' }));
    const own = notShownYet(outgoing, confirmed).map((one) => {
      const message = { room: name, key: me, timeUs: one.sentAtMs * 1_000, content: one.content };
      const row =
        this.#ownRows.get(one) ?? waitingRow({ ...message, notify: decodeWritten(one.payload)?.notify ?? [] }, one, one);
      this.#ownRows.set(one, row);
      return row;
    });
    return (room?.isClosed ? null : this.inbox?.rowsOf(name, own)) ?? own;
  }

  /** Returns the row at an index. A provisional index keeps working after the confirmation. */
  itemAt(room: Room, index: number): Item | WaitingRow | undefined {
    const { entries } = room;
    if (!isProvisional(index)) {
      return entries.item(index);
    }
    const isIt = (item: Item) => provisionalIndex(entries.idOf(item.index) ?? '') === index;
    return this.rowsOf(room).find((row) => row.index === index) ?? entries.recent.slice(-NAME_REACH).find(isIt);
  }

  /** U15: returns true if a text is handed over without being submitted. */
  #mustWait(one: OutgoingRequest): boolean {
    if (one.room === null || one.decoded.kind !== 'text' || (this.#unstored.has(one) && !one.isHandedOver)) {
      return false;
    }
    // An executed request needs no quorum for its receipt, and blocks its room until it has one.
    if ((one.nonce ?? Infinity) < this.#executed.below) {
      return false;
    }
    // A text from an earlier visit is resumed before the app knows whether the quorum is missing.
    const { freshStatements, committee } = this.#chat;
    const isUnknown = one.isHandedOver && freshStatements.length < committee.quorum;
    return (this.lacksQuorum || isUnknown || this.inbox?.hasEarlier(one) === true) && this.#indexOf(one) === undefined;
  }

  /** Returns the index of a request's message, if the room shows it already. */
  #indexOf({ room, content, after }: OutgoingRequest): number | undefined {
    const { me, rooms } = this.#chat;
    const loaded = rooms.opened.find(({ name }) => name === room)?.entries;
    const isIt = (index: number) => index > (after ?? Infinity) && loaded?.at(index)?.entry.content === content;
    return loaded?.recent.find(({ key, index }) => key === me && isIt(index))?.index;
  }

  /** Learns which held requests were executed while the app was closed. */
  readonly #findExecuted = coalesced(async () => {
    const { committee, device, replicas, source } = this.#chat;
    const block = source.mark;
    if (block !== this.#executed.block) {
      const below = await signedNonce(replicas, committee, device, await source.ownNonceAccess(), block);
      this.#executed = below === null ? this.#executed : { below, block };
    }
  });

  /** Called regularly. Submits the texts whose turn has come, and lists the rooms that wait. */
  follow(): void {
    const { me, rooms, sender } = this.#chat;
    if (sender.waiting.some((one) => one.isOpen && one.isHeld && !this.#mustWait(one))) {
      sender.retryNow();
    }
    if (this.lacksQuorum && !this.isOffline && sender.waiting.some((one) => one.isOpen && one.isHeld)) {
      void this.#findExecuted();
    }
    for (const request of this.lacksQuorum ? sender.waiting : []) {
      const partner = request.isOpen ? partnerIn(request.payload) : null;
      if (partner !== null && partner !== me && rooms.info(directRoom(me, partner)) === undefined) {
        void load().then((parts) => parts?.expectDirectRoom(this.#chat, partner, request));
      }
    }
  }

  /** Returns the sender's options that decide how a message waits. */
  senderOptions(): SenderSettings {
    const chat = this.#chat;
    const { replicas } = chat;
    const loadEncryptor = async () => (await import('../../components/lazy.ts')).encryptorOf(chat);
    const encryptor: Encryptor = {
      mayBeEncrypted: (room) => chat.encryption.mayBeEncrypted(room),
      isUrgent: ({ content }) => content[0] === TITLE,
      seal: async (written) => (await loadEncryptor()).seal(written),
      isCurrent: async (written) => (await loadEncryptor()).isCurrent(written),
    };
    const precedes = (payload: Uint8Array, room: string) => {
      const partner = partnerIn(payload);
      return partner === null ? isExclusion(payload, room) : directRoom(chat.me, partner) === room;
    };
    return {
      queue: encryptingQueue(encryptor, {
        mustWait: (room) =>
          !navigator.onLine || this.isOffline || chat.sender.waiting.some((one) => one.room === room && one.isQueued),
        isUpgrading: () => chat.isUpgrading,
        upgraded: () => chat.upgraded,
        isNotebook: (room) => room === chat.encryption.notebook,
        check: () => replicas.first((origin) => replicas.getFrom(origin, '/api/v1/statements')),
        precedes,
        exclusions: (room) => Promise.all(chat.sender.waiting.map(({ payload, end }) => precedes(payload, room) && end)),
      }),
      transport: (one) => {
        one.isHeld = this.#mustWait(one);
        return one.isHeld ? { order: () => [], post: () => Promise.resolve(null) } : replicas;
      },
      handOver: async (request, attempt, one) => {
        const isFresh = freshness();
        const isSlow = new Promise<boolean>((resolve) => {
          setTimeout(resolve, this.lacksQuorum ? 0 : SLOW_MS, true);
          attempt.finally(() => resolve(false)).catch(() => undefined);
        });
        if (!one.isHeld && !(await isSlow)) {
          return false;
        }
        const wasOnline = navigator.onLine && !this.isOffline;
        const parts = await load();
        const isStored =
          parts !== null && (await (this.#handOver ??= new parts.HandOver(replicas)).offer(request, isFresh, one.end));
        if (!isStored && wasOnline && !this.isOffline) {
          this.#unstored.add(one);
        }
        return isStored;
      },
      indexOf: (one) => this.#indexOf(one),
    };
  }
}
