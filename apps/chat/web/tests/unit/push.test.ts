import assert from 'node:assert/strict';
import { createECDH, randomBytes } from 'node:crypto';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { toHex, utf8 } from 'outvote-client/encoding';
import { encodeOperation, type Operation } from '../../src/lib/chat/operations.ts';
import { MemoryStorage } from '../../src/lib/storage/memory-storage.ts';
import { encryptPush } from '../../src/lib/push/payload.ts';
import { SharedRow } from '../../src/lib/push/shared-row.ts';
import { adoptWorkerChanges, exchangeState, type PageState, sharedState } from '../../src/lib/push/shared-state.ts';
import { endSubscription, updateSubscription } from '../../src/lib/push/subscription.ts';

const DAY_MS = 24 * 3_600_000;
const CLUSTER = 'c1'.repeat(32);
const PERSON = 'a1'.repeat(32);
const bytes = (base64: string) => new Uint8Array(Buffer.from(base64, 'base64url'));

// These tests do one thing at a time, so a lock is always free.
const locks = { request: (_: string, work: () => unknown) => work() };
Object.defineProperty(globalThis, 'navigator', { value: { locks }, configurable: true });
test.beforeEach(async () => {
  Object.defineProperty(globalThis, 'localStorage', { value: new MemoryStorage(), configurable: true });
  await endSubscription();
});

test('encryption matches the example in RFC 8291', async () => {
  const curve = { name: 'ECDH', namedCurve: 'P-256' };
  const point = bytes('BP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A8');
  const publicKey = await crypto.subtle.importKey('raw', point, curve, true, []);
  const { x = '', y = '' } = await crypto.subtle.exportKey('jwk', publicKey);
  const jwk = { kty: 'EC', crv: 'P-256', x, y, d: 'yfWPiYE-n46HLnH0KqZOF1fJJU3MYrct3AELtAQ-oRw' };
  const privateKey = await crypto.subtle.importKey('jwk', jwk, curve, false, ['deriveBits']);
  const receiver = {
    p256dh: bytes('BCVxsr7N_eNgVRqvHtD0zTZsEc6-VV-JvLexhqUzORcxaOzi6-AYWXvTBHm4bjyPjs7Vd8pZGH6SRpkNtoIAiw4'),
    auth: bytes('BTBZMqHH6r4Tts7J_aSIgg'),
  };
  const message = utf8('When I grow up, I want to be a watermelon');
  assert.equal(
    Buffer.from(await encryptPush(receiver, message, { publicKey, privateKey }, bytes('DGv6ra1nlYgDCS1FRnbzlw'))).toString(
      'base64url',
    ),
    'DGv6ra1nlYgDCS1FRnbzlwAAEABBBP4z9KsN6nGRTbVYI_c7VJSPQTBtkgcy27mlmlMoZIIgDll6e3vCYLocInmYWAmS6TlzAC8wEqKK6PBru3jl7A_' +
      'yl95bQpu6cVPTpK4Mqgkf1CXztLVBSt2Ks3oZwbuwXPXLWyouBWLVWGNWQexSgSxsj_Qulcy4a-fN',
  );
});

/** A device with a simulated `PushManager`, and the operations that it has sent. */
class Device {
  readonly person = PERSON;
  readonly device = PERSON;
  committee = Uint8Array.of(1);
  isAccepted = true;
  readonly sent: (Operation & { kind: 'set-push' })[] = [];
  subscriptions = 0;
  current: { endpoint: string; p256dh: Buffer; auth: Buffer } | null = null;

  readonly #subscription = () =>
    this.current && {
      endpoint: this.current.endpoint,
      getKey: (name: 'p256dh' | 'auth') => Uint8Array.from(this.current?.[name] ?? []).buffer,
      unsubscribe: () => (this.current = null),
    };

  readonly manager = {
    getSubscription: this.#subscription,
    subscribe: () => {
      assert.equal(this.current, null, 'a browser refuses a second subscription');
      const endpoint = `https://push.test/${(this.subscriptions += 1)}`;
      this.current = { endpoint, p256dh: createECDH('prime256v1').generateKeys(), auth: randomBytes(16) };
      return this.#subscription();
    },
  } as unknown as PushManager;

  send(operation: Operation): Promise<void> {
    assert.ok(operation.kind === 'set-push');
    this.sent.push(operation);
    return this.isAccepted ? Promise.resolve() : Promise.reject(new Error('rejected'));
  }
}

test('SetPush holds a usable VAPID key, and neither of the subscription’s keys', async () => {
  const device = new Device();
  await updateSubscription(device, { levels: [{ room: 'a', level: 3 }] });
  const [operation = assert.fail()] = device.sent;
  const { vapidPrivate, vapidPublic } = operation.record ?? assert.fail();
  const encoded = toHex(encodeOperation(operation));
  const pair = createECDH('prime256v1');
  pair.setPrivateKey(vapidPrivate);
  assert.equal(pair.getPublicKey('hex'), toHex(vapidPublic));
  for (const secret of [device.current?.p256dh, device.current?.auth]) {
    assert.ok(secret !== undefined && !encoded.includes(toHex(secret)));
  }
});

test('SetPush is encoded as the replicas encode it', () => {
  const { operations } = JSON.parse(readFileSync('../vectors/blobs.json', 'utf8')) as { operations: Record<string, string>[] };
  const filled = (length: number, value: number) => new Uint8Array(length).fill(value);
  const record = {
    endpoint: 'https://push.example.org/secret-path',
    ...{ vapidPrivate: filled(32, 1), vapidPublic: filled(65, 4), payload: filled(20, 7) },
    levels: [{ room: 'attic', level: 3 }],
  };
  assert.deepEqual(
    [record, null].map((one) => toHex(encodeOperation({ kind: 'set-push', record: one }))),
    operations.filter(({ name }) => name?.startsWith('SetPush')).map(({ bytes }) => bytes),
  );
});

test('a record is sent again only after a change or a failure', async () => {
  const device = new Device();
  const levels = [{ room: 'a', level: 1 }];
  assert.deepEqual([await updateSubscription(device), await updateSubscription(device)], [true, false]);
  device.isAccepted = false;
  await assert.rejects(updateSubscription(device, { levels }), /rejected/);
  device.isAccepted = true;
  assert.deepEqual([await updateSubscription(device), await updateSubscription(device, { levels })], [true, false]);
  assert.deepEqual([device.subscriptions, device.sent.at(-1)?.record?.levels], [1, levels]);
});

test('the declarative payload of an earlier version is replaced once, in the same subscription', async () => {
  const device = new Device();
  await updateSubscription(device);
  const row = new SharedRow<{ person: string; record: object; payloadVersion?: number }>('outvote.push-subscription');
  const { payloadVersion: _, ...earlier } = (await row.locked(async (stored) => stored)) ?? assert.fail();
  await row.save({ ...earlier, record: { ...earlier.record, payload: new Uint8Array(250) } });
  assert.deepEqual([await updateSubscription(device), await updateSubscription(device)], [true, false]);
  const [first, second] = device.sent.map(({ record }) => record ?? assert.fail());
  assert.deepEqual([device.subscriptions, second?.payload.length], [1, first?.payload.length]);
});

test('a lost subscription, new browser keys and a new committee each cause a new VAPID key', async () => {
  const device = new Device();
  const levels = [{ room: 'a', level: 2 }];
  await updateSubscription(device, { levels });
  for (const change of [
    () => (device.current = null),
    () => Object.assign(device.current ?? {}, { auth: randomBytes(16) }),
    () => (device.committee = Uint8Array.of(2)),
  ]) {
    change();
    await updateSubscription(device);
  }
  assert.equal(new Set(device.sent.map(({ record }) => String(record?.vapidPrivate))).size, 4);
  assert.deepEqual(device.sent.at(-1)?.record?.levels, levels);
});

test('reports of a lost subscription renew it at most once a day', async (context) => {
  let nowMs = 100 * DAY_MS;
  context.mock.method(Date, 'now', () => nowMs);
  const device = new Device();
  const report = async (subscription: string, afterMs: number) => {
    nowMs += afterMs;
    await updateSubscription(device, { reports: [{ subscription, error: '' }] });
    return device.subscriptions;
  };
  assert.deepEqual([await report('none', 0), await report('none', 1)], [1, 1], 'a replica may lag');
  assert.deepEqual([await report('gone', 1), await report('gone', DAY_MS - 1), await report('gone', 1)], [2, 2, 3]);
  assert.deepEqual([await report('active', DAY_MS), await report('none', 0)], [3, 4]);
});

const page = (more: Partial<PageState> = {}): PageState => ({
  ...{ cluster: CLUSTER, person: PERSON, device: PERSON, description: '{}', block: 5, names: [] },
  handledByPage: new Map(),
  ...more,
});

test('the items of a released version are copied for the worker, and stay as they are', async () => {
  const needed = {
    [`outvote.seen.${CLUSTER}`]: '[["lobby",3]]',
    [`outvote.names.${CLUSTER}.${PERSON}`]: '"Ada"',
    [`outvote.lists.${PERSON}.${CLUSTER}`]: '{"number":2}',
    [`outvote.sealed.${CLUSTER}.${PERSON}.plans`]: '{"since":4}',
    'outvote.has-door.d0': 'true',
    'outvote.notices': '{"lobby":"never"}',
    'outvote.blocked': '["b2"]',
    'outvote.sound': 'yes',
  };
  const others = { 'outvote.draft.lobby': 'text', [`outvote.came.${CLUSTER}.${PERSON}`]: 'secret', 'outvote.seen.c2': '[]' };
  Object.assign(localStorage, needed, others);
  assert.deepEqual((await exchangeState(page))?.state.items, needed);
  assert.deepEqual({ ...localStorage }, { ...needed, ...others });
});

test('the page adopts the worker’s changes, unless it has changed the same item', async () => {
  const [kept = '', both = '', added = ''] = ['a', 'b', 'c'].map((person) => `outvote.lists.${person}.${CLUSTER}`);
  Object.assign(localStorage, { [kept]: 'old', [both]: 'old' });
  const { state } = (await exchangeState(page)) ?? assert.fail();
  const changed = { [kept]: 'worker', [both]: 'worker', [added]: 'worker' };
  await sharedState.save({ ...state, changed, block: 9, handledByWorker: new Map([['lobby', 7]]) });
  localStorage.setItem(both, 'page');
  await adoptWorkerChanges('another cluster');
  assert.equal(localStorage.getItem(kept), 'old');
  await adoptWorkerChanges(CLUSTER);
  const next = (await exchangeState(page))?.state;
  assert.deepEqual(next?.items, { [kept]: 'worker', [both]: 'page', [added]: 'worker' });
  assert.deepEqual([next.changed, next.block, next.handledByWorker.get('lobby')], [{}, 9, 7]);
  const moved = (await exchangeState(() => page({ cluster: 'c2' })))?.state;
  assert.deepEqual([moved?.block, moved?.handledByWorker.size], [5, 0], 'a new cluster counts from the start');
});
