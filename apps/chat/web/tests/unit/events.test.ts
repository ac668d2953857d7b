import assert from 'node:assert/strict';
import test from 'node:test';
import { Events, MAX_EVENTS } from '../../src/lib/client/events.ts';
import { MAX_ANSWER_BYTES, Replicas } from 'outvote-client/core';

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
  heard(name: string, data = ''): void {
    this.#listeners.get(name)?.({ data });
  }

  close(): void {
    this.isClosed = true;
  }
}

/** A page's connections to so many replicas. Those of an earlier test are forgotten. */
function listen(replicas: number, told: string[] = []): Events {
  Object.assign(globalThis, { EventSource: Source });
  Source.all.length = 0;
  const origins = Array.from({ length: replicas }, (_, id) => ({ id, url: `http://0.0.0.${id}` }));
  return new Events(
    new Replicas(origins),
    () => Promise.resolve('/events'),
    ({ kind }) => void told.push(kind),
  );
}

/** The connections that stand. */
const open = () => Source.all.filter(({ isClosed }) => !isClosed).map(({ url }) => url);

/** What was answered has been heard. */
const heard = () => new Promise((resolve) => setImmediate(resolve));

test('a replica that does not connect is left after a second, and a silent one after three', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const wait = (ms: number) => (context.mock.timers.tick(ms), context.mock.timers.tick(0), heard());
  await listen(3).listen();
  await wait(1_000);
  assert.deepEqual(open(), ['http://0.0.0.1/events']);
  Source.all[1]?.onopen();
  for (let second = 0; second < 5; second += 1) {
    await wait(1_000);
    Source.all[1]?.heard('statements');
  }
  assert.deepEqual(open(), ['http://0.0.0.1/events']);
  await wait(3_000);
  assert.deepEqual(open(), ['http://0.0.0.2/events']);
});

test('one connection stands, also when the page moves while the next replica is looked for', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const events = listen(3);
  await events.listen();
  Source.all[0]?.onerror();
  await events.listen({ id: 2, url: 'http://0.0.0.2' });
  context.mock.timers.tick(0);
  await heard();
  assert.deepEqual(open(), ['http://0.0.0.2/events']);
});

test('of a flood little is passed on, statements get through, and who goes on is left', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  context.mock.method(performance, 'now', () => 5_000);
  const told: string[] = [];
  await listen(2, told).listen();
  const flood = (count: number) => Array.from({ length: count }, () => open().length > 0 && Source.all[0]?.heard('entries'));
  flood(1_000);
  Source.all[0]?.heard('statements');
  assert.deepEqual([told.length, told.at(-1)], [MAX_EVENTS + 1, 'statements']);
  flood(20_000);
  assert.deepEqual([told.slice(MAX_EVENTS + 1), open()], [['lost'], []]);
  await listen(2, told).listen();
  Source.all[0]?.heard('entries', 'x'.repeat(MAX_ANSWER_BYTES + 1));
  assert.deepEqual([told.at(-1), open()], ['lost', []]);
});

test('who stops listening has no connection, also while another one was looked for', async (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const events = listen(2);
  await events.listen();
  assert.deepEqual(open(), ['http://0.0.0.0/events']);
  Source.all.at(-1)?.onerror();
  events.stop();
  context.mock.timers.tick(60_000);
  await heard();
  assert.deepEqual(open(), []);
  // The same while its path is made.
  const late = listen(2);
  void late.listen();
  late.stop();
  await heard();
  assert.deepEqual(open(), []);
});
