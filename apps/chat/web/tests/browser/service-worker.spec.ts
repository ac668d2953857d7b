/** The service worker's updates and fallbacks, with the built web app below a path over HTTPS. */

import { createHash } from 'node:crypto';
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { mkdtemp, rm } from 'node:fs/promises';
import type { IncomingMessage, ServerResponse } from 'node:http';
import { createServer } from 'node:https';
import type { AddressInfo, Socket } from 'node:net';
import { tmpdir } from 'node:os';
import { extname, join } from 'node:path';
import { expect, type Page, test } from '@playwright/test';
import { createCertificate, expectStored, launchBrowser, storedBuilds } from '../support/https.ts';

const [DIST, PATH] = ['../dist', '/family/'];
const TYPES: Record<string, string> = { '.html': 'text/html', '.js': 'text/javascript', '.css': 'text/css' };
const integrityOf = (text: string) => `sha256-${createHash('sha256').update(text).digest('base64')}`;

/** Serves the built files as a replica behind a proxy would, and fails as a test instructs. */
class Site {
  /** The build's ID, which is also its page's title. `released` has the released worker. */
  version = 'released';
  failure: number | 'silence' | 'reset' | null = null;
  /** A file that is served with the wrong content. */
  damaged = '';
  /** Stands for the headers that change with the committee. */
  header = 'first';
  /** The connections that got no response. */
  readonly silent: Socket[] = [];

  respond({ url = '', socket }: IncomingMessage, response: ServerResponse): void {
    const path = url.slice(PATH.length) || 'index.html';
    if (this.failure === 'reset') {
      socket.destroy();
    } else if (this.failure === 'silence') {
      this.silent.push(socket);
    } else if (typeof this.failure === 'number' || !/\.\w+$/.test(path) || !url.startsWith(PATH)) {
      response.writeHead(Number(this.failure) || 404).end('an error page');
    } else {
      const headers = {
        'content-type': TYPES[extname(path)] ?? 'image/png',
        'cache-control': 'no-store',
        'x-members': this.header,
      };
      response.writeHead(200, headers).end(path === this.damaged ? 'damaged' : this.#content(path));
    }
  }

  #content(path: string): string | Buffer {
    const original = readFileSync(`${DIST}/index.html`, 'utf8');
    const page = original.replace('<title>Outvote', `<title>${this.version}`);
    if (path !== 'notifications.js') {
      return path === 'index.html' ? page : readFileSync(`${DIST}/${path}`);
    }
    if (this.version === 'released') {
      return readFileSync('tests/support/released-worker.js');
    }
    const worker = readFileSync(`${DIST}/${path}`, 'utf8');
    return worker.replace(integrityOf(original), integrityOf(page)).replace(/"id":"\w+"/, `"id":"${this.version}"`);
  }
}

/** Installs the server's worker, as the web app does, and waits until it is active. */
function update(page: Page): Promise<void> {
  return page.evaluate(async () => {
    const registration = await navigator.serviceWorker.register('notifications.js');
    await registration.update();
    const worker = registration.installing ?? registration.waiting ?? registration.active;
    while (worker?.state !== 'activated') {
      await new Promise((resolve) => worker?.addEventListener('statechange', resolve, { once: true }));
    }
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
    for (site.failure of [502, 503, 504, 'reset', 'silence'] as const) {
      expect(await reload(page), String(site.failure)).toBe('one');
    }
    site.failure = 403;
    site.silent.forEach((socket) => socket.destroy());
    expect((await page.reload())?.status()).toBe(403);
  });
  await test.step('the stored headers follow the server', async () => {
    [site.failure, site.header] = [null, 'second'];
    await reload(page);
    await store(page);
    const stored = () => page.evaluate(async () => (await caches.match('./'))?.headers.get('x-members'));
    await expect.poll(stored).toBe('second');
  });
  await test.step('an interrupted update leaves the previous version working, and is resumed', async () => {
    [site.version, site.damaged] = ['two', 'manifest.json'];
    expect(await reload(page)).toBe('two');
    await update(page);
    site.failure = 502;
    expect(await reload(page)).toBe('one');
    [site.failure, site.damaged] = [null, ''];
    await store(page);
    await expect.poll(() => storedBuilds(page)).toEqual(['one', 'two']);
    site.failure = 502;
    expect(await reload(page)).toBe('two');
  });
  await test.step('only the previous version is kept', async () => {
    [site.failure, site.version] = [null, 'three'];
    await update(page);
    expect(await storedBuilds(page)).toEqual(['two', 'three']);
  });
}

test('the service worker stores the web app, updates it safely, and serves it while its server is down', async ({
  launchOptions,
}) => {
  const [site, folder] = [new Site(), await mkdtemp(join(tmpdir(), 'outvote-page-'))];
  const certificate = await createCertificate(folder, ['chat.test']);
  const tls = { cert: readFileSync(certificate.cert), key: readFileSync(certificate.key) };
  const server = createServer(tls, (request, response) => site.respond(request, response)).listen(0, '127.0.0.1');
  await once(server, 'listening');
  const browser = await launchBrowser(launchOptions, certificate, { 'chat.test': (server.address() as AddressInfo).port });
  try {
    const page = await (await browser.newContext({ permissions: ['notifications'] })).newPage();
    await page.goto(`https://chat.test${PATH}`);
    await check(page, site);
  } finally {
    await browser.close();
    server.close().closeAllConnections();
    await rm(folder, { recursive: true, force: true });
  }
});
