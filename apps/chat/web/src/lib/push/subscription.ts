/** Keeps this device's push subscription, and the replicas' record of it, up to date. */

import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { encodeOperation, type Operation, type PushRecord } from '../chat/operations.ts';
import { CONSTANT_MESSAGE, encryptPush } from './payload.ts';
import type { PushReport } from './seen.ts';
import { SharedRow } from './shared-row.ts';
import { sharedState } from './shared-state.ts';

const DAY_MS = 24 * 3_600_000;
/** Raise this when `CONSTANT_MESSAGE` changes, so that devices replace their stored payloads. */
const PAYLOAD_VERSION = 2;

type StoredSubscription = {
  person: string;
  device: string;
  /** The digest of the committee that knows the VAPID key. */
  committee: string;
  record: PushRecord;
  /** Missing if the payload is the declarative message of an earlier version. */
  payloadVersion?: number;
  /** The digest of the subscription's keys, which a browser may replace at the same endpoint. */
  keys: string;
  createdMs: number;
  /** When a replica's report last caused a new subscription. */
  renewedMs: number;
  /** The digest of the last `SetPush` that the replicas executed. */
  published: string;
};

const stored = new SharedRow<StoredSubscription>('outvote.push-subscription');

export type Subscriber = {
  manager: PushManager;
  person: string;
  device: string;
  committee: Uint8Array;
  /** Submits an operation. Throws unless the replicas have executed it. */
  send(operation: Operation): Promise<void>;
};

type Update = { levels?: PushRecord['levels']; reports?: readonly PushReport[] };

const keyOf = (subscription: PushSubscription, name: PushEncryptionKeyName) =>
  new Uint8Array(subscription.getKey(name) ?? new ArrayBuffer(0));
const keysOf = (subscription: PushSubscription) => toHex(digest(keyOf(subscription, 'p256dh'), keyOf(subscription, 'auth')));
const fromBase64Url = (text: string) =>
  Uint8Array.from(atob(text.replaceAll('-', '+').replaceAll('_', '/')), (character) => character.charCodeAt(0));

const payloadFor = (subscription: PushSubscription) =>
  encryptPush({ p256dh: keyOf(subscription, 'p256dh'), auth: keyOf(subscription, 'auth') }, CONSTANT_MESSAGE);

/** Subscribes with a new VAPID key (RFC 8292). */
async function subscribe(manager: PushManager): Promise<Pick<StoredSubscription, 'record' | 'payloadVersion' | 'keys'>> {
  const pair = await crypto.subtle.generateKey({ name: 'ECDSA', namedCurve: 'P-256' }, true, ['sign']);
  const vapidPublic = new Uint8Array(await crypto.subtle.exportKey('raw', pair.publicKey));
  const vapidPrivate = fromBase64Url((await crypto.subtle.exportKey('jwk', pair.privateKey)).d ?? '');
  // A browser refuses a second subscription with another key.
  await (await manager.getSubscription())?.unsubscribe();
  const subscription = await manager.subscribe({ userVisibleOnly: true, applicationServerKey: vapidPublic });
  const payload = await payloadFor(subscription);
  return {
    record: { endpoint: subscription.endpoint, vapidPrivate, vapidPublic, payload, levels: [] },
    payloadVersion: PAYLOAD_VERSION,
    keys: keysOf(subscription),
  };
}

/** A replica may lie or lag, so its reports cause at most one new subscription a day. */
function isReportedLost({ createdMs, renewedMs }: StoredSubscription, reports: readonly PushReport[]): boolean {
  const isOverADayFrom = (timeMs: number) => Math.abs(Date.now() - timeMs) >= DAY_MS;
  const isReported = (state: string) => reports.some(({ subscription }) => subscription === state);
  return isOverADayFrom(renewedMs) && (isReported('gone') || (isReported('none') && isOverADayFrom(createdMs)));
}

async function currentOrNew(subscriber: Subscriber, known: StoredSubscription | undefined, reports: readonly PushReport[]) {
  const { manager, person, device } = subscriber;
  const committee = toHex(subscriber.committee);
  const current = await manager.getSubscription();
  const isLost = known !== undefined && isReportedLost(known, reports);
  const isSame = current !== null && known?.record.endpoint === current.endpoint && known.keys === keysOf(current);
  // Former members still have the VAPID key, so a new committee gets a new one.
  if (isSame && !isLost && known.device === device && known.committee === committee) {
    const payload = known.payloadVersion === PAYLOAD_VERSION ? known.record.payload : await payloadFor(current);
    return { ...known, record: { ...known.record, payload }, payloadVersion: PAYLOAD_VERSION };
  }
  const renewedMs = isLost ? Date.now() : (known?.renewedMs ?? 0);
  return { ...(await subscribe(manager)), person, device, committee, createdMs: Date.now(), renewedMs, published: '' };
}

/**
 * Subscribes if necessary, and sends `SetPush` unless the replicas already have the same record.
 * Without `levels`, the previous levels stay. Returns true if it sent anything.
 */
export async function updateSubscription(subscriber: Subscriber, { levels, reports = [] }: Update = {}): Promise<boolean> {
  const { record, published } = await stored.locked(async (known) => {
    const now = await currentOrNew(subscriber, known, reports);
    const next = { ...now, record: { ...now.record, levels: levels ?? known?.record.levels ?? [] } };
    await stored.save(next);
    return next;
  });
  const operation: Operation = { kind: 'set-push', record };
  const sent = toHex(digest(encodeOperation(operation)));
  if (sent === published) {
    return false;
  }
  // Sending can take as long as the device is offline, so the lock is not held meanwhile.
  await subscriber.send(operation);
  await stored.locked(async (known) => known && stored.save({ ...known, published: sent }));
  return true;
}

/**
 * Ends the subscription and deletes the worker's state. Returns true if there was a subscription,
 * whose record the replicas may still have.
 */
export async function endSubscription(): Promise<boolean> {
  await sharedState.locked(() => sharedState.save(undefined));
  return stored.locked(async (known) => {
    if (known !== undefined) {
      await stored.save(undefined);
      const { serviceWorker } = navigator as { serviceWorker?: ServiceWorkerContainer };
      const registration = await serviceWorker?.getRegistration();
      // Notifications hold decrypted text.
      (await registration?.getNotifications().catch(() => []))?.forEach((shown) => shown.close());
      await (await registration?.pushManager.getSubscription())?.unsubscribe();
    }
    return known !== undefined;
  });
}
