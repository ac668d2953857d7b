/**
 * Measures how soon an open web app sends and receives again after the replica that served it over
 * HTTPS has failed, and how long a reload then takes: `npm run failover -- [RUNS] [SIGNAL...]`. It
 * runs the web app inside `$OUTVOTE_BINARY`, on a new cluster of four replicas for every run.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import type { Page } from '@playwright/test';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import type { ReplicaStatus } from '../support/demo.ts';
import { ADA, BEN, HttpsChat, PHONE } from '../support/https-chat.ts';
import { expectStored } from '../support/https.ts';
import { composer, openPage, post, register } from '../support/page.ts';
import type { PrivateCluster } from '../support/private.ts';

/** SIGKILL closes the replica's connections. SIGSTOP leaves them silent, as a power cut does. */
const SIGNALS = ['SIGKILL', 'SIGSTOP'] as const;
type Signal = (typeof SIGNALS)[number];
/** The replica IDs. Ada's replica is the one that fails. */
const ADAS = 1;
const CYS = 2;
const BENS = 3;
const ROOM = 'Family';
/** Lets the web apps become idle, because a query in progress would find new messages early. */
const SETTLE_MS = 5_000;

const [count = '5', ...chosen] = process.argv.slice(2);
const runs = Number(count);
const signals = SIGNALS.filter((signal) => chosen.length === 0 || chosen.includes(signal));
if (!Number.isInteger(runs) || runs < 1 || signals.length < chosen.length) {
  throw new Error(`usage: npm run failover -- [RUNS] [${SIGNALS.join('] [')}]`);
}

async function join({ browser }: HttpsChat, link: string, name: string): Promise<Page> {
  const page = await (await browser.newContext(PHONE)).newPage();
  await openPage(page, link);
  await register(page, name);
  await post(page, `${name} is here`);
  await expectStored(page);
  return page;
}

/** Returns the time at which the page shows this text as a committed message. */
async function shownAt(page: Page, text: string): Promise<number> {
  const isShown = (wanted: string) =>
    [...document.querySelectorAll('li[data-index]')].some((row) => row.textContent.includes(wanted)) && Date.now();
  return Number(await (await page.waitForFunction(isShown, text, { polling: 20 })).jsonValue());
}

async function leaderOf(cluster: PrivateCluster): Promise<number> {
  const { replicas } = (await (await fetch(`${cluster.url(BENS)}/status`)).json()) as { replicas: ReplicaStatus[] };
  return (replicas[BENS]?.view ?? 0) % replicas.length;
}

/** Returns the milliseconds until Mira has sent, until Pia has received, and for a reload. */
async function measure(signal: Signal, role: 'leader' | 'follower'): Promise<number[]> {
  const chat = await HttpsChat.start(launchOptionsFor(headlessShell));
  try {
    const { cluster } = chat;
    const hasRole = async () => ((await leaderOf(cluster)) === ADAS) === (role === 'leader');
    const run = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(CYS));
    await chat.serveHttps(ADAS, 'Ada');
    await chat.serveHttps(BENS, 'Ben');
    await run('register', 'Cy');
    while (!(await hasRole())) {
      // A write without the leader makes the next replica lead.
      const leader = await leaderOf(cluster);
      cluster.signal(leader, 'SIGKILL');
      await run('send', 'lobby', 'next, please');
      await cluster.startReplica(cluster.home(leader));
    }
    await run('create', ROOM);
    const [link = ''] = (await run('invite', ROOM)).split('\n');
    const { hash } = new URL(link);
    const mira = await join(chat, `${ADA}/${hash}`, 'Mira');
    const ola = await join(chat, `${BEN}/${hash}`, 'Ola');
    // Pia only reads, because a web app that sends also learns of new messages from the response.
    const pia = await join(chat, `${ADA}/${hash}`, 'Pia');
    await composer(mira).fill('from Mira');
    await composer(ola).fill('from Ola');
    await sleep(SETTLE_MS);
    if (!(await hasRole())) {
      throw new Error('the leader changed during the set-up; measure again on a quiet machine');
    }
    const failedMs = Date.now();
    cluster.signal(ADAS, signal);
    await Promise.all([mira, ola].map((page) => page.keyboard.press('Enter')));
    const shownMs = await Promise.all([shownAt(ola, 'from Mira'), shownAt(pia, 'from Ola')]);
    const reloadedMs = Date.now();
    await mira.reload({ waitUntil: 'commit' });
    return [...shownMs.map((ms) => ms - failedMs), (await shownAt(mira, 'from Ola')) - reloadedMs];
  } finally {
    await chat.stop();
  }
}

function summary(times: number[]): string {
  const seconds = times.toSorted((a, b) => a - b).map((ms) => (ms / 1_000).toFixed(1));
  return `${seconds[Math.floor(seconds.length / 2)]} s (${seconds.at(-1)} s)`;
}

console.log(`Median (and maximum) of ${runs} runs`);
for (const signal of signals) {
  for (const role of ['follower', 'leader'] as const) {
    const results: number[][] = [];
    while (results.length < runs) {
      results.push(await measure(signal, role));
    }
    const columns = ['sent', 'received', 'reload'].map(
      (name, at) => `${name} ${summary(results.map((times) => times[at] ?? NaN))}`,
    );
    console.log(`${signal} to the ${role}: ${columns.join(', ')}`);
  }
}
