/**
 * Counts the HTTP bytes of one idle watch in Chromium. The tutorial's program `my-chat` must
 * be next to `$OUTVOTE_BINARY`.
 */

import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from '@playwright/test';
import type * as Package from 'outvote-client';
import { ApplicationCluster } from '../support/application.ts';
import { fullBrowser, launchOptionsFor } from '../support/chromium.ts';
import { note } from '../support/client-page.ts';
import { distantGateway } from '../support/distant-gateway.ts';

/** By this time, the client has used every gateway once. */
const WARM_UP_MS = 45_000;
/** This covers 60 checks and two renewals of the stream. */
const MEASURED_MS = 600_000;
const DAY_MS = 86_400_000;

const browser = await chromium.launch(launchOptionsFor(fullBrowser));
const cluster = await ApplicationCluster.start('my-chat');

async function measure(name: string): Promise<void> {
  const proxies = await Promise.all([0, 1, 2, 3].map((id) => distantGateway(cluster.url(id), 0)));
  // The page's content security policy does not list the proxies.
  const page = await browser.newPage({ bypassCSP: true });
  await page.goto(`${cluster.url(0)}/empty.html`);
  const commands = [{ Join: name }, ...Array.from({ length: 50 }, () => note(name, 'x'.repeat(250)))];
  const paths = ['/outvote-client.js', '/types.js'];
  // This is a string because the compiler would rewrite `import`.
  const modules = await page.evaluateHandle<[typeof Package, { app: Package.App; cluster: string }]>(
    `Promise.all(${JSON.stringify(paths)}.map((path) => import(path)))`,
  );
  await modules.evaluate(
    async (modules, { name, commands, gateways }) => {
      const [library, { app, cluster }] = modules;
      const client = await library.connect({ app, cluster, gateways });
      await Promise.all(commands.map((command) => client.execute(command)));
      await new Promise((resolve, reject) => client.watch(name, resolve, reject));
    },
    { name, commands, gateways: proxies.map(({ url }) => url) },
  );
  await sleep(WARM_UP_MS);
  proxies.forEach(({ traffic }) => Object.assign(traffic, { sent: '', received: '' }));
  await sleep(MEASURED_MS);
  const text = proxies.map(({ traffic }) => traffic.sent + traffic.received).join('');
  const bytes = text.length;
  const requests = text.split(' /api/v1/').length - 1;
  console.log(`${requests} requests and ${bytes} bytes, or ${((bytes * DAY_MS) / MEASURED_MS / 1e6).toFixed(1)} MB a day`);
  proxies.forEach((proxy) => proxy.close());
}

try {
  await measure('ada');
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
