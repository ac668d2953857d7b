/** Read marks, profiles and polls on four real replicas outside the demo. */

import { readFile, writeFile } from 'node:fs/promises';
import { expect, type Page, type Request } from '@playwright/test';
import { toHex, Writer } from 'outvote-client/encoding';
import { decodeMark, type ReadMark, signMark } from '../../src/lib/read-marks/format.ts';
import { Client, committeeAt } from '../support/client.ts';
import type { ReplicaStatus } from '../support/demo.ts';
import { press, replicasOf, ROOM, row, test } from '../support/friends.ts';
import { hideTab } from '../support/hidden.ts';
import { expectCaught } from '../support/lies.ts';
import { look } from '../support/look.ts';
import { composer, expectAnswers, lines, openRoom, post, search, title } from '../support/page.ts';
import { fromCamera, PLACE } from '../support/pictures.ts';
import { card, choice, expectCounts, sendPoll, vote } from '../support/polls.ts';
import type { PrivateCluster } from '../support/private.ts';
import { Busy, type Proxies, truthful } from '../support/proxy.ts';
import { foundIn } from '../support/sealed.ts';

const LIFT = 'Who needs a lift?';

/** `support/friends.ts` describes the people. */
type World = Record<'mia' | 'phone' | 'tom', Page> & {
  cluster: PrivateCluster;
  proxies: Proxies;
  encrypted: string;
  ada: (...words: string[]) => Promise<string>;
  lobbyLink: () => Promise<string>;
};

const alertOf = (page: Page) => page.getByRole('dialog').getByRole('alert');
const typing = (page: Page) => page.getByTestId('typing');
const readers = (page: Page, text: string) => page.locator('li[data-row]', { hasText: text }).locator('.read-faces');

async function showInfo(page: Page, text: string): Promise<void> {
  await lines(page, text).focus();
  await page.keyboard.press('i');
}

// U28, U32, U34, U35
async function showMarks({ mia, phone, tom }: World): Promise<void> {
  await expect(readers(tom, 'I am in')).toHaveAttribute('title', 'Read by Mia');
  await composer(mia).fill('Shall we');
  await expect(typing(tom)).toHaveText('Mia is typing …');
  await look(tom, 'typing');
  await composer(mia).fill('');
  await expect(typing(tom)).toBeHidden();

  await hideTab(mia);
  await post(tom, 'When do we leave?');
  await expect(row(mia, ROOM).locator('.count')).toHaveText('1 unread');
  await expect(readers(tom, 'I am in')).toBeVisible();
  const before = await lines(tom, 'When do we leave?').boundingBox();
  await row(phone, ROOM).click();
  await expect(readers(tom, 'When do we leave?')).toHaveAttribute('title', 'Read by Mia');
  expect(await lines(tom, 'When do we leave?').boundingBox()).toEqual(before);
  await expect(tom.locator('.read-faces')).toHaveCount(1);
  await expect(row(mia, ROOM).locator('.count')).toHaveCount(0);
  await hideTab(mia, false);

  await showInfo(tom, 'When do we leave?');
  await expect(tom.getByRole('region', { name: 'Read by' }).getByRole('listitem')).toHaveText([/Mia/]);
  await expect(tom.getByRole('button', { name: 'Save the proof' })).toBeVisible();
  await look(tom, 'read-by');
  await tom.keyboard.press('Escape');
}

// G83 to G86
async function setProfile({ cluster, mia, phone, tom }: World): Promise<void> {
  await press(mia, /^Your profile/);
  await press(mia, 'Name and picture');
  const choose = (name: string, mimeType: string, buffer: Buffer) =>
    mia.locator('dialog input[type=file]').setInputFiles({ name, mimeType, buffer });
  await choose('notes.jpg', 'image/jpeg', Buffer.from('not a picture'));
  await expect(alertOf(mia)).toContainText('This file is not a picture.');
  const huge = test.info().outputPath('huge.jpg');
  await writeFile(huge, Buffer.alloc(31_000_000));
  await mia.locator('dialog input[type=file]').setInputFiles(huge);
  await expect(alertOf(mia)).toContainText('This file is too large (31.0 MB).');
  for (const [name, error] of [
    ['Т0m', 'This name looks like another user'],
    ['Mia (@Ada)', 'cannot contain an at sign'],
  ] as const) {
    await mia.getByLabel('Display name').fill(name);
    await press(mia, 'Save');
    await expect(alertOf(mia)).toContainText(error);
  }
  await choose('me.jpg', 'image/jpeg', fromCamera(await mia.screenshot({ type: 'jpeg' })));
  await expect(mia.getByAltText('Your new profile')).toBeVisible();
  await mia.getByLabel('Display name').fill('Maria Magdalena Wolkenstein of the Northern Lakes');
  await press(mia, 'Save');
  await expect(mia.getByTestId('own-name')).toContainText('(@Mia)');
  await mia.keyboard.press('Escape');
  await post(mia, 'At nine');

  const author = lines(tom, 'At nine');
  await expect(author.locator('.by')).toContainText(/Maria Magdalena.*\(@Mia\)/s);
  await expect(author.locator('.unique')).toBeInViewport({ ratio: 1 });
  await expect(author.locator('.face img')).toHaveJSProperty('naturalWidth', 256);
  await expect(lines(phone, 'At nine')).toBeVisible();
  await look(tom, 'faces');
  expect(foundIn(replicasOf(cluster), ['Wolkenstein', PLACE])).toEqual(['Wolkenstein']);

  await composer(tom).pressSequentially('@wolk');
  await expect(tom.getByRole('option')).toContainText('(@Mia)');
  await look(tom, 'mention');
  await composer(tom).press('Tab');
  await expect(composer(tom)).toHaveValue('@Mia ');
  await composer(tom).fill('');
  await search(tom, 'magdalena');
  await expect(tom.getByRole('option').first()).toContainText('(@Mia)');
  await look(tom, 'search');
  await tom.getByRole('option').first().click();
  await expect(tom.locator('h1 .unique')).toBeInViewport({ ratio: 1 });
  await look(tom, 'direct');
  await press(tom, /^Back to the rooms/);
  await expect(row(tom, 'Magdalena').locator('.unique')).toBeInViewport({ ratio: 1 });
  await expect(row(tom, 'Magdalena').locator('.face img')).toBeVisible();
  await look(tom, 'rooms');
  await row(tom, ROOM).click();

  await phone.goBack();
  await press(phone, /^Your profile/);
  await expect(phone.getByRole('dialog').locator('.face img')).toBeVisible();
  await look(phone, 'profile');
  await press(phone, 'Name and picture');
  await phone.getByLabel('Display name').fill('Mia Berg');
  await look(phone, 'edit-profile');
  await press(phone, 'Save');
  await expect(author.locator('.by')).toContainText(/Mia Berg\s*\(@Mia\)/);
  await expect(author.locator('.face img')).toBeVisible();
  await phone.keyboard.press('Escape');
  await row(phone, ROOM).click();

  await author.locator('.by .who').click();
  await look(tom, 'person');
  await press(tom, /^Block Mia/);
  await expect(tom.locator('.face img')).toHaveCount(0);
  await lines(tom, 'Hidden: you blocked').last().getByRole('button', { name: 'Show' }).click();
  await expect(author.locator('.face')).toHaveText('M');
  await author.locator('.by .who').click();
  await press(tom, /^Unblock Mia/);
  await expect(author.locator('.face img')).toBeVisible();
}

// G77, G78, G81, G82
async function countVotes({ cluster, mia, phone, tom }: World): Promise<void> {
  await sendPoll(mia, { question: LIFT, choices: [['Ada’s car', 1], 'The train'] });
  await vote(card(mia, LIFT), 'Ada’s car');
  await vote(card(tom, LIFT), 'Ada’s car');
  await expect(card(tom, LIFT).getByRole('status')).toHaveText('You are number 1 on the waiting list.');
  await expect(choice(card(phone, LIFT), 'Ada’s car')).toContainText(/1 of 1 place: You\s+1 waiting/);
  await look(tom, 'poll');
  await look(phone, 'poll-own');
  await press(tom, 'Show the votes');
  await expect(tom.getByRole('dialog').locator('section').first()).toContainText(/2 votes.*@Mia.*Waiting list.*Tom/s);
  await look(tom, 'votes');
  await tom.keyboard.press('Escape');

  await vote(card(phone, LIFT), 'The train');
  await expectCounts(card(mia, LIFT), [1, 1]);
  await expect(card(tom, LIFT).getByRole('status')).toHaveText('You have a place.');
  await press(mia, 'Retract my vote');
  await expectCounts(card(tom, LIFT), [1, 0]);
  await expect(mia.locator('.marks')).toHaveCount(0);
  await expect(row(mia, ROOM).locator('p')).toHaveText(`You: 📊 ${LIFT}`);
  await lines(mia, LIFT).focus();
  await mia.keyboard.press('Enter');
  await expect(mia.getByRole('dialog').getByRole('button', { name: 'Delete' })).toBeVisible();
  await expect(mia.getByRole('dialog').getByRole('button', { name: 'Edit' })).toHaveCount(0);
  await mia.getByRole('dialog').getByRole('button', { name: 'Reply' }).click();
  await post(mia, 'Please vote');
  await expect(lines(tom, 'Please vote').locator('.quote')).toContainText(LIFT);
  await expect(tom.locator('body')).not.toContainText('Update your app');
  expect(foundIn(replicasOf(cluster), [LIFT, 'The train'])).toEqual([]);

  await title(mia).click();
  const receipts: string[] = [];
  mia.on('request', (request) => request.url().includes('/api/v1/receipts') && receipts.push(request.url()));
  const [download] = await Promise.all([mia.waitForEvent('download'), press(mia, 'Export messages and files')]);
  expect(receipts).toEqual([]);
  const archive = await readFile(await download.path(), 'utf8');
  expect(archive).toContain('~ (votes so far) [choice 1: Tom] [choice 2: no votes]');
  expect(archive).not.toContain('Update your app');
  await title(mia).click();
}

// G81, U33, U35
async function refuseLies({ cluster, proxies, lobbyLink, mia, phone, tom }: World): Promise<void> {
  let stale = '';
  // The page asks a replica last if it was late once, so the others must leave the count to it.
  proxies.filter = ({ route, replica, text }) => {
    if (route === 'poll' && replica !== 0) {
      throw new Busy();
    }
    stale = route === 'poll' ? text : stale;
    return [text];
  };
  await vote(card(mia, LIFT), 'The train');
  await expectCounts(card(tom, LIFT), [1, 1]);
  expect(stale).not.toBe('');

  // Each lie is the only response that Tom gets, until he has refused it.
  const expectRefused = async (lie: (text: string) => string, act: () => Promise<void>, before: number[], after: number[]) => {
    proxies.filter = ({ route, replica, text }) => {
      if (route === 'poll' && replica !== 0) {
        throw new Busy();
      }
      return [route === 'poll' ? lie(text) : text];
    };
    await act();
    await expect(card(tom, LIFT).getByRole('status')).toContainText('The votes cannot be verified');
    await expectCounts(card(tom, LIFT), before);
    proxies.filter = truthful;
    await tom.evaluate(() => document.dispatchEvent(new Event('visibilitychange')));
    await expectCounts(card(tom, LIFT), after);
  };
  await expectRefused(
    () => stale,
    () => vote(card(mia, LIFT), 'Ada’s car'),
    [1, 1],
    [2, 0],
  );
  // The response ends with the number of all votes and the flag for a closed poll.
  const withFewerVotes = (text: string) =>
    text.replace(/("answer": ?"\w+)\w{16}(00")/, `$1${toHex(new Writer().u64(0n).bytes())}$2`);
  await expectRefused(withFewerVotes, () => vote(card(mia, LIFT), 'The train'), [2, 0], [1, 1]);

  await expectCaught(tom, 0);

  const genuine: string[] = [];
  proxies.filter = ({ route, text }) => {
    const signed = route === 'live mark' ? (JSON.parse(text) as { mark: string }).mark : '';
    genuine.push(...(decodeMark(signed)?.isTyping ? [signed] : []));
    return [text];
  };
  await composer(mia).fill('never sent');
  await expect(typing(tom)).toBeVisible();
  await composer(mia).fill('');
  await expect(typing(tom)).toBeHidden();
  await Promise.all([hideTab(mia), hideTab(phone)]);
  await post(tom, 'Has anybody read this?');

  const [replayed = ''] = genuine;
  const mark = decodeMark(replayed) as ReadMark;
  const { clientDomain } = await committeeAt(cluster.url(0));
  const { signer } = await Client.register(cluster.url(0), 'Eve', await lobbyLink());
  const eve = toHex(signer.publicKey);
  const claim = { ...mark, next: 1_000, timeUs: Date.now() * 1_000 };
  const forged = [
    replayed,
    // Mia's signature under another position, Eve's device as Mia's, and Eve, who is no member.
    (await signMark(claim, signer, clientDomain)).slice(0, -128) + replayed.slice(-128),
    await signMark({ ...claim, device: eve }, signer, clientDomain),
    await signMark({ ...claim, device: eve, user: eve }, signer, clientDomain),
  ];
  const shown = await tom.evaluateHandle(() => {
    const seen = new Set<string>();
    const note = () => document.querySelectorAll('[data-testid=typing]').forEach(({ textContent }) => seen.add(textContent));
    new MutationObserver(note).observe(document.body, { subtree: true, childList: true });
    return seen;
  });
  [0, 1, 2, 3].forEach((id) =>
    proxies.send(
      id,
      'mark',
      forged.map((one) => JSON.stringify({ mark: one })),
    ),
  );
  // Marks are checked in order, so the forged ones are done with when this genuine one is shown.
  await hideTab(mia, false);
  await expect(readers(tom, 'Has anybody read this?')).toHaveAttribute('title', 'Read by Mia');
  expect(await shown.evaluate((seen) => [...seen])).toEqual([]);
  await hideTab(mia);
  await post(tom, 'And this?');
  await expect(readers(tom, 'Has anybody read this?')).toBeVisible();
  await expect(readers(tom, 'And this?')).toHaveCount(0);
  await Promise.all([hideTab(mia, false), hideTab(phone, false)]);
  proxies.filter = truthful;
}

// U29, U34, U35
async function passNight({ cluster, mia, phone, tom }: World): Promise<void> {
  [2, 3].forEach((id) => cluster.signal(id, 'SIGSTOP'));
  await composer(tom).fill('Good night');
  await expect(typing(mia)).toHaveText('Tom is typing …');
  await composer(tom).press('Enter');
  await expect(mia.locator('[data-unconfirmed=waiting]')).toContainText('Good night');
  await expect(readers(tom, 'Good night')).toHaveAttribute('title', 'Read by Mia');
  await sendPoll(mia, { question: 'Breakfast?', choices: ['Tea', 'Coffee'] });
  await expect(tom.locator('[data-unconfirmed=waiting] .poll')).toContainText('Voting starts when the poll is confirmed.');
  await expect(readers(mia, 'Breakfast?')).toHaveAttribute('title', 'Read by Tom');
  await look(tom, 'night');
  await choice(card(tom, LIFT), 'The train').click();
  await expect(card(tom, LIFT).getByRole('status')).toHaveText('Your vote counts once it is confirmed.');
  await expectCounts(card(tom, LIFT), [1, 1]);
  await look(tom, 'poll-pending');

  // Tom leaves before the morning, so only his mark from the night says that he has read the poll.
  await hideTab(tom);
  await press(mia, /^Your profile/);
  await mia.getByRole('switch').uncheck();
  await expect(mia.locator('.read-faces')).toHaveCount(0);
  await mia.keyboard.press('Escape');
  const nextMark = mia.waitForRequest((request) => request.method() === 'POST' && request.url().endsWith('/api/v1/marks'));
  [2, 3].forEach((id) => cluster.signal(id, 'SIGCONT'));
  expect(decodeMark((await nextMark).postDataJSON().mark)).toMatchObject({ isShared: false });
  await expectAnswers(mia);
  await press(mia, /^Your profile/);
  await expect(mia.getByRole('switch')).not.toBeChecked();
  await expect(card(phone, 'Breakfast?')).toBeVisible();
  await expect(phone.locator('.read-faces')).toHaveCount(0);
  await mia.getByRole('switch').check();
  await mia.keyboard.press('Escape');
  await expect(lines(phone, 'Breakfast?').locator('.read-faces')).toHaveAttribute('title', 'Read by Tom');
  await expectCounts(card(mia, LIFT), [0, 2]);
  await hideTab(tom, false);
}

// U29
async function switchMarksOn({ ada, mia, phone }: World): Promise<void> {
  // The laptop never sees the profile that says "off".
  let release = (): void => undefined;
  const held = new Promise<void>((resolve) => (release = resolve));
  await mia.route(/\/answers/, async (route) => held.then(() => route.fallback()));
  await press(mia, /^Your profile/);
  await mia.getByRole('switch').uncheck();
  await press(phone, /^Back to the rooms/);
  await press(phone, /^Your profile/);
  await expect(phone.getByRole('switch')).not.toBeChecked();
  await phone.getByRole('switch').check();
  await expect.poll(() => ada('profile', 'Mia')).toContain('read marks: on');
  release();
  await expect(mia.getByRole('switch')).toBeChecked();
  await Promise.all([mia.keyboard.press('Escape'), phone.keyboard.press('Escape')]);
  await row(phone, ROOM).click();
}

// G83
async function removeProfile({ mia, encrypted, tom }: World): Promise<void> {
  await openRoom(tom, encrypted);
  await expect(tom.locator('.log .named')).not.toHaveCount(0);
  await press(mia, /^Your profile/);
  await press(mia, 'Name and picture');
  await press(mia, 'Remove the picture');
  await mia.getByLabel('Display name').fill('');
  await press(mia, 'Save');
  await expect(mia.getByTestId('own-name')).toHaveText('Mia');
  await expect(tom.locator('.named, .face img')).toHaveCount(0);
  await mia.keyboard.press('Escape');
}

// U28, U34
async function readThousand({ cluster, ada, mia, phone, encrypted, tom }: World): Promise<void> {
  await Promise.all([openRoom(mia, encrypted), tom.context().close(), phone.evaluate(() => (location.hash = ''))]);
  const log = test.info().outputPath('log.txt');
  await writeFile(log, Array.from({ length: 1_000 }, (_, at) => `[2024-01-01 12:00:00] <kim> line ${at}\n`).join(''));
  await ada('import', log, '--room', 'lobby', '--public', '--yes');
  for (const device of [mia, phone]) {
    await expect(row(device, 'Lobby')).toContainText('line 999');
    await expect(row(device, 'Lobby').locator('.count')).toBeVisible();
    await expectAnswers(device);
  }
  const submitted: string[] = [];
  const note = (request: Request) => /\/(submit|unconfirmed)$/.test(request.url()) && submitted.push(request.url());
  [mia, phone].forEach((device) => device.on('request', note));
  const height = async () =>
    ((await (await fetch(`${cluster.url(0)}/status`)).json()) as { replicas: ReplicaStatus[] }).replicas[0]?.committed;
  const before = await height();
  expect(before).toBeGreaterThan(0);

  await row(mia, 'Lobby').click();
  await press(mia, /^\d+ new$/);
  await expect(lines(mia, 'line 999')).toBeInViewport();
  await expect(row(phone, 'Lobby').locator('.count')).toHaveCount(0);
  await row(phone, 'Lobby').click();
  await expect(lines(phone, 'line 999')).toBeVisible();
  await expect(phone.locator('.log .new')).toHaveCount(0);
  // Leaving a tab makes it write its notes at once.
  for (const device of [mia, phone]) {
    await hideTab(device);
    await expectAnswers(device);
  }
  expect(submitted).toEqual([]);
  expect(await height()).toBe(before);
}

test('friends use read marks, profiles and polls, on two devices, behind a liar and at night', async ({
  cluster,
  proxies,
  ada,
  lobbyLink,
  mia,
  phone,
  encrypted,
  tom,
}) => {
  test.slow();
  const world = { cluster, proxies, ada, lobbyLink, mia, phone, encrypted, tom };
  await test.step('members of an encrypted room see who types and who has read, on any device', () => showMarks(world));
  await test.step('a display name and a picture are shown with the unique name, and odd ones are refused', () =>
    setProfile(world));
  await test.step('an encrypted poll gives its place in the agreed order, and counts a user’s last vote', () =>
    countVotes(world));
  await test.step('a gateway that hides a vote, replays an old count or forges a mark is not believed', () => refuseLies(world));
  await test.step('at night, marks and typing work, a poll waits, and switching marks off takes effect at once', () =>
    passNight(world));
  await test.step('a device that has switched read marks off follows another that switches them on again', () =>
    switchMarksOn(world));
  await test.step('a display name and a picture can be removed', () => removeProfile(world));
  await test.step('reading a thousand messages on two devices adds no block', () => readThousand(world));
});
