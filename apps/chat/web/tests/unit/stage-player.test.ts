import assert from 'node:assert/strict';
import test, { type TestContext } from 'node:test';
import { type Film, LINE, readingMs, type Step } from '../../src/lib/stage/film.ts';
import { Player } from '../../src/lib/stage/player.ts';

const STEP: Step = { leader: 0, liars: [], silent: [], ballots: [], what: 'Three equal votes', reason: 'decide.' };
const READ_MS = 1_200 + 4 * 270;

const film = (title: string): Film => ({ title, how: '', answers: LINE, subject: '', steps: [STEP, STEP, STEP] });

/** A player with two scenes, and what it shows in a few words. */
function begin({ mock }: TestContext) {
  mock.timers.enable({ apis: ['setTimeout'] });
  const scenes = [
    { name: 'first', film: film('first') },
    { name: 'game', film: null },
  ];
  let sent = 'now';
  const player: Player = new Player(scenes, () => {
    const { showing, offered } = player;
    sent = showing.kind === 'film' ? `${showing.film.title} ${showing.at}${showing.isPlaying ? ' plays' : ''}` : showing.kind;
    sent += offered === null ? '' : `, offers ${offered.title}`;
  });
  const after = (ms: number) => {
    mock.timers.tick(ms);
    return sent;
  };
  return { player, after };
}

test('a scene begins still, and the main button leads through the tour to the doors', (context) => {
  const { player, after } = begin(context);
  player.openScene(0);
  const seen = [after(60_000)];
  for (let presses = 0; presses < 4; presses += 1) {
    player.next();
    seen.push(after(60_000));
  }
  assert.deepEqual(seen, ['first 0', 'first 1', 'first 2', 'game', 'doors']);
});

test('each step is shown for as long as its words take, and a film stays on its last one', (context) => {
  const { player, after } = begin(context);
  assert.equal(readingMs(STEP), READ_MS);
  player.replay(film('mine'));
  assert.deepEqual([READ_MS - 1, 1, READ_MS, READ_MS, 60_000].map(after), [
    'mine 0 plays',
    'mine 1 plays',
    'mine 2 plays',
    'mine 2',
    'mine 2',
  ]);
  player.toggle();
  assert.equal(after(0), 'mine 0 plays');
});

test('a step by hand pauses, stays within the film, and lets votes fly only forth', (context) => {
  const { player, after } = begin(context);
  const isFlying = () => player.showing.kind === 'film' && player.showing.isFlying;
  player.replay(film('mine'));
  player.stepBy(1);
  assert.deepEqual([after(60_000), isFlying()], ['mine 1', true]);
  player.stepBy(-1);
  player.stepBy(-1);
  assert.deepEqual([after(0), isFlying()], ['mine 0', false]);
  player.goTo(2);
  player.stepBy(1);
  assert.equal(after(0), 'mine 2');
  player.next();
  assert.equal(after(0), 'now');
});

test('what happens plays by itself, unless the visitor is busy: then it is offered', (context) => {
  const { player, after } = begin(context);
  const died = film('died');
  const lied = film('lied');
  player.announce(died);
  player.announce(lied);
  assert.equal(after(READ_MS), 'died 1 plays, offers lied');
  player.replay(lied);
  player.goTo(2);
  assert.equal(after(0), 'lied 2');
  player.announce(died);
  assert.equal(after(0), 'died 0 plays');
  player.openScene(1);
  player.announce(lied);
  assert.equal(after(60_000), 'game, offers lied');
});

test('nothing plays on after the visitor has left it', (context) => {
  const { player, after } = begin(context);
  player.replay(film('mine'));
  player.backToLive();
  assert.equal(after(60_000), 'now');
  player.replay(film('mine'));
  player.stop();
  assert.equal(after(60_000), 'mine 0 plays');
});

test('news of one step is not replaced by what happens with it', (context) => {
  const { player, after } = begin(context);
  player.announce({ ...film('made'), steps: [STEP] });
  player.announce(film('died'));
  assert.equal(after(0), 'made 0 plays, offers died');
  assert.equal(after(READ_MS), 'made 0, offers died');
  player.announce(film('lied'));
  assert.equal(after(0), 'lied 0 plays');
});

test('an outdated replay gives way to the offered one, or else to the live view', (context) => {
  const { player, after } = begin(context);
  const retract = (outdated: string) => (player.retract(({ title }) => title === outdated), after(0));
  ['first', 'second'].forEach((title) => player.announce(film(title)));
  assert.deepEqual(['other', 'first', 'second'].map(retract), ['first 0 plays, offers second', 'second 0 plays', 'now']);
  ['first', 'second'].forEach((title) => player.announce(film(title)));
  assert.equal(retract('second'), 'first 0 plays');
});
