import assert from 'node:assert/strict';
import test from 'node:test';
import { findStories } from '../../src/lib/stage/story-log.ts';
import {
  machineStatus,
  type ClusterFacts,
  currentLie,
  footerOf,
  shortStatus,
  type Machine,
  noticeOf,
} from '../../src/lib/stage/live-view.ts';
import { readTrace } from '../../src/lib/stage/record.ts';
import { recording, trace } from '../support/traces.ts';

const DIED = findStories(readTrace(trace('leader-dies')), 4);
const MUTE: Partial<Machine> = { state: 'away', behaviour: 'mute' };

/** Machine 1 leads, and all is well but for these changes. */
function facts(changes: Record<number, Partial<Machine>>, more: Partial<ClusterFacts> = {}, length = 4): ClusterFacts {
  const well = { state: 'here', behaviour: '', behind: 0, since: '' } as const;
  const machines = Array.from({ length }, (_, id) => ({ ...well, id, leads: id === 1, ...changes[id] }));
  return { machines, messageCount: 12, news: [], own: undefined, back: null, sent: null, replacing: null, ...more };
}

/** The line above frames, the news, and the buttons of the footer. */
const shown = (now: ClusterFacts) => [
  shortStatus(now.machines),
  noticeOf(now).what,
  ...footerOf(now).actions.map(({ label }) => label),
];

test('the footer offers only what is still possible', () => {
  assert.deepEqual(shown(facts({})), [
    'All four agree',
    'All four machines have the same 12 messages.',
    'Stop the leader',
    'Make one lie',
  ]);
  assert.deepEqual(shown(facts({ 0: MUTE }, { news: DIED })), [
    'Machine 0 is offline',
    'Machine 1 is the new leader.',
    'Start machine 0 again',
  ]);
  assert.deepEqual(shown(facts({ 2: { state: 'proven', behaviour: 'equivocate' } })), [
    'Machine 2 lies',
    'Machine 2 signed two conflicting votes, and was outvoted.',
    'Try another lie',
    'Replace it',
  ]);
  // A process that was killed is started again by the demonstration.
  assert.deepEqual(shown(facts({ 0: { state: 'away' }, 3: MUTE })), [
    'New messages wait',
    'Two machines are offline. New messages wait for a third vote.',
    'Start machine 3 again',
  ]);
  assert.deepEqual(shown(facts({ 0: MUTE }, {}, 7)).slice(2), ['Stop the leader', 'Make one lie', 'Start machine 0 again']);
});

test('who has written since the leader died is not asked to write again', () => {
  const [died] = DIED;
  assert.ok(died);
  const after = (us: number) => noticeOf(facts({ 0: MUTE }, { news: DIED, own: { ...died, atUs: died.atUs + us } })).reason;
  assert.deepEqual([-1, 1].map(after), [
    'Send a message: three machines are enough.',
    'Your message arrived: three machines are enough.',
  ]);
});

test('a machine that was told to lie is announced as a liar before it has lied', () => {
  const sent = facts({ 2: { state: 'told', behaviour: 'equivocate' } });
  assert.deepEqual(shown(sent), ['Machine 2 lies', 'Machine 2 will lie from now on.', 'Make it honest again']);
  assert.deepEqual(
    [null, 2].map((by) => footerOf({ ...sent, sent: by }).text),
    ['Machine 2 was told to lie.', 'You told machine 2 to lie.'],
  );
});

test('a machine that is back has learned what it missed only once it has', () => {
  const behind = facts({ 0: { behind: 2 } }, { back: 0 });
  assert.equal(noticeOf(behind).what, 'Machine 0 is back, and is catching up.');
  assert.equal(machineStatus(behind.machines[0] as Machine, behind), 'has 10 messages');
  assert.equal(noticeOf(facts({}, { back: 0 })).what, 'Machine 0 is back, and has caught up.');
});

test('who took over is still told after another leader was late', () => {
  const late = DIED.map((story) => ({ ...story, machine: 2 })).filter(({ kind }) => kind === 'dies');
  assert.equal(noticeOf(facts({ 0: MUTE }, { news: [...late, ...DIED] })).what, 'Machine 1 is the new leader.');
});

test('only the recorded lie of a machine that has lied counts as the current lie', () => {
  const [lie] = findStories(readTrace(recording('lies')), 4);
  assert.ok(lie);
  const found = (changes: Record<number, Partial<Machine>>) => currentLie(facts(changes, { news: [...DIED, lie] }));
  assert.equal(found({ 2: { state: 'proven' } }), lie);
  const others = [{}, { 2: { state: 'told' } }, { 2: { state: 'lies' } }, { 3: { state: 'proven' } }] as const;
  assert.deepEqual(others.map(found), [undefined, undefined, undefined, undefined]);
});

test('the next lie differs from the last one, and nothing is offered during a replacement', () => {
  const next = (machine: Partial<Machine>) => footerOf(facts({ 2: machine })).actions[0];
  const action = { kind: 'tell', label: 'Try another lie', id: 2 };
  assert.deepEqual(next({ state: 'proven', behaviour: 'equivocate' }), { ...action, behaviour: 'corrupt-answers' });
  assert.deepEqual(next({ state: 'lies', behaviour: 'corrupt-answers' }), { ...action, behaviour: 'equivocate' });
  assert.deepEqual(shown(facts({ 2: { state: 'proven' } }, { replacing: 2 })).slice(1), ['Machine 2 is being replaced.']);
});

test('a machine that has lost its vote is not called offline', () => {
  assert.deepEqual(shown(facts({ 2: { state: 'voteless' } })).slice(0, 2), [
    'Machine 2 no longer votes',
    'Machine 2 no longer votes.',
  ]);
});
