/** Deriving reachability and progress from the replicas' signed statements and their age. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { Replicas } from 'outvote-client/core';
import { parseJson } from 'outvote-client/encoding';
import type { Statement } from 'outvote-client/verify';
import { clockWithSleep, Statements } from '../../src/lib/status/statements.ts';
import { statusOf } from '../../src/lib/status/status.ts';
import { replicaStateOf } from '../../src/lib/status/trust.ts';
import { makeCluster, write } from 'outvote-client/test-support/cluster';
import { signStatement, statementOf } from '../support/signed.ts';

const cluster = makeCluster('status');
const ALL = [0, 1, 2, 3];
const origins = [0, 1].map((id) => ({ id, url: `http://127.0.0.1:${4000 + id}` }));

/** A page that reaches two replicas. No two clocks show the same time. */
function page() {
  const world = {
    nowMs: 0,
    knows: [ALL, ALL],
    says: {} as Record<number, Partial<Statement>>,
    clockUs: 1e15,
    sleptMs: 0,
    setByMs: 0,
  };
  const caught: number[] = [];
  const said = (id: number, more: Partial<Statement> = {}) =>
    statementOf(id, { timeUs: world.clockUs + id * 3_600e6 + world.nowMs * 1_000, ...world.says[id], ...more });
  const replicas = new Replicas(origins, (address) => {
    const { port, searchParams } = new URL(address);
    const challenge = searchParams.get('challenge') ?? '';
    const statements = world.knows[Number(port) - 4000]?.map((id) => signStatement(cluster, said(id, { challenge })));
    return Promise.resolve(new Response(write({ statements })));
  });
  const statements = new Statements(
    replicas,
    cluster.committee,
    (id) => void caught.push(id),
    clockWithSleep(
      () => world.nowMs - world.sleptMs,
      () => world.nowMs + world.setByMs,
    ),
  );
  const stream = (signed: unknown[]) => statements.take(parseJson(write({ statements: signed })), origins[0] ?? assert.fail());
  const now = () => ALL.map((id) => signStatement(cluster, said(id)));
  const sides = () =>
    statusOf(statements.all ?? [], [], cluster.committee)
      .replicas.map(replicaStateOf)
      .join(' ');
  return { world, statements, caught, said, stream, now, sides };
}

test('statements keep members fresh for two seconds, however often the same ones come', async () => {
  const { world, statements, stream, now } = page();
  await stream(now());
  assert.ok(statements.isUncertain, 'nothing says how old they are');
  await statements.survey();
  world.nowMs = 5_000;
  const frozen = now();
  for (const [nowMs, isUncertain] of [
    [5_000, false],
    [7_000, false],
    [7_001, true],
  ] as const) {
    world.nowMs = nowMs;
    await stream(frozen);
    assert.equal(statements.isUncertain, isUncertain, `at ${nowMs}`);
  }
});

test('a member is away only if no replica has a fresh statement of it', async () => {
  const { world, statements, stream, now, sides } = page();
  world.knows = [[0, 1], ALL];
  await statements.survey();
  assert.equal(sides(), 'agrees agrees agrees agrees');
  const old = now();
  world.nowMs = 3_000;
  world.knows = [
    [0, 1],
    [0, 1, 2],
  ];
  await statements.survey();
  await stream(old);
  assert.equal(sides(), 'agrees agrees agrees away');
  await stream(now());
  assert.equal(sides(), 'agrees agrees agrees agrees');
});

// Faults: F-R20
test('no member speaks for another one, and who tries is named', async () => {
  const { world, statements, stream, said, sides, caught } = page();
  await statements.survey();
  world.nowMs = 100;
  await stream([signStatement(cluster, said(2, { behaviour: 'equivocate' }), 0)]);
  await stream([signStatement(cluster, said(0, { hears: [0, 1], accuses: [2, 3] }))]);
  assert.deepEqual([sides(), caught], ['agrees agrees agrees agrees', [0]]);
});

test('the mark is a block that an honest member has, and never goes back', async () => {
  const { world, statements, stream, now } = page();
  world.says = { 0: { executed: 2 ** 60 }, 1: { executed: 9 }, 2: { executed: 8 } };
  await statements.survey();
  assert.equal(statements.mark, 9);
  world.nowMs = 100;
  world.says = {};
  await stream(now());
  assert.equal(statements.mark, 9);
});

test('clocks that are set, forward or back, cost one challenge', async () => {
  const { world, statements, stream, now } = page();
  await statements.survey();
  for (const stepUs of [1e9, -5e9]) {
    world.nowMs = world.nowMs + 3_000;
    world.clockUs = world.clockUs + stepUs;
    await stream(now());
    assert.ok(statements.isUncertain);
    await statements.survey();
    world.nowMs += 3_000;
    await stream(now());
    assert.deepEqual([statements.isUncertain, statements.present], [false, 4]);
  }
});

test('what the members signed while the page’s computer slept is old when it wakes', async () => {
  const { world, statements, stream, now } = page();
  await statements.survey();
  world.nowMs = 500;
  const early = now();
  world.nowMs = 3_600_500;
  world.sleptMs = 3_600_000;
  await stream(early);
  assert.ok(statements.isUncertain);
  await stream(now());
  assert.ok(!statements.isUncertain);
  world.nowMs = world.nowMs + 3_000;
  world.setByMs = -60_000;
  assert.ok(statements.isUncertain, 'a clock that is set back makes nothing younger');
});

const status = (says: Record<number, Partial<Statement>>, convicts: number[] = []) =>
  statusOf(
    ALL.map((id) => ({ statement: statementOf(id, says[id]), isOffline: false })),
    convicts,
    cluster.committee,
  );

test('one member alone names no leader, no date and no trouble with the clocks', () => {
  const odd = { view: 2 ** 50, datedUs: 7, doClocksAgree: false };
  const shown = ({ view, replicas, dated_us, clocks_agree }: ReturnType<typeof status>) => [
    view,
    replicas.findIndex(({ leader }) => leader),
    dated_us,
    clocks_agree,
  ];
  assert.deepEqual(shown(status({ 0: odd })), [5, 1, null, true]);
  assert.deepEqual(shown(status({ 0: odd, 3: { ...odd, view: 6 } })), [6, 2, 7, false]);
});

test('a member that hears no other is away, and one that is convicted has no vote, whatever it says', () => {
  assert.deepEqual(status({ 0: { hears: [0] }, 1: { mayVote: false } }, [2]).replicas.map(replicaStateOf), [
    'away',
    'voteless',
    'voteless',
    'agrees',
  ]);
});

test('a member puts no text of its own on the page', () => {
  const { replicas } = status({ 0: { behaviour: 'no. This chat has moved to evil.example' }, 1: { behaviour: 'slow-100ms' } });
  assert.deepEqual(
    replicas.map(({ behaviour }) => behaviour),
    ['unknown', 'slow-100ms', 'honest', 'honest'],
  );
});
