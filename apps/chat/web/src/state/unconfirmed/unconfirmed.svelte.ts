/**
 * Connects the chat to `docs/reference/unconfirmed-messages.md`. Most of that code is needed only
 * while the quorum is missing, so it is loaded on demand.
 */

import { coalesced } from 'outvote-client/browser';
import { TITLE } from '../../lib/chat/content.ts';
import { isExclusion } from '../../lib/chat/operations.ts';
import type { Chat } from '../chat.svelte.ts';
import { encryptingQueue, type Encryptor, freshness } from '../encrypted-send-queue.ts';
import type { SenderSettings } from '../sender.ts';
import type { HandOver } from './hand-over.ts';
import type { Inbox } from './inbox.ts';

/** U1: a request that has no outcome after this long is handed over. */
const SLOW_MS = 700;

/** A failed download is repeated with the next attempt or hint. */
const load = () => import('../../components/lazy.ts').catch(() => null);

export class Unconfirmed {
  /** The other devices' unconfirmed messages, once there may be any. */
  inbox = $state.raw<Inbox | null>(null);
  readonly #chat: Chat;
  #handOver: HandOver | undefined;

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

  /** Returns the sender's options that decide how a message waits. */
  senderOptions(): SenderSettings {
    const chat = this.#chat;
    const { replicas, rooms } = chat;
    const loadEncryptor = async () => (await import('../../components/lazy.ts')).encryptorOf(chat);
    const encryptor: Encryptor = {
      mayBeEncrypted: (room) => chat.encryption.mayBeEncrypted(room),
      isUrgent: ({ content }) => content[0] === TITLE,
      seal: async (written) => (await loadEncryptor()).seal(written),
      isCurrent: async (written) => (await loadEncryptor()).isCurrent(written),
    };
    return {
      queue: encryptingQueue(encryptor, {
        mustWait: (room) =>
          !navigator.onLine || this.isOffline || chat.sender.waiting.some((one) => one.room === room && one.isQueued),
        isNotebook: (room) => room === chat.encryption.notebook,
        check: () => replicas.first((origin) => replicas.getFrom(origin, '/api/v1/statements')),
        exclusions: (room) => Promise.all(chat.sender.waiting.map(({ payload, end }) => isExclusion(payload, room) && end)),
      }),
      handOver: async (request, attempt, { end }) => {
        const isFresh = freshness();
        const isSlow = new Promise<boolean>((resolve) => {
          setTimeout(resolve, this.lacksQuorum ? 0 : SLOW_MS, true);
          attempt.finally(() => resolve(false)).catch(() => undefined);
        });
        const parts = (await isSlow) ? await load() : null;
        return parts !== null && (this.#handOver ??= new parts.HandOver(replicas)).offer(request, isFresh, end);
      },
      indexOf: ({ room, content, after }) => {
        const loaded = rooms.opened.find(({ name }) => name === room)?.entries;
        const isIt = (index: number) => index > (after ?? Infinity) && loaded?.at(index)?.entry.content === content;
        return loaded?.recent.find(({ key, index }) => key === chat.me && isIt(index))?.index;
      },
    };
  }
}
