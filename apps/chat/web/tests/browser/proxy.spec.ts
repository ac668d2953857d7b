/** Four real replicas, and a page whose own one lies where nothing else contradicts it. */

import { EventEmitter, once } from 'node:events';
import { expect } from '@playwright/test';
import { toHex, Writer } from 'outvote-client/encoding';
import { encodeQuery, type Query } from '../../src/lib/chat/queries.ts';
import { Chat, type Shown } from '../support/chat.ts';
import { Client } from '../support/client.ts';
import type { Demo } from '../support/demo.ts';
import { expectCaught, forbid, hex, test, withField, withoutTimeouts } from '../support/lies.ts';
import { createRoom, openMachines, openPage, post, settleIn, texts } from '../support/page.ts';
import { Busy, type Filter, type Proxies, truthful } from '../support/proxy.ts';
import { Queries } from '../support/queries.ts';
import { answerBytes } from '../support/signed.ts';

const FALSE = /fake|Deleted|used up|machines lie|machine lies|Waiting for a|New messages wait/;
const REPLICAS = [0, 1, 2, 3];
const UNSIGNED = 'it sent a response that the machines have not signed';

const ROOM = 'truth';

let friend: Client;
let expectNothingFalse: () => void;

const friendPosts = (text: string) => friend.act({ kind: 'post', room: ROOM, text });

/** The reader is in a room with a friend, who wrote its first line. */
test.beforeEach(async ({ page, demo, proxies }) => {
  friend = await Client.register(demo.url(1), 'friend');
  await friend.act({ kind: 'create-room', room: ROOM, access: 'public' });
  await friendPosts('true one');
  expectNothingFalse = await forbid(page, FALSE);
  // A replica counts as offline only if it fails to respond on this route.
  await withoutTimeouts(
    page,
    REPLICAS.map((id) => `${proxies.url(id)}/api/v1/statements`),
  );
  await openPage(page, `${proxies.url(0)}/#${ROOM}`);
  await settleIn(page, 'reader');
  await expect(texts(page)).toHaveText('true one');
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
});

test.afterEach(() => expectNothingFalse());

/** From now on the page's own replica says this. The others say the truth. */
function lie(proxies: Proxies, filter: Filter): void {
  proxies.filter = (passing) => (passing.replica === 0 ? filter(passing) : truthful(passing));
}

/**
 * Like `lie`, but the other replicas respond to a query only after the liar has. The page asks a
 * replica last if it was late once, and the liar would then have no turn to lie.
 */
function lieFirst(proxies: Proxies, filter: Filter): void {
  const answered = new Set<string>();
  const events = new EventEmitter();
  proxies.filter = async (passing) => {
    const query = passing.url.pathname.endsWith('/answers') ? passing.url.searchParams.get('question') : null;
    if (query !== null && passing.replica === 0) {
      answered.add(query);
      events.emit(query);
    } else if (query !== null && !answered.has(query)) {
      await once(events, query);
    }
    return passing.replica === 0 ? filter(passing) : truthful(passing);
  };
}

/**
 * Returns the statements of all replicas for a challenge. A replica would leave out those that are
 * late, but it always includes its own.
 */
async function allStatements(demo: Demo, { pathname, search }: URL): Promise<string> {
  const own = async (id: number) => {
    const { statements } = (await (await fetch(demo.url(id) + pathname + search)).json()) as { statements: { body: string }[] };
    return statements.filter(({ body }) => body.startsWith(`0${id}`));
  };
  return JSON.stringify({ statements: (await Promise.all(REPLICAS.map(own))).flat() });
}

/** The answer of a chat in which these entries stand, in hexadecimal. */
function madeUp(query: Query, ...messages: Partial<Shown>[]): string {
  const chat = new Chat();
  chat.rooms.set(ROOM, { access: 'public', owner: '', members: new Set(['']), direct: false });
  const line = { index: 1, sequence: 1, room: ROOM, author: 'friend', key: 'ab'.repeat(32), text: 'fake', receipt: '' };
  chat.messages.push(...messages.map((message) => ({ ...line, ...message })));
  return toHex(answerBytes(new Queries(chat, 2, '', {}).answer(encodeQuery(query))));
}

const INVENTIONS: Record<string, Partial<Shown>> = {
  'a line in somebody’s name at a place where nothing stands': {},
  'a deletion': { content: toHex(new Writer().u8(128).u64(0n).bytes()) },
};

// Faults: F-R20
for (const [what, invention] of Object.entries(INVENTIONS)) {
  test(`${what} is never shown`, async ({ page, demo, proxies }) => {
    const query = { kind: 'entries', room: ROOM, after: 0, limit: 100 } as const;
    const real = await (await fetch(`${demo.url(0)}/api/v1/answers?question=${toHex(encodeQuery(query))}`)).json();
    const answer = madeUp(query, invention);
    lie(proxies, ({ route, text }) => [route === 'entries' ? withField(text, 'answer', () => answer) : text]);
    await expect.poll(() => proxies.isHeard(0)).toBe(true);
    proxies.send(0, 'entries', [JSON.stringify({ ...real, ...query, answer })]);
    proxies.send(0, 'room', [JSON.stringify({ room: ROOM, sequence: 2 ** 50 })]);
    await expectCaught(page, 0, UNSIGNED);
    await friendPosts('true two');
    await expect(texts(page)).toHaveText(['true one', 'true two']);
  });
}

// Faults: F-R20
test('two honest replicas are reported neither as lying nor as offline', async ({ page, proxies }) => {
  const isOfTwo = ({ body }: { body: string }) => /^0[23]/.test(body);
  const told =
    (change: (one: { body: string }) => unknown[]): Filter =>
    ({ route, text }) => {
      const said = route.endsWith('statements') && (JSON.parse(text) as { statements: { body: string }[] });
      return [said ? JSON.stringify({ statements: said.statements.flatMap((one) => (isOfTwo(one) ? change(one) : one)) }) : text];
    };
  lie(
    proxies,
    told(() => []),
  );
  await expect.poll(() => proxies.isHeard(0)).toBe(false);
  lie(
    proxies,
    told((one) => [{ ...one, body: one.body.replace(hex('honest'), hex('forger')) }]),
  );
  proxies.send(0, 'evidence', ['{"accused":2,"proof":"0100"}']);
  await expectCaught(page, 0, 'it sent a status report for another machine');
  const machines = await openMachines(page);
  for (const id of [1, 2, 3]) {
    await expect(machines.locator(`[data-replica="${id}"]`)).toHaveAttribute('data-side', 'agrees');
  }
});

test('a replica that keeps sending an outdated state is abandoned, also at startup', async ({ page, proxies }) => {
  const picture = new Map<string, string>();
  lie(proxies, ({ route, text }) => {
    picture.set(route, picture.get(route) ?? text);
    return route === 'live entries' ? [] : [picture.get(route) ?? text];
  });
  await page.reload();
  await expect(texts(page)).toHaveText('true one');
  await friendPosts('true two');
  await expect(texts(page)).toHaveText(['true one', 'true two']);
  await expect(page.locator('.slot')).toContainText('now connected to');
  await expectCaught(page, 0, 'it passed off an old status report');
  await page.reload();
  await expect(texts(page)).toHaveText(['true one', 'true two']);
});

test('a room list with an invented latest message and missing rooms is rejected', async ({ page, proxies }) => {
  const lists: Record<string, string> = {
    'my rooms': madeUp({ kind: 'my-rooms', seen: [], limit: 500 }, {}),
    rooms: madeUp({ kind: 'rooms', reader: null, after: null, limit: 500 }),
  };
  await post(page, 'true two');
  lieFirst(proxies, ({ route, text }) => [withField(text, 'answer', (own) => lists[route] ?? own)]);
  await page.reload();
  await expectCaught(page, 0, UNSIGNED);
  await expect(page.locator('.room-row', { hasText: ROOM })).toContainText('true two');
  await expect(page.locator('.room-row', { hasText: 'Lobby' })).toBeVisible();
});

test('a replica that has lost its network is abandoned, and no message is shown as pending', async ({ page, proxies }) => {
  lie(proxies, ({ route, text }) => {
    if (route.endsWith('statements')) {
      const { statements } = JSON.parse(text) as { statements: { body: string }[] };
      return [JSON.stringify({ statements: statements.filter(({ body }) => body.startsWith('00')) })];
    }
    if (route.startsWith('live')) {
      return [];
    }
    throw new Busy();
  });
  await friendPosts('true two');
  await expect(page.locator('.slot')).toContainText('now connected to');
  await post(page, 'true three');
  await expect(texts(page)).toHaveText(['true one', 'true two', 'true three']);
  await expect(page.locator('.chip')).toHaveAccessibleName('Three of four machines are online, which is enough');
  await expect(await openMachines(page)).not.toContainText('Caught');
  proxies.filter = truthful;
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
});

test('an open invitation is not called used up', async ({ page, person, proxies }) => {
  const host = await person(1, 'host');
  await createRoom(host, 'attic', 'invite-only');
  await host.getByRole('button', { name: 'Invite', exact: true }).click();
  const field = host.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/#/);
  // Its state stands behind the answer's number.
  lie(proxies, ({ route, text }) => [
    route === 'invitation' ? withField(text, 'answer', (own) => own.replace(/^(.{10}8e)00/, '$101')) : text,
  ]);
  await page.goto(`${proxies.url(0)}/${new URL(await field.inputValue()).hash}`);
  await expect(page.getByRole('dialog', { name: 'Join attic?' })).toContainText('host invites you.');
});

test('one reachable replica is enough, and it cannot withhold messages unnoticed', async ({ page, demo, proxies }) => {
  proxies.withoutStream = [1, 2, 3];
  proxies.filter = async ({ replica, route, url, text }) => {
    if (replica !== 0) {
      throw new Busy();
    }
    return [route === 'statements' ? await allStatements(demo, url) : text];
  };
  await page.reload();
  await friendPosts('true two');
  await expect(texts(page)).toHaveText(['true one', 'true two']);
  await expect(page.locator('.chip')).toHaveAccessibleName('All four machines agree');
  const alone = proxies.filter;
  proxies.filter = (passing) =>
    passing.route === 'live entries' ? [] : passing.route === 'entries' ? Promise.reject(new Busy()) : alone(passing);
  await friendPosts('true three');
  await expect(page.locator('.slot')).toContainText('so some may be missing.');
  proxies.filter = alone;
  await expect(texts(page).last()).toHaveText('true three');
  await expect(page.locator('.slot')).not.toContainText('missing');
});

// Faults: F-R20
test('a real replica that signs false answers is convicted by its own signature', async ({ page, demo, proxies }) => {
  const order = { method: 'POST', headers: { 'content-type': 'application/json' } };
  const told = await fetch(`${demo.url(1)}/api/v1/traitor`, { ...order, body: '{"replica":0,"behaviour":"corrupt-answers"}' });
  expect(told.ok).toBe(true);
  await expect.poll(async () => (await demo.replicas())[0]?.behaviour).toBe('corrupt-answers');
  // Now one does lie, and pages say so.
  expectNothingFalse = () => undefined;
  lieFirst(proxies, truthful);
  await page.reload();
  await expectCaught(page, 0, 'it signed a response that contradicts the verified one');
  await expect(texts(page)).toHaveText('true one');
});
