/** Shows the notifications of one push in time, whatever happens to the work that finds them. */

import { baseUrl } from 'outvote-client/browser';
import { CONSTANT_TITLE } from '../lib/push/payload.ts';
import { pushTag } from '../lib/push/tags.ts';

/** A push event ends after this long. WebKit ends a subscription whose events take much longer. */
const DEADLINE_MS = 8_000;
/**
 * The constant text is shown after this long without a result. Where a later result cannot replace
 * it, it waits until shortly before the deadline.
 */
const CONSTANT_AFTER_MS = 5_000;
const FINAL_CONSTANT_AFTER_MS = 7_000;
/** How long a notification waits for the list of those that it should replace. */
const LIST_MS = 800;

export type RoomNotice = { room: string; index: number; title: string; body: string };
type Registration = Pick<ServiceWorkerRegistration, 'getNotifications' | 'showNotification'>;

/** A notification that is about no room. */
const general = (title: string): RoomNotice => ({ room: '', index: 0, title, body: '' });

/** Resolves to the result of `work`, or to `undefined` if that takes longer than `limitMs`. */
export function within<T>(limitMs: number, work: Promise<T>): Promise<T | undefined> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, limitMs, undefined);
    work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

/** Returns one notification for the first room, which also names the other rooms. */
function combined([latest = general('No new messages'), ...others]: readonly RoomNotice[]): RoomNotice {
  const more = others.length === 0 ? '' : `\nAlso new: ${others.map(({ title }) => title).join(', ')}`;
  return { ...latest, body: latest.body + more };
}

export class PushNotifications {
  /** Stays true if the user's preference cannot be read. */
  hasSound = true;
  readonly #registration: Registration;
  readonly #canReplace: boolean;
  #constant: Promise<void> | null = null;
  #hasResult = false;

  /**
   * WebKit cannot replace a new notification: it ignores tags, and ignores `close()` for 30
   * seconds. Without `canReplace`, a push therefore shows exactly one notification.
   */
  constructor(registration: Registration, canReplace: boolean) {
    this.#registration = registration;
    this.#canReplace = canReplace;
  }

  /**
   * Runs `work`, which calls `showResult`, and shows the constant text if it fails or is slow.
   * Resolves by the deadline, even if `work` still waits for a lock, the storage or the network.
   */
  async run(work: () => Promise<void>): Promise<void> {
    const showConstant = () => this.showConstant().catch(() => undefined);
    const timer = setTimeout(showConstant, this.#canReplace ? CONSTANT_AFTER_MS : FINAL_CONSTANT_AFTER_MS);
    await within(DEADLINE_MS, work().catch(showConstant));
    clearTimeout(timer);
  }

  /** Shows the constant text, unless this push has shown something already. */
  async showConstant(): Promise<void> {
    if (!this.#hasResult) {
      await (this.#constant ??= this.#show(general(CONSTANT_TITLE), this.hasSound));
    }
  }

  /** Shows these rooms, of which the first is the latest. Throws if they cannot be shown. */
  async showResult(notices: readonly RoomNotice[]): Promise<void> {
    if (this.#constant !== null && !this.#canReplace) {
      throw new Error('this push has already shown its only notification');
    }
    // Only the first notification of a push may make a sound.
    let hasSound = this.hasSound && this.#constant === null && notices.length > 0;
    this.#hasResult = true;
    try {
      await this.#constant?.catch(() => undefined);
      // The room with the latest message comes last, so that it is on top.
      for (const notice of this.#canReplace && notices.length > 0 ? notices.toReversed() : [combined(notices)]) {
        await this.#show(notice, hasSound);
        hasSound = false;
      }
    } catch (error) {
      this.#hasResult = false;
      throw error;
    }
  }

  async #show({ room, index, title, body }: RoomNotice, hasSound: boolean): Promise<void> {
    const listed = this.#registration.getNotifications().catch(() => []);
    // WebKit must show its notification by the deadline, even if older ones then stay.
    const shown = (await (this.#canReplace ? listed : within(LIST_MS, listed))) ?? [];
    const isReplaced = ({ tag, data }: Notification) =>
      tag === pushTag('') || (room !== '' && (data as { room?: string } | null)?.room === room);
    const replaced = shown.filter(isReplaced);
    replaced.forEach((one) => one.close());
    // A repeated constant text tells the user nothing new.
    const silent = !hasSound || (room === '' && replaced.some((one) => one.title === title));
    const icon = `${baseUrl()}/icon.png`;
    await this.#registration.showNotification(title, { body, tag: pushTag(room), silent, icon, data: { room, index } });
  }
}
