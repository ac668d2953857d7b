/** The main scenes in Chromium, Firefox and WebKit at once, with a real replica and HTTPS. */

import { once } from 'node:events';
import { readFile, writeFile } from 'node:fs/promises';
import { createServer } from 'node:https';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import type { SavedPage } from '../../src/lib/storage/saved-rooms.ts';
import { ApplicationCluster } from '../support/application.ts';
import { Engines, HOST, missingPrograms, Tunnel } from '../support/engines.ts';
import { faultyGateways } from '../support/faulty-gateway.ts';
import { createCertificate } from '../support/https.ts';
import { fromCamera } from '../support/pictures.ts';
import { freePorts } from '../support/ports.ts';
import { PrivateCluster } from '../support/private.ts';
import { inEach, read, write } from '../support/scenes.ts';
import { foundIn } from '../support/sealed.ts';
import { test as base } from '../support/test.ts';
import { encodeFrames, stretchMediaTimeouts, VIDEO, webmOf } from '../support/video.ts';
import { type Session, until } from '../support/webdriver.ts';

type World = { cluster: PrivateCluster; tunnel: Tunnel; all: Session[] };

/** This limit only ends a test that hangs. Each wait has a shorter one, which names the wait. */
const TIMEOUT_MS = 900_000;

const test = base.extend<{ world: World }>({
  // eslint-disable-next-line no-empty-pattern
  world: async ({}, use) => {
    // Several replicas would slow the videos down to 64 KiB/s, because they take a busy processor
    // for a congested network.
    const cluster = await PrivateCluster.start(1);
    const port = await freePorts();
    const tunnel = await Tunnel.start(port);
    const engines = new Engines(join(cluster.folder, 'browsers'), tunnel.port);
    try {
      const { cert, key } = await createCertificate(cluster.folder, [HOST]);
      const https = ['--https', HOST, '--https-listen', `127.0.0.1:${port}`, '--cert', cert, '--key', key];
      await cluster.startReplica(cluster.home(0), ...https);
      await use({ cluster, tunnel, all: await engines.start(port + 1) });
    } finally {
      await engines.stop();
      tunnel.stop();
      await cluster.stop();
    }
  },
});

/** Waits until every browser has read the message that each browser ended with its own name. */
const readAll = (all: Session[], text: string) =>
  inEach(all, async (browser) => {
    for (const { name } of all) {
      await read(browser, `${text} ${name}`);
    }
  });

async function attach(browser: Session, path: string, caption: string): Promise<void> {
  await browser.type('input[type=file]', path);
  await browser.find('.tray', 'ready to be sent');
  await write(browser, caption);
}

/** Each browser opens the file of the browser before it. */
const senderFor = (all: Session[], browser: Session) => all.at(all.indexOf(browser) - 1)?.name;

async function joining({ cluster, all }: World): Promise<void> {
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  await ada('register', 'Ada');
  const links = new Map<Session, string>();
  for (const browser of all) {
    links.set(browser, new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash);
  }
  await inEach(all, async (browser) => {
    await browser.goTo(`https://${HOST}/${links.get(browser)}`);
    await browser.type('[aria-label="Your name"]', browser.name);
    await browser.press('', 'form .btn.main');
    await browser.press('I have saved it');
    await write(browser, `hello from ${browser.name}`);
  });
  await readAll(all, 'hello from');
}

/** Each browser creates a room for a guest. All three join the last room, and stay there. */
async function encryptedRooms({ cluster, all }: World): Promise<void> {
  for (const host of all) {
    const room = `Room of ${host.name}`;
    const members = host === all.at(-1) ? all : all.slice(all.indexOf(host), all.indexOf(host) + 2);
    let link = '';
    await inEach([host], async () => {
      await host.press('New room');
      await host.type('#room-name', room);
      await host.press('Create room');
      await host.find('main h1', room);
      await host.press('Invite', 'main .bar button');
      link = await host.waitFor('a link', () => document.querySelector<HTMLInputElement>('dialog [aria-label=Link]')?.value);
      await host.find('dialog *', 'Links in use');
      await host.press('Close');
    });
    for (const guest of members.filter((one) => one !== host)) {
      await inEach([guest], async () => {
        await guest.evaluate((hash) => void (location.hash = hash), new URL(link).hash);
        await guest.press('Join', '.btn.main');
        await guest.find('main h1', room);
      });
    }
    await inEach(members, async (browser) => {
      await browser.find('.title p', 'End-to-end encrypted');
      await write(browser, `secret for ${host.name} by ${browser.name}`);
    });
    await readAll(members, `secret for ${host.name} by`);
  }
  const stored = foundIn({ home: join(cluster.folder, 'first') }, ['hello from WebKit', 'secret for']);
  expect(stored, 'the replica can read only the public room').toEqual(['hello from WebKit']);
}

async function reloading({ all }: World): Promise<void> {
  await inEach(all, async (browser) => {
    await browser.reload();
    await write(browser, `reloaded ${browser.name}`);
  });
  await readAll(all, 'secret for WebKit by');
  await readAll(all, 'reloaded');
}

async function twoTabs({ all }: World): Promise<void> {
  await inEach(all, async (browser) => {
    const url = await browser.evaluate(() => location.href);
    const [first, second] = await browser.openTab();
    await browser.switchTo(second);
    await browser.goTo(url);
    await write(browser, `second tab of ${browser.name}`);
    await browser.switchTo(first);
    await read(browser, `second tab of ${browser.name}`);
    // The first tab holds the locks and the event stream, which the second tab must take over.
    await browser.goTo('about:blank');
    await browser.switchTo(second);
    await write(browser, `last tab of ${browser.name}`);
  });
  await readAll(all, 'last tab of');
}

/** Runs in the page. Returns true once the web app and the open room's last message are stored. */
async function isStored(): Promise<boolean> {
  const result = <T>(request: IDBRequest<T>) => new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
  const database = await result(indexedDB.open('outvote'));
  const store = database.transaction('sessions').objectStore('sessions');
  const saved: Partial<SavedPage>[] = await result(store.getAll(IDBKeyRange.bound('saved/', 'saved0')));
  database.close();
  const last = Number([...document.querySelectorAll<HTMLElement>('li[data-index]')].at(-1)?.dataset['index']);
  const hasLast = saved.some(({ entries }) => entries?.some(({ room, index }) => `#${room}` === location.hash && index === last));
  const startPage = await caches.match('./', { ignoreVary: true });
  return hasLast && startPage !== undefined && navigator.serviceWorker.controller?.state === 'activated';
}

async function offline({ tunnel, all }: World): Promise<void> {
  await inEach(all, (browser) => browser.waitFor('the offline copy', isStored));
  tunnel.cut();
  await inEach(all, async (browser) => {
    await browser.reload();
    await browser.find('.log li', 'last tab of');
    await write(browser, `offline in ${browser.name}`);
    await browser.find('li[data-state]', `offline in ${browser.name}`);
  });
  tunnel.restore();
  await readAll(all, 'offline in');
  await inEach(all, async (browser) => {
    const count = () => document.querySelector('.log')?.textContent.match(/offline in/g)?.length;
    await until('each message exactly once', async () => (await browser.evaluate(count)) === all.length);
  });
}

/** Runs in the page. Returns a JPEG that is red on the left and blue on the right, in Base64. */
function drawPhoto(): string {
  const canvas = Object.assign(document.createElement('canvas'), { width: 800, height: 600 });
  const context = canvas.getContext('2d') as CanvasRenderingContext2D;
  for (const [half, colour] of ['red', 'blue'].entries()) {
    context.fillStyle = colour;
    context.fillRect(half * 400, 0, 400, 600);
  }
  return canvas.toDataURL('image/jpeg').split(',')[1] ?? '';
}

/** Runs in the page. Describes the open picture by its size and by the colour at its top right. */
function describePhoto(): string | null {
  const picture = document.querySelector<HTMLImageElement>('dialog[open] img');
  const context = document.createElement('canvas').getContext('2d');
  if (picture === null || context === null || !picture.complete || picture.naturalWidth === 0) {
    return null;
  }
  context.drawImage(picture, 0, 0, 100, 100);
  const [red = 0, , blue = 0] = context.getImageData(75, 25, 1, 1).data;
  return red + blue === 0 ? null : `${picture.naturalWidth}x${picture.naturalHeight}, ${red > blue ? 'red' : 'blue'}`;
}

async function photos({ cluster, all }: World): Promise<void> {
  await inEach(all, async (browser) => {
    const path = join(cluster.folder, `${browser.name}.jpg`);
    await writeFile(path, fromCamera(Buffer.from(await browser.evaluate(drawPhoto), 'base64')));
    await attach(browser, path, `photo by ${browser.name}`);
  });
  await readAll(all, 'photo by');
  await inEach(all, async (browser) => {
    await browser.press(`Open the picture: ${senderFor(all, browser)}.jpg`);
    // The camera asks for a quarter turn, which moves the red half to the top.
    expect(await browser.waitFor('the photo', describePhoto)).toBe('600x800, red');
    await browser.press('Back to the room');
  });
}

/** Runs in the page. Returns the second of the visible frame, from the position of its square. */
function visibleSecond({ width, height, step }: typeof VIDEO): number {
  const context = Object.assign(document.createElement('canvas'), { width, height }).getContext('2d');
  context?.drawImage(document.querySelector('dialog video') as HTMLVideoElement, 0, 0, width, height);
  const row = context?.getImageData(0, 40, width, 1).data ?? [];
  // The square is black, and the background has much blue.
  return Math.round(Array.from({ length: width }, (_, x) => row[4 * x + 2] ?? 0).findIndex((blue) => blue < 64) / step);
}

/**
 * Runs in the page, and describes the playback. A busy browser drops late frames, so a video can
 * end without having shown `second`. A seek to that second always shows its frame.
 */
function seekIfEnded(second: number): string {
  const video = document.querySelector('dialog video') as HTMLVideoElement;
  const { currentTime, readyState, paused, ended } = video;
  if (ended) {
    video.currentTime = second + 0.5;
  }
  return JSON.stringify({ currentTime, readyState, paused, ended });
}

async function videos({ cluster, all }: World): Promise<void> {
  const seconds = 5;
  const video = webmOf(await (all[0] as Session).evaluate(encodeFrames, { ...VIDEO, seconds }));
  // The service worker may end its first response after one mebibyte. This second starts later.
  const second = Math.ceil((seconds * 2 ** 20) / video.length);
  await inEach(all, async (browser) => {
    const path = join(cluster.folder, `${browser.name}.webm`);
    await writeFile(path, video);
    await browser.evaluate(stretchMediaTimeouts);
    await attach(browser, path, `video by ${browser.name}`);
  });
  await readAll(all, 'video by');
  await inEach(all, async (browser) => {
    const label = `Play the video: ${senderFor(all, browser)}.webm, 0:0${seconds}`;
    const previewWidth = (label: string) =>
      document.querySelector<HTMLImageElement>(`[aria-label^="${label}"] img`)?.naturalWidth;
    expect(await browser.waitFor('the video’s preview', previewWidth, label)).toBe(VIDEO.width);
    await browser.press(label);
    await until(`second ${second} of the video`, async () => {
      if ((await browser.evaluate(visibleSecond, VIDEO)) < second) {
        throw new Error(`the playback is at ${await browser.evaluate(seekIfEnded, second)}`);
      }
      return true;
    });
    expect(await browser.evaluate(() => document.querySelector<HTMLVideoElement>('dialog video')?.src)).toContain(
      '/media-stream/',
    );
    await browser.press('Back to the room');
  });
}

/** Runs in the page. Notes the position at which this row's recording ends. */
function watchEnd(row: string): void {
  const audio = document.querySelector(`${row} audio`) as HTMLAudioElement;
  delete audio.dataset['end'];
  audio.addEventListener('ended', () => (audio.dataset['end'] = String(audio.currentTime)), { once: true });
}

async function playToEnd(browser: Session, row: string): Promise<void> {
  await browser.evaluate(watchEnd, row);
  await browser.press('Play the voice message', `${row} button`);
  const endOf = (row: string) => document.querySelector<HTMLElement>(`${row} audio`)?.dataset['end'];
  expect(Number(await browser.waitFor(`the end of the recording in ${row}`, endOf, row))).toBeGreaterThan(0);
  await browser.find(`${row} button`, 'Play the voice message');
}

async function record(browser: Session): Promise<void> {
  await browser.press('Record a voice message');
  await browser.waitFor('two seconds', () => /\d:(?!0[01])/.test(document.querySelector('[role=timer]')?.textContent ?? ''));
  await browser.press('Send the recording');
}

/** Runs in the page. Returns a selector for each voice message, once there are `count` of them. */
function recordings(count: number): string[] | null {
  const rows = [...document.querySelectorAll<HTMLElement>('li[data-index]:has([data-check=checked] .player)')];
  return rows.length === count ? rows.map((row) => `li[data-index="${row.dataset['index']}"]`) : null;
}

async function voiceMessages({ all }: World): Promise<void> {
  await inEach(all.slice(0, 2), record);
  await inEach(all, async (browser) => {
    const rows = await browser.waitFor('two recordings', recordings, 2);
    // Chromium cannot seek in Firefox's recordings, but must be able to play them again.
    for (const row of browser.name === 'Chromium' ? [...rows, ...rows] : rows) {
      await playToEnd(browser, row);
    }
  });
  // WebKitGTK sometimes writes a part of its MP4 file twice, so nobody plays that recording.
  await inEach(all.slice(2), record);
  await inEach(all, async (browser) => {
    const row = (await browser.waitFor('three recordings', recordings, 3)).at(-1);
    const position = await browser.evaluate((row) => document.querySelector(`${row} input`)?.ariaValueText, row);
    expect(position).toMatch(/^0:00 of (?!0:0[01])/);
  });
}

/** Plays `client-scenes.js` against the tutorial's application, at a host name of its own. */
async function javaScriptClient({ tunnel, all }: World): Promise<void> {
  const cluster = await ApplicationCluster.start('my-chat');
  const { cert, key } = await createCertificate(cluster.folder, ['client.test']);
  const server = createServer({ cert: await readFile(cert), key: await readFile(key) }, faultyGateways(cluster));
  try {
    await once(server.listen(0, '127.0.0.1'), 'listening');
    tunnel.ports.set('client.test:443', (server.address() as AddressInfo).port);
    await inEach(all, async (browser) => {
      for (const scene of ['beforeReload', 'afterReload']) {
        await browser.goTo(`https://client.test/scenes.html?${scene}&${browser.name.toLowerCase()}`);
        expect(await browser.waitFor(`the end of ${scene}`, () => document.title)).toBe(`${scene}: passed`);
      }
    });
  } finally {
    server.close().closeAllConnections();
    await cluster.stop();
  }
}

const missing = missingPrograms().join(', ');
test.skip(missing !== '', `needs a host with ${missing}; cargo xtask check prints the install command`);
test.describe.configure({ timeout: TIMEOUT_MS });

test('Chromium, Firefox and WebKit chat with each other', async ({ world }) => {
  await test.step('each joins by a link, and writes in the lobby', () => joining(world));
  await test.step('each creates an encrypted room, whose members read each other', () => encryptedRooms(world));
  await test.step('each still reads and writes after a reload', () => reloading(world));
  await test.step('a second tab shares the account, and works after the first has left', () => twoTabs(world));
  await test.step('each starts offline, and its message arrives once', () => offline(world));
  await test.step('a photo arrives upright', () => photos(world));
  await test.step('a video has a preview, and plays beyond its first mebibyte', () => videos(world));
  await test.step('each records a voice message, and plays two', () => voiceMessages(world));
  await test.step('the JavaScript client outlasts a gateway that lies, stalls and dies', () => javaScriptClient(world));
});
