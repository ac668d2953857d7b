import assert from 'node:assert/strict';
import test from 'node:test';
import { BEHAVIOURS, MORE_BEHAVIOURS } from '../../src/lib/status/behaviours.ts';
import { describeFaultTolerance, describeSignatures } from '../../src/lib/status/guarantees.ts';
import { statusChanges } from '../../src/lib/status/status-changes.ts';
import type { ReplicaStatus, Status } from '../../src/lib/status/status.ts';
import { isChipShown, markOf, replicaStateOf, trust } from '../../src/lib/status/trust.ts';

const four = { mode: 'byzantine', n: 4, f: 1, quorum: 3 } as const;

const replica = (id: number, change: Partial<ReplicaStatus> = {}): ReplicaStatus => ({
  id,
  reachable: true,
  leader: id === 0,
  view: 0,
  committed: 9,
  executed: 9,
  sitting_out: false,
  observer: false,
  repairing: false,
  behaviour: 'honest',
  clock_wrong: false,
  clock_ahead_us: null,
  ...change,
});

/** Four replicas, some of them changed. */
const all = (changes: Record<number, Partial<ReplicaStatus>> = {}) => [0, 1, 2, 3].map((id) => replica(id, changes[id]));

const told = (changes: Record<number, Partial<ReplicaStatus>>) => {
  const { label: words, short, isEnough } = trust(all(changes).map(replicaStateOf), four);
  return [words, short, isEnough];
};

test('the chip says in a few words how many agree', () => {
  assert.deepEqual(told({}), ['All agree', '', true]);
  assert.deepEqual(told({ 2: { reachable: false } }), ['3 of 4 online', '3 of 4', true]);
  assert.deepEqual(told({ 2: { behaviour: 'mute' } }), ['3 of 4 online', '3 of 4', true]);
  assert.deepEqual(told({ 2: { behaviour: 'equivocate' } }), ['1 machine lies, outvoted', 'Outvoted', true]);
  assert.deepEqual(told({ 1: { reachable: false }, 2: { reachable: false } }), ['Waiting for a third machine', 'Waiting', false]);
  assert.deepEqual(told({ 1: { reachable: false }, 2: { behaviour: 'slow' } }), [
    'Waiting for a third machine',
    'Waiting',
    false,
  ]);
  assert.deepEqual(told({ 1: { behaviour: 'slow' }, 2: { behaviour: 'slow' } }), ['2 machines lie', 'Careful', false]);
  const seven = { mode: 'byzantine', n: 7, f: 2, quorum: 5 } as const;
  assert.equal(trust(all().map(replicaStateOf), seven).label, 'Waiting for a fifth machine');
});

test('outside a demonstration the chip stands only while something is wrong for its reader', () => {
  const shownTo = (changes: Record<number, Partial<ReplicaStatus>>) => {
    const sides = all(changes).map(replicaStateOf);
    const isShown = (isDemo: boolean, isHost: boolean) => isChipShown(trust(sides, four), sides.map(markOf), isDemo, isHost);
    return { guest: isShown(false, false), host: isShown(false, true), demo: isShown(true, false) };
  };
  assert.deepEqual(shownTo({}), { guest: false, host: false, demo: true });
  assert.deepEqual(shownTo({ 2: { reachable: false } }), { guest: false, host: true, demo: true });
  assert.equal(shownTo({ 1: { reachable: false }, 2: { reachable: false } }).guest, true);
  assert.equal(shownTo({ 2: { behaviour: 'equivocate' } }).guest, true);
});

test('where machines trust each other, nobody promises that a liar is outvoted', () => {
  const sizes = (n: number) => ({ mode: 'federated', n, f: 0, quorum: Math.floor(n / 2) + 1 }) as const;
  const some = (n: number, changes: Record<number, Partial<ReplicaStatus>>) =>
    trust(all(changes).slice(0, n).map(replicaStateOf), sizes(n));
  assert.deepEqual([some(3, {}).label, some(1, {}).label], ['All agree', 'Online']);
  assert.equal(some(3, { 1: { reachable: false } }).label, '2 of 3 online');
  assert.equal(some(3, { 0: { reachable: false }, 1: { reachable: false } }).label, 'Waiting for a second machine');
  assert.equal(some(3, { 1: { behaviour: 'equivocate' } }).ariaLabel, 'One machine lies and is believed');
  assert.equal(
    describeFaultTolerance(sizes(3)),
    'The machines trust each other, and two must agree on each message. One may be offline. There is no protection against a machine that lies.',
  );
  assert.equal(
    describeFaultTolerance(sizes(2)),
    'The machines trust each other, and two must agree on each message. All must be online. There is no protection against a machine that lies.',
  );
  assert.equal(
    describeFaultTolerance(four),
    'Three machines must agree on each message. The chat keeps working if one of the four fails or lies.',
  );
  assert.equal(
    describeSignatures(four, 3, 'your message'),
    'Three machines signed your message, so no single one can change it.',
  );
  assert.doesNotMatch(describeSignatures(sizes(3), 2, 'this message'), /no single one/);
  assert.match(describeSignatures(sizes(3), 2, 'this message'), /one that lies can write in anybody’s name/);
});

test('liars are counted in one and the same words', () => {
  const spoken = (count: number, sizes: Parameters<typeof trust>[1]) =>
    trust(
      all().map((_, id) => (id < count ? 'lies' : 'agrees')),
      sizes,
    ).ariaLabel;
  assert.equal(spoken(1, four), 'One machine lies and is outvoted');
  assert.equal(
    spoken(2, four),
    'Two machines are lying, but the others can outvote only one. New messages may be delayed, or people may see different messages',
  );
  assert.equal(spoken(2, { ...four, mode: 'federated', f: 0 }), 'Two machines lie and are believed');
});

test('whoever lost its vote, or has a wrong clock, is not counted on', () => {
  assert.deepEqual(told({ 2: { observer: true } }), ['3 of 4 voting', '3 of 4', true]);
  assert.deepEqual(told({ 2: { clock_wrong: true } }), ['3 of 4 voting', '3 of 4', true]);
  assert.deepEqual(told({ 1: { clock_wrong: true }, 2: { observer: true } }), ['Waiting for a third machine', 'Waiting', false]);
});

const status = (view: number, changes: Record<number, Partial<ReplicaStatus>> = {}): Status => {
  const replicas = all(changes).map((one) => ({ ...one, leader: one.id === view % 4 }));
  return { view, replicas, clocks_agree: true, dated_us: null };
};

test('what happened between two reports is told once, in words', () => {
  const told = (before: Status, now: Status) => statusChanges(before, now).map(({ text }) => text);
  assert.deepEqual(told(status(0), status(0)), []);
  assert.deepEqual(told(status(0), status(2)), ['The machines chose machine 2 as their new leader, replacing machine 0.']);
  assert.deepEqual(told(status(2), status(0)), [], 'another reporter, which lags');
  assert.deepEqual(told(status(0), status(0, { 1: { reachable: false } })), ['Machine 1 stopped responding.']);
  const cutOff = status(0, Object.fromEntries([0, 1, 2, 3].map((id) => [id, { reachable: false }])));
  assert.deepEqual([told(status(0), cutOff), told(cutOff, status(0))], [[], []], 'this device lost its own connection');
  const lying = status(0, { 2: { behaviour: 'equivocate' } });
  assert.deepEqual(told(status(0), lying), ['Machine 2 was told to lie: equivocate.']);
  assert.deepEqual(told(lying, status(0, { 2: { observer: true } })), [
    'Machine 2 is honest again.',
    'Machine 2 is permanently excluded from confirming messages.',
  ]);
});

test('each behaviour is told in short words, once', () => {
  const every = [...BEHAVIOURS, ...MORE_BEHAVIOURS];
  assert.equal(new Set(every.map(({ name }) => name)).size, every.length);
  // With `honest`, which gives no lost vote back, these are all that a replica knows.
  assert.equal(every.length, 20);
  for (const { does, about } of every) {
    assert.ok(does.length <= 26 && about.length <= 48, about);
  }
});
