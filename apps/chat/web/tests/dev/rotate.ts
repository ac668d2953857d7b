/**
 * What it takes to change the key of a room of 200 devices: `npm run rotate`. It measures the page
 * inside `$OUTVOTE_BINARY`, from Enter until the message stands under the new key.
 */

import { existsSync } from 'node:fs';
import { chromium, type Page } from '@playwright/test';
import { newPair } from '../../src/lib/encryption/hpke.ts';
import { Client } from '../support/client.ts';
import { Demo } from '../support/demo.ts';
import { composer, lines, openPage, openRoom, register, title } from '../support/page.ts';

const DEVICES = Number(process.env['DEVICES'] ?? 200);
const ROUNDS = 7;
const ROOM = 'assembly';

/** Sends the draft, and says how long it took until it stood, and the longest task. */
function send(page: Page, text: string): Promise<[number, number]> {
  return composer(page).evaluate(async (field, wanted) => {
    let longestMs = 0;
    const tasks = new PerformanceObserver(
      (list) => (longestMs = Math.max(longestMs, ...list.getEntries().map((one) => one.duration))),
    );
    tasks.observe({ type: 'longtask' });
    const startMs = performance.now();
    field.dispatchEvent(new KeyboardEvent('keydown', { key: 'Enter', bubbles: true }));
    await new Promise<void>((resolve) => {
      const stands = () => [...document.querySelectorAll('li[data-index]')].some((row) => row.textContent.includes(wanted));
      new MutationObserver(() => stands() && resolve()).observe(document, { subtree: true, childList: true });
    });
    tasks.disconnect();
    return [performance.now() - startMs, longestMs];
  }, text);
}

const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
const args = ['--no-sandbox', '--disable-features=LocalNetworkAccessChecks'];
const browser = await chromium.launch({ ...(executablePath === undefined ? {} : { executablePath }), args });
const demo = await Demo.start();
try {
  const page = await browser.newPage();
  await openPage(page, demo.url(0));
  await register(page, 'ada');
  const host = await Client.register(demo.url(0), 'host');
  await host.act({ kind: 'create-room', room: ROOM, access: 'invite-only' });
  const guests: Client[] = [];
  while (guests.length < DEVICES - 1 + ROUNDS) {
    const guest = await Client.register(demo.url(0), `guest${guests.length}`);
    await guest.act({ kind: 'set-encryption-key', key: (await newPair()).publicKey, version: 1 });
    await host.act({ kind: 'invite', room: ROOM, member: guest.signer.publicKey });
    guests.push(guest);
  }
  await host.handOver(ROOM, 'ada');
  await host.act({ kind: 'leave', room: ROOM });
  await openRoom(page, ROOM);
  await title(page).click();
  await page.getByRole('button', { name: 'Turn on end-to-end encryption' }).click();
  await lines(page, 'turned on end-to-end encryption').waitFor();
  await page.getByRole('button', { name: 'Close details' }).click();
  const rounds: [number, number][] = [];
  for (const [round, guest] of guests.slice(0, ROUNDS).entries()) {
    await guest.act({ kind: 'leave', room: ROOM });
    // A new visit knows nobody's devices yet, and checks them all.
    await page.reload();
    await lines(page, `guest${round} left`).waitFor();
    await composer(page).fill(`under key ${round}`);
    rounds.push(await send(page, `under key ${round}`));
  }
  const times = rounds.map(([ms]) => Math.round(ms)).sort((a, b) => a - b);
  const longestMs = Math.max(...rounds.map(([, ms]) => ms));
  console.log(
    `A new key for ${DEVICES} devices, and a message: ${times[ROUNDS >> 1]} ms (median of ${ROUNDS}, ${times[0]} to ${times.at(-1)})`,
  );
  console.log(`Longest task: ${longestMs === 0 ? 'below 50' : Math.round(longestMs)} ms`);
} finally {
  await browser.close();
  await demo.stop();
}
