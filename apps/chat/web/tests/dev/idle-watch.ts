/**
 * Counts the HTTP bytes of one idle watch in Chromium, with the released JavaScript client and with
 * the current one. The tutorial's program `my-chat` must be next to `$OUTVOTE_BINARY`.
 */

import { mkdir } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { chromium } from '@playwright/test';
import type * as Package from 'outvote-client/index';
import { ApplicationCluster, RELEASED, run } from '../support/application.ts';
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

/** `folder` is the path of the client and its types on the page's server. */
async function measure(name: string, folder: string): Promise<void> {
  const proxies = await Promise.all([0, 1, 2, 3].map((id) => distantGateway(cluster.url(id), 0)));
  const total = () => proxies.reduce((sum, { traffic }) => sum + traffic.sent.length + traffic.received.length, 0);
  // The page's content security policy does not list the proxies.
  const page = await browser.newPage({ bypassCSP: true });
  await page.goto(`${cluster.url(0)}/empty.html`);
  const commands = [{ Join: name }, ...Array.from({ length: 50 }, () => note(name, 'x'.repeat(250)))];
  await page.evaluate(
    async ({ name, folder, commands, gateways }) => {
      const paths = [`${folder}/outvote-client.js`, `${folder}/types.js`, '/types.js'];
      const [library, { app }, { cluster }] = await Promise.all(paths.map((path) => import(path)));
      const client = await (library as typeof Package).connect({ app, cluster, gateways });
      await Promise.all(commands.map((command) => client.execute(command)));
      await new Promise((resolve, reject) => client.watch(name, resolve, reject));
    },
    { name, folder, commands, gateways: proxies.map(({ url }) => url) },
  );
  await sleep(WARM_UP_MS);
  const before = total();
  await sleep(MEASURED_MS);
  const bytes = total() - before;
  console.log(`${name} client: ${bytes} bytes, or ${((bytes * DAY_MS) / MEASURED_MS / 1e6).toFixed(1)} MB a day`);
  proxies.forEach((proxy) => proxy.close());
}

try {
  await mkdir(cluster.path('web/released'));
  await run('tar', ['-xzf', `${RELEASED}/typed.tgz`, '--strip-components=2', 'typed/web'], cluster.path('web/released'));
  await Promise.all([measure('released', '/released'), measure('current', '')]);
} finally {
  await Promise.all([browser.close(), cluster.stop()]);
}
