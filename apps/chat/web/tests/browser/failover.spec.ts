/** The web app when the machine that served it fails, with real replicas and real TLS. */

import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { expect, type Page } from '@playwright/test';
import { Demo } from '../support/demo.ts';
import { ADA, BEN, HttpsChat, PHONE } from '../support/https-chat.ts';
import { createCertificate, expectStored, savedText } from '../support/https.ts';
import { look } from '../support/look.ts';
import { admit } from '../support/membership.ts';
import { composer, lines, openPage, post, register, waiting, write } from '../support/page.ts';
import { PrivateCluster } from '../support/private.ts';
import { test } from '../support/test.ts';

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name }).click();
const dialog = (page: Page) => page.locator('dialog[open]');

/** Joins with a link that names no replica, so that the client must read the web app's list. */
async function joinOverHttps({ cluster, ports, certificate }: HttpsChat, link: string): Promise<void> {
  const bare = `https://127.0.0.1:${ports.Ada}/${new URL(link).hash.replace(/\..*/, '')}`;
  const words = ['join', bare, '--as', 'Noor', '--home', join(cluster.folder, 'noor')];
  const trusting = (path: string) => promisify(execFile)(Demo.program(), words, { env: { ...process.env, SSL_CERT_FILE: path } });
  const other = await createCertificate(cluster.home(3), []);
  await expect(trusting(other.cert)).rejects.toThrow(/certificate is not trusted.*SSL_CERT_FILE/s);
  expect((await trusting(certificate.cert)).stdout).toContain('as Noor');
}

async function withoutSecondMember(page: Page, cluster: PrivateCluster): Promise<void> {
  await expect.poll(() => savedText(page)).toContain('hello');
  cluster.signal(0, 'SIGSTOP');
  await write(page, 'anybody there?');
  await expect(page.locator('.slot')).toContainText('No connection to Ada’s machine');
  await expect(waiting(page)).toContainText('Will be sent when the connection is back');
  await look(page, 'down');
  await page.reload({ waitUntil: 'commit' });
  await expect(page.locator('main .slot')).toContainText('No connection to Ada’s machine. Last updated');
  await expect(lines(page, 'hello')).toBeVisible();
  await look(page, 'down-reloaded');
  cluster.signal(0, 'SIGCONT');
  await expect(lines(page, 'anybody there?')).toHaveCount(1);
}

async function withSecondMember(page: Page, cluster: PrivateCluster): Promise<void> {
  const exchange = async (text: string) => {
    await post(page, `sent ${text}`);
    await cluster.run('chat', 'send', 'lobby', `received ${text}`, '--home', join(cluster.folder, 'noor'));
    await expect(lines(page, `received ${text}`)).toBeVisible();
  };
  cluster.signal(0, 'SIGSTOP');
  await exchange('during silence');
  cluster.signal(0, 'SIGKILL');
  await exchange('after the kill');
  await composer(page).fill('half a sentence');
  await page.reload();
  await expect(composer(page)).toHaveValue('half a sentence');
  await exchange('after a reload');
}

async function move(page: Page): Promise<Page> {
  await expect(page.locator('.slot')).toContainText('has left the chat');
  await post(page, 'from a removed address');
  await look(page, 'left');
  await press(page, 'Move to another machine');
  await expect(dialog(page).getByRole('listitem')).toHaveText([/Ben’s machine/]);
  await look(page, 'move-choose');
  await press(page, /^Ben’s machine/);
  const link = page.getByRole('link', { name: 'Open the new address' });
  await expect(link).toBeVisible();
  await look(page, 'move-open');
  const [moved] = await Promise.all([page.context().waitForEvent('page'), link.click()]);
  await expect(page.locator('.signs')).toHaveText(/^\d{6}$/);
  await expect(moved.locator('.signs')).toHaveText((await page.locator('.signs').textContent()) ?? '');
  await look(page, 'move-compare');
  await press(page, 'Yes, the same number');
  await expect(dialog(page)).toContainText(`open the chat at ${BEN}`);
  await look(page, 'move-done');
  await expect(moved.getByRole('button', { name: 'Your profile, Mira' })).toBeVisible();
  return moved;
}

async function revoke(page: Page, from: Page): Promise<void> {
  expect(await savedText(page)).toContain('hello');
  await press(from, /^Your profile/);
  await dialog(from)
    .getByRole('button', { name: /^Remove / })
    .click();
  await expect(dialog(from)).toContainText('Lost your');
  await dialog(from)
    .getByRole('button', { name: /^Remove / })
    .click();
  await page.bringToFront();
  await expect(page.getByRole('heading', { name: 'This device was removed' })).toBeVisible();
  await expect.poll(() => savedText(page)).toBe('[]');
  await look(page, 'revoked');
}

test('a phone stays connected when the machine that served its web app dies, and moves to another', async ({ launchOptions }) => {
  const chat = await HttpsChat.start(launchOptions);
  const { cluster, browser } = chat;
  try {
    await cluster.run('chat', 'register', 'Cy', '--home', cluster.home(2));
    await chat.serveHttps(0, 'Ada');
    // Cy's own replica serves only its own machine, so the link leads to Ada's.
    const [link = ''] = (await cluster.run('chat', 'invite', 'lobby', '--home', cluster.home(2))).split('\n');
    expect(link).toContain(`${ADA}/#`);
    await joinOverHttps(chat, link);
    const page = await (await browser.newContext(PHONE)).newPage();
    await openPage(page, link);
    await register(page, 'Mira');
    await post(page, 'hello');
    await expectStored(page);
    await test.step('with one HTTPS member, the web app names the machine that is down', () =>
      withoutSecondMember(page, cluster));

    await chat.serveHttps(1, 'Ben');
    // The link to Ben's web app will then pass through its service worker.
    await openPage(page, BEN);
    await expectStored(page);
    await openPage(page, `${ADA}/#lobby`);
    const policy = () =>
      page.evaluate(async () => (await caches.match('./', { ignoreVary: true }))?.headers.get('content-security-policy'));
    await expect.poll(policy).toContain(BEN);
    await test.step('with two, it sends, receives and reloads', () => withSecondMember(page, cluster));

    await page.goto('about:blank');
    await admit(cluster, ['replace', '0'], [1, 2, 3]);
    await openPage(page, `${ADA}/#lobby`);
    const moved = await test.step('after the dead machine was replaced, the user moves to another', () => move(page));
    await test.step('a revoked device deletes its offline copy', () => revoke(page, moved));
  } finally {
    await chat.stop();
  }
});

test('the timeline marks the messages that only the founder’s machine witnessed', async ({ page }) => {
  const cluster = await PrivateCluster.start(1);
  try {
    await page.setViewportSize(PHONE.viewport);
    await openPage(page, cluster.links[0] ?? '');
    await register(page, 'Mira');
    await post(page, 'first');
    await post(page, 'still alone');
    const marked = lines(page, 'ran this chat alone');
    await expect(marked).toHaveCount(0);
    await admit(cluster, ['add'], [0]);
    await expect(marked).toHaveText([/still alone/]);
    await post(page, 'witnessed');
    await expect(marked).toHaveText([/still alone/]);
    await look(page, 'founder');
  } finally {
    await page.close();
    await cluster.stop();
  }
});
