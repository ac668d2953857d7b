import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { readDocuments } from '../../src/lib/stage/documents.ts';
import { duration, readingMs, wordCount } from '../../src/lib/stage/film.ts';
import { type Game, ONE_LIAR, outcomeOf, flipCard, TWO_LIARS } from '../../src/lib/stage/game.ts';
import { SCENES } from '../support/traces.ts';

const films = SCENES.flatMap(({ film }) => film ?? []);
const stepsOf = (scene: string) => SCENES.find(({ name }) => name === scene)?.film?.steps ?? [];
const drawn = (scene: string) =>
  stepsOf(scene).map(({ ms = NaN, ballots }) => `${duration(ms)}: ${ballots.map((one) => one || 'x').join(' ')}`);
const read = (path: string) => readFileSync(`../../../${path}`, 'utf8');

// The words name machines and votes, so another recording needs other words.
test('the recordings show what the words of their scenes say', () => {
  assert.deepEqual(drawn('Four machines agree'), [
    '0.3 ms: a... a... a... a...',
    '1.3 ms: aaaa aaaa aaaa aaaa',
    '4.5 ms: Aaaa aaAa AaAa AaAa',
    '4.8 ms: AAAa AAAa AaAA AAAA',
  ]);
  assert.deepEqual(drawn('A machine lies'), ['1.5 ms: aaBa aaAa x aaaa', '2.4 ms: AADA AAAA x AAAA', '3.4 ms: AADA AAAA x AAAA']);
  assert.deepEqual(drawn('The leader lies'), [
    '0.3 ms: x a... b... a...',
    '1.2 ms: x aaba baba aaba',
    '1.5 ms: x -kkk -kkk -kkk',
    '53 ms: x -AAA -AAA -AAA',
  ]);
  assert.deepEqual(drawn('The leader crashes'), [
    '0 ms: x -... -... -...',
    '492 ms: x -kkk -kkk -kkk',
    '495 ms: x -AAA -AAA -AAA',
  ]);
  assert.deepEqual(stepsOf('A machine lies')[1]?.notes, { 2: 'To 1 and 3: pizza\nTo 0: both' });
});

test('the groups in “Why two rounds?” share the liar and one honest machine', () => {
  const { overlap, liars, leader, cut } = stepsOf('Why two rounds?').at(-1) ?? {};
  const [onlyFirst, one, other, onlySecond] = overlap?.row ?? [];
  assert.deepEqual([overlap?.isMarked, onlyFirst, onlySecond], [true, cut, leader]);
  assert.deepEqual([liars, other], [[one], 2]);
});

test('with two machines offline, a message is shown as unconfirmed before it is committed', () => {
  const [, delivered, committed] = stepsOf('Two are offline');
  assert.deepEqual([delivered?.silent.length, committed?.silent.length], [2, 1]);
  assert.match(`${delivered?.what} ${committed?.what}`, /Unconfirmed.*is committed/);
});

test('no scene takes more than 40 seconds, and no sentence has more than 20 words', () => {
  for (const { title, steps } of films) {
    assert.ok(steps.reduce((sum, step) => sum + readingMs(step), 0) <= 40_000, title);
    for (const sentence of steps.flatMap(({ what, reason }) => `${what} ${reason}`.split(/(?<=[.?]”?) /))) {
      assert.ok(wordCount(sentence) <= 20, sentence);
    }
  }
});

test('an honest machine has its own vote before a copy of it flies', () => {
  for (const { ballots, fly = [], what } of films.flatMap(({ steps }) => steps)) {
    for (const { from, card } of fly.filter(({ from }) => ballots[from] !== '')) {
      assert.equal(ballots[from]?.[from], card, what);
    }
  }
});

test('one liar splits nobody in any of the eight ways', () => {
  let game: Game = ONE_LIAR;
  for (const to of [1, 2, 1, 3, 1, 2, 1, 3]) {
    game = flipCard(game, to);
    const { tally, verdicts = {} } = outcomeOf(game);
    assert.equal(tally.filter(({ result }) => result === 'quorum').length, 1);
    assert.equal(new Set(Object.values(verdicts).map((said) => said.slice(-5))).size, 1);
  }
  assert.equal(outcomeOf(game).what, 'You tried all 8 ways. One liar cannot split them.');
  assert.match(outcomeOf([1, 2, 1].reduce(flipCard, ONE_LIAR)).reason, /^Two quorums need six votes/);
  const { what, reason, tally } = outcomeOf(flipCard(ONE_LIAR, 3));
  assert.equal(what, 'Sushi is one vote short. All decide on pizza.');
  assert.match(reason, /^Machine 3 learns the decision from the others/);
  assert.deepEqual(tally[1], { answer: 'b', voters: ['3', 'you'], result: 'one short' });
});

test('two liars split the machines before these compare', () => {
  assert.equal(outcomeOf(TWO_LIARS).isSplit, false);
  const game = flipCard(TWO_LIARS, 2);
  const before = outcomeOf(game);
  const after = outcomeOf({ ...game, hasCompared: true });
  assert.deepEqual(
    [before.ballots, after.ballots],
    [
      ['', 'aa.a', 'b.bb', ''],
      ['', 'aaba', 'babb', ''],
    ],
  );
  assert.deepEqual(after.verdicts, { 1: 'Decides pizza', 2: 'Decides sushi' });
  assert.equal(after.what, 'When they compare votes, it is too late.');
});

test('the doors show the measured table and the example as they are', () => {
  const table = [
    '| system | members | writes a second | p50 / p99 one in flight |',
    '| Outvote, federated, each operation signed | 1 | 9 | 9 ms / 9 ms |',
    '| Outvote, federated, each operation signed | 3 | 2,000 | 0.5 ms / 9 ms |',
    '| Outvote, byzantine, each operation signed | 4 | 500 | 2 ms / 9 ms |',
    '| etcd | 3 | 1,000 | 1 ms / 9 ms |',
  ];
  const withTable = (rows: string[]) => readDocuments((path) => (path.endsWith('.md') ? rows.join('\n') : read(path)));
  const { writes, latency } = withTable(table);
  assert.deepEqual(
    [...writes, ...latency].map(({ figure, percent }) => `${figure}: ${percent}`),
    ['500: 25', '2,000: 100', '1,000: 50', '2 ms: 100', '0.5 ms: 25', '1 ms: 50'],
  );
  assert.throws(() => withTable(table.slice(0, -1)), /"etcd" with 3 members in docs\/performance\.md/);
  const { program, excerpt } = readDocuments(read);
  assert.ok(program.includes(excerpt) && program.includes('async fn main()') && !program.includes('#[test]'));
});
