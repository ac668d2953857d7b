/**
 * `npm run files` sends and downloads a 100 MiB file in an encrypted room, and measures the time
 * and the browser's added memory. It then sends a file at 64 kbit/s. It needs Linux.
 */

import assert from 'node:assert/strict';
import { spawn } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { type Browser, chromium, expect, type Page } from '@playwright/test';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import { composer, createRoom, lines, openPage, post, register, waiting } from '../support/page.ts';
import { freePorts } from '../support/ports.ts';
import { PrivateCluster } from '../support/private.ts';

const MIB = 1024 * 1024;
const TIMEOUT_MS = 600_000;
const secondsSince = (startMs: number) => ((performance.now() - startMs) / 1_000).toFixed(1);

const cluster = await PrivateCluster.start();
const pathOf = (name: string) => join(cluster.folder, name);
const port = await freePorts();

/** Returns a process's memory in bytes, without the files that it has mapped. */
function memoryOf(pid: number): number {
  try {
    const sizes = readFileSync(`/proc/${pid}/status`, 'utf8').matchAll(/^Rss(?:Anon|Shmem):\s+(\d+)/gm);
    return [...sizes].reduce((sum, [, kib]) => sum + 1_024 * Number(kib), 0);
  } catch {
    return 0;
  }
}

async function firstTabTitle(): Promise<string | undefined> {
  const tabs = await fetch(`http://127.0.0.1:${port}/json/list`).then(
    (response) => response.json(),
    () => [],
  );
  return (tabs as { type: string; title: string }[]).find(({ type }) => type === 'page')?.title;
}

async function connect(): Promise<[Browser, Page]> {
  const browser = await chromium.connectOverCDP(`http://127.0.0.1:${port}`, { isLocal: true });
  const page = browser.contexts()[0]?.pages()[0];
  assert.ok(page !== undefined);
  page.setDefaultTimeout(TIMEOUT_MS);
  return [browser, page];
}

/**
 * Prints the time and the peak of added memory from `start` until the page's title is `name`.
 * Playwright disconnects meanwhile, because the developer tools keep the bodies of requests and
 * responses.
 */
async function measure(name: string, browser: Browser, start: () => Promise<void>): Promise<void> {
  const { processInfo } = await (await browser.newBrowserCDPSession()).send('SystemInfo.getProcessInfo');
  const total = () => processInfo.reduce((sum, { id }) => sum + memoryOf(id), 0);
  const before = total();
  const startMs = performance.now();
  assert.ok(before > 0, 'the browser’s memory could not be read');
  let peak = before;
  const sampler = setInterval(() => (peak = Math.max(peak, total())), 50).unref();
  await start();
  await browser.close();
  await expect.poll(firstTabTitle, { timeout: TIMEOUT_MS, intervals: [200] }).toBe(name);
  clearInterval(sampler);
  console.log(`${name} 100 MiB: ${secondsSince(startMs)} s, ${Math.round((peak - before) / MIB)} MiB of added memory`);
}

async function sendLargeFile(): Promise<void> {
  const [browser, page] = await connect();
  await openPage(page, cluster.links[0] ?? '');
  await register(page, 'Ada');
  await createRoom(page, 'Attic', 'invite-only');
  await post(page, 'hello');
  // A first file loads the remaining code, which Playwright can serve only while it is connected.
  await send(page, pathOf('first.bin'));
  await lines(page, 'first.bin')
    .getByRole('button', { name: /Download/ })
    .waitFor();
  await page.locator('input[type=file]').setInputFiles(pathOf('larger.bin'));
  console.log(await page.getByRole('alert').filter({ hasText: 'too large' }).innerText());
  await page.getByRole('button', { name: 'Do not send larger.bin' }).click();
  await page.evaluate(() => {
    const isSent = () => [...document.querySelectorAll('li[data-index]')].some((row) => row.textContent.includes('large.bin'));
    const timer = setInterval(() => isSent() && (clearInterval(timer), (document.title = 'Sending')), 200);
  });
  await measure('Sending', browser, () => send(page, pathOf('large.bin')));
}

async function send(page: Page, path: string): Promise<void> {
  await page.locator('input[type=file]').setInputFiles(path);
  await composer(page).press('Enter');
}

/** Measures until the web app hands the file to the browser, which `saveLargeFile` then saves. */
async function downloadLargeFile(): Promise<void> {
  const [browser, page] = await connect();
  await page.evaluate(() => {
    HTMLAnchorElement.prototype.click = function () {
      document.title = 'Downloading';
      document.body.append(Object.assign(this, { id: 'downloaded' }));
    };
  });
  const button = lines(page, 'large.bin').getByRole('button', { name: /Download/ });
  await measure('Downloading', browser, () => button.click());
}

async function saveLargeFile(page: Page): Promise<void> {
  const [download] = await Promise.all([page.waitForEvent('download'), page.locator('#downloaded').dispatchEvent('click')]);
  assert.ok(readFileSync(await download.path()).equals(readFileSync(pathOf('large.bin'))), 'the downloaded file differs');
}

async function sendSlowly(page: Page): Promise<void> {
  const devTools = await page.context().newCDPSession(page);
  await devTools.send('Network.enable');
  await devTools.send('Network.emulateNetworkConditions', {
    offline: false,
    latency: 100,
    uploadThroughput: 8_000,
    downloadThroughput: -1,
  });
  const startMs = performance.now();
  await send(page, pathOf('slow.bin'));
  await waiting(page).filter({ hasText: 'Uploading' }).waitFor();
  const textMs = performance.now();
  await composer(page).fill('meanwhile');
  await composer(page).press('Enter');
  await lines(page, 'meanwhile').waitFor();
  console.log(`Sending a text during an upload at 64 kbit/s: ${secondsSince(textMs)} s`);
  await lines(page, 'slow.bin').waitFor();
  console.log(`Sending 512 KiB at 64 kbit/s: ${secondsSince(startMs)} s`);
}

// The profile is on disk, because a temporary one would keep IndexedDB in memory.
const options = [
  '--headless',
  `--remote-debugging-port=${port}`,
  `--user-data-dir=${pathOf('profile')}`,
  '--no-proxy-server',
  '--host-resolver-rules=MAP * ~NOTFOUND, EXCLUDE 127.0.0.1',
  'about:blank',
];
const child = spawn(headlessShell ?? chromium.executablePath(), [...(launchOptionsFor(undefined).args ?? []), ...options], {
  stdio: 'ignore',
  // Debian starts the browser from a script, so it gets a process group that can be stopped.
  detached: true,
});
const exit = once(child, 'exit');
try {
  writeFileSync(pathOf('first.bin'), randomBytes(100));
  writeFileSync(pathOf('large.bin'), randomBytes(100 * MIB));
  writeFileSync(pathOf('larger.bin'), Buffer.alloc(100 * MIB + 1));
  writeFileSync(pathOf('slow.bin'), randomBytes(MIB / 2));
  await expect.poll(firstTabTitle, { timeout: TIMEOUT_MS }).toBeDefined();
  await sendLargeFile();
  await downloadLargeFile();
  const [browser, page] = await connect();
  await saveLargeFile(page);
  await sendSlowly(page);
  await browser.close();
} finally {
  if (child.pid !== undefined) {
    process.kill(-child.pid);
  }
  await exit;
  await cluster.stop();
}
