/**
 * The page's part of Web Push: it keeps the subscription and the worker's state current, and
 * acknowledges messages so that they cause no push. It is loaded on demand.
 */

import { untrack } from 'svelte';
import { coalesced } from 'outvote-client/browser';
import { DESCRIPTION, replicasOf } from 'outvote-client/core';
import { formatJson, parseJson, toHex, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { MessageAddress } from '../lib/chat/content.ts';
import type { Operation, PushRecord } from '../lib/chat/operations.ts';
import { isProvisional } from '../lib/chat/order.ts';
import { LEVELS } from '../lib/notifications/preferences.ts';
import { isWatched } from '../lib/notifications/show.ts';
import { fetchPushReports, sendSeen, sendSeenUnconfirmed } from '../lib/push/seen.ts';
import { exchangeState, isShared, type PageState, type SharedState } from '../lib/push/shared-state.ts';
import { endSubscription, updateSubscription } from '../lib/push/subscription.ts';
import { pushTag } from '../lib/push/tags.ts';
import { Pins } from '../lib/storage/scope.ts';
import { isAppStorable, registerWorker, WORKER_QUERY } from '../lib/browser/service-worker.ts';
import { onSettingSaved, saveText } from '../lib/storage/settings.ts';
import { blocked } from './blocked.svelte.ts';
import type { Chat } from './chat.svelte.ts';
import { notificationSettings } from './notification-settings.svelte.ts';

/** The pause between acknowledgements. The first push leaves two seconds after its message. */
const SEEN_MS = 700;
/** A focused tab acknowledges for the user's other devices for this long after the last input. */
const ACTIVE_MS = 60_000;
/** The maximum number of levels in `SetPush`. */
const MAX_LEVELS = 500;

/** The replicas did not execute `SetPush`. */
class NotStoredError extends Error {}

export class Push {
  /** True if the replicas have this device's subscription. */
  isOn = $state(false);
  /** `subscribe` or `store` after a failure here, a code that a replica reported, or `''`. */
  error = $state('');
  readonly isPossible = isAppStorable() && 'PushManager' in globalThis && 'locks' in navigator;
  readonly #chat: Chat;
  readonly #cluster: string;
  #shared: SharedState | null = null;
  #inputMs = -Infinity;
  #acknowledged = '';
  #acknowledgedUnconfirmed = '';
  /** For each room, its `nextIndex` when its notification was last checked for a deletion. */
  readonly #searched = new Map<string, number>();

  constructor(chat: Chat) {
    this.#chat = chat;
    this.#cluster = toHex(chat.committee.cluster);
    for (const input of ['keydown', 'pointerdown', 'pointermove', 'wheel']) {
      addEventListener(input, () => (this.#inputMs = Date.now()), { capture: true, passive: true });
    }
    void this.#acknowledgeWhileWatched();
    if (this.isPossible) {
      $effect.root(() => this.#follow());
    }
  }

  /** False once another tab has signed out or has linked this browser to another user. */
  get #isCurrent(): boolean {
    return !this.#chat.devices.isReplaced && localStorage.getItem(`outvote.signing-out.${this.#cluster}`) === null;
  }

  get #isWanted(): boolean {
    return this.isPossible && notificationSettings.permission === 'granted' && !this.#chat.isOutside;
  }

  #follow(): void {
    const { rooms, committee } = this.#chat;
    const record = $derived(JSON.stringify([this.#isWanted, toHex(committee.digest), rooms.isBehind || this.#levels()]));
    $effect(() => {
      void record;
      void untrack(this.check);
    });
    $effect(() => {
      void [rooms.list, rooms.reading.places, this.#chat.announced.all];
      void untrack(this.#exchange);
      void untrack(this.#closeOutdated);
    });
    onSettingSaved((name) => void (isShared(name, this.#cluster) && this.#exchange()));
    addEventListener('focus', () => void this.#closeAfterReturn());
    document.addEventListener('visibilitychange', () => {
      void this.#closeAfterReturn();
      if (document.visibilityState === 'visible') {
        notificationSettings.read();
        void this.check();
      }
    });
  }

  /** The levels that the user has chosen, or `null` until the replicas have listed the rooms. */
  #levels(): PushRecord['levels'] | null {
    const { list, savedMs, block } = this.#chat.rooms;
    const levels = list.flatMap(({ name: room, role, direct }) => {
      // To the replicas, a conversation with a blocked person looks like any muted room.
      const level = direct !== null && blocked.has(direct.key) ? 'never' : notificationSettings.chosenLevel(room);
      return role === null || level === undefined ? [] : { room, level: LEVELS.indexOf(level) };
    });
    const isListed = savedMs === null && (list.length > 0 || block >= 0);
    return isListed ? levels.sort((a, b) => (a.room < b.room ? -1 : 1)).slice(0, MAX_LEVELS) : null;
  }

  /** Brings the subscription up to date, and asks the replicas whether their pushes fail. */
  readonly check = coalesced(async () => {
    try {
      if (this.#isCurrent) {
        await (this.#isWanted ? this.#subscribe() : this.#unsubscribe());
      }
    } catch (error) {
      this.isOn = false;
      this.error = error instanceof NotStoredError ? 'store' : 'subscribe';
    }
  });

  async #subscribe(): Promise<void> {
    const chat = this.#chat;
    // A worker keeps the content security policy with which it was installed. A new URL installs it
    // again, so that it may contact all known replicas.
    const { origins } = replicasOf(parseJson(new Pins(localStorage).getItem(DESCRIPTION) ?? 'null'));
    const urls = origins.map(({ url }) => url).sort();
    saveText(WORKER_QUERY, urls.length > 1 ? `?replicas=${toHex(digest(utf8(urls.join()))).slice(0, 8)}` : '');
    const [{ pushManager: manager }, reports] = await Promise.all([registerWorker(), fetchPushReports(chat), this.#exchange()]);
    const levels = this.#levels();
    if (levels !== null && this.#isCurrent) {
      const { me: person, device, committee } = chat;
      const subscriber = { manager, person, device, committee: committee.digest, send: this.#send };
      const isNew = await updateSubscription(subscriber, { levels, reports });
      const reported = (isNew ? await fetchPushReports(chat) : reports).find(({ error }) => error !== '');
      this.isOn = true;
      this.error = reported?.error ?? '';
    }
  }

  async #unsubscribe(): Promise<void> {
    this.isOn = false;
    this.error = '';
    this.#shared = null;
    // The replicas delete a revoked device's record themselves.
    if ((await endSubscription()) && !this.#chat.isOutside) {
      await this.#send({ kind: 'set-push', record: null });
    }
  }

  readonly #send = async (operation: Operation): Promise<void> => {
    if ((await this.#chat.sender.send(operation).end).kind !== 'agreed') {
      throw new NotStoredError();
    }
  };

  readonly #exchange = coalesced(async () => {
    // If the storage is broken, the worker shows the constant text.
    const done = this.#isWanted ? await exchangeState(() => this.#describe()).catch(() => null) : null;
    this.#shared = done?.state ?? null;
    // The worker's changes reach this tab's state in the same way as another tab's.
    done?.adopted.forEach((key) => dispatchEvent(new StorageEvent('storage', { key })));
  });

  #describe(): PageState | null {
    const { me: person, device, committeeFollower, people, rooms, source } = this.#chat;
    if (!this.#isCurrent || !this.#isWanted) {
      return null;
    }
    return {
      cluster: this.#cluster,
      person,
      device,
      description: formatJson(committeeFollower.description),
      block: source.mark,
      names: people.all,
      handledByPage: new Map(rooms.list.map(({ name, nextIndex }) => [name, nextIndex])),
    };
  }

  /**
   * Takes over a new entry, so that the worker ignores it. Returns false if the worker was first,
   * in which case the page must not show a notification.
   */
  async claim({ room, index }: MessageAddress): Promise<boolean> {
    await this.#exchange();
    if (this.isOn && !isWatched()) {
      void this.#acknowledgeListed();
    }
    return index >= (this.#shared?.handledByWorker.get(room) ?? 0);
  }

  /** U19: acknowledges the unconfirmed messages up to the one with this `withdrawal` index. */
  acknowledgeUnconfirmed(withdrawal: number): void {
    const isFocused = isWatched() && this.#isActive;
    const seen = `${withdrawal} ${isFocused}`;
    if ((this.isOn || isFocused) && seen !== this.#acknowledgedUnconfirmed) {
      this.#acknowledgedUnconfirmed = seen;
      sendSeenUnconfirmed(this.#chat, withdrawal, isFocused).catch(() => undefined);
    }
  }

  /** True if the user has used this tab recently, and has other devices. */
  get #isActive(): boolean {
    return Date.now() - this.#inputMs < ACTIVE_MS && this.#chat.devices.others.length > 0;
  }

  /** Learns which unconfirmed messages the worker has announced. */
  adoptWorkerChanges(): Promise<void> {
    return this.#exchange();
  }

  /** A tab in the background acknowledges only the messages that it has had a chance to show. */
  readonly #acknowledgeListed = coalesced(async () => {
    const { rooms } = this.#chat;
    await rooms.refresh();
    if (rooms.block >= 0) {
      this.#acknowledge(rooms.block, false);
    }
    await new Promise((resolve) => setTimeout(resolve, SEEN_MS));
  });

  /** A user who looks at the web app sees every new message in the room list. */
  async #acknowledgeWhileWatched(): Promise<void> {
    const chat = this.#chat;
    for (;;) {
      const isActive = this.#isActive;
      if (isWatched() && (this.isOn || isActive) && !chat.isOutside) {
        this.#acknowledge(chat.source.mark, isActive);
      }
      await new Promise((resolve) => setTimeout(resolve, SEEN_MS));
    }
  }

  #acknowledge(block: number, isFocused: boolean): void {
    const seen = `${block} ${isFocused}`;
    if (seen !== this.#acknowledged) {
      // A lost acknowledgement costs one push, so it is not repeated.
      this.#acknowledged = seen;
      sendSeen(this.#chat, block, isFocused).catch(() => undefined);
    }
  }

  /** Closes the worker's notifications of read or deleted messages. */
  readonly #closeOutdated = coalesced(async () => {
    const registration = this.#isWanted ? await navigator.serviceWorker.getRegistration() : undefined;
    for (const shown of (await registration?.getNotifications().catch(() => [])) ?? []) {
      const { room = '', index = 0 } = (shown.data ?? {}) as Partial<MessageAddress>;
      // A failed query is repeated when the room list next changes.
      if (room !== '' && shown.tag === pushTag(room) && (await this.#isOutdated(room, index).catch(() => false))) {
        shown.close();
      }
    }
  });

  async #isOutdated(room: string, index: number): Promise<boolean> {
    const { rooms, source } = this.#chat;
    const nextIndex = rooms.info(room)?.nextIndex ?? 0;
    if (isProvisional(index)) {
      const info = rooms.info(room);
      return (
        isWatched() &&
        (this.#chat.announced.isRead(index) || (rooms.current?.name === room && info !== undefined && rooms.unread(info) === 0))
      );
    } else if (isWatched() && index < rooms.reading.next(room)) {
      return true;
    } else if (nextIndex <= Math.max(index + 1, this.#searched.get(room) ?? 0)) {
      return false;
    }
    const { entries } = await source.storedEntries(room, { after: index - 1, limit: 1 });
    this.#searched.set(room, nextIndex);
    return entries[0]?.isHidden === true;
  }

  /** The user is back, so the worker's notification without a room is outdated, too. */
  async #closeAfterReturn(): Promise<void> {
    void this.#closeOutdated();
    const registration = this.#isWanted && isWatched() ? await navigator.serviceWorker.getRegistration() : undefined;
    (await registration?.getNotifications({ tag: pushTag('') }).catch(() => []))?.forEach((shown) => shown.close());
  }
}
