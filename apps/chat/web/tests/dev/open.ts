/**
 * What it takes to open a room, and the longest task while 20,000 lines are imported into it:
 * `npm run open`. It measures the page inside `$OUTVOTE_BINARY`, so two programs can be compared.
 */

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { chromium, type Page } from '@playwright/test';
import { Demo } from '../support/demo.ts';
import { createRoom, lines, openPage, post, register } from '../support/page.ts';

const ROUNDS = 15;
const FEW = 300;
const MANY = 20_000;
const ROOM = 'annals';

type Watched = { openedMs: number; longestMs: number };

/** Notes when the first line stands, and the longest task. Runs in the page. */
function watch(): void {
  const watched = Object.assign(window, { openedMs: 0, longestMs: 0 });
  new MutationObserver(() => {
    watched.openedMs ||= document.querySelector('li[data-index]') === null ? 0 : performance.now();
  }).observe(document, { subtree: true, childList: true });
  new PerformanceObserver((list) => {
    watched.longestMs = Math.max(watched.longestMs, ...list.getEntries().map(({ duration }) => duration));
  }).observe({ type: 'longtask' });
}

type Traced = { name: string; pid: number; tid: number; tdur?: number; args?: { name?: string } };

/** Processor time of the page's longest task: on a busy machine the clock counts others' too. */
function longestBusyMs(trace: Buffer): number {
  const { traceEvents } = JSON.parse(trace.toString()) as { traceEvents: Traced[] };
  const threadOf = ({ pid, tid }: Traced) => `${pid} ${tid}`;
  const main = new Set(traceEvents.filter(({ args }) => args?.name === 'CrRendererMain').map(threadOf));
  const tasks = traceEvents.filter((event) => event.name === 'RunTask' && main.has(threadOf(event)));
  return tasks.reduce((most, { tdur = 0 }) => Math.max(most, tdur), 0) / 1_000;
}

async function fill(demo: Demo, page: Page, word: string, count: number): Promise<void> {
  const file = `${demo.home}.${word}.log`;
  await writeFile(file, Array.from({ length: count }, (_, at) => `[12:00] <guest${at % 5}> ${word} ${at}\n`).join(''));
  await demo.run('chat', 'import', file, '--room', ROOM, '--public', '--yes', '--date', '2020-01-01', '--home', demo.home);
  await lines(page, `${word} ${count - 1}`).waitFor({ timeout: 300_000 });
}

const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
const args = ['--no-sandbox', '--disable-features=LocalNetworkAccessChecks'];
const browser = await chromium.launch({ ...(executablePath === undefined ? {} : { executablePath }), args });
const demo = await Demo.start();
try {
  const page = await browser.newPage();
  await page.addInitScript(watch);
  await openPage(page, demo.url(0));
  await register(page, 'ada');
  await createRoom(page, ROOM);
  await demo.run('chat', 'register', 'importer', '--home', demo.home);
  await fill(demo, page, 'early', FEW);
  await post(page, 'read up to here');
  const times: number[] = [];
  for (let round = 0; round < ROUNDS; round += 1) {
    await page.reload();
    await lines(page, 'read up to here').waitFor();
    times.push(await page.evaluate(() => (window as unknown as Watched).openedMs));
    await page.waitForTimeout(500);
  }
  const [least, median, most] = [0, ROUNDS >> 1, ROUNDS - 1].map((at) => Math.round(times.sort((a, b) => a - b)[at] ?? 0));
  console.log(`From loading the page to the lines of a room: ${median} ms (median of ${ROUNDS}, ${least} to ${most})`);
  await page.evaluate(() => Object.assign(window, { longestMs: 0 }));
  await browser.startTracing(page, { categories: ['disabled-by-default-devtools.timeline', '__metadata'] });
  await fill(demo, page, 'late', MANY);
  const busyMs = longestBusyMs(await browser.stopTracing());
  const longestMs = await page.evaluate(() => (window as unknown as Watched).longestMs);
  console.log(`Longest task while ${MANY} lines are imported: ${longestMs === 0 ? 'below 50' : Math.round(longestMs)} ms`);
  console.log(`Most processor time in one task: ${Math.round(busyMs)} ms`);
} finally {
  await browser.close();
  await demo.stop();
}
