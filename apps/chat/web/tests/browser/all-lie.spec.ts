/** The promises of encrypted rooms, tested against a cluster in which every replica lies. */

import { expect, type Page } from '@playwright/test';
import { bytesOf, concat, Writer } from 'outvote-client/encoding';
import { readEntries } from '../../src/lib/chat/responses.ts';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { readEncryptionStates } from '../../src/lib/encryption/responses.ts';
import { newPair, random } from '../../src/lib/encryption/hpke.ts';
import { unwrap, wrapForAll } from '../../src/lib/encryption/room-keys.ts';
import { type Lie, LyingReplicas, QUERY, replaced } from '../support/all-lie.ts';
import type { Demo } from '../support/demo.ts';
import { composer, createRoom, lines, post, search, texts, waiting, write } from '../support/page.ts';
import { test } from '../support/real.ts';
import { encryptionPair, roomKeys } from '../support/sealed.ts';

const ROTATE_KEY = 14;
const WRAPPED_BYTES = 80;

const row = (page: Page, name: string) => page.locator('.room-row', { has: page.locator('b', { hasText: name }) });
const blob = (bytes: Uint8Array) => new Writer().blob(bytes).bytes();
/** An author as it is encoded in an entry. */
const author = (name: string, key: string) => new Writer().string(name).fixed(bytesOf(key), 32).bytes();
const rotations = ({ operations }: LyingReplicas) => operations.filter(([kind]) => kind === ROTATE_KEY);

/** Registers a command-line user, who is told the truth. */
async function user(demo: Demo, name: string) {
  const chat = (...words: string[]) => demo.run('chat', ...words, '--as', name, '--home', demo.home);
  const { key } = JSON.parse(await chat('register', name, '--output', 'json')) as { key: string };
  return { chat, key };
}

// K10, K13
test('all replicas together cannot write in a member’s name, or pass a stranger off as a member', async ({ person, demo }) => {
  const vera = await person(0, 'Vera');
  const ben = await user(demo, 'ben');
  const cyd = await user(demo, 'cyd');
  const spy = await user(demo, 'spy');
  const replicas = await LyingReplicas.inFrontOf(demo, vera);
  const reloadWith = async (lie: Lie) => {
    replicas.lie(lie);
    await vera.reload();
  };

  await test.step('a false name is replaced by the verified one, and stops the room', async () => {
    replicas.lie((_, response) => replaced(response, author('ben', ben.key), author('cyd', ben.key)));
    await ben.chat('create', 'Plans');
    await ben.chat('invite', 'Plans', 'cyd');
    await ben.chat('invite', 'Plans', 'Vera');
    await cyd.chat('send', 'Plans', 'from the other member');
    await ben.chat('send', 'Plans', 'bring the tent');
    await expect(row(vera, 'Plans')).toContainText('ben: bring the tent');
    await row(vera, 'Plans').click();
    await expect(lines(vera, 'bring the tent').locator('.by')).toContainText('ben');
    await expect(vera.getByRole('alert')).toContainText('The machines are lying about somebody’s name.');
    await expect(composer(vera)).toHaveCount(0);
    await search(vera, 'tent');
    await expect(vera.getByRole('option')).toHaveText([/bring the tent\s+ben in Plans/]);
    replicas.stopLying();
  });

  await test.step('a message that is moved to another member’s key is not shown', async () => {
    await reloadWith((_, response) => replaced(response, author('ben', ben.key), author('cyd', cyd.key)));
    await expect(texts(vera)).toHaveText(['from the other member']);
    replicas.stopLying();
  });

  await test.step('a plain text in a member’s name is not shown', async () => {
    await reloadWith(({ kind }, response) =>
      (kind === QUERY.entries ? readEntries(response, '').entries : [])
        .filter(({ key, content }) => key === cyd.key && content.startsWith('04'))
        .reduce((bytes, { content }) => replaced(bytes, blob(bytesOf(content)), blob(contentOfText('forged'))), response),
    );
    await expect(texts(vera)).toHaveText(['bring the tent']);
    replicas.stopLying();
  });

  await test.step('an invitation by name goes to the verified key', async () => {
    // Every name that is asked for is the spy's.
    replicas.lie(({ kind }, response) => {
      const isSwapped = kind === QUERY.identityByName || kind === QUERY.directory;
      return isSwapped ? replaced(response, bytesOf(ben.key), bytesOf(spy.key)) : undefined;
    });
    await createRoom(vera, 'Attic', 'invite-only');
    await vera.getByRole('button', { name: 'Invite', exact: true }).click();
    await vera.getByRole('button', { name: /^(Change|Make another link)$/ }).click();
    await vera.getByLabel('Or invite somebody by name').fill('ben');
    await vera.keyboard.press('Enter');
    await expect(vera.getByRole('dialog')).toContainText('ben can read and write here now.');
    await vera.keyboard.press('Escape');
    // Only a public room looks a mention up among all users.
    await row(vera, 'Lobby').click();
    await vera.getByRole('textbox', { name: 'Message Lobby' }).fill('@ben');
    await expect.poll(() => replicas.altered).toBeGreaterThan(0);
    await row(vera, 'Attic').click();
    await expect(vera.getByRole('textbox', { name: 'Message Attic' })).toBeVisible();
    await post(vera, 'only for @ben today');
    await expect.poll(() => ben.chat('history', 'Attic')).toContain('only for @ben today');
    expect(replicas.operations.filter((operation) => operation.includes(Buffer.from(spy.key, 'hex')))).toEqual([]);
  });
});

// K4, K6, K9
test('all replicas together cannot read a room: members make its keys and encrypt them for each device', async ({
  person,
  demo,
}) => {
  const page = await person(0, 'Wanda');
  const dan = await user(demo, 'dan');
  await user(demo, 'eli');
  const replicas = await LyingReplicas.inFrontOf(demo, page);
  const own = await encryptionPair(page);
  const planted = random(32);
  await post(page, 'public words');

  await test.step('a room key that the replicas made is not used', async () => {
    let id = '';
    replicas.lie(async ({ kind }, response) => {
      id = kind === QUERY.seals ? (readEncryptionStates(response)[0]?.id ?? id) : id;
      // The response ends with the newest rotation's wrapped key, and that rotation's number.
      const end = response.length - 8;
      return kind === QUERY.rotations && response.readBigUInt64LE(end) === 3n
        ? concat(
            response.subarray(0, end - WRAPPED_BYTES),
            ...(await wrapForAll([own.publicKey], bytesOf(id), planted)),
            response.subarray(end),
          )
        : undefined;
    });
    await dan.chat('create', 'Cellar');
    await dan.chat('invite', 'Cellar', 'eli');
    await dan.chat('invite', 'Cellar', 'Wanda');
    await row(page, 'Private room').click();
    await post(page, 'secret one');
    replicas.stopLying();
    expect(rotations(replicas)).not.toEqual([]);
    expect((await roomKeys(page)).map(([, key]) => key)).not.toContainEqual([...planted]);
  });

  await test.step('nothing leaves unencrypted when the replicas deny that the room is encrypted', async () => {
    replicas.lie(({ kind }) => (kind === QUERY.seals ? new Writer().u8(153).u32(0).bytes() : undefined));
    await write(page, 'secret two');
    await expect(waiting(page)).toHaveAttribute('data-state', 'pending');
    replicas.stopLying();
    await expect(lines(page, 'secret two')).toBeVisible();
  });

  await test.step('no room key is encrypted for a key that the replicas name', async () => {
    const theirs = await newPair();
    const before = rotations(replicas).length;
    replicas.lie(({ kind }, response) =>
      kind === QUERY.roster ? concat(response.subarray(0, -32), theirs.publicKey) : undefined,
    );
    await dan.chat('remove', 'Cellar', 'eli');
    await write(page, 'secret three');
    await expect(waiting(page)).toHaveAttribute('data-state', 'pending');
    expect(rotations(replicas)).toHaveLength(before);
    replicas.stopLying();
    await expect(lines(page, 'secret three')).toBeVisible();

    // The rotation ends with one wrapped key for each of the two remaining devices.
    const wrapped =
      rotations(replicas)
        .at(-1)
        ?.subarray(-4 - 2 * WRAPPED_BYTES) ?? Buffer.alloc(4);
    const id = bytesOf((await roomKeys(page)).at(-1)?.[0] ?? '');
    const parts = [wrapped.subarray(4, -WRAPPED_BYTES), wrapped.subarray(-WRAPPED_BYTES)];
    const opened = async (pair: typeof own) => (await Promise.all(parts.map((part) => unwrap(pair, id, part)))).filter(Boolean);
    expect([wrapped.readUInt32LE(), (await opened(own)).length, (await opened(theirs)).length]).toEqual([
      2 * WRAPPED_BYTES,
      1,
      0,
    ]);
    await expect.poll(() => dan.chat('history', 'Cellar')).toContain('secret three');
  });

  const keys = (await roomKeys(page)).map(([, key]) => Uint8Array.from(key));
  expect(['public words', 'secret ', 'Cellar', own.secret, ...keys].filter((one) => replicas.hasSeen(one))).toEqual([
    'public words',
  ]);
});
