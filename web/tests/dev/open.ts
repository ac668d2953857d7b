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
const [FEW, MANY] = [300, 20_000];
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

async function fill(demo: Demo, page: Page, word: string, count: number): Promise<void> {
  const file = `${demo.home}.${word}.log`;
  await writeFile(file, Array.from({ length: count }, (_, at) => `[12:00] <guest${at % 5}> ${word} ${at}\n`).join(''));
  await demo.run('chat', 'import', file, '--room', ROOM, '--yes', '--date', '2020-01-01', '--home', demo.home);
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
  await fill(demo, page, 'late', MANY);
  const longestMs = await page.evaluate(() => (window as unknown as Watched).longestMs);
  console.log(`Longest task while ${MANY} lines are imported: ${longestMs === 0 ? 'below 50' : Math.round(longestMs)} ms`);
} finally {
  await browser.close();
  await demo.stop();
}
