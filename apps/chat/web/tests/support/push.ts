/** A push service on loopback, and a browser profile whose `PushManager` subscribes there. */

import { createDecipheriv, createECDH, hkdfSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { buffer } from 'node:stream/consumers';
import { type BrowserContext, expect, type Worker } from '@playwright/test';

/** No public push service is allowed, and the replicas take their turns quickly. */
const SETTINGS = {
  OUTVOTE_PUSH__HOSTS: '[]',
  OUTVOTE_PUSH__DELAY_MS: '200',
  OUTVOTE_PUSH__TAKEOVER_MS: '100',
  OUTVOTE_PUSH__INTERVAL_MS: '1',
};

/** Accepts the replicas' pushes, and decrypts them as the subscribed browser would. */
export class PushService {
  readonly received: { path: string; authorization: string; text: string }[] = [];
  status = 201;
  readonly #pair = createECDH('prime256v1');
  readonly #p256dh = this.#pair.generateKeys();
  readonly #auth = randomBytes(16);
  readonly #server = createServer((request, response) => {
    void buffer(request).then((body) => {
      const { url: path = '', headers } = request;
      this.received.push({ path, authorization: headers.authorization ?? '', text: this.#decrypt(body) });
      response.writeHead(this.status).end();
    });
  });

  /** Starts the service. Replicas that are started afterwards may contact no other. */
  static async start(): Promise<PushService> {
    const service = new PushService();
    await once(service.#server.listen(0, '127.0.0.1'), 'listening');
    Object.assign(process.env, SETTINGS, { OUTVOTE_PUSH__TEST_ORIGIN: service.subscription.origin });
    return service;
  }

  get subscription(): Stub {
    const origin = `http://127.0.0.1:${(this.#server.address() as AddressInfo).port}`;
    return { origin, p256dh: [...this.#p256dh], auth: [...this.#auth] };
  }

  #decrypt(body: Buffer): string {
    const salt = body.subarray(0, 16);
    const sender = body.subarray(21, 86);
    const record = body.subarray(86);
    const info = Buffer.concat([Buffer.from('WebPush: info\0'), this.#p256dh, sender]);
    const secret = Buffer.from(hkdfSync('sha256', this.#pair.computeSecret(sender), this.#auth, info, 32));
    const derive = (name: string, bytes: number) =>
      Buffer.from(hkdfSync('sha256', secret, salt, `Content-Encoding: ${name}\0`, bytes));
    const cipher = createDecipheriv('aes-128-gcm', derive('aes128gcm', 16), derive('nonce', 12)).setAuthTag(record.subarray(-16));
    return Buffer.concat([cipher.update(record.subarray(0, -16)), cipher.final()])
      .subarray(0, -1)
      .toString();
  }

  stop(): void {
    [...Object.keys(SETTINGS), 'OUTVOTE_PUSH__TEST_ORIGIN'].forEach((name) => Reflect.deleteProperty(process.env, name));
    this.#server.close().closeAllConnections();
  }
}

type Stub = { origin: string; p256dh: number[]; auth: number[] };

/** Runs in pages and workers. They share the subscription, whose endpoint names its VAPID key. */
function stubPushManager({ origin, ...keys }: Stub): void {
  const store = () => caches.open('push-stub');
  const getSubscription = async () => {
    const endpoint = await (await (await store()).match('/subscription'))?.text();
    const getKey = (name: 'p256dh' | 'auth') => Uint8Array.from(keys[name]).buffer;
    return endpoint === undefined ? null : { endpoint, getKey, unsubscribe: async () => (await store()).delete('/subscription') };
  };
  const subscribe = async ({ applicationServerKey }: { applicationServerKey: Uint8Array }) => {
    const key = btoa(String.fromCharCode(...applicationServerKey))
      .replaceAll('+', '-')
      .replaceAll('/', '_')
      .replace('=', '');
    await (await store()).put('/subscription', new Response(`${origin}/${key}`));
    return getSubscription();
  };
  Object.assign(PushManager.prototype, { getSubscription, subscribe });
}

export type Shown = { title: string; body: string; silent: boolean };

/** The worker's global scope, with what the tests add to it. */
export type Scope = {
  registration: ServiceWorkerRegistration;
  clients: { openWindow(url: string): Promise<unknown> };
  NotificationEvent: new (type: string, options: { notification: Notification }) => Event;
  shown: Shown[];
  badge: number;
  /** The URL and status of every finished request. */
  requests: string[];
  /** Replaces the response to a request. `ask` sends it without a timeout. */
  intercept: ((url: string, ask: () => Promise<Response>) => Promise<Response>) | undefined;
  /** The handlers that are running. */
  handling: Promise<unknown>[];
};

/** Runs in the worker, and records what it does. */
function observe(): void {
  const scope = Object.assign(globalThis as unknown as Scope, { shown: [] as Shown[], requests: [] as string[] });
  const show = scope.registration.showNotification.bind(scope.registration);
  const ask = fetch;
  scope.registration.showNotification = async (title, options = {}) => {
    // The system would otherwise remove the notification after a few seconds.
    await show(title, { ...options, requireInteraction: true });
    scope.shown.push({ title, body: options.body ?? '', silent: options.silent === true });
  };
  globalThis.fetch = async (url, init) => {
    const response = await (scope.intercept?.(String(url), () => ask(url, { ...init, signal: null })) ?? ask(url, init));
    scope.requests.push(`${String(url)} ${response.status}`);
    return response;
  };
  Object.assign(navigator, { setAppBadge: (count: number) => (scope.badge = count) });
  // A browser does not wait for events that a test dispatches, so the test does that itself.
  scope.handling = [];
  const { prototype } = (globalThis as unknown as { ExtendableEvent: { prototype: { waitUntil(work: unknown): void } } })
    .ExtendableEvent;
  const { waitUntil } = prototype;
  prototype.waitUntil = function (this: Event, work: Promise<unknown>) {
    if (this.type !== 'message') {
      scope.handling.push(work);
    }
    if (this.isTrusted) {
      waitUntil.call(this, work);
    }
  };
}

export const stubPages = (context: BrowserContext, service: PushService) =>
  context.addInitScript(stubPushManager, service.subscription);

/** The service worker of the web app at one origin, to which the DevTools protocol sends pushes. */
export class PushWorker {
  readonly worker: Worker;
  readonly #deliver: (data: string) => Promise<unknown>;

  private constructor(worker: Worker, deliver: (data: string) => Promise<unknown>) {
    this.worker = worker;
    this.#deliver = deliver;
  }

  static async attach(context: BrowserContext, worker: Worker, service: PushService): Promise<PushWorker> {
    await worker.evaluate(stubPushManager, service.subscription);
    await worker.evaluate(observe);
    const devtools = await context.newCDPSession(await context.newPage());
    const { origin } = new URL(worker.url());
    let registrationId = '';
    devtools.on('ServiceWorker.workerRegistrationUpdated', ({ registrations }) => {
      registrationId ||= registrations.find(({ scopeURL }) => scopeURL === `${origin}/`)?.registrationId ?? '';
    });
    await devtools.send('ServiceWorker.enable');
    await expect.poll(() => registrationId).not.toBe('');
    return new PushWorker(worker, (data) => devtools.send('ServiceWorker.deliverPushMessage', { origin, registrationId, data }));
  }

  /** Delivers a push, waits until it is handled, and returns the notifications that it showed. */
  async push(data = ''): Promise<Shown[]> {
    await this.worker.evaluate(() => Object.assign(globalThis, { shown: [], requests: [], handling: [] }) && undefined);
    await this.#deliver(data);
    await expect.poll(() => this.read('handling').then(({ length }) => length)).toBe(1);
    await this.handled();
    return this.read('shown');
  }

  async handled(): Promise<void> {
    await this.worker.evaluate(() => Promise.all((globalThis as unknown as Scope).handling).then(() => undefined));
  }

  read<K extends 'shown' | 'badge' | 'requests' | 'handling'>(name: K): Promise<Scope[K]> {
    return this.worker.evaluate((name) => (globalThis as unknown as Scope)[name], name as keyof Scope) as Promise<Scope[K]>;
  }

  /** The titles of the notifications that are on the screen. */
  visible(): Promise<string[]> {
    return this.worker.evaluate(async () =>
      (await (globalThis as unknown as Scope).registration.getNotifications()).map(({ title }) => title).sort(),
    );
  }

  endpoint(): Promise<string | undefined> {
    return this.worker.evaluate(
      async () => (await (globalThis as unknown as Scope).registration.pushManager.getSubscription())?.endpoint,
    );
  }

  /** Taps a notification. Returns the URL of the window that the worker opened, or `''`. */
  tap(title: string): Promise<string> {
    return this.worker.evaluate(async (title) => {
      const scope = globalThis as unknown as Scope;
      let opened = '';
      // Only a real tap permits opening or focusing a window.
      scope.clients.openWindow = (url) => Promise.resolve((opened = url));
      for (const notification of (await scope.registration.getNotifications()).filter((one) => one.title === title)) {
        dispatchEvent(new scope.NotificationEvent('notificationclick', { notification }));
      }
      await Promise.allSettled(scope.handling);
      return opened;
    }, title);
  }
}
