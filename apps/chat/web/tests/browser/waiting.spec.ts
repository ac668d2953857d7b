/**
 * What becomes of a waiting message that is cancelled, rejected or lost, with four real replicas.
 */

import { expect, type Page } from '@playwright/test';
import { hideTab, noteNotifications } from '../support/hidden.ts';
import { look } from '../support/look.ts';
import {
  createRoom,
  expectAnswers,
  lines,
  openPage,
  openRoom,
  post,
  register,
  search,
  texts,
  waiting,
  write,
} from '../support/page.ts';
import { gif } from '../support/pictures.ts';
import { test } from '../support/private.ts';

const PHONE = { viewport: { width: 390, height: 844 } };
const SENDING = /\/(submit|unconfirmed)$/;

/** Sets the browser's next nonce back by one, as if its data came from an older copy. */
const forgetLastNonce = (page: Page) =>
  page.evaluate(async () => {
    const asked = <T>(request: IDBRequest<T>) => new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const sessions = (await asked(indexedDB.open('outvote'))).transaction('sessions', 'readwrite').objectStore('sessions');
    const key = (await asked(sessions.getAllKeys())).find((name) => /^\w{64}\/\w{64}$/.test(String(name))) ?? '';
    await asked(sessions.put((await asked<number>(sessions.get(key))) - 1, key));
  });

/** Runs in the page. Shortens a request's long waits until the returned function is called. */
function hurryRetries(): () => void {
  const set = window.setTimeout.bind(window);
  const hurried = (run: () => void, ms = 0, ...rest: unknown[]) => set(run, [6_000, 12_000].includes(ms) ? 1_000 : ms, ...rest);
  Object.assign(window, { setTimeout: hurried });
  return () => void Object.assign(window, { setTimeout: set });
}

test('a waiting message is cancelled, withdrawn or given up, and the app says which', async ({ cluster, visit }) => {
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const join = async (id: number, name: string) => {
    const page = await visit(`${cluster.url(id)}/${new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash}`, PHONE);
    await register(page, name);
    await post(page, `I am ${name}`);
    return page;
  };
  await ada('register', 'Ada');
  const mia = await join(0, 'Mia');
  const noor = await join(1, 'Noor');

  await test.step('a message that is only on this device is cancelled', async () => {
    await mia.context().setOffline(true);
    await write(mia, 'I owe you 500');
    await write(mia, 'I owe you 50');
    await expect(waiting(mia).first()).toContainText('Only on this device');
    await look(mia, 'waiting-offline');
    await waiting(mia).first().getByRole('button', { name: 'Cancel' }).click();
    await expect(waiting(mia)).toHaveCount(1);
    await mia.context().setOffline(false);
    await expect(texts(noor)).toHaveText(['I am Mia', 'I am Noor', 'I owe you 50']);
    await expectAnswers(mia);
  });

  await test.step('a picture that is saved offline and cancelled is never published', async () => {
    const button = (name: string | RegExp) => mia.getByRole('button', { name }).first();
    const saveOffline = async (fill: () => Promise<void>) => {
      await button(/^Name and picture/).click();
      await mia.context().setOffline(true);
      await fill();
      await button('Save').click();
      await expect(mia.getByRole('dialog')).toContainText('This change is waiting for a connection.');
    };
    await button(/Back/).click();
    await button(/^Your profile/).click();
    const picture = { name: 'me.gif', mimeType: 'image/gif', buffer: gif(1) };
    await saveOffline(() => mia.getByRole('dialog').locator('input[type=file]').setInputFiles(picture));
    await button('Cancel').click();
    await mia.context().setOffline(false);
    // A later change that is not cancelled shows that the picture has had its chance.
    await saveOffline(() => mia.getByLabel('Display name').fill('Mia Berg'));
    await mia.context().setOffline(false);
    await expect(lines(noor, 'I am Mia')).toContainText('Mia Berg');
    await button(/^Name and picture/).click();
    await expect(mia.getByRole('button', { name: 'Remove the picture' })).toHaveCount(0);
    await mia.keyboard.press('Escape');
    await openRoom(mia, 'lobby');
  });

  await test.step('an unconfirmed message that can no longer be accepted is withdrawn', async () => {
    // Noor gets Mia's request, but no replica has it until she is muted.
    const requests = new Set<string>();
    await mia.route(SENDING, (route) => (requests.add(route.request().postDataJSON().request), route.abort()));
    await noor.route(`${cluster.url(1)}/api/v1/unconfirmed?*`, (route) => route.fulfill({ json: { requests: [...requests] } }));
    [2, 3].forEach((id) => cluster.signal(id, 'SIGSTOP'));
    await write(mia, 'too late');
    await expect(noor.locator('[data-unconfirmed=waiting]')).toContainText(/Mia.*Unconfirmed\s*too late/s);
    await write(noor, 'good night');
    await expect(waiting(noor)).toContainText('Handed to a machine');
    await look(noor, 'waiting-night');
    [2, 3].forEach((id) => cluster.signal(id, 'SIGCONT'));
    await expect(lines(noor, 'good night')).toBeVisible();
    await ada('mute', 'lobby', 'Mia');
    await expect(noor.locator('[data-unconfirmed=rejected]')).toContainText('Withdrawn');
    await look(noor, 'waiting-withdrawn');
    await mia.close();
  });

  await test.step('a message whose nonce another request has used does not wait for ever', async () => {
    await expectAnswers(noor);
    await forgetLastNonce(noor);
    const restoreTimers = await noor.evaluateHandle(hurryRetries);
    await write(noor, 'from an old copy');
    // The replica proves the nonce's use only to the connection that sent the other request.
    const hasEnded = noor.locator('li:is([data-state=lost], [data-state=rejected])');
    await expect(hasEnded).toContainText('from an old copy', { timeout: 180_000 });
    await restoreTimers.evaluate((restore) => restore());
    await hasEnded.getByRole('button', { name: 'Remove' }).click();
    await post(noor, 'the next one arrives');
  });

  await test.step('a dialog names the machines that its change is waiting for', async () => {
    [2, 3].forEach((id) => cluster.signal(id, 'SIGSTOP'));
    await noor.getByRole('button', { name: /Back/ }).first().click();
    await noor.getByRole('button', { name: 'New room' }).click();
    await noor.getByLabel('Name', { exact: true }).fill('garden');
    await noor.getByRole('button', { name: 'Create room' }).click();
    await expect(noor.getByRole('dialog')).toContainText('This change is waiting for machine 2 or machine 3.');
    await expect(noor.getByRole('button', { name: 'Cancel' }), 'it is signed, and cannot be taken back').toBeDisabled();
    [2, 3].forEach((id) => cluster.signal(id, 'SIGCONT'));
    await expect(noor.locator('main h1')).toContainText('garden');
  });
});

test('a waiting message is announced once, is quoted, and keeps its place in a reordered log', async ({ cluster, visit }) => {
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const join = async (id: number, name: string) => {
    const page = await visit(`${cluster.url(id)}/${new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash}`, PHONE);
    await register(page, name);
    await post(page, `I am ${name}`);
    return page;
  };
  const signalSleepers = (signal: NodeJS.Signals) => [2, 3].forEach((id) => cluster.signal(id, signal));
  await ada('register', 'Ada');
  const mia = await join(0, 'Mia');
  const noor = await join(1, 'Noor');
  const notifications = await noteNotifications(noor);
  await noor.reload();
  await expect(texts(noor)).toHaveText(['I am Mia', 'I am Noor']);
  const talk = ['I am Mia', 'I am Noor', 'Shall I invite your ex?', 'No!'];
  // Noor gets Mia's question, but the replicas get it only after Noor's answer.
  const requests = new Set<string>();
  await mia.route(SENDING, (route) => (requests.add(route.request().postDataJSON().request), route.abort()));
  await noor.route(`${cluster.url(1)}/api/v1/unconfirmed?*`, (route) => route.fulfill({ json: { requests: [...requests] } }));

  await test.step('it notifies, counts as unread and reaches a screen reader', async () => {
    signalSleepers('SIGSTOP');
    await write(mia, 'Shall I invite your ex?');
    await hideTab(noor);
    await expect.poll(() => notifications.map(({ body }) => body)).toEqual(['Mia: Shall I invite your ex?']);
    await expect(noor).toHaveTitle(/\(1\)/);
    await expect(noor.getByRole('log').locator('p').last()).toHaveText('Mia: Shall I invite your ex?');
    await hideTab(noor, false);
    await expect(noor).not.toHaveTitle(/\(1\)/);
  });

  await test.step('it is quoted', async () => {
    await noor.locator('li[data-unconfirmed]').focus();
    await noor.keyboard.press('r');
    await write(noor, 'No!');
    await expect(waiting(noor).locator('.quote')).toHaveText('Mia Shall I invite your ex?');
    await expect(waiting(noor)).toContainText('Handed to a machine');
    await expect(mia.locator('li[data-unconfirmed] .quote')).toHaveText('Mia Shall I invite your ex?');
    await expect(mia.locator('.log li .words')).toHaveText(talk);
    await look(mia, 'waiting-quoted');
  });

  await test.step('a first direct message waits on the device', async () => {
    await noor.getByRole('button', { name: /Back/ }).first().click();
    await noor.getByRole('button', { name: 'Direct message' }).click();
    await noor.getByRole('dialog').getByRole('button', { name: 'Mia' }).click();
    await write(noor, 'between us');
    await expect
      .poll(() => noor.evaluate(() => JSON.stringify(sessionStorage)), 'it has left the draft')
      .not.toContain('between us');
    await noor.reload();
    await expect(waiting(noor)).toContainText(/between us.*Only on this device/s);
    await look(noor, 'waiting-direct');
  });

  await test.step('the answer is confirmed first, and is shown second', async () => {
    signalSleepers('SIGCONT');
    await expect(texts(noor)).toHaveText(['between us']);
    await expect(texts(mia)).toHaveText(['I am Mia', 'I am Noor', 'No!']);
    await hideTab(noor);
    await mia.unroute(SENDING);
    await expect(texts(mia)).toHaveText(talk);
    await expect(lines(mia, 'No!').locator('.quote')).toHaveText('Mia Shall I invite your ex?');
    const { messages } = JSON.parse(await ada('history', 'lobby', '--output', 'json')) as {
      messages: { index: number; text: string; reply: number | null }[];
    };
    expect(messages.map(({ text }) => text)).toEqual(talk);
    const [question, answer] = messages.slice(-2);
    expect([answer?.index, answer?.reply]).toEqual([(question?.index ?? 0) - 1, question?.index]);
  });

  await test.step('its confirmation is not news', async () => {
    await expect(noor.locator('.room-row', { hasText: 'Lobby' })).toContainText('Mia: Shall I invite');
    await expect(noor.locator('.room-row', { hasText: 'Lobby' })).not.toContainText('Unconfirmed');
    await post(mia, 'Good morning');
    await expect.poll(() => notifications.map(({ body }) => body)).toEqual(['Mia: Shall I invite your ex?', 'Mia: Good morning']);
    await expect(noor).toHaveTitle(/\(1\)/);
    await openRoom(noor, 'lobby');
    await expect(texts(noor)).toHaveText([...talk, 'Good morning']);
  });
});

// U15
test('a message from an earlier night does not block its encrypted room', async ({ cluster, visit }) => {
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const signalSleepers = (signal: NodeJS.Signals) => [2, 3].forEach((id) => cluster.signal(id, signal));
  await ada('register', 'Ada');
  const mia = await visit(`${cluster.url(0)}/${new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash}`);
  await register(mia, 'Mia');
  await createRoom(mia, 'Garden', 'invite-only');
  await post(mia, 'by day');
  const address = mia.url();

  signalSleepers('SIGSTOP');
  await write(mia, 'a mistake');
  await expect(waiting(mia)).toContainText('Handed to a machine');
  await waiting(mia).getByRole('button', { name: 'Delete' }).click();
  await openRoom(mia, 'lobby');
  await write(mia, 'good night');
  await expect(waiting(mia)).toContainText('Handed to a machine');
  await mia.close();
  signalSleepers('SIGCONT');
  await expect.poll(() => ada('history', 'lobby')).toMatch(/Mia: good night\s*$/);
  await ada('send', 'lobby', 'good morning');

  signalSleepers('SIGSTOP');
  const again = await mia.context().newPage();
  await openPage(again, address);
  await write(again, 'the second night');
  await expect(waiting(again)).toHaveText([/the second night.*Handed to a machine/s]);
  await search(again, 'second night');
  await expect(again.getByRole('option')).toContainText('Unconfirmed: Mia in Garden');
  await again.keyboard.press('Enter');
  await expect(waiting(again)).toBeFocused();
  await again.keyboard.press('r');
  await again.locator('input[type=file]').setInputFiles({ name: 'moon.gif', mimeType: 'image/gif', buffer: gif(1) });
  await write(again, 'a photo of it');
  await expect(waiting(again).last()).toContainText(/the second night.*a photo of it.*Only on this device.*Keep the app open/s);
  signalSleepers('SIGCONT');
  await expect(lines(again, 'the second night').first()).toBeVisible();
  await expect(lines(again, 'a photo of it').locator('.quote')).toContainText('the second night');
});
