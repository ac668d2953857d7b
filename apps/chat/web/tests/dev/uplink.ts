/**
 * Measures how much an upload over a slow uplink delays messages in an encrypted room:
 * `npm run uplink -- [http] [https] [failover] [--mbit N] [--round-trip MS] [--mib N]`. In the
 * `failover` case, the replica that served the web app over HTTPS is killed beforehand, so every
 * request goes to another origin.
 */

import assert from 'node:assert/strict';
import { randomBytes } from 'node:crypto';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { parseArgs } from 'node:util';
import { type Browser, chromium, type Page } from '@playwright/test';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import type { ReplicaStatus } from '../support/demo.ts';
import { ADA, HttpsChat } from '../support/https-chat.ts';
import { trustOption } from '../support/https.ts';
import { composer, createRoom, IS_FROM_CHECKOUT, lines, openPage, post, register, serveCheckout } from '../support/page.ts';
import type { PrivateCluster } from '../support/private.ts';
import { Uplink } from '../support/uplink.ts';

const CASES = ['http', 'https', 'failover'];
/** The replica IDs. Replica 0 leads. */
const ADAS = 1;
const BENS = 3;
const IDLE_MESSAGES = 100;
const TIMEOUT_MS = 120_000;

const { values, positionals } = parseArgs({
  allowPositionals: true,
  options: {
    mbit: { type: 'string', default: '10' },
    'round-trip': { type: 'string', default: '0' },
    mib: { type: 'string', default: '30' },
  },
});
const mbit = Number(values.mbit);
const roundTripMs = Number(values['round-trip']);
const fileBytes = Number(values.mib) * 2 ** 20;
if (!(mbit > 0 && roundTripMs >= 0 && fileBytes > 0) || positionals.some((name) => !CASES.includes(name))) {
  throw new Error(`usage: npm run uplink -- [${CASES.join('] [')}] [--mbit N] [--round-trip MS] [--mib N]`);
}

/** Starts a browser that reaches the replicas only through the uplink, and nothing else at all. */
async function launchBehind(uplink: Uplink, { cluster, certificate, ports }: HttpsChat): Promise<Browser> {
  const plain = [0, 1, 2, 3].map((id) => new URL(cluster.url(id))).map(({ host, port }) => [host, Number(port)] as const);
  const targets = [...plain, ['ada.test:443', ports.Ada] as const, ['ben.test:443', ports.Ben] as const];
  const rules = await Promise.all(targets.map(async ([host, port]) => `MAP ${host} 127.0.0.1:${await uplink.forwardTo(port)}`));
  const options = launchOptionsFor(headlessShell);
  const routing = ['--no-proxy-server', `--host-resolver-rules=${rules.join(', ')}, MAP * ~NOTFOUND`];
  return chromium.launch({ ...options, args: [...(options.args ?? []), ...routing, await trustOption(certificate)] });
}

/**
 * Runs in the page. Sends `count` messages, or sends them for as long as a file is uploading. For
 * each, it returns the time from pressing Enter until the room shows it as committed.
 */
async function timeMessages(input: HTMLTextAreaElement, count: number | 'while uploading'): Promise<number[]> {
  const shows = (rows: string, text: string) =>
    [...document.querySelectorAll(rows)].some((row) => row.textContent.includes(text));
  const until = (isTrue: () => boolean) =>
    new Promise<void>((resolve) => {
      const check = () => isTrue() && (observer.disconnect(), resolve());
      const observer = new MutationObserver(check);
      observer.observe(document.body, { subtree: true, childList: true, characterData: true });
      check();
    });
  const isUploading = () => shows('li[data-state]', 'Uploading');
  await until(() => count !== 'while uploading' || isUploading());
  const times: number[] = [];
  while (count === 'while uploading' ? isUploading() : times.length < count) {
    const text = `message ${Math.random()}`;
    input.value = text;
    input.dispatchEvent(new Event('input', { bubbles: true }));
    // The pause is random, so that messages do not fall into step with the upload's requests.
    await new Promise((resolve) => setTimeout(resolve, Math.random() * 100));
    const startMs = performance.now();
    input.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true, cancelable: true }));
    await until(() => shows('li[data-index]', text));
    times.push(performance.now() - startMs);
  }
  return times;
}

async function sendFile(page: Page, { folder }: PrivateCluster, name: string, bytes: number): Promise<void> {
  await writeFile(join(folder, name), randomBytes(bytes));
  await page.locator('input[type=file]').setInputFiles(join(folder, name));
  await composer(page).press('Enter');
}

async function viewOf(cluster: PrivateCluster): Promise<number> {
  const { replicas } = (await (await fetch(`${cluster.url(BENS)}/status`)).json()) as { replicas: ReplicaStatus[] };
  return replicas[BENS]?.view ?? NaN;
}

function percentiles(times: number[]): string {
  const sorted = times.toSorted((a, b) => a - b);
  const columns = [50, 90, 99].map((rank) => `p${rank} ${sorted[Math.ceil((rank * sorted.length) / 100) - 1]?.toFixed(0)} ms`);
  return `${columns.join(', ')} (${times.length} messages)`;
}

async function enterRoom(browser: Browser, chat: HttpsChat, name: string): Promise<Page> {
  const { cluster } = chat;
  if (name !== 'http') {
    await chat.serveHttps(ADAS, 'Ada');
    await chat.serveHttps(BENS, 'Ben');
  }
  // The program's service worker would store the program's own web app.
  const page = await (await browser.newContext({ serviceWorkers: IS_FROM_CHECKOUT ? 'block' : 'allow' })).newPage();
  page.setDefaultTimeout(TIMEOUT_MS);
  if (IS_FROM_CHECKOUT) {
    await serveCheckout(page, new URL(ADA).host);
  }
  await openPage(page, `${name === 'http' ? cluster.url(ADAS) : ADA}/${new URL(cluster.links[ADAS] ?? '').hash}`);
  await register(page, 'Ada');
  await createRoom(page, 'Attic', 'invite-only');
  await post(page, 'hello');
  // A first file loads the remaining code. Playwright then stops intercepting requests, which would
  // delay them and hide CORS preflights.
  await sendFile(page, cluster, 'first.bin', 100);
  await lines(page, 'first.bin')
    .getByRole('button', { name: /Download/ })
    .waitFor();
  await page.context().unrouteAll();
  if (name === 'failover') {
    cluster.signal(ADAS, 'SIGKILL');
  }
  await composer(page).evaluate(timeMessages, 5);
  return page;
}

async function measure(page: Page, cluster: PrivateCluster, uplink: Uplink): Promise<void> {
  console.log(`  Idle:      ${percentiles(await composer(page).evaluate(timeMessages, IDLE_MESSAGES))}`);
  const view = await viewOf(cluster);
  await sendFile(page, cluster, 'large.bin', fileBytes);
  await page.waitForFunction(() => document.querySelector('li[data-state]')?.textContent.includes('Uploading'));
  const startMs = performance.now();
  const startBytes = uplink.sentBytes;
  const times = await composer(page).evaluate(timeMessages, 'while uploading' as const);
  await lines(page, 'large.bin').waitFor();
  const seconds = (performance.now() - startMs) / 1_000;
  const traffic = uplink.sentBytes - startBytes;
  assert.ok(traffic > 0.9 * fileBytes, 'the file has bypassed the uplink');
  const share = (bytes: number) => `${((bytes * 8) / seconds / mbit / 10_000).toFixed(0)} %`;
  console.log(`  Uploading: ${percentiles(times)}`);
  console.log(
    `  The upload took ${seconds.toFixed(1)} s. The file used ${share(fileBytes)} of the link, and all traffic ${share(traffic)}.`,
  );
  console.log(`  View changes: ${(await viewOf(cluster)) - view}`);
}

for (const name of positionals.length > 0 ? positionals : CASES) {
  console.log(`${name}: ${values.mib} MiB at ${mbit} Mbit/s, with a round-trip time of ${roundTripMs} ms`);
  const chat = await HttpsChat.start(launchOptionsFor(headlessShell));
  const uplink = new Uplink(mbit, roundTripMs);
  let browser: Browser | undefined;
  try {
    await chat.browser.close();
    browser = await launchBehind(uplink, chat);
    await measure(await enterRoom(browser, chat, name), chat.cluster, uplink);
  } finally {
    await browser?.close();
    uplink.close();
    await chat.stop();
  }
}
