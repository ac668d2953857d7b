/** A message counts as read only once the user could see it, however the room was entered. */

import { expect, type Page } from '@playwright/test';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways } from '../support/gateway.ts';
import { hideTab, noteNotifications, pressNotification } from '../support/hidden.ts';
import { look } from '../support/look.ts';
import { createRoom, lines, openPage, openRoom, post, search, title } from '../support/page.ts';
import { test } from '../support/test.ts';

const COUNT = 9;
let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(makeCluster('unread'));
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

const row = (page: Page) => page.locator('.room-row', { hasText: 'Lobby' });
const unread = async (page: Page) => Number(/\d+/.exec(await page.title()) ?? 0);
const toList = (page: Page) => page.evaluate(() => void (location.hash = ''));

async function openFirstHit(page: Page, words: string): Promise<void> {
  await search(page, words);
  await page.getByRole('option').first().click();
}

/** Each way leaves the lobby, and returns to it after long messages have arrived. */
type Way = { leave(page: Page): Promise<unknown>; enter(page: Page): Promise<unknown>; isClosed?: true };
const FROM_ANOTHER_ROOM: Way = { leave: (page) => openRoom(page, 'attic'), enter: (page) => openRoom(page, 'lobby') };
const EVERYWHERE: Record<string, Way> = {
  'from another room': FROM_ANOTHER_ROOM,
  'with Back': { ...FROM_ANOTHER_ROOM, enter: (page) => page.goBack() },
  'by a link': {
    leave: (page) => openRoom(page, 'attic').then(() => page.goto('about:blank')),
    enter: (page) => page.goto(`${gateways.url(0)}/#lobby`),
    isClosed: true,
  },
  'by its name in the search': { ...FROM_ANOTHER_ROOM, enter: (page) => openFirstHit(page, 'lobby') },
  'after a reload': { leave: (page) => hideTab(page), enter: (page) => page.reload() },
  'from another tab': { leave: (page) => hideTab(page), enter: (page) => hideTab(page, false) },
  'at the next visit': { leave: (page) => page.goto('about:blank'), enter: (page) => page.goBack(), isClosed: true },
};
const ON_A_DESKTOP: Record<string, Way> = { 'from the list': { ...FROM_ANOTHER_ROOM, enter: (page) => row(page).click() } };
const ON_A_PHONE: Record<string, Way> = {
  'from the list': { leave: toList, enter: (page) => row(page).click() },
  'from the details': { leave: (page) => title(page).click(), enter: (page) => page.goBack() },
  'from a dialog': { leave: (page) => search(page, ''), enter: (page) => page.keyboard.press('Escape') },
};

async function receive(round: number): Promise<void> {
  for (let at = 0; at < COUNT; at += 1) {
    await gateways.say('lobby', `round ${round} message ${at}\n${'and so on\n'.repeat(7)}end`);
  }
}

for (const [size, viewport, ways] of [
  ['phone', { width: 390, height: 664 }, { ...EVERYWHERE, ...ON_A_PHONE }],
  ['desktop', { width: 1_280, height: 720 }, { ...EVERYWHERE, ...ON_A_DESKTOP }],
] as const) {
  test(`on a ${size}, a room opens at “New”, and only the visible messages are read`, async ({ page }) => {
    const notifications = await noteNotifications(page);
    await openPage(page, gateways.url(0));
    await gateways.register(page, 'ada');
    await createRoom(page, 'attic');
    await openRoom(page, 'lobby');
    await post(page, 'hello');
    await page.setViewportSize(viewport);
    for (const [round, [name, way]] of Object.entries(ways).entries()) {
      await test.step(name, async () => {
        await way.leave(page);
        await receive(round);
        if (!way.isClosed) {
          await expect.poll(() => unread(page)).toBe(COUNT);
        }
        await way.enter(page);
        await expect(lines(page, `round ${round} message 0`).locator('.new')).toBeInViewport();
        await expect.poll(async () => ![0, COUNT].includes(await unread(page))).toBe(true);
        await expect(lines(page, `round ${round} message ${COUNT - 1 - (await unread(page))}`)).toBeInViewport();
        await (round === 0 ? look(page, `unread-${size}`) : undefined);
        await page.getByRole('button', { name: /^\d+ new$/ }).click();
        await expect(page).toHaveTitle('Outvote');
      });
    }

    const jumps = {
      'a search result': (last: string) => openFirstHit(page, last),
      'a notification': () => pressNotification(page),
    };
    for (const [at, [name, jump]] of Object.entries(jumps).entries()) {
      await test.step(`${name} at the end leaves the earlier messages unread`, async () => {
        const last = `round ${90 + at} message ${COUNT - 1}`;
        await openRoom(page, 'attic');
        await hideTab(page);
        await receive(90 + at);
        await expect.poll(() => unread(page)).toBe(COUNT);
        // A visible tab shows no notification, so the last one must appear first.
        await expect.poll(() => notifications.at(-1)?.body).toContain(last);
        await hideTab(page, false);
        await jump(last);
        await expect(lines(page, last)).toBeInViewport();
        await gateways.say('lobby', `one more after ${name}`);
        await expect(lines(page, `one more after ${name}`)).toHaveCount(1);
        expect(await unread(page)).toBeGreaterThan(COUNT / 2);
        await page.locator('.log').hover();
        await page.mouse.wheel(0, -30);
        await expect.poll(() => unread(page)).toBeLessThan(3);
        await post(page, `read after ${name}`);
        await expect(page).toHaveTitle('Outvote');
      });
    }
  });
}
