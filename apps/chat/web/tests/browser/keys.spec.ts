/** The visitor's key, in browsers that keep it well, badly, or not at all. */

import * as ed25519 from '@noble/ed25519';
import { expect, type Page } from '@playwright/test';
import { toHex } from 'outvote-client/encoding';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages, newPage } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { look } from '../support/look.ts';
import { lines, openPage, post, register, title, write } from '../support/page.ts';
import { test } from '../support/test.ts';

let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(makeCluster('keys'));
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

test('registering asks the browser for persistent storage', async ({ page }) => {
  await page.addInitScript(() => {
    StorageManager.prototype.persist = () => {
      document.documentElement.dataset['asked'] = 'yes';
      return Promise.resolve(true);
    };
  });
  await openPage(page, gateways.url(0));
  await expect(page.locator('html[data-asked]')).toHaveCount(0);
  await gateways.register(page, 'ada');
  await expect(page.locator('html[data-asked]')).toHaveCount(1);
});

/** What the browser keeps as the visitor's key. */
const keptKeys = (page: Page) =>
  page.evaluate(async () => {
    const database = await new Promise<IDBDatabase>((resolve, reject) => {
      const asked = indexedDB.open('outvote');
      asked.onsuccess = () => resolve(asked.result);
      asked.onerror = () => reject(asked.error);
    });
    const stored = await new Promise<{ kind: string; key?: CryptoKey }[]>((resolve) => {
      const asked = database.transaction('keys').objectStore('keys').getAll();
      asked.onsuccess = () => resolve(asked.result);
    });
    return Promise.all(
      stored.map(async ({ kind, key }) => [
        kind,
        key?.extractable,
        key &&
          (await crypto.subtle.exportKey('pkcs8', key).then(
            () => 'read',
            () => 'refused',
          )),
      ]),
    );
  });

// Faults: F-W13
test('the secret key cannot be read out by any script', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  expect(await keptKeys(page)).toEqual([['webcrypto', false, 'refused']]);
});

for (const [what, lose] of [
  ['refuses to keep', () => new DOMException('The object can not be cloned.', 'DataCloneError')],
  ['loses', () => null],
] as const) {
  test(`a browser that ${what} such a key keeps one of the other kind, and the name with it`, async ({ page }) => {
    await page.addInitScript((refuses) => {
      const put = IDBObjectStore.prototype.put;
      IDBObjectStore.prototype.put = function (this: IDBObjectStore, value: { key?: unknown }, key?: IDBValidKey) {
        const isKey = value?.key instanceof CryptoKey;
        if (isKey && refuses) {
          throw new DOMException('The object can not be cloned.', 'DataCloneError');
        }
        return put.call(this, isKey ? { ...value, key: null } : value, key);
      } as typeof put;
    }, lose() !== null);
    await openPage(page, gateways.url(0));
    await gateways.register(page, 'ada');
    await post(page, 'hello');
    expect(await keptKeys(page)).toEqual([['secret', undefined, undefined]]);
    await page.reload();
    await expect(page.getByRole('button', { name: 'Your profile, ada' })).toBeVisible();
    await post(page, 'still me');
  });
}

test('a user who returns to an earlier demo has the same account there', async ({ page }) => {
  const { port } = gateways;
  const [first, second] = ['first', 'second'].map((seed) => new Gateways(makeCluster(seed, 4, true), port)) as [
    Gateways,
    Gateways,
  ];
  const visit = async (next: Gateways) => {
    // A page that stays open is loaded anew at a time of its own.
    await page.goto('about:blank');
    await gateways.stop();
    gateways = next;
    await gateways.start();
    await openPage(page, gateways.url(0));
  };
  await visit(first);
  await gateways.register(page, 'ada');
  await visit(second);
  await expect(page.locator('.invited')).toHaveText('The demo was reset, and the chat is empty. Pick your name again.');
  await visit(first);
  await expect(page.getByRole('button', { name: 'Your profile, ada' })).toBeVisible();
  await expect(title(page)).toHaveText('Lobby');
  await expect(page.getByRole('dialog')).toHaveCount(0);
});

test('a window without storage shows a warning, and the chat works while it is open', async ({ page }) => {
  await page.addInitScript(() => {
    for (const name of ['localStorage', 'sessionStorage']) {
      Object.defineProperty(window, name, {
        configurable: true,
        get: () => {
          throw new DOMException('Access is denied for this document.', 'SecurityError');
        },
      });
    }
    IDBFactory.prototype.open = () => {
      throw new DOMException(
        'A mutation operation was attempted on a database that did not allow mutations.',
        'InvalidStateError',
      );
    };
  });
  await openPage(page, gateways.url(0));
  await gateways.invite(page);
  await expect(page.locator('.hello')).toContainText('This window cannot store anything, so it signs you out when you close it.');
  await register(page, 'ada');
  await write(page, 'hello');
  await expect(lines(page, 'hello').locator('[data-check=checked]')).toBeVisible();
});

test('a temporarily unreadable key is kept, and restores the account later', async ({ page }) => {
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  // Safari has this while it cannot reach the key with which it wraps the others.
  await page.addInitScript(() => {
    if (location.search === '?locked') {
      SubtleCrypto.prototype.sign = () => Promise.reject(new DOMException('locked', 'OperationError'));
    }
  });
  await page.goto(`${gateways.url(0)}/?locked`);
  await expect(page.locator('.hint')).toContainText('this browser cannot read your key now');
  await gateways.register(page, 'meanwhile');
  await page.goto(`${gateways.url(0)}/#lobby`);
  await expect(page.getByRole('button', { name: 'Your profile, ada' })).toBeVisible();
  await post(page, 'still me');
});

test('a browser that lost its database says whose key it lost', async ({ page }) => {
  await page.addInitScript(() => {
    const { put } = IDBObjectStore.prototype;
    IDBObjectStore.prototype.put = function (...about) {
      if (['keys', 'sessions', 'outbox'].includes(this.name)) {
        localStorage.setItem(`durability ${this.transaction.durability}`, '');
      }
      return put.apply(this, about);
    };
  });
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  const durabilities = await page.evaluate(() => Object.keys(localStorage).filter((name) => name.startsWith('durability')));
  expect(durabilities).toEqual(['durability strict']);
  await page.goto('about:blank');
  const session = await page.context().newCDPSession(page);
  await session.send('Storage.clearDataForOrigin', { origin: gateways.url(0), storageTypes: 'indexeddb' });
  await openPage(page, gateways.url(0));
  await expect(page.locator('.hint')).toContainText('You were ada here, but this browser has deleted your key.');
});

test('a database that the browser closed during sleep is opened again', async ({ page }) => {
  await page.addInitScript(() => {
    const { transaction } = IDBDatabase.prototype;
    IDBDatabase.prototype.transaction = function (...about) {
      addEventListener('sleep', () => this.close());
      return transaction.apply(this, about);
    };
  });
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  for (const text of ['good night', 'good morning']) {
    await page.evaluate(() => dispatchEvent(new Event('sleep')));
    await post(page, text);
  }
});

test('the database is shared with open tabs of released versions, and of versions that add a store', async ({
  page,
  context,
}) => {
  const old = await context.newPage();
  await old.goto(`${gateways.url(0)}/licences.txt`);
  const secret = new Uint8Array(32).fill(7);
  const key = { kind: 'secret', publicKey: ed25519.getPublicKey(secret), secret };
  const cluster = toHex(makeCluster('keys').committee.cluster);
  // All released versions open version 1. The first one does not close it for an upgrade.
  const openReleased = () =>
    old.evaluateHandle(
      ([key, cluster]) => {
        const request = indexedDB.open('outvote', 1);
        request.onupgradeneeded = () => {
          request.result.createObjectStore('keys').put(key, cluster);
          ['sessions', 'outbox'].forEach((name) => request.result.createObjectStore(name));
        };
        return new Promise<IDBDatabase>((resolve, reject) => {
          request.onsuccess = () => resolve(request.result);
          request.onerror = () => reject(request.error);
        });
      },
      [key, cluster] as const,
    );
  await openReleased();
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await post(page, 'hello');
  expect(await page.evaluate((name) => localStorage.getItem(name), `outvote.name.${cluster}.${toHex(key.publicKey)}`)).toBe(
    'ada',
  );
  expect(await (await openReleased()).evaluate(({ version }) => version)).toBe(1);
  await old.close();

  await page.evaluate(async () => {
    const upgrade = indexedDB.open('outvote', 2);
    upgrade.onupgradeneeded = () => upgrade.result.createObjectStore('later');
    await new Promise((resolve) => (upgrade.onsuccess = resolve));
  });
  await post(page, 'after the upgrade');
});

test('Safari users see a hint about the home screen, whose icon opens the chat’s bare address', async ({ browser }) => {
  const userAgent = 'Mozilla/5.0 (iPhone; CPU iPhone OS 18_1 like Mac OS X) AppleWebKit/605.1.15 Version/18.1 Safari/604.1';
  const page = await newPage(browser, { userAgent, viewport: { width: 390, height: 760 } });
  await openPage(page, `${gateways.url(0)}/#attic`);
  await gateways.invite(page);
  await expect(page.locator('.hint')).toContainText('Safari signs you out and deletes your key if you do not visit for a week.');
  await expect(page.locator('.hint')).toContainText('Open the new icon, and paste this invitation there.');
  await look(page, 'home-screen');
  // Android sends the start address to Google, and a fragment may hold an invitation's secret.
  const bare = `${gateways.url(0)}/`;
  const { errors, manifest } = await (await page.context().newCDPSession(page)).send('Page.getAppManifest');
  expect([errors, manifest.display, manifest.startUrl, manifest.id]).toEqual([[], 'kStandalone', bare, bare]);
});
