/** Files in an encrypted room of real replicas: uploads, quotas, range requests and deletion. */

import { randomBytes } from 'node:crypto';
import { appendFile, readFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, type Page } from '@playwright/test';
import { ADA, HttpsChat } from '../support/https-chat.ts';
import { expectStored } from '../support/https.ts';
import { composer, createRoom, lines, openPage, post, register, waiting } from '../support/page.ts';
import { gif } from '../support/pictures.ts';
import { test } from '../support/test.ts';
import { stretchMediaTimeouts } from '../support/video.ts';

const MIB = 1024 * 1024;

/** Six chunks of 8-bit noise in a WAV file. */
function recording(): Buffer {
  const file = randomBytes(1_400_000);
  Buffer.from('524946460000000057415645666d74201000000001000100401f0000401f0000010008006461746100000000', 'hex').copy(file);
  file.writeUInt32LE(file.length - 8, 4);
  file.writeUInt32LE(file.length - 44, 40);
  return file;
}
const SONG = recording();

type Transfer = { method: string; url: string; chunk: number; headers: Record<string, string>; isAccepted: boolean };

/**
 * Runs in each page. It records the blob requests, and stalls the upload from a chosen chunk on.
 * Meanwhile pieces are refused, so that chunks go whole, and exactly the earlier ones arrive.
 */
function watchTransfers(): void {
  const transfers = [] as Transfer[];
  const original = globalThis.fetch;
  const fetch = async (url: string, init?: RequestInit) => {
    if (!url.includes('/api/v1/blobs/')) {
      return original(url, init);
    }
    const { method = 'GET', headers, body, signal } = init ?? {};
    const part = url.split('/').at(-1);
    const stalled = Number.parseInt(localStorage.getItem('stalled chunk') ?? '');
    const chunk = Number(part === 'pieces' ? (body as Uint8Array)[0] : part);
    const transfer = { method, url, chunk, headers: headers as Record<string, string>, isAccepted: false };
    transfers.push(transfer);
    if (part === 'pieces' && stalled >= 0) {
      return Response.json({}, { status: 409 });
    }
    return method === 'PUT' && chunk >= stalled
      ? new Promise((_, reject) => signal?.addEventListener('abort', () => reject(signal.reason)))
      : original(url, init).then((response) => ((transfer.isAccepted = response.ok), response));
  };
  Object.assign(globalThis, { transfers, fetch });
}

const transfersOf = (page: Page) => page.evaluate(() => (globalThis as unknown as { transfers: Transfer[] }).transfers);
const stall = (page: Page, chunk: number | null) =>
  page.evaluate((value) => localStorage.setItem('stalled chunk', value), String(chunk));

/** Returns the numbers of the chunks that this page has requested since it was loaded. */
async function chunksOf(page: Page, method: 'GET' | 'PUT', isWanted = (_: Transfer) => true): Promise<number[]> {
  const parts = (await transfersOf(page)).filter((one) => one.method === method && isWanted(one)).map(({ chunk }) => chunk);
  return [...new Set(parts.filter(Number.isInteger))].sort((a, b) => a - b);
}

function storedChunks(page: Page): Promise<number> {
  return page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    if ((await indexedDB.databases()).every(({ name }) => name !== 'outvote-uploads')) {
      return 0;
    }
    const database = await result(indexedDB.open('outvote-uploads'));
    return result(database.transaction('chunks').objectStore('chunks').count()).finally(() => database.close());
  });
}

const attach = (page: Page, name: string, buffer: Buffer, mimeType = 'application/octet-stream') =>
  page.locator('input[type=file]').setInputFiles({ name, mimeType, buffer });

async function send(page: Page, name: string, buffer: Buffer, mimeType?: string): Promise<void> {
  await attach(page, name, buffer, mimeType);
  await composer(page).press('Enter');
}

async function download(page: Page, name: string): Promise<Buffer> {
  const button = lines(page, name).getByRole('button', { name: /Download/ });
  const [saved] = await Promise.all([page.waitForEvent('download'), button.click()]);
  return readFile(await saved.path());
}

async function resumeAfterReload(page: Page): Promise<void> {
  await stall(page, 3);
  await send(page, 'song.wav', SONG, 'audio/wav');
  await expect.poll(() => chunksOf(page, 'PUT')).toContain(3);
  // Chunks are sent side by side, so the earlier ones may still be on their way.
  await expect.poll(() => chunksOf(page, 'PUT', ({ isAccepted }) => isAccepted)).toEqual([0, 1, 2]);
  await composer(page).fill('text does not wait');
  await composer(page).press('Enter');
  await expect(lines(page, 'text does not wait')).toBeVisible();
  const other = await page.context().newPage();
  await openPage(other, page.url());
  await expect(waiting(other)).toContainText('Waiting to upload');
  expect(await transfersOf(other), 'only one tab uploads').toEqual([]);
  await other.close();
  await stall(page, null);
  await page.reload();
  await expect(lines(page, 'song.wav')).toHaveCount(1);
  await expect(waiting(page)).toHaveCount(0);
  expect(await chunksOf(page, 'PUT')).toEqual([3, 4, 5]);
  expect(await storedChunks(page)).toBe(0);
  expect((await download(page, 'song.wav')).equals(SONG)).toBe(true);
}

async function expectRange(page: Page, first: number, last: number): Promise<void> {
  const response = await page.locator('audio').evaluate(async ({ src }: HTMLAudioElement, range) => {
    const answer = await fetch(src, { headers: { range } });
    return [answer.status, answer.headers.get('content-range'), [...new Uint8Array(await answer.arrayBuffer())]];
  }, `bytes=${first}-${last}`);
  expect(response).toEqual([206, `bytes ${first}-${last}/${SONG.length}`, [...SONG.subarray(first, last + 1)]]);
}

/** Runs in the page. Makes the worker's reply arrive before the worker has claimed the tab. */
function replyBeforeClaim(): void {
  const post = ServiceWorker.prototype.postMessage;
  ServiceWorker.prototype.postMessage = function (message, ports) {
    if (message === 'claim') {
      (ports as MessagePort[])[0]?.postMessage(true);
      setTimeout(() => post.call(this, message), 500);
    } else {
      post.call(this, message, ports as StructuredSerializeOptions);
    }
  };
}

async function streamAfterHardReload(page: Page): Promise<void> {
  const devTools = await page.context().newCDPSession(page);
  await Promise.all([page.waitForEvent('load'), devTools.send('Page.reload', { ignoreCache: true })]);
  expect(await page.evaluate(() => navigator.serviceWorker.controller)).toBeNull();
  await page.evaluate(stretchMediaTimeouts);
  await page.evaluate(replyBeforeClaim);
  await page.getByRole('button', { name: 'Play song.wav' }).click();
  const audio = page.locator('audio');
  const position = () => audio.evaluate(({ currentTime }: HTMLAudioElement) => currentTime);
  await expect.poll(position).toBeGreaterThan(0);
  await expect(audio).toHaveAttribute('src', /^https:.*media-stream/);
  await expectRange(page, 0, 1);
  await devTools.send('ServiceWorker.enable');
  await devTools.send('ServiceWorker.stopAllWorkers');
  await expectRange(page, 2 * 262_128 - 5, 2 * 262_128 + 5);
  await audio.evaluate((element: HTMLAudioElement) => (element.currentTime = 170));
  await expect.poll(position).toBeGreaterThan(170);
}

/** The quota is 16 MiB, so one person may store 4 MiB. */
async function exceedQuota(page: Page): Promise<void> {
  await attach(page, 'huge.bin', Buffer.alloc(5 * MIB));
  await expect(page.getByRole('alert')).toContainText('each person may store 4.2 MB');
  await page.getByRole('button', { name: 'Do not send huge.bin' }).click();
  await send(page, 'large.bin', Buffer.alloc(2.75 * MIB));
  await expect(waiting(page)).toContainText('Not sent');
  await page.reload();
  await expect(waiting(page), 'the file is kept').toContainText('Not sent');
}

async function deleteAndRetry(page: Page, { cluster }: HttpsChat): Promise<void> {
  await download(page, 'song.wav');
  const { url = '', headers } = (await transfersOf(page)).at(-1) ?? {};
  const statuses = () =>
    Promise.all([0, 1, 2, 3].map(async (id) => (await fetch(cluster.url(id) + new URL(url).pathname, { headers })).status));
  await expect.poll(statuses).toEqual([200, 200, 200, 200]);
  await lines(page, 'song.wav').getByText('song.wav').hover();
  await page.getByRole('button', { name: 'More', exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete', exact: true }).click();
  await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
  // R16: a private application does not tell a missing blob from a forbidden one.
  await expect.poll(statuses).toEqual([403, 403, 403, 403]);
  await stall(page, 0);
  await waiting(page).getByRole('button', { name: 'Try again' }).click();
  await expect.poll(() => chunksOf(page, 'PUT')).toContain(0);
  await waiting(page).getByRole('button', { name: 'Cancel' }).click();
  await expect(waiting(page)).toHaveCount(0);
  expect(await storedChunks(page)).toBe(0);
  // This file fits only if the cancelled one no longer counts.
  await stall(page, null);
  await send(page, 'next.bin', Buffer.alloc(1.5 * MIB));
  expect(await download(page, 'next.bin')).toHaveLength(1.5 * MIB);
}

async function sendOriginal(page: Page): Promise<void> {
  const picture = gif(1, 'a diagram');
  await attach(page, 'plan.gif', picture);
  await expect(page.locator('.tray')).toContainText('an editable diagram, is left out');
  await page.getByRole('button', { name: 'Use the original' }).click();
  await expect(page.locator('.tray')).toContainText('The file is sent unchanged');
  await composer(page).fill('the plan');
  await composer(page).press('Enter');
  const source = `data:image/gif;base64,${picture.toString('base64')}`;
  await expect(lines(page, 'the plan').locator('.pic img')).toHaveAttribute('src', source);
}

async function sendOffline(page: Page): Promise<void> {
  await stall(page, null);
  await page.context().setOffline(true);
  await send(page, 'empty.txt', Buffer.alloc(0));
  await expect.poll(() => storedChunks(page)).toBe(1);
  await page.context().setOffline(false);
  expect(await download(page, 'empty.txt')).toHaveLength(0);
}

async function signOut(page: Page): Promise<void> {
  await stall(page, 0);
  await send(page, 'secret.txt', Buffer.from('secret'));
  await expect(waiting(page)).toContainText('Uploading');
  await page.getByRole('button', { name: /^Your profile/ }).click();
  await page.getByRole('button', { name: /^Sign out/ }).click();
  await page.getByRole('button', { name: 'Sign out' }).click();
  await expect(page.getByRole('heading', { name: 'This chat is by invitation' })).toBeVisible();
  await expect.poll(() => storedChunks(page)).toBe(0);
}

test('files survive reloads and full quotas, play through the service worker, and can be deleted', async ({ launchOptions }) => {
  const chat = await HttpsChat.start(launchOptions);
  try {
    for (const [id, owner] of (['Ada', 'Ben'] as const).entries()) {
      await appendFile(join(chat.cluster.home(id), 'config/config.toml'), '\n[blobs]\ncapacity = "16 MiB"\n');
      await chat.serveHttps(id, owner);
    }
    const context = await chat.browser.newContext({ reducedMotion: 'reduce' });
    await context.addInitScript(watchTransfers);
    const page = await context.newPage();
    await openPage(page, `${ADA}/${new URL(chat.cluster.links[0] ?? '').hash}`);
    await register(page, 'Ada');
    await expectStored(page);
    await createRoom(page, 'Attic', 'invite-only');
    await post(page, 'hello');
    await test.step('an upload resumes after a reload, in one tab', () => resumeAfterReload(page));
    await test.step('ranges work after a hard reload and with a stopped worker', () => streamAfterHardReload(page));
    await test.step('a file that exceeds the quota is refused or kept', () => exceedQuota(page));
    await test.step('deleting a file frees its space, and an upload can be cancelled', () => deleteAndRetry(page, chat));
    await test.step('a picture can be sent with its embedded data', () => sendOriginal(page));
    await test.step('an empty file waits for the connection', () => sendOffline(page));
    await test.step('signing out deletes waiting files', () => signOut(page));
  } finally {
    await chat.stop();
  }
});
