/** A browser follows the successor of a chat without a quorum only after its user agrees. */

import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { expect } from '@playwright/test';
import { complaints } from '../support/axe.ts';
import { Demo } from '../support/demo.ts';
import {
  act,
  allowBlocked,
  composer,
  copyBy,
  createRoom,
  expectAnswers,
  expectUnanswered,
  lines,
  openPage,
  post,
  settleIn,
  texts,
  title,
  waiting,
  write,
} from '../support/page.ts';
import { test } from '../support/test.ts';

// H39, H40
test('the user is asked before following each successor, and keeps the name, the keys and removals', async ({ page }) => {
  test.slow();
  const demo = await Demo.start();
  const press = (name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
  const backup = `${demo.home}.backup`;
  const home = `${demo.home}.successor`;
  const asBen = (link: string, ...more: string[]) => demo.run('join', link, ...more, '--home', `${demo.home}/ben`);
  const open = async (room: string) => {
    await page.locator('.room-row', { hasText: room }).click();
    await expect(title(page)).toHaveText(room);
  };
  const shareLink = async () => {
    await press('Invite');
    const field = page.getByRole('textbox', { name: 'Link' });
    await expect(field).toHaveValue(/#/);
    const link = await field.inputValue();
    await copyBy(page.getByRole('button', { name: 'Copy link' }));
    await page.keyboard.press('Escape');
    return link;
  };
  const safetyNumber = async () => {
    await title(page).click();
    await press('View safety number');
    const digits = await page.locator('.digits .sr').textContent();
    await press('Close details');
    return digits;
  };
  const remove = async (name: string) => {
    await title(page).click();
    await page.locator('.people').getByRole('button', { name }).click();
    await press(`Remove ${name} from the room`);
    await page.getByRole('dialog').locator('.btn.main').click();
    await expect(lines(page, `removed ${name} from the room`)).toBeVisible();
    await press('Close details');
  };
  let successor: ChildProcess | undefined;
  const stopSuccessor = async () => {
    if (successor?.kill('SIGKILL')) {
      await once(successor, 'exit');
    }
  };
  try {
    await openPage(page, demo.url(0));
    await settleIn(page, 'Mira');
    await demo.run('chat', 'register', 'Eve', '--home', demo.home);
    await createRoom(page, 'Plans', 'invite-only');
    await press('Invite');
    await press(/^(Change|Make another link)$/);
    await page.getByLabel('Or invite somebody by name').fill('Eve');
    await page.keyboard.press('Enter');
    await expect(page.getByRole('dialog')).toContainText('Eve can read and write here now.');
    await page.keyboard.press('Escape');
    await post(page, 'kept');
    await createRoom(page, 'Den', 'invite-only');
    const link = await shareLink();
    await post(page, 'early');
    const ofOldKey = await safetyNumber();
    await expect.poll(async () => new Set((await demo.replicas()).map(({ committed }) => committed)).size).toBe(1);
    await demo.run('backup', backup, '--home', `${demo.home}/replica-0`);
    // Ben comes and goes after the backup, so the backup has no trace of him.
    await asBen(link, '--as', 'Ben');
    await post(page, 'hello, Ben');
    await remove('Ben');
    await post(page, 'alone');
    await open('Plans');
    await remove('Eve');
    await post(page, 'lost');
    await open('Lobby');
    await post(page, 'gone');
    // These stay pending. In the successor, the reply gets the index to which the edit refers.
    await page.route(/submit|unconfirmed/, (route) => route.abort());
    await act(page, 'gone', 'Reply');
    await write(page, 'pending');
    await act(page, 'gone', 'Edit');
    await write(page, 'misplaced');
    await expectUnanswered(page, 2);
    await act(page, 'gone', 'Reply');
    await demo.end();
    await page.unrouteAll();

    const code = (await demo.run('gather', '--print-code', '--home', `${demo.home}/replica-0`)).trim();
    const restore = async (directory: string) => {
      await stopSuccessor();
      successor = spawn(Demo.program(), ['restore', backup, '--home', directory, '--successor', '--expect', code], {
        stdio: 'ignore',
      });
      await expect.poll(async () => (await fetch(`${demo.url(0)}/readyz`).catch(() => null))?.ok).toBe(true);
    };
    await restore(home);
    // Neither the open tab nor a later visit follows by itself.
    const question = page.getByRole('heading', { name: 'This chat has moved to new machines' });
    await expect(question).toBeVisible();
    await page.reload();
    await expect(page.getByRole('main')).toContainText('This browser has seen block');
    await expect(page.getByRole('main')).toContainText('The claim is signed with the key of machine 0');
    await expect(composer(page)).toHaveCount(0);
    expect(await complaints(page)).toEqual([]);

    // The browser never learns its next request number from the first successor.
    await page.route(/nonces/, (route) => route.abort());
    await press('Continue with these machines');
    await expect(page.getByRole('button', { name: 'Your profile, Mira' })).toBeVisible();

    // The first successor dies before its first backup, and another starts from the old one.
    await restore(`${home}.2`);
    await expect(page.getByRole('main')).toContainText('It replaces the machines that you accepted last time');
    await page.unrouteAll();
    await press('Continue with these machines');
    await open('Lobby');
    await expectAnswers(page);
    await post(page, 'next');
    await expect(texts(page)).toHaveText(['pending', 'next']);
    await expect(lines(page).locator('.quote')).toHaveCount(0);
    await open('Plans');
    await expect(texts(page)).toHaveText(['kept']);
    await write(page, 'not for Eve');
    await expect(page.getByText('Eve is back in this room').first()).toBeVisible();
    await remove('Eve');
    await write(page, 'after');
    await expect(lines(page, 'after').locator('[data-check=checked]')).toBeVisible();
    // The refused message stays in the outbox until its author removes it.
    await expectUnanswered(page, 1);
    await waiting(page).getByRole('button', { name: 'Remove' }).click();
    await expectAnswers(page);

    await open('Den');
    await expect(texts(page)).toHaveText(['early']);
    expect(await safetyNumber()).toBe(ofOldKey);
    await write(page, 'secret');
    await expect(texts(page)).toHaveText(['early', 'secret']);
    expect(await safetyNumber(), 'the key that Ben may know is replaced').not.toBe(ofOldKey);
    await open('Lobby');
    await asBen(await shareLink(), '--setup-only', '--accept-successor');
    await open('Den');
    // The successor accepts the old link again, but the browser gives its guest no key.
    await asBen(link, '--as', 'Ben');
    await write(page, 'not for Ben');
    await expect(page.getByText('Ben is back in this room').first()).toBeVisible();
    await remove('Ben');
    await write(page, 'safe');
    await expect(texts(page)).toHaveText(['early', 'secret', 'safe']);
    // The browser has looked for the old replicas, which the successor's policy does not list.
    allowBlocked([1, 2, 3].map((id) => demo.url(id)));
  } finally {
    await stopSuccessor();
    await demo.stop();
  }
});
