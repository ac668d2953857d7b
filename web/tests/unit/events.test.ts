import assert from 'node:assert/strict';
import test from 'node:test';
import { Events } from '../../src/lib/events.ts';

/** A connection of which the test says what becomes of it. */
class Source {
  static readonly all: Source[] = [];
  readonly url: string;
  isClosed = false;
  onopen: () => void = () => undefined;
  onerror: () => void = () => undefined;

  constructor(url: string) {
    this.url = url;
    Source.all.push(this);
  }

  readonly #listeners = new Map<string, (event: unknown) => void>();

  addEventListener(name: string, listener: (event: unknown) => void): void {
    this.#listeners.set(name, listener);
  }

  /** The replica sends this. */
  heard(name: string): void {
    this.#listeners.get(name)?.({ data: '' });
  }

  close(): void {
    this.isClosed = true;
  }
}

/** A page's connections to so many replicas. Those of an earlier test are forgotten. */
function listen(replicas: number): Events {
  Object.assign(globalThis, { EventSource: Source });
  Source.all.length = 0;
  const origins = Array.from({ length: replicas }, (_, id) => ({ id, url: `http://0.0.0.${id}` }));
  return new Events(
    origins,
    () => Promise.resolve('/events'),
    () => undefined,
  );
}

/** The connections that stand. */
const open = () => Source.all.filter(({ isClosed }) => !isClosed).map(({ url }) => url);

/** What was answered has been heard. */
const heard = () => new Promise((resolve) => setImmediate(resolve));

test('one connection stands, also when it was lost while the own replica was asked whether it is back', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  let answer: (response: { ok: boolean }) => void = () => undefined;
  const asked = new Promise<{ ok: boolean }>((resolve) => {
    answer = resolve;
  });
  Object.assign(globalThis, { fetch: () => asked });
  listen(3).start();
  await heard();
  Source.all[0]?.onerror();
  context.mock.timers.tick(0);
  await heard();
  Source.all[1]?.onopen();
  context.mock.timers.tick(5_000);
  Source.all[1]?.onerror();
  answer({ ok: true });
  await heard();
  context.mock.timers.tick(0);
  await heard();
  assert.deepEqual(open(), ['http://0.0.0.2/events']);
});

/** What `/readyz` of each replica says; `null` if it hangs. */
function answering(ready: Record<number, boolean | null>): void {
  const say = (url: string) => {
    const ok = ready[Number(new URL(url).host.split('.').at(-1))];
    return ok === null ? Promise.reject(new Error('late')) : Promise.resolve({ ok });
  };
  Object.assign(globalThis, { fetch: say });
}

test('a replica that hangs and keeps its connection is left within two seconds', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const patience = context.mock.method(AbortSignal, 'timeout');
  answering({ 0: null, 1: true });
  listen(2).start();
  await heard();
  Source.all[0]?.onopen();
  context.mock.timers.tick(1_200);
  await heard();
  context.mock.timers.tick(0);
  await heard();
  assert.deepEqual(open(), ['http://0.0.0.1/events']);
  assert.ok(patience.mock.calls.every(({ arguments: [ms] }) => 1_200 + ms < 2_000));
});

test('a replica that cannot serve is left if another one can, and one that gives signs of life is not asked', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  answering({ 0: false, 1: false });
  listen(2).start();
  await heard();
  Source.all[0]?.onopen();
  const wait = async () => {
    context.mock.timers.tick(1_200);
    await heard();
    context.mock.timers.tick(0);
    await heard();
  };
  await wait();
  assert.deepEqual(open(), ['http://0.0.0.0/events'], 'nobody can serve');
  answering({ 0: false, 1: true });
  for (let second = 0; second < 5; second += 1) {
    context.mock.timers.tick(1_000);
    Source.all[0]?.heard('alive');
  }
  assert.deepEqual(open(), ['http://0.0.0.0/events'], 'it lives');
  await wait();
  assert.deepEqual(open(), ['http://0.0.0.1/events']);
});

test('who stops listening has no connection, also while another one was looked for', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const events = listen(2);
  events.start();
  await heard();
  assert.deepEqual(open(), ['http://0.0.0.0/events']);
  Source.all.at(-1)?.onerror();
  events.stop();
  context.mock.timers.tick(60_000);
  await heard();
  assert.deepEqual(open(), []);
  // The same while its path is made.
  const late = listen(2);
  late.start();
  late.stop();
  await heard();
  assert.deepEqual(open(), []);
});
