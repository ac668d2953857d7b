/**
 * Every route with each kind of lie, before real replicas. In each round the page's own replica
 * tells another lie on each route; `OUTVOTE_SEED` chooses which lies come together.
 */

import { readFile } from 'node:fs/promises';
import { expect, type Page } from '@playwright/test';
import { expectCaught, forbid, LIES, shuffled, test, withoutTimeouts } from '../support/lies.ts';
import { composer, createRoom, lines, openPage, openRoom, post, register, title } from '../support/page.ts';
import { Busy, type Passing, type Proxies } from '../support/proxy.ts';

const SEED = process.env['OUTVOTE_SEED'] ?? '1';
/** Asked only when a sealed room changes, so not in each round. */
const SELDOM = ['roster', 'rotations', 'shared keys', 'key requests'];
const QUERIES = [
  'rules',
  'name',
  'key',
  'rooms',
  'my rooms',
  'summary',
  'entries',
  'people',
  'directory',
  'invitations',
  'invitation',
  'titles',
  'devices',
  'my devices',
  'seals',
  'user profiles',
  'twins',
  ...SELDOM,
];
const ROUTES = [...QUERIES, 'statements', 'live statements', 'live entries', 'receipts', 'submit', 'blobs'];
/** The pinned committee, and the Stage's recording, which proves nothing. */
const UNSIGNED = ['cluster', 'heard'];
/** What machines sign about themselves. `hostile.spec.ts` lies on these routes. */
const ATTESTED = ['profiles', 'nonces'];
/** These are asked only if a message is slow to be confirmed. `night.spec.ts` has their lies. */
const UNCONFIRMED = ['unconfirmed', 'users of keys'];
/** A mark is signed by its reader's device. `friends.spec.ts` lies about marks and polls. */
const MARKS = ['marks'];

/** Lies of the page's own replica. The others wait with the truth until the page has met each. */
class Liar {
  /** Routes on which it has lied in this round. */
  readonly told = new Set<string>();
  #round: number | null = null;
  readonly #proxies: Proxies;
  readonly #first = new Map<string, string>();
  readonly #latest = new Map<string, string>();
  #waiting: (() => void)[] = [];

  constructor(proxies: Proxies) {
    this.#proxies = proxies;
    proxies.filter = (passing) => this.#filter(passing);
    // The page may leave a lying stream before anybody writes.
    proxies.onListen = (replica) => {
      const text = this.#latest.get('live entries');
      if (replica === 0 && text !== undefined && this.#round !== null) {
        proxies.send(0, 'entries', this.#lie('live entries', text));
      }
    };
  }

  begin(round: number): void {
    this.#round = round;
    this.told.clear();
    this.#proxies.withoutStream = [1, 2, 3];
  }

  kindOn(route: string): string {
    const kinds = shuffled(Object.keys(LIES), `${SEED} ${route}`);
    return kinds[this.#round ?? 0] ?? '';
  }

  async #filter({ replica, route, text }: Passing): Promise<string[]> {
    if (!ROUTES.includes(route)) {
      return [text];
    }
    this.#first.set(route, this.#first.get(route) ?? text);
    this.#latest.delete(route);
    this.#latest.set(route, text);
    if (this.#round === null || (replica !== 0 && route.startsWith('live'))) {
      return [text];
    }
    if (replica === 0) {
      return this.#lie(route, text);
    }
    // A page asks last whom it has caught. So two send it on, and the third takes its time.
    if (!this.told.has(route) && replica < 3) {
      throw new Busy();
    }
    while (!this.told.has(route)) {
      await new Promise<void>((resolve) => this.#waiting.push(resolve));
    }
    return [text];
  }

  #lie(route: string, text: string): string[] {
    this.told.add(route);
    // The lie is on its way before the truth.
    setTimeout(() => this.#waiting.splice(0).forEach((goOn) => goOn()), 20);
    if (route === 'live statements') {
      this.#proxies.withoutStream = [];
    }
    if (route === 'blobs') {
      // Manifests and chunks are plain bytes without signatures.
      return [`${text.slice(0, -4)}fake`];
    }
    const other = [...this.#latest].findLast(([one]) => one !== route && QUERIES.includes(one) === QUERIES.includes(route));
    const earlier = { first: this.#first.get(route) ?? text, other: other?.[1] ?? text };
    return LIES[this.kindOn(route)]?.(text, earlier, route.startsWith('live')) ?? [];
  }
}

/** Asks on every route, and expects the truth. */
async function tour(page: Page, friend: Page, link: string, round: number): Promise<void> {
  const dialog = page.getByRole('dialog');
  await expect(page.locator('.room-row', { hasText: 'true cellar' })).toBeVisible();
  await expect(lines(page, 'true.txt')).toBeVisible();
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    lines(page, 'true.txt').getByRole('button', { name: /txt/ }).click(),
  ]);
  expect(await readFile(await download.path(), 'utf8')).toBe('true file');
  await post(friend, `true line ${round}`);
  await lines(page, `true line ${round}`).click();
  await page.keyboard.press('p');
  await expect(dialog).toContainText('Three machines signed');
  await page.keyboard.press('Escape');
  await post(page, `true answer ${round}`);
  await title(page).click();
  await expect(page.locator('.people')).toContainText('true friend');
  await openRoom(page, 'nowhere');
  await expect(page.locator('main')).toContainText('The room “nowhere” is private or does not exist');
  await page.locator('.room-row', { hasText: 'true cellar' }).click();
  await page.getByRole('button', { name: 'Invite', exact: true }).first().click();
  await expect(dialog.getByRole('textbox', { name: 'Link' })).toHaveValue(/#/);
  await dialog.getByRole('button', { name: 'Change' }).click();
  // Replicas are only asked for a name that no verified roster contains.
  await page.getByLabel('Or invite somebody by name').fill('true stranger');
  await page.keyboard.press('Enter');
  await expect(dialog).toContainText('Nobody here is called “true stranger”.');
  await page.getByLabel('Or invite somebody by name').fill('TRUE FRIEND');
  await page.keyboard.press('Enter');
  await expect(dialog).toContainText('true friend can read and write here now.');
  await page.keyboard.press('Escape');
  await page.goto(link);
  await expect(page.getByRole('dialog', { name: 'Join true attic?' })).toContainText('true friend invites you.');
  await page.keyboard.press('Escape');
}

// Faults: F-R20
test('no lie on any route is ever shown, and the liar alone is named', async ({ page, person, proxies }) => {
  const friend = await person(1, 'true friend');
  await createRoom(friend, 'true attic', 'invite-only');
  await friend.getByRole('button', { name: 'Invite', exact: true }).click();
  const field = friend.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/#/);
  const link = `${proxies.url(0)}/${new URL(await field.inputValue()).hash}`;
  await friend.keyboard.press('Escape');
  await createRoom(friend, 'true room');
  const expectNothingFalse = await forbid(page, /fake|Deleted|used up|machines? lies?|The room “true/);
  // The truth waits for the lie, however long that takes.
  await withoutTimeouts(
    page,
    [1, 2, 3].map((id) => `${proxies.url(id)}/`),
  );
  const liar = new Liar(proxies);
  await page.setViewportSize({ width: 1_280, height: 1_400 });
  await openPage(page, proxies.url(0));
  await register(page, 'true reader');
  await createRoom(page, 'true cellar', 'invite-only');
  await openRoom(page, 'true room');
  await friend
    .locator('input[type=file]')
    .setInputFiles({ name: 'true.txt', mimeType: 'text/plain', buffer: Buffer.from('true file') });
  await composer(friend).press('Enter');
  // What passes in a truthful round is what the liar has of old answers.
  await tour(page, friend, link, -1);
  for (let round = 0; round < Object.keys(LIES).length; round += 1) {
    await page.goto('about:blank');
    liar.begin(round);
    await test.step(`seed ${SEED}: ${ROUTES.map((route) => `${route} ${liar.kindOn(route)}`).join(', ')}`, async () => {
      await page.goto(`${proxies.url(0)}/#true room`);
      await tour(page, friend, link, round);
      await expect.poll(() => ROUTES.filter((route) => !liar.told.has(route) && !SELDOM.includes(route))).toEqual([]);
      await expectCaught(page, 0);
      expectNothingFalse();
    });
  }
  // A route that is added to the page gets its lies here.
  expect(
    [...proxies.routes].filter(
      (route) => ![...ROUTES, 'live', 'live alive', ...UNSIGNED, ...ATTESTED, ...UNCONFIRMED, ...MARKS].includes(route),
    ),
  ).toEqual([]);
});
