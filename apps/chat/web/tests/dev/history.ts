/**
 * Measures a long encrypted room: `MESSAGES=100000 npm run history`. It times the web app inside
 * `$OUTVOTE_BINARY` from each click until the wanted message is on screen.
 */

import { existsSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { chromium, type Locator, type Page } from '@playwright/test';
import { Demo } from '../support/demo.ts';
import { lines, openPage, openRoom, register, search } from '../support/page.ts';

const MESSAGES = Number(process.env['MESSAGES'] ?? 100_000);
const ROOM = 'annals';
const SAMPLE_MS = 2_000;
const FIRST_DAY_MS = Date.UTC(2020, 0, 1);
const DAYS = 100;

if (!Number.isInteger(MESSAGES) || MESSAGES < 1_000) {
  throw new Error('MESSAGES must be a whole number of at least 1000');
}

const dayOf = (at: number) => new Date(FIRST_DAY_MS + Math.floor((at * DAYS) / MESSAGES) * 86_400_000).toISOString().slice(0, 10);
/** The searched word occurs once near the beginning and once near the end. */
const textOf = (at: number) => `message ${at} ${at === 200 || at === MESSAGES - 200 ? 'aardvark' : 'with a few ordinary words'}`;
const report = (what: string, ms: number) => console.log(`${what}: ${Math.round(ms).toLocaleString('en')} ms`);

/** Resolves with the time at which the locator first matches. `waitFor` polls too rarely. */
async function appears(locator: Locator): Promise<number> {
  while ((await locator.count()) === 0) {
    await new Promise((resolve) => setTimeout(resolve, 20));
  }
  return performance.now();
}

async function time(what: string, button: Locator, result: Locator): Promise<void> {
  await button.waitFor();
  const startMs = performance.now();
  await button.dispatchEvent('click');
  report(what, (await appears(result)) - startMs);
}

async function fill(demo: Demo, page: Page): Promise<void> {
  const chat = (...words: string[]) => demo.run('chat', ...words, '--home', demo.home);
  const file = `${demo.home}.log`;
  const log = Array.from({ length: MESSAGES }, (_, at) => `[${dayOf(at)} 12:00:00] <guest${at % 5}> ${textOf(at)}\n`);
  await writeFile(file, log.join(''));
  await chat('register', 'importer');
  await chat('create', ROOM);
  await openPage(page, /http\S*#\S*/.exec(await chat('invite', ROOM, '--history'))?.[0] ?? '');
  await register(page, 'ada');
  await page.getByText('End-to-end encrypted').waitFor();
  await openRoom(page, 'lobby');
  console.log(`Importing ${MESSAGES.toLocaleString('en')} messages …`);
  await chat('import', file, '--room', ROOM, '--yes');
  await page.locator('.room-row', { hasText: `message ${MESSAGES - 1} ` }).waitFor();
}

/** Each measurement starts in a freshly loaded page, which has read nothing of the room. */
async function openFresh(page: Page, label?: string): Promise<void> {
  await openRoom(page, 'lobby');
  await page.reload();
  const row = page.locator('.room-row', { hasText: ROOM });
  const newest = lines(page, `message ${MESSAGES - 1} `);
  await (label === undefined ? row.click().then(() => appears(newest)) : time(label, row, newest));
}

async function measureJumps(page: Page): Promise<void> {
  await openFresh(page, 'Open the room');
  await search(page, '');
  await time('Go to the beginning', page.getByRole('button', { name: 'Go to the first message' }), lines(page, 'message 0 '));
  const startMs = performance.now();
  await page.getByText('Checking for edits and reactions').waitFor({ state: 'hidden' });
  report('  then the background check for edits and reactions', performance.now() - startMs);
  await openFresh(page);
  await search(page, '');
  const at = Math.ceil(MESSAGES / 4);
  await page.getByLabel('Go to a date').fill(dayOf(at));
  await time('Go to a date', page.getByRole('button', { name: 'Go', exact: true }), lines(page, `message ${at} `));
}

async function measureSearch(page: Page): Promise<void> {
  await openFresh(page);
  const devtools = await page.context().newCDPSession(page);
  const heapMb = async () => {
    await devtools.send('HeapProfiler.collectGarbage');
    return Math.round((await devtools.send('Runtime.getHeapUsage')).usedSize / 1e6);
  };
  const before = await heapMb();
  let peak = before;
  await search(page, 'aardvark');
  const startMs = performance.now();
  const first = appears(page.getByRole('option', { name: 'aardvark' }));
  const all = page.getByRole('button', { name: 'Search all messages' });
  await (MESSAGES > 10_000 ? all.dispatchEvent('click') : undefined);
  report('Search, first result', (await first) - startMs);
  const sampler = setInterval(() => void heapMb().then((mb) => (peak = Math.max(peak, mb))), SAMPLE_MS);
  const oldHit = page.getByRole('option', { name: 'message 200 aardvark' });
  await oldHit.waitFor();
  await page.getByRole('progressbar', { name: 'Search progress' }).waitFor({ state: 'hidden' });
  report('Search, whole room', performance.now() - startMs);
  clearInterval(sampler);
  peak = Math.max(peak, await heapMb());
  console.log(`Search, JavaScript heap after garbage collection: ${before} MB before, at most ${peak} MB`);
  await time('Open the oldest search result', oldHit, lines(page, 'message 200 aardvark'));
}

const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
const args = ['--no-sandbox', '--disable-features=LocalNetworkAccessChecks'];
const browser = await chromium.launch({ ...(executablePath === undefined ? {} : { executablePath }), args });
const demo = await Demo.start();
try {
  const page = await browser.newPage();
  page.setDefaultTimeout(900_000);
  await fill(demo, page);
  await measureJumps(page);
  await measureSearch(page);
} finally {
  await browser.close();
  await demo.stop();
}
