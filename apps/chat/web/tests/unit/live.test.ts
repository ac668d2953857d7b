/** The traffic of a visible tab that nobody uses, and what ends its quiet. Time is simulated. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { type QueryClient, Replicas } from 'outvote-client/core';
import { makeCluster, write } from 'outvote-client/test-support/cluster';
import { QUIET_AFTER_MS } from '../../src/lib/client/pace.ts';
import { Statements } from '../../src/lib/status/statements.ts';
import type { Chat } from '../../src/state/chat.svelte.ts';
import { Cluster } from '../../src/state/cluster.svelte.ts';
import { Live } from '../../src/state/live.ts';
import { signStatement, statementOf } from '../support/signed.ts';

const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });

const signers = makeCluster('live');
const ALL = [0, 1, 2, 3];
const STEP_MS = 500;

class Source extends EventTarget {
  readonly url: URL;
  isOpen = false;
  onopen = (): void => undefined;
  static latest: Source;

  constructor(url: string) {
    super();
    this.url = new URL(url);
    Source.latest = this;
  }

  close = (): void => undefined;
}

/** Returns a tab that has just become quiet. Replica 0 serves it. */
async function quietTab(context: TestContext) {
  const world = {
    nowMs: 0,
    online: ALL,
    executed: 0,
    accuses: [] as number[],
    isStageOpen: false,
    isHung: false,
    isWithholding: false,
  };
  const traffic = { requests: 0, statements: 0 };
  const window = new EventTarget();
  context.mock.timers.enable({ apis: ['setTimeout', 'setInterval'] });
  context.mock.method(performance, 'now', () => world.nowMs);
  Object.defineProperty(globalThis, 'navigator', { value: { onLine: true }, configurable: true });
  Object.assign(globalThis, {
    EventSource: Source,
    addEventListener: window.addEventListener.bind(window),
    document: Object.assign(new EventTarget(), { visibilityState: 'visible' }),
  });
  const signed = (challenge = '00'.repeat(16)) => {
    const { nowMs, executed, accuses } = world;
    const statements = world.online.map((id) => statementOf(id, { timeUs: 1e15 + nowMs * 1_000, executed, accuses, challenge }));
    return write({ statements: statements.map((statement) => signStatement(signers, statement)) });
  };
  const origins = ALL.map((id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));
  const replicas = new Replicas(origins, (address) => {
    traffic.requests += 1;
    return Promise.resolve(new Response(signed(new URL(address).searchParams.get('challenge') ?? undefined)));
  });
  const { committee } = signers;
  const statements = new Statements(
    replicas,
    committee,
    (_, lie) => assert.fail(lie),
    () => world.nowMs,
  );
  const cluster = Object.assign(new Cluster(), { committee });
  const rooms = { block: 0, current: null, opened: [], refresh: () => (rooms.block = statements.mark) };
  const chat = {
    ...{ replicas, committee, cluster, rooms, isOutside: false },
    source: { version: Infinity, livePath: () => Promise.resolve('/api/v1/live') },
    sender: { waiting: [], retryNow: plain },
    unconfirmed: { follow: plain },
  } as unknown as Chat;
  const live = new Live(chat, statements, { hint: plain } as unknown as QueryClient, () => world.isStageOpen);
  // Verification runs on other threads, which simulated time does not wait for.
  const takes = context.mock.method(statements, 'take');
  const settle = async () => {
    do {
      const running = takes.mock.calls.map(({ result }) => result);
      takes.mock.resetCalls();
      await Promise.all(running);
      await new Promise(setImmediate);
    } while (takes.mock.callCount() > 0);
  };
  const pace = () => (Source.latest.url.searchParams.has('quiet') ? 'quiet' : 'active');
  const send = (kind: string, data: string) => Source.latest.dispatchEvent(new MessageEvent(kind, { data }));
  let last = { state: '', atMs: 0 };
  const stream = () => {
    const source = Source.latest;
    const state = `${world.online} ${world.executed} ${world.accuses}`;
    const isDue = !source.isOpen || pace() === 'active' || state !== last.state || world.nowMs - last.atMs >= 30_000;
    if (world.isHung && source.url.port === '4000') {
      return;
    } else if (!source.isOpen) {
      source.isOpen = true;
      source.onopen();
    }
    if (isDue && !world.isWithholding) {
      last = { state, atMs: world.nowMs };
      traffic.statements += 1;
      send('statements', signed());
    } else {
      send('alive', '1');
    }
  };
  const wait = async (ms: number) => {
    for (let left = ms; left > 0; left -= STEP_MS) {
      world.nowMs += STEP_MS;
      context.mock.timers.tick(STEP_MS);
      await settle();
      stream();
      await settle();
    }
  };
  live.start();
  await live.survey();
  await wait(QUIET_AFTER_MS + 2_000);
  assert.equal(pace(), 'quiet');
  return { world, traffic, window, cluster, rooms, pace, send, wait };
}

test('a quiet tab gets statements twice a minute, and surveys the replicas once in five', async (context) => {
  const { traffic, cluster, pace, wait } = await quietTab(context);
  Object.assign(traffic, { requests: 0, statements: 0 });
  await wait(300_000);
  assert.deepEqual(traffic, { requests: ALL.length, statements: 10 });
  assert.deepEqual([pace(), cluster.shown?.marks], ['quiet', ALL.map(() => 'agrees')]);
});

test('input, news and the Stage each end the quiet', async (context) => {
  const { world, window, rooms, pace, send, wait } = await quietTab(context);
  for (const disturb of [
    () => window.dispatchEvent(new Event('keydown')),
    () => send('room', '{}'),
    () => (world.executed = 7),
    () => (world.isStageOpen = true),
  ]) {
    assert.equal(pace(), 'quiet');
    disturb();
    await wait(1_000);
    assert.equal(pace(), 'active');
    await wait(QUIET_AFTER_MS + 2_000);
  }
  assert.deepEqual([pace(), rooms.block], ['active', 7]);
});

test('a quiet tab shows within seconds that a member is offline, and that it is back', async (context) => {
  const { world, cluster, pace, wait } = await quietTab(context);
  world.online = [0, 1, 2];
  await wait(5_000);
  assert.deepEqual(cluster.shown?.marks, ['agrees', 'agrees', 'agrees', 'away']);
  await wait(QUIET_AFTER_MS);
  assert.equal(pace(), 'quiet');
  world.online = ALL;
  await wait(1_000);
  assert.equal(cluster.shown?.marks[3], 'agrees');
});

test('an accusation without evidence ends the quiet, so that the evidence is fetched', async (context) => {
  const { world, pace, wait } = await quietTab(context);
  world.accuses = [2];
  await wait(1_000);
  assert.equal(pace(), 'active');
});

test('a quiet tab leaves a hung replica within seconds', async (context) => {
  const { world, cluster, pace, wait } = await quietTab(context);
  world.isHung = true;
  await wait(6_000);
  assert.deepEqual([pace(), cluster.reporter?.id], ['active', 1]);
});

test('heartbeats cannot hide a new block for longer than statements may take', async (context) => {
  const { world, rooms, wait } = await quietTab(context);
  world.isWithholding = true;
  world.executed = 7;
  await wait(36_000);
  assert.equal(rooms.block, 7);
});
