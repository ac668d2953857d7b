/** What the web app says while it has no connection. */

import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { Cluster, CONNECT_MS } from '../../src/state/cluster.svelte.ts';
import { statementOf } from '../support/signed.ts';

// Outside a browser these values need no reactivity.
const plain = (value: unknown) => value;
const network = { onLine: true };
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }) });
Object.defineProperty(globalThis, 'navigator', { value: network });

const ALL = [0, 1, 2, 3];

/** A browser that can use only the machine that serves it. */
function browser({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout'] });
  network.onLine = true;
  const cluster = Object.assign(new Cluster(), {
    committee: makeCluster('connection').committee,
    hasFallback: () => false,
    isAtOwnAddress: () => true,
  });
  const hear = (ids: number[]) =>
    cluster.take(ALL.map((id) => ({ statement: statementOf(id, { hears: ALL }), isOffline: !ids.includes(id) })));
  /** Returns the different statuses that are shown during this time. */
  const during = (ms: number) => {
    const said = new Set<string>();
    for (let at = 0; at < ms; at += 100) {
      said.add(cluster.shown?.trust.ariaLabel ?? (cluster.isConnecting ? 'Connecting' : ''));
      mock.timers.tick(100);
    }
    return [...said];
  };
  const open = () => {
    cluster.isLive = true;
    hear(ALL);
    cluster.refresh();
  };
  return { cluster, hear, during, open };
}

test('a guest who takes long to choose a name is shown no outage', (context) => {
  const { cluster, hear, during, open } = browser(context);
  cluster.connect(false);
  hear(ALL);
  assert.deepEqual(during(60_000), ['']);
  cluster.connect(true);
  assert.deepEqual(during(1_000), ['']);
  open();
  assert.deepEqual(during(60_000), ['All four machines agree']);
});

test('a slow start is called connecting, and only a failed one names the machine', (context) => {
  const { cluster, hear, during } = browser(context);
  cluster.connect(true);
  hear([]);
  assert.deepEqual(during(CONNECT_MS), ['', 'Connecting']);
  assert.deepEqual(during(60_000), ['Connecting', 'No connection to machine 0']);
});

test('a device that goes offline and returns blames no machine', (context) => {
  const { cluster, hear, during, open } = browser(context);
  cluster.connect(true);
  open();
  network.onLine = false;
  cluster.isLive = false;
  hear([]);
  assert.deepEqual(during(60_000), ['All four machines agree', 'You are offline']);
  assert.deepEqual([cluster.isCutOff, cluster.offlineSince(0)], [true, null]);
  network.onLine = true;
  cluster.connect(true);
  assert.deepEqual(during(CONNECT_MS), ['You are offline', 'Connecting']);
  open();
  assert.deepEqual([during(60_000), cluster.isCutOff], [['All four machines agree'], false]);
});

test('a device with a network is not called offline when no machine responds', (context) => {
  const { cluster, hear, during, open } = browser(context);
  Object.assign(cluster, { hasFallback: () => true });
  open();
  hear([]);
  assert.equal(during(60_000).at(-1), 'No connection to any machine');
  Object.assign(cluster, { committee: makeCluster('connection', 4, true).committee, isLocal: true });
  cluster.refresh();
  assert.equal(during(60_000).at(-1), 'The demo is not responding');
});

test('only in a demo, a machine that stops lying is no longer blamed', (context) => {
  const { cluster } = browser(context);
  const behave = (behaviour: string) =>
    cluster.take(
      ALL.map((id) => ({ statement: statementOf(id, { hears: ALL, ...(id === 3 && { behaviour }) }), isOffline: false })),
    );
  const blamed = [false, true].map((isDemo) => {
    cluster.committee = makeCluster('connection', 4, isDemo).committee;
    const accusations: (() => void)[] = [];
    cluster.suspect = (_replica, _reason, accuse) => void accusations.push(accuse);
    behave('corrupt-answers');
    ['at once', 'too late'].forEach((reason) => cluster.catchLiar(3, reason, true));
    accusations[0]?.();
    behave('honest');
    accusations[1]?.();
    return cluster.caught;
  });
  assert.deepEqual(blamed, [{ 3: ['at once', 'too late'] }, {}]);
});
