/**
 * Compares thirty waiting commands with one, over a round trip of 200 ms. The tutorial's program
 * `my-chat` must be next to `$OUTVOTE_BINARY`.
 */

import { chromium } from '@playwright/test';
import type * as Package from 'outvote-client';
import { ApplicationCluster } from '../support/application.ts';
import { fullBrowser, launchOptionsFor } from '../support/chromium.ts';
import { note } from '../support/client-page.ts';
import { distantGateway } from '../support/distant-gateway.ts';

const ROUNDS = 9;
/** These rounds open the connections, and are not counted. */
const WARM_UP_ROUNDS = 2;

const browser = await chromium.launch(launchOptionsFor(fullBrowser));
const cluster = await ApplicationCluster.start('my-chat');
const proxies = await Promise.all([0, 1, 2, 3].map((id) => distantGateway(cluster.url(id), 100)));
const urls = proxies.map(({ url }) => url);

async function time(client: Package.Client, commands: unknown[]): Promise<number> {
  const startMs = performance.now();
  await Promise.all(commands.map((command) => client.execute(command)));
  return performance.now() - startMs;
}

async function measure(label: string, user: string, execute: (commands: unknown[]) => Promise<number>): Promise<void> {
  await execute([{ Join: user }]);
  const ones = [] as number[];
  const thirties = [] as number[];
  while (ones.length < WARM_UP_ROUNDS + ROUNDS) {
    ones.push(await execute([note(user, 'alone')]));
    thirties.push(await execute(Array.from({ length: 30 }, (_, at) => note(user, `note ${at}`))));
  }
  const median = (times: number[]) => Math.round(times.slice(WARM_UP_ROUNDS).sort((a, b) => a - b)[ROUNDS >> 1] ?? NaN);
  const one = median(ones);
  const thirty = median(thirties);
  console.log(`| ${label} | ${one} ms | ${thirty} ms | ${(thirty / one).toFixed(1)} |`);
}

try {
  console.log('| Client | One command | Thirty commands | Ratio |');
  for (const gateways of [urls, urls.slice(0, 1)]) {
    // The page's content security policy does not list the proxies.
    const page = await browser.newPage({ bypassCSP: true });
    await page.goto(`${cluster.url(0)}/empty.html`);
    // This is a string because the compiler would rewrite `import`.
    const client = await page.evaluateHandle<Package.Client>(
      `Promise.all([import('/outvote-client.js'), import('/types.js')])
        .then(([{ connect }, types]) => connect({ ...types, gateways: ${JSON.stringify(gateways)} }))`,
    );
    const label = gateways.length === 1 ? 'one gateway' : 'four gateways';
    await measure(`Chromium, ${label}`, label.replace(' ', ''), (commands) => client.evaluate(time, commands));
    await page.close();
  }
  const client = await cluster.connect({ gateways: urls.slice(0, 1), userKey: crypto.getRandomValues(new Uint8Array(32)) });
  await measure('Node with `userKey`, one gateway', 'node', (commands) => time(client, commands));
  client.close();
} finally {
  proxies.forEach((proxy) => proxy.close());
  await Promise.all([browser.close(), cluster.stop()]);
}
