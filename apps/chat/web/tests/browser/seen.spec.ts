/**
 * Sends long messages to a reader who is offline, hidden, elsewhere or watching, by day and at
 * night, and compares what counts as read with what was on the screen. `OUTVOTE_SEED` and
 * `OUTVOTE_STEPS` choose the sequence and its length.
 */

import { expect, type Page } from '@playwright/test';
import { utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { hideTab } from '../support/hidden.ts';
import { look } from '../support/look.ts';
import { act, createRoom, expectAnswers, openRoom, post, register, search, title, waiting, write } from '../support/page.ts';
import { type PrivateCluster, test } from '../support/private.ts';

const WAYS = ['a cut', 'a hidden tab', 'another room', 'watching', 'a jump', 'a night'] as const;
const SEED = process.env['OUTVOTE_SEED'] ?? '1';
/** Every way is played once in each round of this many steps. */
const STEPS = Number(process.env['OUTVOTE_STEPS'] ?? WAYS.length);
const PHONE = { viewport: { width: 390, height: 664 } };

type Way = (typeof WAYS)[number];
/** Anna's messages are numbered from 1 to `sent`. Ben has chosen to pass those up to `skipped`. */
type World = { cluster: PrivateCluster; anna: Page; ben: Page; sent: number; skipped: number };

const random = (what: string) => digest(utf8(`${SEED} ${what}`))[0] ?? 0;

/** Runs in the page. Records the numbers of the messages of which any part could be seen. */
function watchScreen(): void {
  const seen = new Set<number>();
  const look = () => {
    const box = document.querySelector('.log')?.getBoundingClientRect();
    for (const row of document.visibilityState === 'visible' ? document.querySelectorAll('li[data-row]') : []) {
      const { top, bottom } = row.getBoundingClientRect();
      if (box !== undefined && top < box.bottom && bottom > box.top) {
        seen.add(Number(/number (\d+)\./.exec(row.textContent)?.[1]));
      }
    }
  };
  // A busy machine may skip frames, so the screen is also examined when the unread count changes.
  new MutationObserver(look).observe(document.head, { subtree: true, childList: true, characterData: true });
  addEventListener('scroll', look, { capture: true });
  setInterval(look, 50);
  Reflect.set(window, 'seen', seen);
}

const message = (page: Page, number: number) => page.locator('li[data-row]', { hasText: `number ${number}.` });
const unread = async (page: Page) => Number(/\d+/.exec(await page.title()) ?? 0);

/** Waits until the counts and Ben's mark agree, and returns the number of read messages. */
async function expectTrueMarks({ anna, ben, sent, skipped }: World): Promise<number> {
  let read = 0;
  await expect(async () => {
    const count = await unread(ben);
    read = sent - count;
    const button = await ben.locator('.jump:not(.up) button').allTextContents();
    // At the end of the room there is no button, even if a jump has left messages unread.
    expect(button.filter((text) => (Number.parseInt(text) || 0) !== count)).toEqual([]);
    const marked = await anna.locator('li[data-row]:has([aria-label^="Read by"], [title^="Read by"])').allTextContents();
    expect(marked).toEqual(read === 0 ? [] : [expect.stringContaining(`number ${read}.`)]);
  }).toPass({ intervals: [200], timeout: 60_000 });
  const seen = await ben.evaluate(() => [...(Reflect.get(window, 'seen') as Set<number>)]);
  const due = Array.from({ length: Math.max(0, read - skipped) }, (_, at) => skipped + 1 + at);
  expect(
    due.filter((number) => !seen.includes(number)),
    'read, but never on the screen',
  ).toEqual([]);
  return read;
}

async function send(world: World, count: number, isNight: boolean): Promise<void> {
  const { anna } = world;
  for (let at = 0; at < count; at += 1) {
    world.sent += 1;
    await write(anna, `This is number ${world.sent}.\n${'and so on\n'.repeat(6)}end`);
  }
  if (isNight) {
    await expect(waiting(anna).last()).toContainText('Handed to');
    await expect(anna.locator('.room-row', { hasText: 'Lobby' })).toContainText(`You: This is number ${world.sent}.`);
  } else {
    await expect(message(anna, world.sent)).toHaveAttribute('data-index');
    await expectAnswers(anna);
    // Reactions are nothing to read.
    await act(anna, `number ${world.sent}.`, 'Thumbs up');
  }
}

async function play(world: World, way: Way, count: number): Promise<void> {
  const { cluster, ben } = world;
  const first = world.sent + 1;
  const signalSleepers = (signal: NodeJS.Signals) => [2, 3].forEach((id) => cluster.signal(id, signal));
  const elsewhere = () => openRoom(ben, 'attic').then(() => expect(title(ben)).toHaveText('attic'));
  const back = () => openRoom(ben, 'lobby');
  const nothing = () => Promise.resolve();
  const cut = async () => {
    await ben.context().setOffline(true);
    // The browser's emulation leaves the open event stream alone.
    await ben.evaluate(() => stop());
    await expect(ben.locator('main .slot')).toContainText('Offline');
  };
  const jump = async () => {
    await search(ben, `number ${world.sent}.`);
    await ben.getByRole('option', { name: `number ${world.sent}.` }).click();
  };
  const ways: Record<Way, [leave: () => Promise<unknown>, enter: () => Promise<unknown>]> = {
    'a cut': [cut, () => ben.context().setOffline(false)],
    'a hidden tab': [() => hideTab(ben), () => hideTab(ben, false)],
    'another room': [elsewhere, back],
    watching: [nothing, nothing],
    'a jump': [elsewhere, jump],
    'a night': [() => elsewhere().then(() => signalSleepers('SIGSTOP')), back],
  };
  const [leave, enter] = ways[way];
  await leave();
  await send(world, count, way === 'a night');
  if (way !== 'a cut' && way !== 'watching') {
    await expect.poll(() => unread(ben)).toBe(count);
  }
  await enter();
  if (way === 'a jump') {
    await expect(message(ben, world.sent)).toBeInViewport();
  } else if (way !== 'watching') {
    await expect(message(ben, first).locator('.new')).toBeInViewport();
    await expect.poll(async () => ![0, count].includes(await unread(ben))).toBe(true);
    await (way === 'a night' ? look(ben, 'first-unread-at-night') : undefined);
  }
  await expect(ben.locator('.room-row', { hasText: 'Lobby' })).toContainText(`number ${world.sent}.`);
  const read = await expectTrueMarks(world);
  if (way === 'a night') {
    signalSleepers('SIGCONT');
    await expectAnswers(world.anna);
    await expect(ben.locator('li[data-unconfirmed]')).toHaveCount(0);
    await expect.poll(() => expectTrueMarks(world)).toBeGreaterThanOrEqual(read);
  }
  // Ben moves on, which passes the rest.
  await ben.locator('.log').press('End');
  world.skipped = world.sent;
  await expect(ben).toHaveTitle('Outvote');
  await expectTrueMarks(world);
}

// U28, U34
test(`a message is read only once it was on the screen (OUTVOTE_SEED=${SEED} OUTVOTE_STEPS=${STEPS})`, async ({
  cluster,
  visit,
}) => {
  test.setTimeout(300_000 + 60_000 * STEPS);
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const join = async (id: number, name: string, options: typeof PHONE) => {
    const page = await visit(`${cluster.url(id)}/${new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash}`, options);
    await register(page, name);
    return page;
  };
  await ada('register', 'Ada');
  // Anna's window shows all messages of a step, so that Ben's mark is always in it.
  const anna = await join(0, 'Anna', { viewport: { width: 800, height: 2_000 } });
  const ben = await join(1, 'Ben', { viewport: { width: 800, height: 664 } });
  await createRoom(ben, 'attic');
  await openRoom(ben, 'lobby');
  await post(ben, 'Hello.');
  await ben.setViewportSize(PHONE.viewport);
  await ben.evaluate(watchScreen);
  const world = { cluster, anna, ben, sent: 0, skipped: 0 };
  for (let step = 0; step < STEPS; step += 1) {
    const round = Math.floor(step / WAYS.length);
    const order = WAYS.toSorted((one, other) => random(`${round} ${one}`) - random(`${round} ${other}`));
    const way = order[step % WAYS.length] as Way;
    await test.step(`step ${step}: ${way}`, () => play(world, way, 5 + (random(`${step}`) % 2)));
  }
});
