/**
 * Measures the traffic of an unused tab, and how soon it tells of a new message:
 * `npm run idle -- [SECONDS] [visible]`. The tab is hidden by default. This runs the web app inside
 * `$OUTVOTE_BINARY` on four replicas, and counts all bytes in both directions, HTTP headers
 * included, at a proxy in front of the browser.
 */

import { existsSync } from 'node:fs';
import { createServer, request } from 'node:http';
import type { AddressInfo, Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from '@playwright/test';
import { QUIET_AFTER_MS } from '../../src/lib/client/pace.ts';
import { hideTab, noteNotifications } from '../support/hidden.ts';
import { composer, lines, register } from '../support/page.ts';
import { PrivateCluster } from '../support/private.ts';

/** The default covers the slowest periodic request, which is made every five minutes. */
const seconds = Number(process.argv[2] ?? 300);
const isVisible = process.argv[3] === 'visible';
const SETTLE_MS = 15_000 + (isVisible ? QUIET_AFTER_MS : 0);

const sockets: Socket[] = [];
const counted = () => sockets.reduce((sum, socket) => sum + socket.bytesRead + socket.bytesWritten, 0);
const proxy = createServer((asked, response) => {
  if (!asked.url?.startsWith('http://127.0.0.1:')) {
    return void response.destroy();
  }
  const onward = request(asked.url, { method: asked.method, headers: asked.headers }, (answer) => {
    answer.pipe(response.writeHead(answer.statusCode ?? 502, answer.headers));
  });
  asked.pipe(onward.on('error', () => response.destroy()));
  response.on('close', () => onward.destroy());
}).on('connection', (socket) => sockets.push(socket));
await new Promise<void>((resolve) => proxy.listen(0, '127.0.0.1', resolve));

const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
const args = ['--no-sandbox', '--disable-features=LocalNetworkAccessChecks'];
const browser = await chromium.launch({ ...(executablePath === undefined ? {} : { executablePath }), args });
const cluster = await PrivateCluster.start();
try {
  const server = `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`;
  const idle = await browser.newPage({ proxy: { server, bypass: '<-loopback>' } });
  const writer = await browser.newPage();
  const notified = await noteNotifications(idle);
  for (const [id, page] of [idle, writer].entries()) {
    page.setDefaultTimeout(120_000);
    await page.goto(cluster.links[id] ?? '');
    await register(page, `person ${id}`);
    await composer(page).waitFor();
  }
  await hideTab(idle, !isVisible);
  await sleep(SETTLE_MS);
  const before = counted();
  for (let left = seconds; left > 0; left -= 30) {
    console.log(`${counted() - before} bytes so far, ${left} s left`);
    await sleep(1_000 * Math.min(30, left));
  }
  const perSecond = (counted() - before) / seconds;
  console.log(
    `${isVisible ? 'visible' : 'hidden'} and unused: ${perSecond.toFixed(0)} bytes a second, ${(perSecond * 0.0864).toFixed(1)} MB a day`,
  );
  const sentMs = Date.now();
  await composer(writer).fill('are you there?');
  await composer(writer).press('Enter');
  if (isVisible) {
    await lines(idle, 'are you there?').waitFor();
    console.log(`shown ${Date.now() - sentMs} ms after typing began`);
  } else {
    while (notified.length === 0 && Date.now() - sentMs < 60_000) {
      await sleep(10);
    }
    console.log(
      notified.length === 0 ? 'no notification came' : `notified ${(notified[0]?.atMs ?? 0) - sentMs} ms after typing began`,
    );
  }
} finally {
  await browser.close();
  await cluster.stop();
  proxy.closeAllConnections();
  proxy.close();
}
