/** Takes the README's screenshot, in which the Stage catches a real liar: `npm run picture`. */

import { chromium, type Page } from '@playwright/test';
import { headlessShell, launchOptionsFor } from '../support/chromium.ts';
import { Demo } from '../support/demo.ts';
import { openPage, post, settleIn, zoneOfNoon } from '../support/page.ts';

const PICTURE = '../../../docs/page.png';

const demo = await Demo.start();
const browser = await chromium.launch(launchOptionsFor(headlessShell));

async function join(replica: number, name: string): Promise<Page> {
  const viewport = { width: 1_280, height: 720 };
  const page = await browser.newPage({ viewport, locale: 'en-GB', timezoneId: zoneOfNoon(), reducedMotion: 'reduce' });
  await openPage(page, demo.url(replica));
  await settleIn(page, name);
  return page;
}

try {
  const mira = await join(0, 'Mira');
  const jonas = await join(1, 'Jonas');
  const press = (name: string | RegExp) => mira.getByRole('button', { name }).first().click();
  await post(jonas, 'Dinner on Friday?');
  await post(mira, 'Yes! Pizza or sushi?');
  await post(jonas, 'You choose. I will book a table.');
  await mira.locator('.chip').click();
  await press('See them vote');
  await press('Back to live');
  await press('Make one lie');
  await mira.getByText('will lie from now on.').first().waitFor();
  await post(mira, 'Pizza at seven, then.');
  await press(/^Step 2/);
  await mira.locator('.now-line', { hasText: /Machine \d lies/ }).waitFor();
  await post(jonas, 'Booked. See you there!');
  await mira.locator('li[data-index]', { hasText: 'Booked' }).waitFor();
  await mira.locator('.chip', { hasText: /outvoted/i }).waitFor();
  await mira.mouse.move(0, 0);
  await mira.screenshot({ path: PICTURE });
} finally {
  await browser.close();
  await demo.stop();
}
