import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { judge, sentenceOf, tellingVotes } from '../../src/lib/stage/card.ts';
import { ruleIn, summary, tell, verdict } from '../../src/lib/stage/narrator.ts';
import { quiet } from '../../src/lib/stage/quiet.ts';
import { readLine, readTrace } from '../../src/lib/stage/record.ts';
import { placesIn, type Scene, type Story, storyOf } from '../../src/lib/stage/story.ts';

/** What the page shows of a scene that has not happened yet: recordings of the simulator. */
function recorded(scene: Scene, place: number, members?: number): Story {
  const text = readFileSync(`src/stage/recordings/${scene}.txt`, 'utf8');
  const story = storyOf(readTrace(text), place, members);
  assert.ok(story !== null, scene);
  return story;
}

const says = (story: Story) => story.steps.map((step) => tell(story, step, 'your line').what);
const seats = (story: Story, at: number) => story.steps[at]?.seats.map((one) => one?.join('') ?? 'liar or silent');

test('lines are read as the simulator and the replicas write them', () => {
  const commit = readLine('41 10002383 2 0 COMMIT v0 s1 d08a1a8c by 2');
  assert.deepEqual(
    [commit?.atUs, commit?.from, commit?.to, commit?.word, commit?.place, commit?.id, commit?.by],
    [10002383, 2, 0, 'COMMIT', 1, 'd08a1a8c', 2],
  );
  assert.equal(readLine('136 10532537 0 2 PROPOSE v0 s4 29e6d64a batches 1/1')?.hasLines, true);
  assert.equal(readLine('22 10000903 0 3 PROPOSE v0 s1 40054797 batches 0/0')?.hasLines, false);
  const entered = readLine('30 10500383 3 3 note Entered { view: View(1), leader: ReplicaId(1) }');
  assert.deepEqual([entered?.word, entered?.view, entered?.by], ['ENTERED', 1, 1]);
  assert.equal(readLine('19 10008982 client 0 SUBMIT'), null);
  assert.deepEqual(readTrace('step time_us from to what\n\nPREPARE v0\n9 9e99 0 1 PREPARE v0 s1 00000000 by 0'), []);
});

test('they agree: the third equal vote decides', () => {
  const story = recorded('agree', 2);
  assert.deepEqual([story.scene, story.liars, story.silent], ['agree', [], []]);
  assert.equal(story.steps[story.telling]?.moment, 'stands');
  assert.equal(says(story)[story.telling], 'Three equal votes, and your line stands.');
  assert.deepEqual(seats(story, story.steps.length - 1), ['ssss', 'ssss', 'ssss', 'ssss']);
});

test('one dies: three who miss it make the next one lead', () => {
  const story = recorded('dies', 1);
  assert.deepEqual([story.scene, story.silent, story.firstLeader], ['dies', [0], 0]);
  assert.equal(says(story)[story.telling], 'Three missed replica 0, so replica 1 leads now.');
  assert.deepEqual(seats(story, story.telling), ['liar or silent', '-kkk', '-kkk', '-kkk']);
  assert.equal(summary(story), 'Replica 0 fell silent. Replica 1 led after 501 ms. Nothing was lost.');
});

test('a leader that spoke until it died is silent all the same', () => {
  const text = readFileSync('src/stage/recordings/dies.txt', 'utf8');
  assert.equal(storyOf(readTrace(`25 10030000 0 2 SYNC\n${text}`), 1)?.scene, 'dies');
});

test('a leader that leaves a line out is told from one that died', () => {
  const speaks = [1, 2, 3].map((to) => `60 10502300 0 ${to} PREPARE v1 s1 b59961e5 by 0`).join('\n');
  const story = storyOf(readTrace(`${readFileSync('src/stage/recordings/dies.txt', 'utf8')}\n${speaks}`), 1);
  assert.ok(story !== null);
  assert.deepEqual([story.scene, story.silent, story.steps[0]?.ms], ['dies', [], 0]);
  assert.deepEqual(says(story), [
    'Replica 0 leads, and passes nothing on.',
    'The others miss your line.',
    'Three gave up on replica 0, so replica 1 leads now.',
    'Your line arrived, once.',
  ]);
  assert.equal(summary(story), 'Replica 0 passed nothing on. Replica 1 led after 501 ms. Nothing was lost.');
});

test('one lies: the others count three equal votes without it', () => {
  const story = recorded('lies', 1);
  assert.deepEqual([story.scene, story.liars], ['lies', [2]]);
  assert.equal(says(story)[story.telling], 'Replica 2 told two stories. Your line stands.');
  const last = story.steps.at(-1);
  assert.ok(last !== undefined);
  for (const had of last.seats.filter((one) => one !== null)) {
    assert.equal(had.filter((seat, by) => by !== 2 && seat === 's').length, 3);
    assert.equal(verdict(had, story, last).kind, 'ok');
  }
});

test('a liar that led until shortly before did not lie as the leader', () => {
  const lies = readFileSync('src/stage/recordings/lies.txt', 'utf8').replaceAll(' v0 ', ' v3 ');
  const change = [0, 1, 3].map(
    (by) =>
      `2 8500000 ${by} ${(by + 1) % 4} SUSPECT v2 by ${by}\n3 8500900 ${by} ${by} note Entered { view: View(3), leader: ReplicaId(3) }`,
  );
  const story = storyOf(readTrace([...change, lies].join('\n')), 1);
  assert.deepEqual([story?.scene, story?.liars, story?.firstLeader, story?.steps[0]?.leader], ['lies', [2], 3, 3]);
});

test('the leader lies: it is compared, and replaced', () => {
  const story = recorded('leader', 2);
  assert.deepEqual([story.scene, story.liars, story.isOtherKnown], ['leader', [0], true]);
  assert.deepEqual(
    story.steps.map(({ moment }) => moment),
    ['versions', 'compared', 'leads', 'all'],
  );
  assert.deepEqual(seats(story, 3), ['liar or silent', '-sss', '-sss', '-sss']);
});

test('two lie: both sides count three equal votes, for different lines', () => {
  const story = recorded('two', 4);
  assert.deepEqual([story.scene, story.liars], ['two', [0, 3]]);
  const last = story.steps.at(-1);
  assert.equal(last?.moment, 'split');
  const kinds = last?.seats.filter((one) => one !== null).map((had) => verdict(had, story, last).kind);
  assert.deepEqual(kinds?.sort(), ['bad', 'ok']);
});

test('machines that trust each other: one liar splits them', () => {
  const story = recorded('trust', 4, 3);
  assert.deepEqual([story.scene, story.liars, story.quorum], ['trust', [0], 2]);
  assert.deepEqual(
    story.steps.map(({ moment }) => moment),
    ['versions', 'believed', 'apart', 'late'],
  );
  assert.equal(says(story)[story.telling], 'One liar splits them.');
  const last = story.steps.at(-1);
  assert.ok(last !== undefined);
  assert.match(tell(story, last, 'your line').why, /enough when all machines are yours\.$/);
  // Both have a majority, and what they keep differs from the lie on.
  const kinds = last.seats.filter((one) => one !== null).map((had) => verdict(had, story, last).kind);
  assert.deepEqual(kinds.sort(), ['bad', 'ok']);
  const [one, other] = [1, 2].map((id) => story.kept.filter(({ by }) => by === id).map(({ id: block }) => block));
  assert.ok(one !== undefined && other !== undefined && one.length > 1);
  assert.deepEqual(one.slice(0, -1), other.slice(0, -1));
  assert.notEqual(one.at(-1), other.at(-1));
});

test('a replica that is late changes nothing in the order in which things are told', () => {
  const momentsOf = (scene: Scene, place: number, late?: number) => {
    const isLate = ({ from, to }: { from: number; to: number }) => from === late || to === late;
    const heard = readTrace(readFileSync(`src/stage/recordings/${scene}.txt`, 'utf8'));
    const then = heard.map((one) => (isLate(one) ? { ...one, atUs: one.atUs + 20_000 } : one)).sort((a, b) => a.atUs - b.atUs);
    return storyOf(then, place)?.steps.map(({ moment }) => moment);
  };
  for (const late of [1, 2, 3]) {
    assert.deepEqual(momentsOf('agree', 2, late), ['passed', 'heard', 'sealing', 'stands', 'all']);
    assert.deepEqual(momentsOf('dies', 1, late), ['silent', 'missed', 'leads', 'all']);
  }
  // What a liar says too late is told after the votes that decided.
  assert.deepEqual(
    [momentsOf('lies', 1), momentsOf('lies', 1, 2)],
    [
      ['heard', 'told', 'stands', 'caught'],
      ['heard', 'stands', 'told', 'caught'],
    ],
  );
});

test('the rule is always in sight, and what it leaves with one liar and with two', () => {
  const leaves = (scene: Scene, place: number, members?: number) =>
    Object.values(ruleIn(recorded(scene, place, members))).join(' ');
  assert.equal(leaves('agree', 2), 'Three equal votes decide. Four vote, one to spare.');
  assert.equal(leaves('dies', 1), 'Three equal votes decide. Three left, none to spare.');
  assert.equal(leaves('lies', 1), 'Three equal votes decide. Three honest, none to spare.');
  assert.equal(leaves('two', 4), 'Three equal votes decide. Two honest, one too few.');
  assert.equal(leaves('trust', 4, 3), 'Two equal votes decide. Whoever votes is believed.');
  // Why two might is said before they do.
  const lies = recorded('lies', 1);
  const why = lies.steps.map((step) => tell(lies, step, 'your line').why);
  assert.match(
    why[1] ?? '',
    /^Its other story has one vote, and it takes three\. Two liars would have two, and need to mislead only one replica\.$/,
  );
  assert.match(why[2] ?? '', /the others still count three\. Two liars would leave one too few\.$/);
});

test('no sentence of the narrator is longer than people read', () => {
  for (const [scene, place, members] of [
    ['agree', 2],
    ['dies', 1],
    ['lies', 1],
    ['leader', 2],
    ['two', 4],
    ['trust', 4, 3],
  ] as const) {
    const story = recorded(scene, place, members);
    for (const step of story.steps) {
      const { what, why } = tell(story, step, 'your line');
      assert.ok(`${what} ${why}`.split(' ').length <= 40, `${what} ${why}`);
    }
  }
});

test('a record that lacks too much makes no story', () => {
  assert.equal(storyOf([], 1), null);
  const heard = readTrace(readFileSync('src/stage/recordings/agree.txt', 'utf8'));
  assert.deepEqual(placesIn(heard), [2]);
  assert.equal(storyOf(heard, 99), null);
  assert.equal(storyOf(heard.slice(0, 1), 2), null);
});

test('a card says what its signer said, and which rule that keeps or breaks', () => {
  const votesOf = (story: Story, at: number, to: number, by: number) =>
    tellingVotes((story.steps[at]?.votes[to] ?? []).filter((vote) => vote.by === by));
  const agree = recorded('agree', 2);
  const [sealed] = votesOf(agree, agree.steps.length - 1, 0, 3);
  assert.ok(sealed !== undefined);
  assert.deepEqual([sentenceOf(sealed, '“yes”', agree), agree.isLine(sealed)], ['I seal: “yes”', true]);
  assert.deepEqual([judge(sealed, agree).isKept, judge(sealed, agree).how], [true, 'Replica 3 keeps it.']);
  const [passed] = votesOf(agree, 0, 1, agree.firstLeader);
  assert.equal(passed && sentenceOf(passed, '“yes”', agree), 'Next in the chat: “yes”');
  const lies = recorded('lies', 1);
  const two = votesOf(lies, lies.steps.length - 1, 0, 2);
  assert.deepEqual(two.map((vote) => lies.isLine(vote)).sort(), [false, true]);
  assert.ok(two.some((vote) => judge(vote, lies).how === 'Replica 2 breaks it: it signed both.'));
  const [toOther] = votesOf(lies, lies.steps.length - 1, 1, 2);
  assert.equal(toOther && judge(toOther, lies).how, 'Replica 2 breaks it: it signed something else for replica 0.');
  const dies = recorded('dies', 1);
  const [missing] = votesOf(dies, dies.telling, 1, 2);
  assert.equal(missing && sentenceOf(missing, '', dies), 'Replica 0 is silent. Next one, please');
  assert.equal(missing && judge(missing, dies).isKept, true);
});

test('who was told to lie or to be silent is drawn so before anybody writes', () => {
  const agree = recorded('agree', 2);
  const [first] = agree.steps;
  assert.ok(first !== undefined);
  const silent = quiet(agree, first, { id: 0, does: 'silent' }, 0);
  assert.deepEqual([silent.story.silent, silent.story.liars, silent.step.flights], [[0], [], []]);
  assert.deepEqual(
    silent.step.seats.map((had) => had?.join('') ?? 'silent'),
    ['silent', '....', '....', '....'],
  );
  assert.deepEqual(quiet(agree, first, { id: 3, does: 'lies' }, 0).story.liars, [3]);
  const mended = quiet(agree, first, { id: 3, does: 'agrees' }, 0);
  assert.deepEqual([mended.story.liars, mended.step.seats.map((had) => had?.join(''))], [[], ['....', '....', '....', '....']]);
});
