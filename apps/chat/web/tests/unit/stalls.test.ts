import assert from 'node:assert/strict';
import { test, type TestContext } from 'node:test';
import { resumeStalls } from '../../src/lib/media/stalls.ts';

const WEBKIT_GTK = 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/605.1.15 Version/60.5 Safari/605.1.15';
const SAFARI = 'Mozilla/5.0 (Macintosh; Intel Mac OS X 10_15_7) AppleWebKit/605.1.15 Version/18.5 Safari/605.1.15';
const CHROMIUM = 'Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140.0 Safari/537.36';
const STALLED = {
  currentTime: 3,
  duration: 10,
  from: 0,
  to: 10,
  paused: false,
  seeking: false,
  ended: false,
  endsOnPause: false,
  error: null as MediaError | null,
  speed: 0,
  isClosed: false,
  userAgent: WEBKIT_GTK,
};

/** Returns the methods that are called on a player within four seconds. */
function callsOn({ mock: { timers } }: TestContext, changes: Partial<typeof STALLED>): string[] {
  const state = { ...STALLED, ...changes };
  const calls = [] as string[];
  const player = {
    ...state,
    buffered: { length: 1, start: () => state.from, end: () => state.to },
    pause() {
      calls.push('pause');
      this.ended = state.endsOnPause;
    },
    play: () => Promise.resolve(void calls.push('play')),
  };
  timers.enable({ apis: ['setInterval'] });
  const stop = resumeStalls(player, state.userAgent);
  timers.tick(2_000);
  player.currentTime += state.speed;
  if (state.isClosed) {
    stop();
  }
  timers.tick(2_000);
  return calls;
}

for (const [name, changes] of Object.entries({
  'in the middle of a download': { to: 6 },
  'just before the end of the file': { currentTime: 9, to: 9.99 },
})) {
  test(`a player that stalls ${name} is resumed`, (context) => assert.deepEqual(callsOn(context, changes), ['pause', 'play']));
}

for (const [name, changes] of Object.entries({
  advances: { speed: 1 },
  'is paused': { paused: true },
  'is closed': { isClosed: true },
  'has ended': { ended: true },
  seeks: { seeking: true },
  'has failed': { error: { code: 3 } as MediaError },
  'waits for data': { to: 4 },
  'has only later data': { from: 4 },
  'runs in Safari': { userAgent: SAFARI },
  'runs in Chromium': { userAgent: CHROMIUM },
})) {
  test(`a player that ${name} is left alone`, (context) => assert.deepEqual(callsOn(context, changes), []));
}

test('a stalled player that turns out to be at the end does not start again', (context) => {
  assert.deepEqual(callsOn(context, { endsOnPause: true }), ['pause']);
});
