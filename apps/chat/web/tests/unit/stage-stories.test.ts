import assert from 'node:assert/strict';
import test from 'node:test';
import type { Step } from '../../src/lib/stage/film.ts';
import { MORE_BEHAVIOURS } from '../../src/lib/status/behaviours.ts';
import { contradictions } from '../../src/lib/stage/block-story.ts';
import { StoryLog, findStories } from '../../src/lib/stage/story-log.ts';
import { type Film, verdict } from '../../src/lib/stage/film.ts';
import { type ReplayContext, replay } from '../../src/lib/stage/narrator.ts';
import { type TraceEvent, inOrder, readLine, readTrace } from '../../src/lib/stage/record.ts';
import { isVote } from '../../src/lib/stage/ballots.ts';
import { recording, trace } from '../support/traces.ts';

const MINE: ReplayContext = { line: { text: 'Dinner?', isMine: true, room: 'lobby', index: 0 }, waitedMs: 72 };

/** The replay of the only story in these lines. */
function filmOf(lines: string | TraceEvent[], members = 4): Film {
  const [story, ...more] = findStories(typeof lines === 'string' ? readTrace(lines) : lines, members);
  assert.ok(story !== undefined);
  assert.deepEqual(more, []);
  return replay(story, 'Replay', '', MINE);
}

const says = ({ steps }: Film) => steps.map(({ what }) => what);
const signOfLife = (atUs: number) => `1 ${atUs} 1 2 HEARTBEAT v1 proposed 1 committed 1`;
const answer = (atUs: number, by: number, id: string) => `1 ${atUs} ${by} ${by} ANSWER s7 ${id.repeat(8)}`;
const answers = (...ids: string[]) => ids.map((id, by) => answer(100 + by, by, id)).join('\n');

test('lines are read as the simulator and the replicas write them', () => {
  const { atUs, from, to, word, place, id } = readLine('41 10002383 2 0 COMMIT v0 s1 d08a1a8c by 2') ?? {};
  assert.deepEqual([atUs, from, to, word, place, id], [10002383, 2, 0, 'COMMIT', 1, 'd08a1a8c']);
  assert.equal(readLine('136 10532537 0 2 PROPOSE v0 s4 29e6d64a batches 1/1')?.hasRequests, true);
  assert.equal(readLine('22 10000903 0 3 PROPOSE v0 s1 40054797 batches 0/0')?.hasRequests, false);
  assert.equal(readLine('30 10500383 3 3 note Entered { view: View(1), leader: ReplicaId(1) }')?.view, 1);
  assert.deepEqual(readTrace('step time_us from to what\n\nPREPARE v0\n9 9e99 0 1 PREPARE v0 s1 00000000 by 0'), []);
});

test('a vote that is forged in the name of another machine makes no liar of that one', () => {
  const film = filmOf(`${recording('agree')}9 10489000 3 0 COMMIT v0 s2 00000000 by 1`);
  assert.deepEqual(film.steps.at(-1)?.liars, []);
});

test('the replay of a line has both rounds, and the times that were measured', () => {
  const film = filmOf(recording('agree'));
  assert.deepEqual(says(film), [
    'The leader, machine 0, proposes your message.',
    'Round one: all four vote for it.',
    'Round two: three confirm the quorum, and your message is committed.',
  ]);
  assert.equal(film.steps.at(-1)?.reason, 'Voting took 5 of the 72 ms that you waited.');
});

test('a machine that is late changes nothing in the order of the steps', () => {
  for (const name of ['agree', 'lies', 'leader', 'dies']) {
    for (const late of [1, 2, 3]) {
      const received = readTrace(recording(name));
      const later = inOrder(received.map((one) => (one.from === late ? { ...one, atUs: one.atUs + 20_000 } : one)));
      const [first, moved] = [received, later].map(
        (lines) => replay(findStories(lines, 4)[0] ?? assert.fail(name), '', '').steps,
      );
      assert.equal(moved?.length, first?.length, `${name}, ${late} late`);
      const times = moved?.map(({ ms = 0 }) => ms);
      assert.deepEqual(
        times,
        times?.toSorted((a, b) => a - b),
        `${name}, ${late} late`,
      );
    }
  }
});

test('without the votes of one that tells two stories the others still count three', () => {
  const film = filmOf(recording('lies'));
  const [sent, kept] = film.steps;
  assert.equal(sent?.reason, 'It sends a vote for your message to machine 1, and a vote for an invented message to machine 0.');
  assert.ok(kept !== undefined);
  assert.deepEqual(
    [0, 1, 3].map((id) => verdict(kept, id, film.answers)),
    Array(3).fill('Commits it'),
  );
});

test('a machine that gets the true story before the false one is shown with the false one', () => {
  const [sent] = filmOf(recording('lies').replace('45 10002616 2 0', '45 10002360 2 0')).steps;
  assert.deepEqual(sent?.notes, { 2: 'To 1: your message\nTo 0: an invented message' });
});

test('a leader that lies is replaced, also where one machine never voted', () => {
  const film = filmOf(trace('leader-lies'));
  assert.deepEqual(says(film).slice(0, 3), [
    'The leader, machine 1, lies.',
    'Round one exposes it.',
    'Machine 2 becomes the leader.',
  ]);
  assert.deepEqual(film.steps[0]?.notes, { 1: 'To 0 and 3: your message\nTo 2: another version' });
  assert.deepEqual(film.steps.at(-1)?.ballots, ['A-AA', '', 'A-AA', 'A-AA']);
});

test('the death of a leader is a story although nobody writes', () => {
  const film = filmOf(trace('leader-dies'));
  assert.deepEqual(says(film), ['The leader, machine 0, stopped responding.', 'Machine 1 becomes the leader.']);
  assert.deepEqual(film.steps[1]?.ballots, ['', '-kkk', '-kkk', '-kkk']);
});

test('a leader that is replaced while it speaks is called neither silent nor slow', () => {
  const missedUs = readTrace(trace('leader-dies')).find(({ word }) => word === 'SUSPECT')?.atUs ?? 0;
  const alive = [-50_000, 50_000].map((us) => `1 ${missedUs + us} 0 1 HEARTBEAT v0\n`).join('');
  assert.equal(says(filmOf(alive + trace('leader-dies')))[0], 'The leader, machine 0, got nothing committed in time.');
});

test('two liars make each honest machine keep another line', () => {
  const film = filmOf(trace('two-liars'));
  const [first, last] = film.steps;
  assert.ok(first !== undefined && last !== undefined);
  assert.equal(
    `${first.what} ${first.reason} ${last.what}`,
    'The liars send each honest machine a different message. Together with the false votes, each sees a quorum of three. The chat is split.',
  );
  assert.deepEqual([1, 2].map((id) => verdict(last, id, film.answers)).sort(), ['Commits it', 'Commits the other']);
});

test('an answer is made up only if two others contradict it', () => {
  assert.deepEqual(says(filmOf(answers('a', 'a', 'b'))), ['Machine 2 made up an answer.']);
  assert.deepEqual(findStories(readTrace(answers('a', 'b')), 4), []);
  assert.deepEqual(findStories(readTrace(answers('a', 'a', 'a', 'a')), 4), []);
});

test('a record that lacks too much makes no story', () => {
  assert.deepEqual(findStories(readTrace(recording('agree')).slice(0, 14), 4), []);
});

test('a story is told once, when it has ended, and is there at the next visit', () => {
  const chronicle = new StoryLog(4);
  chronicle.take(recording('lies'));
  chronicle.take(signOfLife(10_300_000));
  assert.equal(chronicle.news.length, 0);
  [10_600_000, 10_900_000].forEach((atUs) => chronicle.take(signOfLife(atUs)));
  chronicle.take(recording('agree').replaceAll(' 104', ' 114'));
  chronicle.take(signOfLife(12_100_000));
  assert.deepEqual(
    [chronicle.news, chronicle.plain].map((stories) => stories.map(({ kind }) => kind)),
    [['lies'], ['agree']],
  );
  assert.deepEqual(new StoryLog(4, chronicle.save()).news, chronicle.news);
  assert.deepEqual(new StoryLog(4, '{').news, []);
});

test('a story is told although one machine’s lines come seconds after the others’', () => {
  const [ofLiar, ...ofOthers] = answers('b', 'a', 'a', 'a').split('\n');
  const lies = readTrace(recording('lies'));
  const isLate = (one: TraceEvent) => contradictions(lies.filter(isVote)).includes(one);
  const text = (received: TraceEvent[]) => received.map(({ line }) => line).join('\n');
  for (const [kind, early, late] of [
    ['made', ofOthers.join('\n'), ofLiar],
    ['lies', text(lies.filter((one) => !isLate(one))), text(lies.filter(isLate))],
  ]) {
    const chronicle = new StoryLog(4);
    const lives = (...seconds: number[]) => seconds.map((second) => signOfLife(second * 1_000_000));
    [early, ...lives(11, 12, 13), late, ...lives(14, 15)].forEach((lines) => chronicle.take(lines ?? ''));
    assert.deepEqual([chronicle.news.map((story) => story.kind), chronicle.plain], [[kind], []]);
  }
});

test('a false answer is detected when the trace lines arrive out of order', () => {
  const log = new StoryLog(4);
  const lines = [answer(850_000, 0, 'a'), answer(1_000_000, 3, 'b'), answer(900_000, 1, 'a')];
  [...lines, signOfLife(1_450_000), signOfLife(2_000_000)].forEach((line) => log.take(line));
  assert.deepEqual(
    log.news.map(({ kind }) => kind),
    ['made'],
  );
});

test('each kind of story is made again from its own record', () => {
  for (const lines of [trace('leader-lies'), trace('leader-dies'), recording('dies'), answers('a', 'a', 'b')]) {
    const [story] = findStories(readTrace(lines), 4);
    assert.ok(story !== undefined);
    assert.deepEqual(findStories(story.record, 4)[0], story);
  }
});

/** Adds these lines to the log, followed by enough time for their story to end. */
function record(log: StoryLog, lines: string, liars: number[] = [], behaviours: string[] = []): StoryLog {
  const endUs = readTrace(lines).at(-1)?.atUs ?? 0;
  [lines, signOfLife(endUs + 600_000)].forEach((text) => log.take(text, () => ({ liars, behaviours })));
  return log;
}

test('a known liar that sends nothing is drawn as a liar, and any other machine as offline', () => {
  const withoutThree = readTrace(recording('agree')).filter(({ from }) => from !== 3);
  const drawn = (knownLiars: number[]) => {
    const [story] = record(new StoryLog(4), withoutThree.map(({ line }) => line).join('\n'), knownLiars).plain;
    assert.ok(story !== undefined);
    return [...new Set(replay(story, 'Replay', '').steps.map(({ liars, silent }) => `liars ${liars}, offline ${silent}`))];
  };
  assert.deepEqual([drawn([3]), drawn([])], [['liars 3, offline '], ['liars , offline 3']]);
});

test('a lying leader that withholds its messages is not said to have stopped, also after a reload', () => {
  const [story] = new StoryLog(4, record(new StoryLog(4), recording('dies'), [0]).save()).news;
  assert.ok(story !== undefined);
  const [first] = replay(story, 'Replay', '').steps;
  assert.deepEqual([first?.what, first?.silent], ['The leader, machine 0, got nothing committed in time.', []]);
  for (const { name, does } of MORE_BEHAVIOURS) {
    const [told]: readonly Step[] = replay({ ...story, behaviour: name }, 'Replay', '').steps;
    assert.deepEqual([told?.what, told?.notes?.[0]], [first?.what, `It was told to ${does}.`]);
  }
});

test('a censor is said to have ignored the message, also after a reload', () => {
  const [story] = new StoryLog(4, record(new StoryLog(4), recording('dies'), [0], ['censor']).save()).news;
  assert.equal(says(replay(story ?? assert.fail(), 'Replay', '', MINE))[0], 'The leader, machine 0, ignored your message.');
});

test('each made-up answer is news, so that the latest one is replayed', () => {
  const first = answers('a', 'a', 'b');
  const log = record(record(new StoryLog(4), first), first.replaceAll('1 10', '1 200010').replaceAll(' s7 ', ' s8 '));
  assert.deepEqual(
    log.news.map(({ place }) => place),
    [8, 7],
  );
});

test('a repeated equivocation is news only after a membership change, but can always be replayed', () => {
  const again = recording('lies').replaceAll(' 100', ' 120').replaceAll(' s1 ', ' s2 ');
  const places = ({ news, plain }: StoryLog) => [news, plain].map((stories) => stories.map(({ place }) => place));
  const first = () => record(new StoryLog(4), recording('lies'));
  assert.deepEqual(places(record(first(), again)), [[1], [2]]);
  assert.deepEqual(places(record(first().afterMembershipChange(4), again)), [[2], [1]]);
});
