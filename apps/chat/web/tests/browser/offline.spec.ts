/** The installed web app below a path, with a real replica: an offline start, and updates. */

import { type BrowserContext, expect, type Page } from '@playwright/test';
import { PHONE } from '../support/https-chat.ts';
import { expectStored, savedText, storedBuilds } from '../support/https.ts';
import { look } from '../support/look.ts';
import { composer, expectAnswers, openPage, post, register, texts, title, waiting, write } from '../support/page.ts';
import { PrivateCluster } from '../support/private.ts';
import { Site, SITE } from '../support/site.ts';
import { test } from '../support/test.ts';

/** Mira's phone, the address that its icon opens, and the command-line client of Noor. */
type World = { site: Site; phone: BrowserContext; icon: string; noor: (...words: string[]) => Promise<string> };

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).click();
const row = (page: Page, room: string) => page.locator('.room-row', { hasText: room });
const status = (page: Page) => page.locator('main .slot');
const returnToForeground = (page: Page) =>
  page.evaluate(async () => {
    for (const value of ['hidden', 'visible']) {
      Object.defineProperty(document, 'visibilityState', { value, configurable: true });
      document.dispatchEvent(new Event('visibilitychange'));
      await new Promise((resolve) => requestAnimationFrame(resolve));
    }
  });

async function enter(page: Page, room: string): Promise<void> {
  if ((await page.locator('.app').getAttribute('data-at')) !== 'list') {
    await press(page, /^Back to the rooms/);
  }
  await row(page, room).click();
}

async function setOffline({ site, phone }: World, isOffline: boolean): Promise<void> {
  site.failure = isOffline ? 'reset' : null;
  await phone.setOffline(isOffline);
}

/** Closes the app, as a phone does without asking, and starts it from its icon. */
async function restart({ phone, icon }: World): Promise<Page> {
  await Promise.all(phone.pages().map((page) => page.close()));
  const page = await phone.newPage();
  await openPage(page, icon);
  return page;
}

async function firstVisit(world: World): Promise<void> {
  const page = await restart(world);
  const { noor } = world;
  await expectStored(page);
  await setOffline(world, true);
  await page.reload();
  await expect(page.getByRole('heading'), 'a visitor has nothing to read offline').toHaveText('You are offline');
  await setOffline(world, false);
  await press(page, 'Try again');
  await register(page, 'Mira');
  await post(page, 'hello');
  await title(page).click();
  await expect(page.locator('fieldset .help'), 'it has no address bar').toContainText('Open your device’s settings');
  await press(page, /^Back to the room$/);
  await noor('send', 'lobby', 'the gate opens with sesame');
  for (const room of ['Climbing', 'Attic']) {
    await noor('create', room);
    await noor('invite', room, 'Mira');
    await noor('send', room, `welcome to ${room}`);
  }
  await composer(page).fill('half a thought');
  await expect(row(page, 'Attic')).toContainText('welcome to Attic');
  // The two encrypted rooms were never opened. Each has one unread message, of content kind 4.
  for (const part of ['"unread":1', '"content":"\x04']) {
    await expect.poll(async () => (await savedText(page)).split(part).length - 1, part).toBe(2);
  }
  // Rooms are saved one after another, so the lobby may come after those two.
  await expect.poll(() => savedText(page)).toContain('sesame');
  expect(await savedText(page)).not.toMatch(/welcome|Climbing|Attic/);
}

async function startOffline(world: World): Promise<Page> {
  await setOffline(world, true);
  let page = await restart(world);
  await expect(page.locator('.rooms .slot')).toContainText(/Offline\. Last updated \w+ at/);
  await expect(page.locator('.room-row p')).toHaveText([/welcome to Attic/, /welcome to Climbing/, /sesame/]);
  await expect(page.locator('html')).toHaveAttribute('data-badge', '2');
  await look(page, 'offline-rooms');
  await enter(page, 'Attic');
  await page.goBack();
  await expect(page, 'the icon’s invitation is not offered again').toHaveURL(SITE);
  await enter(page, 'Lobby');
  await expect(texts(page)).toHaveText(['hello', 'the gate opens with sesame']);
  await expect(composer(page)).toHaveValue('half a thought');
  await write(page, 'public one');
  await write(page, 'public two');
  await enter(page, 'Climbing');
  await write(page, 'private one');
  await expect.poll(() => page.evaluate(() => Object.keys(localStorage).filter((name) => name.includes('.draft.')))).toEqual([]);
  page = await restart(world);
  await enter(page, 'Climbing');
  await write(page, 'private two');
  await expect(texts(page)).toHaveText(['welcome to Climbing']);
  await expect(waiting(page)).toHaveText([/private one.*back online/s, /private two/]);
  await expect(status(page)).toContainText('Offline. Last updated');
  await look(page, 'offline-room');
  return page;
}

async function reconnect(world: World, page: Page): Promise<void> {
  const { noor } = world;
  const [, index = ''] = /"index":(\d+)[^}]*sesame/.exec(await savedText(page)) ?? [];
  await noor('delete', 'lobby', index);
  await noor('remove', 'Attic', 'Mira');
  await noor('send', 'Climbing', 'meanwhile');
  await composer(page).fill('still typing');
  await setOffline(world, false);
  await expect(texts(page)).toHaveText(['welcome to Climbing', 'meanwhile', 'private one', 'private two']);
  await expect(composer(page)).toBeFocused();
  await expect(page.getByText('Last updated')).toHaveCount(0);
  await expect(row(page, 'Attic')).toHaveCount(0);
  await enter(page, 'Lobby');
  await expectAnswers(page);
  await expect(texts(page).filter({ hasText: /hello|sesame|public/ })).toHaveText(['hello', 'public one', 'public two']);
  await expect.poll(() => savedText(page)).toContain('public two');
  expect(await savedText(page)).not.toMatch(/sesame|private /);
  expect((await savedText(page)).match(/"entries"/g)).toHaveLength(2);
}

async function update({ site }: World, page: Page): Promise<void> {
  await expect(status(page)).not.toContainText('new version');
  for (site.version of ['two', 'three']) {
    await returnToForeground(page);
    await expect.poll(() => storedBuilds(page)).toContain(site.version);
    await expectStored(page);
    await expect(status(page)).toContainText('A new version is ready.');
  }
  expect(await storedBuilds(page), 'the open tab’s build is kept').toEqual(['one', 'two', 'three']);
  await composer(page).fill('across the update');
  await look(page, 'update');
  // Released versions keep the installed app's drafts with its window.
  await page.evaluate(() => sessionStorage.setItem('/family/ outvote.draft.attic', 'from a released version'));
  await Promise.all([page.waitForEvent('load'), status(page).getByRole('button', { name: 'Reload' }).click()]);
  await expect(page.locator('link[href$="three.css"]')).toBeAttached();
  await expect(composer(page)).toHaveValue('across the update');
  expect(await page.evaluate(() => localStorage.getItem('/family/ outvote.draft.attic'))).toBe('from a released version');
  await post(page, 'still Mira');
  await expect(status(page)).not.toContainText('new version');
}

async function signOut(page: Page): Promise<void> {
  await press(page, /^Back to the rooms/);
  await press(page, /^Your profile/);
  await press(page, /^Sign out/);
  await press(page, 'Sign out');
  await expect(page.getByRole('heading', { name: 'This chat is by invitation' })).toBeVisible();
  expect(await savedText(page)).toBe('[]');
  expect(await page.evaluate(() => JSON.stringify(localStorage))).not.toContain('still typing');
}

test('the installed app opens offline, sends what was typed, and updates itself', async ({ launchOptions }) => {
  const cluster = await PrivateCluster.start(1);
  const noor = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  try {
    await Site.run(launchOptions, async (site, browser) => {
      site.version = 'one';
      await site.useReplica(cluster.url(0));
      await noor('register', 'Noor');
      const [link = ''] = (await noor('invite', 'lobby')).split('\n');
      const world = { site, phone: await browser.newContext(PHONE), icon: SITE + new URL(link).hash, noor };
      await world.phone.addInitScript(() => {
        const setAppBadge = (count: number) => Promise.resolve(document.documentElement.setAttribute('data-badge', `${count}`));
        Object.assign(navigator, { standalone: true, setAppBadge });
        Object.defineProperty(Notification, 'permission', { value: 'denied' });
      });
      await test.step('the first visit saves the rooms without decrypting them', () => firstVisit(world));
      const page = await test.step('an offline start shows them, and keeps what is typed', () => startOffline(world));
      await test.step('the current state replaces them', () => reconnect(world, page));
      await test.step('an update keeps the key and the draft', () => update(world, page));
      await test.step('signing out deletes the copy and the drafts', () => signOut(page));
    });
  } finally {
    await cluster.stop();
  }
});
