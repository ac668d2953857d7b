/**
 * What becomes of a waiting message that is cancelled, rejected or lost, with four real replicas.
 */

import { expect, type Page } from '@playwright/test';
import { look } from '../support/look.ts';
import { expectAnswers, lines, post, register, texts, waiting, write } from '../support/page.ts';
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

test('a waiting message is cancelled, withdrawn or given up, and the app says which', async ({ cluster, visit }) => {
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const join = async (id: number, name: string) => {
    const page = await visit(`${cluster.url(id)}/${new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash}`, PHONE);
    await register(page, name);
    await post(page, `I am ${name}`);
    return page;
  };
  await ada('register', 'Ada');
  const [mia, noor] = [await join(0, 'Mia'), await join(1, 'Noor')];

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
    await write(noor, 'from an old copy');
    // The replica proves the nonce's use only to the connection that sent the other request.
    const hasEnded = noor.locator('li:is([data-state=lost], [data-state=rejected])');
    await expect(hasEnded).toContainText('from an old copy', { timeout: 180_000 });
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
    [2, 3].forEach((id) => cluster.signal(id, 'SIGCONT'));
    await expect(noor.locator('main h1')).toContainText('garden');
  });
});
