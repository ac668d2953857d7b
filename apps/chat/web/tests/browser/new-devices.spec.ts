/** What a recovered browser accepts from lying replicas, and how it notices a copy of itself. */

import { expect, type Page } from '@playwright/test';
import { utf8 } from 'outvote-client/encoding';
import { directRoom } from '../../src/lib/encryption/digests.ts';
import { LyingReplicas, QUERY } from '../support/all-lie.ts';
import { complaints } from '../support/axe.ts';
import { newPage } from '../support/contexts.ts';
import { composer, lines, openPage, post } from '../support/page.ts';
import { test } from '../support/real.ts';

const ROTATE_KEY = 14;
const WEEK_MS = 7 * 24 * 3_600_000;

const press = (page: Page, name: string) => page.getByRole('button', { name, exact: true }).click();
const open = (page: Page, room: string) => page.locator('.room-row', { has: page.locator('b', { hasText: room }) }).click();
const question = (page: Page) => page.getByRole('region', { name: 'Check this room' });

/** Replaces a pattern in all settings whose names start with `prefix`, and reloads the page. */
async function editSettings(page: Page, prefix: string, pattern: RegExp, replacement: string): Promise<void> {
  await page.addInitScript(
    ([start = '', source = '', text = '']) => {
      // The edit runs before the web app starts, and only once.
      for (const name of Object.keys(localStorage).filter((one) => one.startsWith(start) && !sessionStorage.getItem(start))) {
        localStorage.setItem(name, localStorage.getItem(name)?.replace(new RegExp(source, 'g'), text) ?? '');
      }
      sessionStorage.setItem(start, 'edited');
    },
    [prefix, pattern.source, replacement],
  );
  await page.reload();
}

/** Deletes the stored rows whose names start with one of `prefixes`, and reloads the page. */
async function forget(page: Page, prefixes: string[]): Promise<void> {
  await page.evaluate(async (starts) => {
    const opening = indexedDB.open('outvote');
    await new Promise((resolve) => (opening.onsuccess = resolve));
    const transaction = opening.result.transaction('keys', 'readwrite');
    starts.forEach((start) => transaction.objectStore('keys').delete(IDBKeyRange.bound(start, `${start}~`)));
    await new Promise((resolve) => (transaction.oncomplete = resolve));
  }, prefixes);
  await page.reload();
}

// K4, K11, K14
test('a recovered browser writes only in rooms that were confirmed, and reports a copy of itself', async ({ browser, demo }) => {
  test.slow();
  const chat = async (name: string, ...words: string[]) =>
    JSON.parse(await demo.run('chat', ...words, '--as', name, '--home', demo.home, '--output', 'json')) as Record<string, string>;
  const { key = '' } = await chat('ada', 'register', 'ada');
  await chat('ben', 'register', 'ben');
  await chat('ada', 'create', 'Plans');
  await chat('ada', 'invite', 'Plans', 'ben');
  const { code = '' } = await chat('ada', 'devices', 'code');
  await chat('ben', 'create', 'Attic');
  await chat('ben', 'invite', 'Attic', 'ada');

  const page = await newPage(browser);
  const replicas = await LyingReplicas.inFrontOf(demo, page);
  const rotations = () => new Set(replicas.operations.filter(([kind]) => kind === ROTATE_KEY).map((one) => one.join())).size;

  await test.step('while the replicas hide the notebook, no room is confirmed', async () => {
    const notebook = Buffer.from(utf8(directRoom(key, key)));
    // The response keeps its kind, and has no entries and a length of zero.
    replicas.lie(({ kind, bytes }, response) =>
      kind === QUERY.entries && bytes.includes(notebook) ? Buffer.concat([response.subarray(0, 1), Buffer.alloc(12)]) : undefined,
    );
    await openPage(page, `${demo.url(0)}/#device=`);
    await press(page, 'Use a recovery code');
    await page.getByRole('textbox', { name: 'Recovery code' }).fill(code);
    await press(page, 'Recover my account');
    await expect(page.locator('.room-row', { hasText: 'Plans' })).toBeVisible();
    // A device that was added a moment ago would still wait for its pins.
    await editSettings(page, 'outvote.added.', /\d+/, '1');
    await open(page, 'Plans');
    await expect(question(page)).toContainText('None of your other devices has seen this room');
    await expect(composer(page)).toHaveCount(0);
    expect(await complaints(page)).toEqual([]);
    replicas.stopLying();
  });

  await test.step('the pin from the command line confirms its room, and the user accepts the other', async () => {
    await chat('ben', 'send', 'Plans', 'are you back?');
    await post(page, 'in a pinned room');
    await open(page, 'Attic');
    await expect(question(page)).toContainText(/Its members are (ada, ben|ben, ada)/);
    await press(page, 'Yes, write here');
    await post(page, 'in an accepted room');
  });

  await test.step('a room key is replaced a week after the browser first saw it', async () => {
    await editSettings(page, 'outvote.sealed.', /"atMs":\d+/, `"atMs":${Date.now() - WEEK_MS}`);
    const before = rotations();
    await post(page, 'a week later');
    expect(rotations()).toBeGreaterThan(before);
  });

  const warning = page.getByText('Was this device restored from a backup?');
  await test.step('a rotation or a key version of which the browser has no record is reported', async () => {
    await expect(warning).toHaveCount(0);
    await forget(page, ['roster/', 'room-keys/', 'rotations/']);
    await expect(warning).toBeVisible();
    await expect(lines(page, 'a week later')).toBeVisible();
    await press(page, 'Yes');
    await expect(warning).toHaveCount(0);
    await editSettings(page, 'outvote.key-version.', /"version":\d+/, '"version":-2');
    await expect(warning).toBeVisible();
  });

  await test.step('a device list is reported only if the browser has no record of signing it', async () => {
    await press(page, 'Yes');
    await page.getByRole('button', { name: /^Your profile/ }).click();
    await page.getByRole('button', { name: /recovery code/i }).click();
    await press(page, 'Make a new code');
    await press(page, 'I have saved it');
    await expect(page.locator('.signs')).toHaveCount(0);
    await page.reload();
    await post(page, 'with a new code');
    await expect(warning).toHaveCount(0);
    await forget(page, ['signed-list/']);
    await expect(warning).toBeVisible();
  });

  await test.step('a room whose history differs from its pin is halted', async () => {
    await editSettings(page, 'outvote.pins.', /"id":"\w+"/, `"id":"${'07'.repeat(32)}"`);
    await open(page, 'Plans');
    await expect(page.getByRole('alert')).toContainText('sending to this room is blocked');
  });
});
