/**
 * Shows system notifications, directly or, where the browser requires it, through a service worker.
 */

import type { MessageAddress } from '../chat/content.ts';
import { baseUrl } from 'outvote-client/browser';
import { scoped } from '../storage/scope.ts';
import { registerWorker } from '../browser/service-worker.ts';

export type Notice = MessageAddress & { title: string; body: string; hasSound: boolean };

/** The lock that the focused tab holds. While it is held, no tab shows notifications. */
const FOCUS = scoped('outvote.focus');

const tagOf = ({ room, index }: MessageAddress) => scoped(`${index} ${room}`);

export class Notifications {
  readonly #onPress: (line: MessageAddress) => void;
  readonly #shown = new Map<string, Notification>();
  /** Serializes operations, so that a notification cannot be withdrawn before it is shown. */
  #turn: Promise<unknown> = Promise.resolve();

  constructor(onPress: (line: MessageAddress) => void) {
    this.#onPress = onPress;
    navigator.serviceWorker?.addEventListener('message', ({ data }: MessageEvent<Partial<MessageAddress> | null>) => {
      if (typeof data?.room === 'string' && typeof data.index === 'number') {
        onPress({ room: data.room, index: data.index });
      }
    });
    let release: (() => void) | undefined;
    const follow = () => {
      release?.();
      if (isWatched()) {
        const left = new Promise<void>((resolve) => (release = resolve));
        navigator.locks?.request(FOCUS, { mode: 'shared' }, () => left).catch(() => undefined);
      }
    };
    ['focus', 'blur', 'visibilitychange'].forEach((change) => addEventListener(change, follow));
    follow();
  }

  /** Shows a notification, unless one of the web app's tabs has the focus. */
  show(notice: Notice): void {
    this.#next(async () => {
      const locks = await navigator.locks?.query().catch(() => undefined);
      if (!isWatched() && locks?.held?.some(({ name }) => name === FOCUS) !== true) {
        await this.#show(notice);
      }
    });
  }

  withdraw(line: MessageAddress): void {
    const tag = tagOf(line);
    this.#next(async () => {
      this.#shown.get(tag)?.close();
      this.#shown.delete(tag);
      const worker = await navigator.serviceWorker?.getRegistration();
      (await worker?.getNotifications({ tag }))?.forEach((one) => one.close());
    });
  }

  #next(work: () => Promise<void>): void {
    // Ignore failures, because the room's unread count still announces the message.
    this.#turn = this.#turn.then(work).catch(() => undefined);
  }

  async #show({ title, body, hasSound, room, index }: Notice): Promise<void> {
    const line = { room, index };
    const options = { body, tag: tagOf(line), silent: !hasSound, icon: `${baseUrl()}/icon.png`, data: line };
    try {
      const shown = new Notification(title, options);
      this.#shown.set(options.tag, shown);
      shown.onclick = () => {
        window.focus();
        this.#onPress(line);
        shown.close();
      };
    } catch {
      // Browsers on phones refuse the constructor.
      await (await registerWorker()).showNotification(title, options);
    }
  }
}

/**
 * Returns true if the tab is visible and focused. A visible tab without focus is probably not being
 * read.
 */
export function isWatched(): boolean {
  return document.visibilityState === 'visible' && document.hasFocus();
}
