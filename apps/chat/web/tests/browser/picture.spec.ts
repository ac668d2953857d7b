/** The sample conversation, which `npm run dev:made-up` serves. */

import { expect } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { lines, openPage } from '../support/page.ts';
import { becomeMira, ROOM, tell } from '../support/story.ts';
import { test } from '../support/test.ts';

test('the sample conversation is shown with its rooms and receipts', async ({ browser }) => {
  const cluster = makeCluster('picture', 4, true);
  const gateways = new Gateways(cluster);
  await gateways.start();
  await tell(gateways);
  const context = await browser.newContext({ locale: 'en-GB', viewport: { width: 1280, height: 800 }, reducedMotion: 'reduce' });
  const page = await context.newPage();
  await becomeMira(page, gateways, cluster, { 'Book club': 3, 'Hut weekend': 12, [ROOM]: 4 });
  await openPage(page, `${gateways.url(0)}/#${encodeURIComponent(ROOM)}`);
  await expect(lines(page, 'Sixty metres')).toBeVisible();
  await expect(page.getByRole('button', { name: 'Sent' })).toBeVisible();
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
  await expect(page.locator('.room-row')).toHaveCount(5);
  await closePages(browser);
  await gateways.stop();
});
