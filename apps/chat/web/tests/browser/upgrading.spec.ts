/** The web app in a chat whose rules are older than those under which it writes. */

import { expect } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { look } from '../support/look.ts';
import { composer, lines, openPage, texts, waiting, write } from '../support/page.ts';
import { becomeMira, tell } from '../support/story.ts';
import { test } from '../support/test.ts';

const cluster = makeCluster('upgrading');
let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(cluster);
  await gateways.start();
  await tell(gateways);
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

for (const version of [1, 10]) {
  test(`under rules version ${version} the chat is read, and what is written waits for the upgrade`, async ({ page }) => {
    gateways.version = version;
    const submitted: string[] = [];
    page.on('request', (request) => request.url().endsWith('/submit') && submitted.push(request.url()));
    await becomeMira(page, gateways, cluster, {});
    await openPage(page, `${gateways.url(0)}/#lobby`);
    await expect(page.locator('.slot')).toContainText('This chat is upgrading.');
    await gateways.say('lobby', 'still readable');
    await expect(lines(page, 'still readable')).toBeVisible();

    await write(page, 'queued');
    await page.locator('input[type=file]').setInputFiles({ name: 'a.txt', mimeType: 'text/plain', buffer: Buffer.from('a') });
    await composer(page).press('Enter');
    await expect(waiting(page)).toHaveText([/queued.*after the upgrade/s, /a\.txt.*after the upgrade/s]);
    await composer(page).fill('a draft');
    await page.getByRole('button', { name: 'New room' }).click();
    await page.getByLabel('Name', { exact: true }).fill('attic');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('alert')).toContainText('This chat is upgrading.');
    await page.reload();
    await expect(waiting(page)).toHaveText([/queued.*after the upgrade/s, /a\.txt.*after the upgrade/s]);
    await look(page, `upgrading-${version}`);
    expect(submitted).toEqual([]);

    gateways.upgrade();
    await expect(texts(page).filter({ hasText: 'queued' })).toHaveCount(1);
    await expect(lines(page, 'a.txt')).toHaveCount(1);
    await expect(composer(page)).toHaveValue('a draft');
    await expect(page.locator('.slot')).not.toContainText('upgrading');
  });
}
