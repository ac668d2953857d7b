/** The service worker's updates and fallbacks, with the built web app below a path over HTTPS. */

import { expect, type Page } from '@playwright/test';
import { fullBrowser, testOptionsFor } from '../support/chromium.ts';
import { expectStored, storedBuilds } from '../support/https.ts';
import { Site, SITE } from '../support/site.ts';
import { test } from '../support/test.ts';

/** Installs the server's worker, as the web app does, and waits until it is active. */
function update(page: Page): Promise<void> {
  return page.evaluate(async () => {
    const registration = await navigator.serviceWorker.register('notifications.js');
    await registration.update();
    const worker = registration.installing ?? registration.waiting ?? registration.active;
    // A late request to the old worker can leave the new one waiting, so the web app reminds it.
    const reminder = setInterval(() => worker?.state === 'installed' && worker.postMessage('activate'), 1_000);
    while (worker?.state !== 'activated') {
      await new Promise((resolve) => worker?.addEventListener('statechange', resolve, { once: true }));
    }
    clearInterval(reminder);
  });
}

const store = (page: Page) => page.evaluate(() => navigator.serviceWorker.controller?.postMessage('store'));

/** Reloads, waits until the web app's script has run, and returns the version that was loaded. */
async function reload(page: Page): Promise<string> {
  await page.reload({ waitUntil: 'commit' });
  await expect(page.locator('main.alone')).toBeAttached();
  return page.title();
}

async function check(page: Page, site: Site): Promise<void> {
  await test.step('the released worker is replaced in its registration', async () => {
    await update(page);
    await page.evaluate(async () => (await navigator.serviceWorker.ready).showNotification('unread'));
    site.version = 'one';
    await update(page);
    await expectStored(page);
    const shown = () => page.evaluate(async () => (await (await navigator.serviceWorker.ready).getNotifications()).length);
    await expect.poll(shown).toBe(1);
  });
  await test.step('the stored app replaces only errors that mean that the replica is down', async () => {
    for (site.failure of [404, 502, 503, 504, 521, 'reset', 'silence'] as const) {
      expect(await reload(page), String(site.failure)).toBe('one');
    }
    site.failure = 403;
    site.silent.forEach((socket) => socket.destroy());
    expect((await page.reload())?.status()).toBe(403);
  });
  await test.step('the stored headers follow the server', async () => {
    site.failure = null;
    site.header = 'second';
    await reload(page);
    await store(page);
    const stored = () => page.evaluate(async () => (await caches.match('./'))?.headers.get('x-members'));
    await expect.poll(stored).toBe('second');
  });
  await test.step('an interrupted update leaves the previous version working, and is resumed', async () => {
    site.version = 'two';
    site.damaged = 'manifest.json';
    expect(await reload(page)).toBe('two');
    await update(page);
    site.failure = 502;
    expect(await reload(page)).toBe('one');
    site.failure = null;
    site.damaged = '';
    await store(page);
    await expect.poll(() => storedBuilds(page)).toEqual(['one', 'two']);
    site.failure = 502;
    expect(await reload(page)).toBe('two');
  });
  await test.step('only the previous version is kept', async () => {
    site.failure = null;
    site.version = 'three';
    await update(page);
    expect(await storedBuilds(page)).toEqual(['two', 'three']);
  });
  await test.step('a modified script is not run, and is replaced', async () => {
    await reload(page);
    const script = await page.locator('script[src]').evaluate(async ({ src }: HTMLScriptElement) => {
      for (const name of await caches.keys()) {
        await (await caches.open(name)).put(src, new Response('// modified', { headers: { 'content-type': 'text/javascript' } }));
      }
      return src;
    });
    expect(await reload(page)).toBe('three');
    await store(page);
    const stored = () => page.evaluate(async (url) => (await (await caches.match(url))?.text())?.length ?? 0, script);
    await expect.poll(stored).toBeGreaterThan(1_000);
    expect(await storedBuilds(page)).toEqual(['three']);
  });
  await test.step('a stored file that the build does not list never replaces the server’s file', async () => {
    const served = await page.evaluate(async () => {
      const [name = ''] = await caches.keys();
      await (await caches.open(name)).put('assets/four.css', new Response('modified'));
      return (await fetch('assets/four.css')).text();
    });
    expect(served).not.toBe('modified');
  });
}

test('the service worker stores the web app, updates it safely, and serves it while its server is down', async () => {
  // The headless shell cannot show notifications.
  const launchOptions = testOptionsFor(fullBrowser);
  await Site.run(launchOptions, async (site, browser) => {
    const page = await (await browser.newContext({ permissions: ['notifications'] })).newPage();
    await page.goto(SITE);
    await check(page, site);
  });
});
