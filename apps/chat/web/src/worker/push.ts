/**
 * Handles pushes. Anyone who holds the VAPID key can send one, so its content is never read. Every
 * push must show a notification, or the browser ends the subscription.
 */

import { isWebKit } from '../lib/browser/engine.ts';
import { Announced } from '../lib/notifications/announced.ts';
import { sendSeen, sendSeenUnconfirmed } from '../lib/push/seen.ts';
import { laterOf, type SharedState } from '../lib/push/shared-state.ts';
import { updateSubscription } from '../lib/push/subscription.ts';
import { PushNotifications, within } from './push-notifications.ts';
import { Session, withSharedState } from './session.ts';
import { findUnread, readPreferences, type Unread } from './unread.ts';

/**
 * How long the replicas may take while the worker holds the lock. A result that arrives after the
 * push event has ended still replaces the constant text, if the browser has kept the worker alive.
 */
const GIVE_UP_MS = 20_000;

async function withDeadline<T>(work: Promise<T>): Promise<T> {
  return (await within(GIVE_UP_MS, work)) ?? Promise.reject(new Error('the machines took too long to respond'));
}

async function load(state: SharedState): Promise<{ session: Session; unread: Unread }> {
  const session = await Session.open(state);
  return { session, unread: await findUnread(session, state) };
}

/** If the network or the storage fails, no `Seen` is sent, so the next replica pushes again. */
export function handlePush(registration: ServiceWorkerRegistration): Promise<void> {
  const notifications = new PushNotifications(registration, !isWebKit(navigator.userAgent));
  return notifications.run(async () => {
    // The lock is held until the notifications are shown, so that no tab shows them, too.
    const { session, unread } = await withSharedState(async (state) => {
      notifications.hasSound = readPreferences().hasSound;
      const loaded = await withDeadline(load(state));
      const { notices, block, handled, unconfirmed } = loaded.unread;
      await (notices.length === 0 && block === null ? notifications.showConstant() : notifications.showResult(notices));
      state.handledByWorker = laterOf(state.handledByWorker, handled);
      const announced = new Announced(state.cluster);
      unconfirmed.forEach(({ room, index }) => announced.add(room.name, [index]));
      state.block = loaded.session.source.mark;
      return loaded;
    });
    if (unread.block !== null) {
      // WebKit may never settle this promise, so nothing waits for it.
      void Promise.allSettled([navigator.setAppBadge?.(unread.count)]);
      // A report that the subscription is gone would be false, because this push has arrived.
      await Promise.all([sendSeen(session, unread.block, false), acknowledgeUnconfirmed(session, unread)]);
    }
  });
}

async function acknowledgeUnconfirmed(session: Session, { unconfirmed }: Unread): Promise<void> {
  const last = unconfirmed.at(-1);
  if (last !== undefined) {
    await sendSeenUnconfirmed(session, last.withdrawal, false);
  }
}

/** Replaces a subscription that the browser has ended. If that fails, the page tries again. */
export async function renewSubscription({ pushManager: manager }: ServiceWorkerRegistration): Promise<void> {
  const session = await withSharedState((state) => withDeadline(Session.open(state)));
  const { me: person, device, committee } = session;
  await updateSubscription({
    manager,
    person,
    device,
    committee: committee.digest,
    send: (operation) => session.send(operation),
  });
}
