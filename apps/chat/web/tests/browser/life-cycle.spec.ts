/** Follows `docs/life-cycle.md` with the example `board`, while its users keep their pages open. */

import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { type Browser, expect, type Page } from '@playwright/test';
import { BoardHost } from '../support/board-host.ts';
import { newPage } from '../support/contexts.ts';
import { freePorts } from '../support/ports.ts';
import { test } from '../support/test.ts';

const GENERATE = 'generate typescript -o web/types.js --committee board-data/config/committee.toml';
const JOINED = /"event":"joined"/;
/** Only the first release accepts this text. */
const LONG = 'long '.repeat(30).trim();

let folder: string;
let sitePort: number;
/** The machine with the axum server. */
let server: BoardHost;
let others: BoardHost[];
const pages: Page[] = [];
/** The messages that every page must show. */
const messages: string[] = [];

const onEveryHost = <T>(work: (host: BoardHost) => Promise<T>) => Promise.all([server, ...others].map(work));
const serve = (options = '') => server.start(`serve --listen 127.0.0.1:${sitePort}${options}`, /Serving/);

test.beforeEach(async () => {
  folder = await mkdtemp(join(tmpdir(), 'outvote-page-'));
  sitePort = await freePorts();
  const port = await freePorts();
  server = new BoardHost(join(folder, 'host-0'), port);
  others = [1, 2, 3].map((id) => new BoardHost(join(folder, `host-${id}`), port + id));
  await onEveryHost((host) => host.installPage());
});

test.afterEach(async () => {
  await onEveryHost((host) => host.kill());
  await Promise.all(pages.splice(0).map((page) => page.close()));
  await rm(folder, { recursive: true, force: true });
});

/** Opens the page in a new browser profile. */
async function openDevice(browser: Browser): Promise<Page> {
  const page = await newPage(browser);
  pages.push(page);
  await page.goto(`http://localhost:${sitePort}`);
  return page;
}

async function submit(page: Page, command: string, value: string, result = 'Done.'): Promise<void> {
  await expect(page.locator('#key')).not.toBeEmpty();
  await page.locator(`#${command} input`).fill(value);
  await page.locator(`#${command} input`).press('Enter');
  await expect(page.locator('#status')).toHaveText(result);
}

/** Posts a message, and checks that every page shows it after all earlier ones. */
async function post(page: Page, sender: string, text: string): Promise<void> {
  await submit(page, 'Post', text);
  messages.push(`${sender}: ${text}`);
  await Promise.all(pages.map((one) => expect(one.locator('li')).toHaveText(messages)));
}

/** Forms a cluster of four, and then runs the first replica inside the axum server again. */
async function gather(inviter: string, joiner: string, serverCode: string): Promise<void> {
  const options = `--expect ${[serverCode, ...(await Promise.all(others.map((host) => host.code())))].join()} --output json`;
  const token = await server.start(`${inviter} ${options}`, /(?<="token":")[^"]+(?=")/);
  await Promise.all([server.printed(JOINED), ...others.map((host) => host.start(`${joiner} ${token} ${options}`, JOINED))]);
  await server.stop();
  await server.run(GENERATE);
  await serve(' --member');
}

async function untilAtSameBlock(): Promise<void> {
  const blocks = async () => {
    const { replicas } = JSON.parse((await server.run('status --output json')).stdout) as { replicas: Record<string, unknown>[] };
    return new Set(replicas.flatMap(({ committed, executed }) => [committed, executed])).size;
  };
  await expect.poll(blocks).toBe(1);
}

/** Installs another release on one host after another. */
async function upgradeTo(release: number): Promise<void> {
  for (const host of others) {
    await host.stop();
    await Object.assign(host, { release }).start('start', /serves http/);
  }
  await server.stop();
  await Object.assign(server, { release }).run(GENERATE);
  await serve(' --member');
}

async function develop(browser: Browser): Promise<void> {
  await server.start(`dev --port ${sitePort}`, /Ctrl-C stops/);
  const page = await openDevice(browser);
  await submit(page, 'Join', 'ada');
  await pages.pop()?.close();
  await server.stop();
}

async function addField(ada: Page, ben: Page): Promise<void> {
  await upgradeTo(3);
  await Promise.all(others.map((host) => host.printed(/rules version 2 is active/)));
  for (const page of [ada, ben]) {
    await expect(page.locator('#outdated')).toBeVisible();
    await expect(page.locator('li')).toHaveText(messages);
  }
  // The commands have not changed, so an outdated page can still write.
  await submit(ben, 'Post', 'from an outdated page');
  messages.push('ben: from an outdated page');
  await Promise.all(pages.map((page) => page.reload()));
  await post(ada, 'ada', 'with a time');
  await expect(ben.locator('li:not([title=""])')).toHaveText(messages.slice(-2));
}

async function linkDevice(phone: Page, ada: Page, ben: Page): Promise<void> {
  await submit(phone, 'RequestLink', 'ada');
  const key = await phone.locator('#key').innerText();
  await submit(ben, 'ApproveLink', key, 'NotRequested');
  await submit(phone, 'Post', 'too early', 'NotJoined');
  await submit(ada, 'ApproveLink', key);
  await post(phone, 'ada', 'from the phone');
}

async function loseEveryMachine(ada: Page, serverCode: string): Promise<void> {
  await untilAtSameBlock();
  await server.run('backup ../backup');
  // This message is lost, and Ada's next request number is then ahead of the successor's.
  await submit(ada, 'Post', 'after the backup');
  await onEveryHost((host) => host.kill());
  await onEveryHost((host) => rm(join(host.folder, 'board-data'), { recursive: true }));
  await expect(ada.locator('#offline')).toBeVisible();
  await gather('restore ../backup --successor', 'gather --successor', serverCode);
  await Promise.all(pages.map((page) => page.reload()));
}

test('an application keeps its accounts and backed-up messages from its first server to a disaster', async ({ browser }) => {
  await test.step('develop', () => develop(browser));

  await serve();
  await server.run(GENERATE);
  const ada = await openDevice(browser);
  const ben = await openDevice(browser);
  const confirmed = ada.waitForResponse((response) => response.url().endsWith('/confirm') && response.ok());
  await test.step('run embedded in axum', async () => {
    await submit(ada, 'Join', 'ada');
    await submit(ben, 'Join', 'ben');
    await post(ada, 'ada', 'on one server');
    await server.stop();
  });

  const code = await server.code();
  await test.step('grow to four hosts', async () => {
    await gather('gather', 'gather', code);
    await post(ben, 'ben', LONG);
  });
  await test.step('fix a bug', async () => {
    await upgradeTo(2);
    await submit(ben, 'Post', LONG, 'TooLong');
    await post(ben, 'ben', 'short');
  });
  await test.step('add a field', () => addField(ada, ben));

  const phone = await openDevice(browser);
  await test.step('link a second device', () => linkDevice(phone, ada, ben));
  await test.step('lose every machine', async () => {
    await loseEveryMachine(ada, code);
    await post(ada, 'ada', 'back again');
    await post(ben, 'ben', 'so am I');
    await post(phone, 'ada', 'and so is my phone');
  });
  expect((await confirmed).headers()).not.toHaveProperty('content-security-policy');
});
