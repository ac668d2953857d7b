/**
 * How smoothly the page moves: `npm run frames` scrolls through 100,000 messages and plays the
 * Stage, and prints what the browser's own tracing says of each: the frames that were drawn, and
 * what the page itself worked for each of them. Drawing may take longer where there is no graphics
 * processor, as a plain list shows that is scrolled alike. Nothing else may run meanwhile.
 */

import { existsSync } from 'node:fs';
import { type Browser, chromium, type Page } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { Gateways, type Shown } from '../support/gateway.ts';
import { register } from '../support/page.ts';

const MESSAGES = 100_000;
const SECONDS = 5;
const WAY_UP = 16_000;
const WAY_DOWN = -30_000;
const SIZE = { width: 1440, height: 900 };
/** A frame that is shown so late was missed by who looks. */
const LATE_MS = 1.5 * (1_000 / 60);
/** The browser draws nothing for so long only where nothing moves. */
const STILL_MS = 100;
const CATEGORIES = ['devtools.timeline', 'disabled-by-default-devtools.timeline', 'disabled-by-default-devtools.timeline.frame'];
/** Script, style and layout. What is within another one of these counts once. */
const WORK = [
  'EventDispatch',
  'FunctionCall',
  'TimerFire',
  'FireAnimationFrame',
  'FireIdleCallback',
  'RunMicrotasks',
  'MinorGC',
  'MajorGC',
  'UpdateLayoutTree',
  'Layout',
];

/** In microseconds; `tdur` without what other threads did meanwhile. */
type TraceEvent = { name: string; pid: number; tid: number; ts: number; dur?: number; tdur?: number };

const inOrder = (numbers: readonly number[]) => [...numbers].sort((a, b) => a - b);
const sum = (numbers: readonly number[]) => numbers.reduce((all, one) => all + one, 0);

/** How long the page worked for each of its frames. */
function workMs(events: readonly TraceEvent[]): number[] {
  const begun = events.filter(({ name }) => name === 'BeginMainThreadFrame').sort((a, b) => a.ts - b.ts);
  const own = events.filter(({ name, pid, tid }) => WORK.includes(name) && pid === begun[0]?.pid && tid === begun[0].tid);
  const frames = begun.map(() => 0);
  let at = -1;
  let end = 0;
  for (const { ts, dur = 0, tdur = dur } of own.sort((a, b) => a.ts - b.ts || (b.dur ?? 0) - (a.dur ?? 0))) {
    while ((begun[at + 1]?.ts ?? Infinity) <= ts) {
      at += 1;
    }
    if (ts >= end && at >= 0) {
      frames[at] = (frames[at] ?? 0) + tdur / 1_000;
    }
    end = Math.max(end, ts + dur);
  }
  return inOrder(frames);
}

/** Traces the browser while this runs, and prints the frames that it drew. */
async function measure(browser: Browser, page: Page, what: string, run: () => Promise<void>): Promise<void> {
  await browser.startTracing(page, { categories: CATEGORIES });
  await run();
  const { traceEvents } = JSON.parse((await browser.stopTracing()).toString()) as { traceEvents: TraceEvent[] };
  const times = (wanted: string) => inOrder(traceEvents.filter(({ name }) => name === wanted).map(({ ts }) => ts / 1_000));
  const gaps = (at: readonly number[]) => at.slice(1).map((end, index) => ({ start: at[index] ?? end, end }));
  const still = gaps(times('BeginFrame')).filter(({ start, end }) => end - start > STILL_MS);
  const moving = gaps(times('DrawFrame')).filter(({ start, end }) => !still.some((rest) => rest.start < end && rest.end > start));
  const waits = inOrder(moving.map(({ start, end }) => end - start));
  const work = workMs(traceEvents);
  const tasks = traceEvents.filter(({ name }) => name === 'RunTask').map(({ dur = 0 }) => dur / 1_000);
  const figures = [
    `${((1_000 * waits.length) / sum(waits)).toFixed(1)} frames a second`,
    `${waits.filter((wait) => wait > LATE_MS).length} of ${waits.length} late`,
    `the longest wait ${(waits.at(-1) ?? 0).toFixed(0)} ms`,
    `the page's own work ${(sum(work) / work.length).toFixed(1)} ms a frame`,
    `99 of 100 below ${(work[Math.floor(0.99 * work.length)] ?? 0).toFixed(1)} ms`,
    `the longest task ${Math.max(0, ...tasks).toFixed(0)} ms`,
  ];
  console.log(`${what}: ${figures.join(', ')}`);
}

/** As a finger does it, steadily. */
async function scroll(page: Page, pixels: number): Promise<void> {
  const session = await page.context().newCDPSession(page);
  const gesture = { x: 700, y: 400, yDistance: pixels, speed: Math.abs(pixels) / SECONDS, gestureSourceType: 'mouse' as const };
  await session.send('Input.synthesizeScrollGesture', gesture);
}

const words = 'the rope is in the car and the hut is open until Sunday'.split(' ');
const texts = Array.from({ length: MESSAGES }, (_, index) => words.slice(0, 1 + ((index * 7) % words.length)).join(' '));

const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
const browser = await chromium.launch({ ...(executablePath === undefined ? {} : { executablePath }), args: ['--no-sandbox'] });

const plain = await browser.newPage({ viewport: SIZE });
const rows = texts.map((text) => `<div>${text}</div>`).join('');
await plain.setContent(
  `<body style="margin: 0"><div style="height: 100vh; overflow: auto; background: #fff; font: 15px/24px sans-serif">${rows}</div>`,
);
await measure(browser, plain, `Scrolling a plain list of ${MESSAGES} lines`, () => scroll(plain, WAY_DOWN));
await plain.close();

const gateways = new Gateways(makeCluster('frames', 4, true));
await gateways.start();
const page = await browser.newPage({ viewport: SIZE });
await page.goto(gateways.url(0));
await register(page, 'ada');
const key = 'ab'.repeat(32);
gateways.chat.names.set(key, 'grace');
gateways.chat.messages.push(
  ...texts.map((text, index): Shown => ({ index, sequence: index + 1, room: 'lobby', author: 'grace', key, text, receipt: '' })),
);
await page.reload();
await page.locator(`li[data-index="${MESSAGES - 1}"]`).waitFor();
await measure(browser, page, 'Scrolling up while earlier messages come', () => scroll(page, WAY_UP));
// All of them are in the page from here on.
await page.getByRole('button', { name: 'Go to first unread' }).click();
await page.locator('li[data-index="0"]').waitFor({ timeout: 300_000 });
await measure(browser, page, `Scrolling through ${MESSAGES} messages`, () => scroll(page, WAY_DOWN));
await page.locator('.chip').click();
await page.getByRole('button', { name: 'See them vote' }).click();
await page.getByRole('button', { name: 'Back to live' }).first().click();
await page.getByRole('button', { name: 'A machine lies' }).click();
await page.getByRole('button', { name: 'Next', exact: true }).click();
await measure(browser, page, 'Playing the Stage', () => page.waitForTimeout(SECONDS * 1_000));
await browser.close();
await gateways.stop();
