/** The page served by the real program: four replicas in processes of their own. */

import { expect, type Page } from '@playwright/test';
import { newPage } from '../support/contexts.ts';
import { Demo } from '../support/demo.ts';
import { hideTab, noteNotifications } from '../support/hidden.ts';
import {
  composer,
  createRoom,
  expectAnswers,
  expectUnanswered,
  lines,
  openMachines,
  openPage,
  openRoom,
  post,
  register,
  settleIn,
  texts,
  title,
  waiting,
  withoutStageNews,
  write,
} from '../support/page.ts';
import { test } from '../support/real.ts';
import { workPerSecond } from '../support/work.ts';

const checked = (page: Page) => page.locator('[data-check=checked]');
const marker = (page: Page, replica: number | undefined) => page.locator(`.pop.machines [data-replica="${replica}"]`);

test('a new user picks a name and sends a first message with the keyboard alone', async ({ page, demo }) => {
  await page.addInitScript(() => {
    Object.assign(window, { shift: 0 });
    new PerformanceObserver((list) => {
      for (const entry of list.getEntries() as (PerformanceEntry & { value: number; hadRecentInput: boolean })[]) {
        (window as unknown as { shift: number }).shift += entry.value;
      }
    }).observe({ type: 'layout-shift', buffered: true });
  });
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await withoutStageNews(page);
  await openPage(page, demo.url(0));
  await page.keyboard.type('first');
  await page.keyboard.press('Enter');
  await expect(composer(page)).toBeFocused();
  await page.keyboard.type('Hello, anybody here?');
  await page.keyboard.press('Enter');
  await expect(texts(page)).toHaveText('Hello, anybody here?');
  await expect(page.getByRole('button', { name: 'Sent' })).toBeVisible();
  await expect(page.locator('.slot')).toContainText(/^(Four|Three) machines agreed on your message, \d+ ms after you sent it\./);
  expect(await page.evaluate(() => (window as unknown as { shift: number }).shift)).toBeLessThanOrEqual(0.02);
});

test('a taken name offers a free one', async ({ person, page, demo }) => {
  await person(0, 'unique');
  await openPage(page, demo.url(1));
  await page.keyboard.type('unique');
  await page.keyboard.press('Enter');
  await expect(page.locator('.answer')).toContainText('The name unique is taken. Is that you?');
  await page.getByRole('button', { name: 'unique2' }).click();
  await expect(page.getByRole('button', { name: 'Your profile, unique2' })).toBeVisible();
});

test('a message is committed and verified in the browser, and the command line accepts its saved receipt', async ({
  person,
  demo,
}) => {
  const page = await person(0, 'ada');
  await post(page, 'good morning');
  await page.getByRole('button', { name: 'Sent' }).click();
  const dialog = page.getByRole('dialog');
  await expect(dialog).toContainText('Three machines signed');
  await expect(dialog.locator('[data-vote=signed]')).toHaveCount(3);
  await dialog.getByText('Details').click();
  await expect(dialog).toContainText('ada, confirmed by at least two machines');
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Save the proof' }).click(),
  ]);
  const file = await download.path();
  await demo.run('receipt', 'verify', file, '--committee', `${demo.home}/committee.toml`);
});

test('pages of different replicas show the same messages in the same order, each one checked', async ({ person }) => {
  const grace = await person(1, 'grace');
  const alan = await person(3, 'alan');
  await createRoom(grace, 'order');
  await openRoom(alan, 'order');
  for (let round = 0; round < 5; round += 1) {
    await Promise.all([write(grace, `grace ${round}`), write(alan, `alan ${round}`)]);
  }
  for (const page of [grace, alan]) {
    await expect(checked(page)).toHaveCount(10);
  }
  const said = await texts(grace).allTextContents();
  expect(await texts(alan).allTextContents()).toEqual(said);
  await grace.reload();
  await expect(checked(grace)).toHaveCount(10);
  expect(await texts(grace).allTextContents()).toEqual(said);
});

test('a suspended replica is shown as offline, and as online once it resumes', async ({ person, demo }) => {
  const page = await person(0, 'watcher');
  const leader = await demo.leader();
  const follower = (await demo.replicas()).find(({ id }) => id !== leader.id && id !== 0);
  expect(follower?.pid ?? 0).toBeGreaterThan(1);
  const machines = await openMachines(page);
  await expect(machines.locator('[data-side=agrees]')).toHaveCount(4);
  await expect(machines.locator('dd', { hasText: 'leader, view' })).toHaveCount(1);
  process.kill(follower?.pid ?? Number.NaN, 'SIGSTOP');
  try {
    for (const text of ['one', 'two', 'three']) {
      await post(page, text);
    }
    // The system keeps its connections, and nothing comes over them.
    await expect(marker(page, follower?.id)).toContainText('offline');
    await expect(page.locator('.chip')).toHaveAccessibleName('Three of four machines are online, which is enough');
  } finally {
    process.kill(follower?.pid ?? Number.NaN, 'SIGCONT');
  }
  await post(page, 'four');
  await expect(marker(page, follower?.id)).toContainText('agrees');
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
});

// Faults: F-M07
test('any text is shown as text', async ({ person }) => {
  const page = await person(0, '<b>bold</b>');
  await createRoom(page, '<img src=x onerror=alert(1)>');
  const hostile = [
    '<script>alert(1)</script>',
    '<img src=x onerror="alert(1)"><svg onload=alert(1)>',
    '</p><style>*{display:none}</style><a href="javascript:alert(1)">x</a>',
    '{{constructor.constructor("alert(1)")()}} ${alert(1)} &lt;b&gt; \u202eright to left',
  ];
  for (const text of hostile) {
    await post(page, text);
  }
  await expect(texts(page)).toHaveText(hostile);
  await expect(checked(page)).toHaveCount(hostile.length);
  expect(await page.locator('.log img, .log script, .log style, .log a').count()).toBe(0);
});

test('a private room is hidden until the user is invited, and a removed user’s message is rejected with the reason', async ({
  person,
}) => {
  const owner = await person(0, 'owner');
  const guest = await person(2, 'guest');
  await createRoom(owner, 'attic', 'invite-only');
  await post(owner, 'only us');
  for (const room of ['cellar', new URL(owner.url()).hash.slice(1)]) {
    await openRoom(guest, room);
    await expect(guest.locator('main')).toContainText(
      `${room === 'cellar' ? 'The room “cellar”' : 'This room'} is private or does not exist`,
    );
  }
  await expect(composer(guest)).toHaveCount(0);
  await owner.getByRole('button', { name: 'Invite', exact: true }).click();
  await owner.getByRole('button', { name: 'Change' }).click();
  await owner.getByText('Everything').click();
  await owner.getByLabel('Or invite somebody by name').fill('Guest');
  await owner.keyboard.press('Enter');
  await expect(owner.getByRole('dialog')).toContainText('guest can read and write here now.');
  await owner.keyboard.press('Escape');
  await expect(composer(guest)).toBeVisible();
  await post(guest, 'thank you');
  await expect(lines(guest, 'only us')).toBeVisible();
  // A page that asks for the messages anew would find the room closed, with no field.
  const messages = /\/answers\?/;
  await guest.route(messages, (route) => route.abort());
  await title(owner).click();
  await owner.locator('.people').getByRole('button', { name: 'guest' }).click();
  await owner.getByRole('button', { name: 'Remove guest from the room' }).click();
  await owner.getByRole('dialog', { name: 'Remove guest from the room?' }).getByRole('button', { name: 'Remove guest' }).click();
  await expect(owner.locator('.people .face')).toHaveCount(1);
  await write(guest, 'for the sealed room');
  await expect(guest.locator('li[data-state=pending]')).toBeVisible();
  await guest.unroute(messages);
  await expect(guest.locator('li[data-state=unsent]')).toContainText('Not sent: you are no longer in this room.');
  await guest.reload();
  await expect(guest.locator('li[data-state=unsent]')).toContainText('for the sealed room');
  await guest.getByRole('button', { name: 'Remove' }).click();
  await expectAnswers(guest);

  // In an open room the line leaves without a look, and the replicas refuse it.
  await createRoom(owner, 'porch');
  await openRoom(guest, 'porch');
  await expect(title(guest)).toHaveText('porch');
  await post(guest, 'good evening');
  await guest.route(/submit|unconfirmed/, (route) => route.abort());
  await write(guest, 'one more thing');
  await owner.locator('.by').getByRole('button', { name: 'guest' }).click();
  await owner.getByRole('button', { name: 'Mute guest in this room' }).click();
  await owner.getByRole('button', { name: 'Mute guest', exact: true }).click();
  await expect(guest.locator('.silenced')).toBeVisible();
  await guest.unroute(/submit|unconfirmed/);
  const refused = guest.locator('li[data-state=rejected]');
  await expect(refused).toContainText('Not sent: a moderator has muted or banned you in this room.');
  // Nothing that was refused is lost when the page is loaded anew, until it is dismissed.
  await guest.reload();
  await expect(refused).toContainText('one more thing');
  await refused.getByRole('button', { name: 'Edit' }).click();
  await expectAnswers(guest);
  await owner.locator('.by').getByRole('button', { name: 'guest' }).click();
  await owner.getByRole('button', { name: 'Unmute guest' }).click();
  await expect(composer(guest)).toHaveValue('one more thing');
});

test('older messages load when the user scrolls up', async ({ person }) => {
  const page = await person(0, 'scribe');
  await createRoom(page, 'annals');
  const wanted = Array.from({ length: 60 }, (_, at) => `line ${at}`);
  await post(page, 'line 0');
  for (const text of wanted.slice(1)) {
    await page.keyboard.insertText(text);
    await page.keyboard.press('Enter');
  }
  await expect(texts(page).last()).toHaveText('line 59');
  await expectAnswers(page);
  await page.reload();
  await expect(lines(page, 'line 59')).toBeVisible();
  await page.locator('.log').evaluate((log) => log.scrollTo({ top: 0 }));
  await expect(lines(page, 'line 0')).toBeVisible();
});

test('an idle page draws nothing, and runs little code', async ({ browser, demo }) => {
  // The counts cover a whole process, so this page shares its process with no earlier one.
  const page = await browser.newPage();
  await openPage(page, demo.url(0));
  await settleIn(page, 'idler');
  await page.emulateMedia({ reducedMotion: 'no-preference' });
  await post(page, 'silence, please');
  // Where replicas had something to tell meanwhile, as of another leader on a busy machine, the
  // page was not idle.
  await expect(async () => {
    const { renderings, callbacks, calls } = await workPerSecond(browser, page);
    expect(renderings).toBe(0);
    expect(await page.evaluate(() => document.getAnimations().length)).toBe(0);
    // The page checks its state four times a second, and verifies the replicas' status statements.
    // That takes about two thirds of these limits.
    expect(Math.min(callbacks, calls)).toBeGreaterThan(0);
    expect(callbacks).toBeLessThan(75);
    expect(calls).toBeLessThan(50_000);
  }).toPass({ timeout: 60_000 });
});

test('a replica told to lie is outvoted, the evidence opens, and the chat goes on', async ({ person, demo }) => {
  const page = await person(0, 'witness');
  const { id: traitor } = await demo.leader();
  const machines = await openMachines(page);
  await marker(page, traitor).getByRole('button').click();
  await machines.getByRole('button', { name: /^vote both ways/ }).click();
  await expect(marker(page, traitor)).toHaveAttribute('data-side', 'lies');
  await expect(marker(page, traitor)).toContainText('You made it lie');
  await expect(page.locator('.chip')).toHaveAccessibleName('One machine lies and is outvoted');
  const evidence = machines.getByRole('button', { name: 'See the evidence' });
  for (let round = 0; round < 40 && (await evidence.count()) === 0; round += 1) {
    await write(page, `testimony ${round}`);
    await page.waitForTimeout(300);
  }
  await expect(machines).toContainText(`Machine ${traitor} was caught`);
  await evidence.click();
  await expect(page.getByRole('dialog', { name: `Machine ${traitor} signed two conflicting versions` })).toContainText(
    'The other machines keep this proof',
  );
  const ids = await page.locator('dialog code').allTextContents();
  expect(ids.every((id) => /^[0-9a-f]{8}$/.test(id)) && ids[0] !== ids[1]).toBe(true);
  await page.keyboard.press('Escape');
  await expect(waiting(page)).toHaveCount(0);
  const said = await texts(page).allTextContents();
  expect(new Set(said).size).toBe(said.length);
});

for (const [what, signal] of [
  ['killed', 'SIGKILL'],
  ['frozen', 'SIGSTOP'],
] as const) {
  test(`the chat continues when the leader, which served the web app, is ${what}`, async ({ browser }) => {
    const demo = await Demo.start();
    try {
      const leader = await demo.leader();
      const orphan = await newPage(browser);
      const friend = await newPage(browser);
      await openPage(orphan, demo.url(leader.id));
      await register(orphan, 'orphan');
      await openPage(friend, demo.url((leader.id + 1) % 4));
      await register(friend, 'friend');
      await post(orphan, 'before');
      // Else it would start a dead replica again at once, and the page would return to that.
      demo.signal('SIGSTOP');
      // 0 would mean this test's own processes.
      expect(leader.pid).toBeGreaterThan(1);
      process.kill(leader.pid, signal);
      await post(friend, 'it is gone');
      await expect(lines(friend, 'it is gone').locator('[data-check=checked]')).toBeVisible();
      // It hears of this from another one.
      await expect(lines(orphan, 'it is gone')).toBeVisible();
      await post(orphan, 'and I am still here');
      for (const page of [orphan, friend]) {
        await expect(texts(page)).toHaveText(['before', 'it is gone', 'and I am still here']);
      }
      await expect(orphan.locator('.slot')).toContainText('now connected to');
      if (signal === 'SIGSTOP') {
        process.kill(leader.pid, 'SIGCONT');
      }
      demo.signal('SIGCONT');
      await expect(orphan.locator('.slot')).not.toContainText('now connected to');
    } finally {
      await demo.stop();
    }
  });
}

test('users keep their accounts when the chat moves to new replicas, and a pending message is sent once', async ({ browser }) => {
  const old = await Demo.start();
  const page = await newPage(browser);
  let next: Demo | null = null;
  try {
    await openPage(page, old.url(0));
    await settleIn(page, 'Mira');
    await post(page, 'before');
    await old.end();
    await write(page, 'on the way');
    await expectUnanswered(page, 1);
    const snapshot = `${old.home}.snapshot`;
    await old.run('snapshot', 'save', '--home', old.home, '-o', snapshot);
    next = await Demo.start({ from: { snapshot, place: old } });
    await expect(lines(page, 'on the way').locator('[data-check=checked]')).toBeVisible();
    await expect(page.getByRole('button', { name: 'Your profile, Mira' })).toBeVisible();
    await post(page, 'after');
    await expect(texts(page)).toHaveText(['before', 'on the way', 'after']);
    await lines(page, 'before').click();
    await page.keyboard.press('p');
    await expect(page.getByRole('dialog')).toContainText('Different machines ran the chat when this message was sent.');
  } finally {
    await page.close();
    await next?.stop();
    await old.stop();
  }
});

test('a hidden tab moves to the idle stream, still notifies, and moves back when it is shown', async ({ page, demo, person }) => {
  const notified = await noteNotifications(page);
  const friend = await person(1, 'waker');
  await openPage(page, demo.url(0));
  await settleIn(page, 'sleeper');
  const stream = (isIdle: boolean) =>
    page.waitForResponse((one) => one.ok() && one.url().includes('/live') && one.url().endsWith('idle=true') === isIdle);
  await Promise.all([stream(true), hideTab(page)]);
  await post(friend, '@sleeper wake up');
  await expect.poll(() => notified.map(({ body }) => body).join()).toContain('wake up');
  await Promise.all([stream(false), hideTab(page, false)]);
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
});
