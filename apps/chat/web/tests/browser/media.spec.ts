/** Photos, video, voice messages and sharing, over HTTPS below a path with a real replica. */

import { readFileSync } from 'node:fs';
import { expect, type Locator, type Page } from '@playwright/test';
import { fullBrowser, testOptionsFor } from '../support/chromium.ts';
import { PHONE } from '../support/https-chat.ts';
import { expectStored } from '../support/https.ts';
import { look } from '../support/look.ts';
import { composer, createRoom, lines, openPage, openRoom, post, register, waiting } from '../support/page.ts';
import { fromCamera, PLACE } from '../support/pictures.ts';
import { PrivateCluster } from '../support/private.ts';
import { Site, SITE } from '../support/site.ts';
import { test } from '../support/test.ts';
import { generateVideo, stretchMediaTimeouts, VIDEO } from '../support/video.ts';

/** Mira's browser has the service worker. Noor's has none, like a browser on plain HTTP. */
type World = { site: Site; mira: Page; noor: Page; ada: (...words: string[]) => Promise<string> };

const button = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true });
const press = (page: Page, name: string | RegExp) => button(page, name).click();
const attach = (page: Page, name: string, mimeType: string, buffer: Buffer) =>
  page.locator('input[type=file]').setInputFiles({ name, mimeType, buffer });
const secondsOf = (player: Locator) => expect.poll(() => player.evaluate((one: HTMLMediaElement) => one.currentTime));
const sizeOf = (picture: Locator) =>
  expect.poll(() => picture.evaluate((one: HTMLImageElement) => [one.naturalWidth, one.naturalHeight]));
const hiddenBelow = (page: Page) => page.locator('.log').evaluate((log) => log.scrollHeight - log.scrollTop - log.clientHeight);

async function send(page: Page, name: string, mimeType: string, buffer: Buffer): Promise<void> {
  await attach(page, name, mimeType, buffer);
  await press(page, 'Send');
  await expect(lines(page).getByRole('button', { name })).toBeVisible();
  await expect(waiting(page)).toHaveCount(0);
}

async function download(page: Page, name: string | RegExp): Promise<Buffer> {
  const [file] = await Promise.all([page.waitForEvent('download'), button(page, name).last().click()]);
  return readFileSync(await file.path());
}

/** Breaks the withheld connections, and lets further requests through. */
function release(site: Site): void {
  site.withheld = null;
  site.silent.splice(0).forEach((socket) => socket.destroy());
}

async function photo({ site, mira, noor }: World): Promise<void> {
  const url = await mira.evaluate(() => {
    const canvas = Object.assign(document.createElement('canvas'), { width: 2_400, height: 1_800 });
    const context = canvas.getContext('2d');
    for (let at = 0; context !== null && at < 2_000; at += 1) {
      context.fillStyle = `hsl(${at} 50% 60%)`;
      context.fillRect((at * 97) % 2_400, (at * 31) % 1_800, 150, 100);
    }
    return canvas.toDataURL('image/jpeg', 1);
  });
  const pixels = Buffer.from(url.split(',')[1] ?? '', 'base64');
  await attach(mira, 'wall.jpg', 'image/jpeg', fromCamera(pixels));
  await expect(mira.locator('.tray')).toContainText('ready to be sent');
  await look(mira, 'photo-attached');
  // A preview that failed to load is requested again when the connection returns.
  await noor.route('**/api/v1/blobs/**', (route) => route.fulfill({ status: 404 }));
  await press(mira, 'Send');
  await expect(lines(noor, 'Picture unavailable')).toBeVisible();
  await expect(noor.getByRole('log')).toContainText('Mira: a picture');
  await noor.context().setOffline(true);
  await expect(button(noor, 'You are offline')).toBeVisible();
  await noor.unroute('**/api/v1/blobs/**');
  await noor.context().setOffline(false);
  await sizeOf(lines(noor).locator('.pic img')).toEqual([1_200, 1_600]);
  site.withheld = /^GET .*\/blobs\/\w+\/2$/;
  await press(noor, 'Open the picture: wall.jpg');
  await expect(noor.getByRole('progressbar', { name: 'Loading the original' })).toHaveAttribute('value', /^[1-9]/);
  await look(noor, 'photo-loading');
  await noor.keyboard.press('Escape');
  release(site);
  await press(noor, 'Open the picture: wall.jpg');
  await sizeOf(noor.getByRole('dialog').getByRole('img')).toEqual([1_800, 2_400]);
  const saved = await download(noor, 'Save the picture');
  expect([saved.includes(PLACE), saved.includes(pixels.subarray(1_000))]).toEqual([false, true]);
  await noor.keyboard.press('Escape');
}

async function album({ site, mira, noor, ada }: World): Promise<void> {
  await ada('create', 'Trip', '--public');
  for (const page of [mira, noor]) {
    await page.setViewportSize({ width: 390, height: 664 });
    await openRoom(page, 'Trip');
    await post(page, 'ready');
  }
  const urls = await mira.evaluate(() =>
    Array.from({ length: 12 }, (_, at) => {
      const canvas = Object.assign(document.createElement('canvas'), { width: 160, height: 120 });
      const context = Object.assign(canvas.getContext('2d') as CanvasRenderingContext2D, {
        fillStyle: `hsl(${30 * at} 50% 55%)`,
      });
      context.fillRect(0, 0, 160, 120);
      context.clearRect(60, 40, 40, 40);
      return canvas.toDataURL('image/jpeg');
    }),
  );
  const buffers = urls.map((url) => fromCamera(Buffer.from(url.split(',')[1] ?? '', 'base64')));
  await mira
    .locator('[type=file]')
    .setInputFiles(buffers.map((buffer, at) => ({ name: `${at}.jpg`, mimeType: 'image/jpeg', buffer })));
  await expect(mira.locator('.tray')).toContainText(/12 photos, .* ready to be sent.*location, is left out/s);
  await look(mira, 'album-attached');
  await press(mira, '1.jpg');
  await press(mira, 'Use the original');
  await expect(mira.locator('.tray').first()).toContainText('1 is sent unchanged');
  await look(mira, 'album-selected');
  site.withheld = /^PUT .*\/blobs\//;
  await composer(mira).fill('our trip');
  await press(mira, 'Send');
  await expect(waiting(mira)).toHaveText([/our trip.*12 photos\s+left to upload/s]);
  await composer(mira).fill('the last one is best');
  await expect(mira.locator('.tray')).toHaveText('12 photos still uploading. This message would arrive first.');
  await look(mira, 'album-uploading');
  await press(mira, 'Send');
  await expect(mira.locator('.tray')).toContainText('Your later message went ahead.');
  await expect(lines(noor, 'the last one is best')).toBeVisible();
  release(site);
  const photos = (page: Page) => lines(page, 'our trip').getByRole('group', { name: '12 photos' }).locator('img');
  await expect(photos(noor)).toHaveCount(12);
  await expect(mira.locator('.tray')).toHaveCount(0);
  // Each photo is a message of its own, which is how clients without albums show it.
  expect((await ada('history', 'Trip')).match(/\d+\.jpg/g)).toHaveLength(12);

  const act = async (name: string) => {
    await press(noor, 'Open the picture: 7.jpg');
    await noor.getByRole('dialog').getByRole('button', { name: 'More' }).click();
    await noor.locator('dialog.actions').getByRole('button', { name }).click();
  };
  await act('Thumbs up');
  await expect(mira.locator('.reacted')).toContainText('Photo 8');
  await look(mira, 'album-sent');
  await act('Reply');
  const source = (await photos(noor).nth(7).getAttribute('src')) ?? '';
  await expect(noor.locator('.composer .quote img')).toHaveAttribute('src', source);
  await look(noor, 'album-received');
  await composer(noor).fill('this one');
  await press(noor, 'Send');
  await expect(lines(mira, 'this one').locator('.quote img')).toHaveAttribute('src', source);
  await look(mira, 'album-quoted');
  await lines(mira, 'this one').locator('.quote').click();
  await expect(mira.locator('li.found')).toContainText('our trip');
}

async function voice({ site, mira, noor }: World): Promise<void> {
  await mira.context().grantPermissions([]);
  await press(mira, 'Record a voice message');
  await expect(mira.getByRole('alert')).toContainText('The microphone is blocked');
  await look(mira, 'voice-blocked');
  await mira.context().grantPermissions(['microphone']);
  const tracks = await mira.evaluateHandle(() => {
    const tracks = [] as MediaStreamTrack[];
    const open = navigator.mediaDevices.getUserMedia.bind(navigator.mediaDevices);
    navigator.mediaDevices.getUserMedia = (options) =>
      open(options).then((stream) => (tracks.push(...stream.getTracks()), stream));
    return tracks;
  });
  const record = async (until: RegExp) => {
    await button(mira, 'Record a voice message').press('Enter');
    await expect(mira.getByRole('timer')).toHaveText(until);
  };
  await record(/0:\d\d/);
  await press(mira, 'Discard the recording');
  await expect(button(mira, 'Record a voice message')).toBeFocused();
  // The voice message overtakes this upload, which cannot end.
  site.withheld = /^PUT .*\/blobs\/\w+\/1$/;
  await attach(mira, 'slow.zip', 'application/zip', Buffer.alloc(300_000));
  await press(mira, 'Send');
  await expect(waiting(mira)).toContainText(/Uploaded: [1-9]/);
  await expect.poll(() => hiddenBelow(mira), 'the list stays at its end').toBeLessThan(2);
  await record(/0:(?!0[01])/);
  await look(mira, 'voice-recording');
  await expect(button(mira, 'Send the recording')).toBeFocused();
  await mira.keyboard.press('Enter');
  await expect(noor.locator('.room-row')).toContainText('Mira sent a voice message');
  await expect(waiting(mira)).toHaveCount(1);
  release(site);
  await expect(lines(noor, 'slow.zip')).toBeVisible();
  for (const page of [noor, mira]) {
    const position = page.getByRole('slider', { name: 'Position in the voice message' });
    await expect(position).toHaveAttribute('aria-valuetext', /^0:00 of 0:(?!0[01])/);
    await press(page, 'Play the voice message');
    await secondsOf(page.locator('audio')).toBeGreaterThan(0);
    await page.locator('audio').evaluate((audio: HTMLAudioElement) => audio.pause());
    await position.fill('1');
    await secondsOf(page.locator('audio')).toBeCloseTo(1, 1);
  }
  await look(noor, 'voice-received');
  // A browser reports a damaged ending only when the playback reaches it.
  await mira.locator('audio').dispatchEvent('error');
  await expect(mira.getByRole('alert')).toContainText('cannot play the rest');
  await look(mira, 'voice-interrupted');
  await press(mira, 'Play the voice message');
  await expect(mira.getByRole('alert')).toHaveCount(0);
  await expect(button(mira, 'Pause the voice message')).toBeVisible();
  const { x = 0, y = 0 } = (await noor.getByRole('slider').boundingBox()) ?? {};
  const devTools = await noor.context().newCDPSession(noor);
  await devTools.send('Input.dispatchTouchEvent', { type: 'touchStart', touchPoints: [{ x: x + 50, y: y + 20 }] });
  await expect(noor.getByRole('dialog')).toBeVisible();
  await devTools.send('Input.dispatchTouchEvent', { type: 'touchEnd', touchPoints: [] });
  expect((await download(noor, 'Download')).length).toBeGreaterThan(1_000);
  await record(/0:(?!00)/);
  await press(mira, /^Back to the rooms/);
  await expect.poll(() => tracks.evaluate((all) => all.map((track) => track.readyState))).toEqual(['ended', 'ended', 'ended']);
  await mira.locator('.room-row').click();
  await press(mira, /^Do not send Voice message/);
  await noor.evaluate(() => Object.defineProperty(window, 'isSecureContext', { value: false }));
  await press(noor, 'Record a voice message');
  await expect(noor.getByRole('alert')).toContainText('only over HTTPS');
  await press(noor, 'Dismiss');
}

async function listening({ noor, ada }: World): Promise<void> {
  const audio = noor.locator('audio');
  await noor.reload();
  await noor.context().grantPermissions(['microphone']);
  await audio.evaluate((one: HTMLAudioElement) => (one.loop = true));
  await press(noor, 'Play the voice message');
  await secondsOf(audio).toBeGreaterThan(0);
  // These messages push the player so far out of view that its row is removed.
  await Promise.all(['a', 'b', 'c', 'd', 'e', 'f'].map((letter) => ada('send', 'lobby', `${letter}\n`.repeat(25))));
  // They arrive together, so the list stops at the first unread one until Noor moves on.
  await expect(async () => {
    await noor.locator('.log').press('End');
    await expect(noor.getByRole('slider')).toHaveCount(0, { timeout: 500 });
  }).toPass();
  await expect(audio).toHaveJSProperty('paused', false);
  await press(noor, 'Record a voice message');
  await expect(noor.getByRole('timer')).toBeVisible();
  await expect(audio).toHaveJSProperty('paused', true);
  // The row returns with the same player.
  await noor.locator('.log').evaluate((log) => log.scrollTo(0, 0));
  await expect(lines(noor).locator('audio')).toHaveAttribute('src', /^blob:/);
  const [question] = await Promise.all([noor.waitForEvent('dialog'), noor.reload()]);
  expect(question.type()).toBe('beforeunload');
  await expect(noor.getByRole('dialog', { name: 'A voice message was not sent' })).toBeVisible();
  await noor.keyboard.press('Escape');
}

async function unsafeFiles({ mira, noor }: World): Promise<void> {
  const script = Buffer.from('<svg xmlns="http://www.w3.org/2000/svg"><script>alert(1)</script></svg>');
  const types = { 'page.html': 'text/html', 'drawing.svg': 'image/svg+xml', 'disguised.bin': 'video/x+xml' };
  const created = await noor.evaluateHandle(() => {
    const types = [] as string[];
    const create = URL.createObjectURL;
    URL.createObjectURL = (blob) => (types.push((blob as Blob).type), create(blob));
    return types;
  });
  for (const [name, type] of Object.entries(types)) {
    await send(mira, name, type, script);
    expect(await download(noor, new RegExp(`^${name}`))).toEqual(script);
  }
  expect(await created.jsonValue()).toEqual(Array(3).fill('application/octet-stream'));
  const unplayable = Buffer.from('\0\0\0\x0cftypisom\0\0\0\x10moov\xa9xyz+48.', 'latin1');
  await attach(mira, 'odd.mp4', 'video/mp4', unplayable);
  await expect(mira.getByRole('alert')).toContainText('the video may contain the location');
  await press(mira, 'Use it anyway');
  await press(mira, 'Send');
  for (const page of [noor, mira]) {
    await press(page, /^Play the video: odd.mp4/);
    await expect(page.getByRole('alert')).toContainText('This browser cannot play this video');
    expect(await download(page, /^odd.mp4/)).toEqual(unplayable);
    await look(page, 'video-unplayable');
    await press(page, 'Back to the room');
  }
  await look(mira, 'files');
}

async function video({ site, mira }: World): Promise<void> {
  await press(mira, /^Back to the rooms/);
  await createRoom(mira, 'Climbing', 'invite-only');
  const file = await generateVideo(mira);
  await mira.evaluate(stretchMediaTimeouts);
  site.withheld = /^PUT .*\/blobs\/\w+\/3$/;
  await attach(mira, 'climb.webm', 'video/webm', file);
  await composer(mira).fill('the last pitch');
  await press(mira, 'Send');
  await expect(waiting(mira).getByRole('progressbar')).toHaveAttribute('value', /^[1-9]/);
  await look(mira, 'video-uploading');
  await press(mira, 'Cancel');
  await expect(waiting(mira)).toHaveCount(0);
  await expect(composer(mira)).toHaveValue('the last pitch');
  release(site);
  await send(mira, 'climb.webm', 'video/webm', file);
  // A hard reload bypasses the service worker, which then does not control the page.
  const devTools = await mira.context().newCDPSession(mira);
  await Promise.all([mira.waitForEvent('load'), devTools.send('Page.reload', { ignoreCache: true })]);
  await mira.evaluate(stretchMediaTimeouts);
  await sizeOf(lines(mira).locator('.pic img')).toEqual([VIDEO.width, VIDEO.height]);
  await look(mira, 'video-sent');
  // This chunk is in the middle of the video, so the download cannot end.
  site.withheld = /^GET .*\/blobs\/\w+\/14$/;
  await press(mira, /^Play the video: climb.webm, 0:12/);
  const player = mira.locator('video');
  await secondsOf(player).toBeGreaterThan(0);
  await player.evaluate((one: HTMLVideoElement) => (one.currentTime = 10));
  await secondsOf(player).toBeGreaterThan(10.1);
  await look(mira, 'video-playing');
  // A busy WebKit reports the video's size late, which must not end the playback.
  const notice = mira.getByText('This browser cannot play this video');
  await player.evaluate((one) => {
    Object.defineProperty(one, 'videoWidth', { value: 0, configurable: true }).dispatchEvent(new Event('timeupdate'));
  });
  await expect(notice).toBeVisible();
  await expect(player).toBeVisible();
  await player.evaluate((one) => {
    Reflect.deleteProperty(one, 'videoWidth');
    one.dispatchEvent(new Event('resize'));
  });
  await expect(notice).toBeHidden();
  release(site);
  expect((await download(mira, 'Save the video')).equals(file)).toBe(true);
  await press(mira, 'Back to the room');
}

/** Posts a form to the manifest's share target, as the system's share menu or any website can. */
async function share(page: Page, text: string, fileCount: number): Promise<void> {
  const { action, method, enctype, params } = JSON.parse(readFileSync('../dist/manifest.json', 'utf8')).share_target;
  await page.goto('about:blank');
  await page.setContent(`<form action="${new URL(action, SITE)}" method="${method}" enctype="${enctype}">
    <input name="${params.text}" value="${text}"><input type="file" multiple name="${params.files[0].name}"><button>Share</button>`);
  const files = Array.from({ length: fileCount }, (_, at) => ({
    name: `topo-${at}.txt`,
    mimeType: 'text/plain',
    buffer: Buffer.from('left'),
  }));
  await page.locator('[type=file]').setInputFiles(files);
  await press(page, 'Share');
  await expect(page.getByRole('dialog')).toBeVisible();
}

const hasShare = (page: Page) => expect.poll(() => page.evaluate(() => caches.has('/family/ outvote.share')));

async function sharing({ mira, noor }: World): Promise<void> {
  await share(mira, 'too many', 11);
  await expect(mira.getByRole('dialog')).toContainText('You can share up to 10 files');
  await look(mira, 'share-refused');
  await share(mira, 'unwanted', 0);
  await press(mira, 'Discard');
  await hasShare(mira).toBe(false);
  await share(mira, 'our route', 2);
  await expect(button(mira, 'Continue')).toBeDisabled();
  await expect(mira.getByRole('radio', { name: /Climbing\s+Encrypted/ })).toBeVisible();
  await mira.getByRole('radio', { name: /Lobby\s+Public/ }).check();
  await look(mira, 'share');
  await press(mira, 'Continue');
  await expect(composer(mira)).toHaveValue('our route');
  await expect(mira.getByText('ready to be sent')).toHaveCount(2);
  await post(noor, 'nothing yet');
  await expect(lines(mira, 'nothing yet')).toBeVisible();
  await expect(mira.locator('.log').getByText(/our route|unwanted|topo/)).toHaveCount(0);
  await press(mira, 'Send');
  await expect(lines(noor, 'our route')).toContainText('topo-0.txt');
  expect(String(await download(noor, /^topo-1.txt/))).toBe('left');
  await hasShare(mira).toBe(false);
}

async function refusals({ site, noor, ada }: World): Promise<void> {
  await ada('create', 'Quiet', '--public');
  await openRoom(noor, 'Quiet');
  await post(noor, 'hello');
  await noor.locator('input[type=file]').evaluate((input: HTMLInputElement) => {
    const selection = new DataTransfer();
    selection.items.add(new File(Array(101).fill(new Blob([new Uint8Array(1024 * 1024)])), 'huge.zip'));
    input.files = selection.files;
    input.dispatchEvent(new Event('change', { bubbles: true }));
  });
  await expect(noor.getByRole('alert')).toContainText('The limit is 100 MiB');
  site.withheld = /^PUT .*\/blobs\/\w+\/1$/;
  await attach(noor, 'minutes.pdf', 'application/pdf', Buffer.alloc(300_000));
  await press(noor, 'Send');
  await expect(waiting(noor).getByRole('progressbar')).toHaveAttribute('value', /^[1-9]/);
  await attach(noor, 'second.txt', 'text/plain', Buffer.from('next'));
  await press(noor, 'Send');
  await expect(waiting(noor).last()).toContainText('Waiting to upload');
  await look(noor, 'upload-waiting');
  await waiting(noor).last().getByRole('button', { name: 'Cancel' }).click();
  await ada('mute', 'Quiet', 'Noor');
  release(site);
  await expect(waiting(noor)).toContainText('Not sent:');
  await look(noor, 'upload-failed');
  await press(noor, 'Remove');
  await expect(waiting(noor)).toHaveCount(0);
}

async function interruptedPreparation({ noor }: World): Promise<void> {
  /** Sends a file, which stays in preparation until the returned `resume` is called. */
  const sendStalled = async (name: string) => {
    await attach(noor, name, 'text/plain', Buffer.from('slow'));
    await expect(noor.getByText('ready to be sent')).toBeVisible();
    const reading = await noor.evaluateHandle(() => {
      const read = Blob.prototype.arrayBuffer;
      const waiting = [] as (() => void)[];
      Blob.prototype.arrayBuffer = function () {
        return new Promise((resolve) => waiting.push(() => resolve(read.call(this))));
      };
      return { waiting, resume: () => ((Blob.prototype.arrayBuffer = read), waiting.forEach((one) => one())) };
    });
    await press(noor, 'Send');
    await expect.poll(() => reading.evaluate(({ waiting }) => waiting.length)).toBeGreaterThan(0);
    await expect(waiting(noor)).toContainText('Preparing');
    return reading;
  };
  await composer(noor).fill('the caption');
  const reading = await sendStalled('cancelled.txt');
  await press(noor, 'Cancel');
  await expect(composer(noor)).toHaveValue('the caption');
  await reading.evaluate(({ resume }) => resume());
  await sendStalled('lost.txt');
  const [question] = await Promise.all([noor.waitForEvent('dialog'), noor.reload()]);
  expect(question.type()).toBe('beforeunload');
  const notice = noor.getByRole('dialog', { name: 'A file was not sent' });
  await expect(notice).toContainText(/lost\.txt.*Attach it again/s);
  await look(noor, 'file-lost');
  await noor.keyboard.press('Escape');
  await expect(notice).toHaveCount(0);
  await expect(composer(noor)).toHaveValue('the caption');
  await expect(noor.getByText('cancelled.txt')).toHaveCount(0);
}

async function signOut({ mira }: World): Promise<void> {
  await mira.evaluate(() => fetch('share', { method: 'POST', body: new URLSearchParams({ text: 'private' }) }));
  await hasShare(mira).toBe(true);
  await press(mira, 'Record a voice message');
  await expect(mira.getByRole('timer')).toHaveText(/0:(?!00)/);
  await press(mira, /^Back to the rooms/);
  await press(mira, /^Your profile/);
  const wouldAsk = () => mira.evaluate(() => !dispatchEvent(new Event('beforeunload', { cancelable: true })));
  await expect.poll(wouldAsk, 'the recording is unsent').toBe(true);
  const questions: string[] = [];
  mira.on('dialog', (dialog) => questions.push(dialog.type()));
  await press(mira, /^Sign out/);
  await press(mira, 'Sign out');
  await expect(mira.getByRole('heading', { name: 'This chat is by invitation' })).toBeVisible();
  expect(questions, 'the user cannot stay on the signed-out page').toEqual([]);
  await hasShare(mira).toBe(false);
}

test('photos, voice messages, videos and shared items are sent and shown', async () => {
  // The headless shell cannot ask for the microphone.
  const launchOptions = testOptionsFor(fullBrowser);
  const cluster = await PrivateCluster.start(1);
  const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
  const args = [...(launchOptions.args ?? []), '--use-fake-device-for-media-stream'];
  try {
    await Site.run({ ...launchOptions, args }, async (site, browser) => {
      site.version = 'one';
      await site.useReplica(cluster.url(0));
      await ada('register', 'Ada');
      const join = async (name: string, serviceWorkers: 'allow' | 'block') => {
        const [link = ''] = (await ada('invite', 'lobby')).split('\n');
        const page = await (await browser.newContext({ ...PHONE, serviceWorkers })).newPage();
        await openPage(page, SITE + new URL(link).hash);
        await register(page, name);
        return page;
      };
      const world = { site, ada, mira: await join('Mira', 'allow'), noor: await join('Noor', 'block') };
      await expectStored(world.mira);
      await test.step('a photo keeps its pixels and orientation, and loses its location', () => photo(world));
      await test.step('a voice message is recorded and played, and the microphone is released', () => voice(world));
      await test.step('playback outlives its row and yields to a recording, whose loss is reported', () => listening(world));
      await test.step('HTML, SVG and unplayable files are only downloaded', () => unsafeFiles(world));
      await test.step('an encrypted video plays and seeks before it is downloaded', () => video(world));
      await test.step('shared items are sent only after the user confirms', () => sharing(world));
      await test.step('a file in preparation can be cancelled, and its loss is reported', () => interruptedPreparation(world));
      await test.step('twelve photos are one album, and a text that overtakes them says so', () => album(world));
      await test.step('a refused upload says why', () => refusals(world));
      await test.step('signing out deletes shared items, and an unsent recording does not stop it', () => signOut(world));
    });
  } finally {
    await cluster.stop();
  }
});
