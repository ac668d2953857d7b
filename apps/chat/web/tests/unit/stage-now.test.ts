import assert from 'node:assert/strict';
import test from 'node:test';
import { findStories } from '../../src/lib/stage/story-log.ts';
import { accountOf, currentLie, type Report } from '../../src/lib/stage/account.ts';
import {
  machineStatus,
  type ClusterFacts,
  footerOf,
  shortStatus,
  type Machine,
  noticeOf,
} from '../../src/lib/stage/live-view.ts';
import { readTrace } from '../../src/lib/stage/record.ts';
import type { Story } from '../../src/lib/stage/story.ts';
import { recording, trace } from '../support/traces.ts';

const storyIn = (lines: string) => findStories(readTrace(lines), 4)[0] ?? assert.fail();
/** Machine 0 loses the lead in both. Only in the second, a message waits. */
const DIED = storyIn(trace('leader-dies'));
const DELAYED = storyIn(recording('dies'));
/** Machine 2 makes up an answer at this time. */
const madeUp = (atUs: number) =>
  storyIn(['a', 'a', 'b'].map((id, by) => `1 ${atUs} ${by} ${by} ANSWER s7 ${id.repeat(8)}`).join('\n'));

const MUTE: Partial<Report> = { side: 'away', behaviour: 'mute' };
const PROVEN: Partial<Report> = { side: 'lies', behaviour: 'equivocate', isProven: true };
const CORRUPT: Partial<Report> = { side: 'lies', behaviour: 'corrupt-answers' };

type More = Partial<ClusterFacts> & { news?: Story[]; details?: Partial<Machine> };

/** Machine 1 leads, and all is well but for these changes. */
function facts(changes: Record<number, Partial<Report>>, { news = [], details, ...more }: More = {}, length = 4): ClusterFacts {
  const well = { side: 'agrees', behaviour: '', sinceUs: 0, isProven: false, isCaught: false } as const;
  const reports = Array.from({ length }, (_, id) => ({ ...well, id, leads: id === 1, ...changes[id] }));
  const { machines, latest } = accountOf(reports, news);
  const detailed = machines.map((one) => ({
    ...one,
    isToldByUser: false,
    behind: 0,
    since: '',
    ...(one.id in changes && details),
  }));
  return { machines: detailed, latest, messageCount: 12, ownPlaces: [], own: undefined, back: null, replacing: null, ...more };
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
  assert.deepEqual(shown(facts({ 0: MUTE }, { news: [DIED] })), [
    'Machine 0 is offline',
    'Machine 1 is the new leader.',
    'Start machine 0 again',
  ]);
  assert.deepEqual(shown(facts({ 2: PROVEN })), [
    'Machine 2 lies',
    'Machine 2 signed two conflicting votes, and was outvoted.',
    'Try another lie',
    'Replace it',
  ]);
  // A process that was killed is started again by the demonstration.
  assert.deepEqual(shown(facts({ 0: { side: 'away' }, 3: MUTE })), [
    'New messages wait',
    'Machines 0 and 3 are offline. New messages wait for a third vote.',
    'Start machine 3 again',
  ]);
  assert.deepEqual(shown(facts({ 0: MUTE }, {}, 7)).slice(2), ['Stop the leader', 'Make one lie', 'Start machine 0 again']);
});

test('who has written since the leader died is not asked to write again', () => {
  const after = (us: number) => noticeOf(facts({ 0: MUTE }, { news: [DIED], own: { ...DIED, atUs: DIED.atUs + us } })).reason;
  assert.deepEqual([-1, 1].map(after), [
    'Send a message: three machines are enough.',
    'Your message arrived: three machines are enough.',
  ]);
});

test('a machine that was told to lie is announced as a liar before it has lied', () => {
  const told = (isToldByUser: boolean) => facts({ 2: { side: 'lies', behaviour: 'equivocate' } }, { details: { isToldByUser } });
  assert.deepEqual(shown(told(false)), ['Machine 2 lies', 'Machine 2 will lie from now on.', 'Make it honest again']);
  assert.deepEqual(
    [false, true].map((isByUser) => footerOf(told(isByUser)).text),
    ['Machine 2 was told to lie.', 'You told machine 2 to lie.'],
  );
});

test('a machine that is back has learned what it missed only once it has', () => {
  const behind = facts({ 0: {} }, { back: 0, details: { behind: 2 } });
  assert.equal(noticeOf(behind).what, 'Machine 0 is back, and is catching up.');
  assert.equal(machineStatus(behind.machines[0] as Machine, behind), 'has 10 messages');
  assert.equal(noticeOf(facts({}, { back: 0 })).what, 'Machine 0 is back, and has caught up.');
});

test('a change of leader explains an absence only if it happened during that absence', () => {
  const what = (sinceUs: number) => noticeOf(facts({ 0: { ...MUTE, sinceUs } }, { news: [{ ...DIED, machine: 2 }, DIED] })).what;
  assert.deepEqual([DIED.atUs, DIED.atUs + 60e6].map(what), ['Machine 1 is the new leader.', 'Machine 0 is offline.']);
});

test('only the recorded lie of a machine that lies now counts as the current lie', () => {
  const lie = storyIn(recording('lies'));
  const found = (changes: Record<number, Partial<Report>>) => currentLie(facts(changes, { news: [DIED, lie] }));
  assert.equal(found({ 2: PROVEN }), lie);
  const others: Record<number, Partial<Report>>[] = [{}, { 2: { ...PROVEN, isProven: false } }, { 2: CORRUPT }, { 3: PROVEN }];
  assert.deepEqual(others.map(found), [undefined, undefined, undefined, undefined]);
});

test('a repeated lie is reported only once it has happened again', () => {
  const first = madeUp(100);
  const second = madeUp(300);
  const again = (news: Story[]) => facts({ 2: { ...CORRUPT, sinceUs: 200 } }, { news });
  assert.deepEqual(
    [noticeOf(again([first])).what, again([first]).latest],
    ['Machine 2 will make up answers from now on.', undefined],
  );
  const after = again([second, first]);
  assert.equal(noticeOf(after).what, 'Machine 2 made up an answer, and was outvoted.');
  assert.ok(currentLie(after) === second && after.latest === second);
});

test('a lie is no longer the latest event once its machine is honest, or another one lies', () => {
  const latest = (changes: Record<number, Partial<Report>>) => facts(changes, { news: [madeUp(100)] }).latest?.machine;
  assert.deepEqual([latest({ 2: CORRUPT }), latest({}), latest({ 3: CORRUPT })], [2, undefined, undefined]);
});

test('a censor is announced while it leads, and is reported once it has lost the lead', () => {
  const censor: Partial<Report> = { side: 'lies', behaviour: 'censor' };
  const news = [{ ...DELAYED, behaviour: 'censor' }];
  const deposed = noticeOf(facts({ 0: censor }, { news, ownPlaces: [DELAYED.place] }));
  assert.deepEqual(
    [noticeOf(facts({ 1: censor })), noticeOf(facts({ 0: censor })), noticeOf(facts({ 0: censor }, { news })), deposed].map(
      ({ what }) => what,
    ),
    [
      'Machine 1 will ignore one person from now on.',
      'Machine 0 will ignore one person when it leads.',
      'Machine 0 ignored a message, and lost the lead.',
      'Machine 0 ignored your message, and lost the lead.',
    ],
  );
  assert.deepEqual(deposed.actions, [{ kind: 'replay', story: news[0], label: 'Replay the change of leader' }]);
});

test('the next lie differs from the last one, and nothing is offered during a replacement', () => {
  const next = (machine: Partial<Report>) => footerOf(facts({ 2: machine })).actions[0];
  const action = { kind: 'tell', label: 'Try another lie', id: 2 };
  assert.deepEqual(next(PROVEN), { ...action, behaviour: 'corrupt-answers' });
  assert.deepEqual(next({ ...CORRUPT, isCaught: true }), { ...action, behaviour: 'equivocate' });
  assert.deepEqual(shown(facts({ 2: PROVEN }, { replacing: 2 })).slice(1), ['Machine 2 is being replaced.']);
});

test('a machine that has lost its vote is called neither offline nor, once it is honest, a liar', () => {
  assert.deepEqual(shown(facts({ 2: { side: 'voteless', isProven: true } })).slice(0, 2), [
    'Machine 2 no longer votes',
    'Machine 2 no longer votes.',
  ]);
});

test('a caught liar does not count towards the quorum', () => {
  assert.deepEqual(shown(facts({ 0: { side: 'away' }, 2: PROVEN })).slice(0, 2), [
    'New messages wait',
    'Machine 0 is offline. Machine 2 no longer votes. New messages wait for a third vote.',
  ]);
});
