/** Linking and recovery while every replica lies, and the steps that end a device's access. */

import { expect, type Page } from '@playwright/test';
import type { Signer } from 'outvote-client/core';
import { bytesOf, toHex, utf8, Writer } from 'outvote-client/encoding';
import { signRequest } from 'outvote-client/test-support/protocol';
import { digest } from 'outvote-client/verify';
import { ticketOf } from '../../src/lib/chat/invitation.ts';
import { encodeOperation } from '../../src/lib/chat/operations.ts';
import { type Offer, readOffer } from '../../src/lib/devices/offer.ts';
import { listedCode, newRecoveryCode, offerKey, recoveryKeys } from '../../src/lib/devices/codes.ts';
import { COMMITMENT_LABEL, Link } from '../../src/lib/devices/link.ts';
import { type DeviceList, type Listed, NO_KEY } from '../../src/lib/devices/list.ts';
import { LyingReplicas, QUERY, replaced } from '../support/all-lie.ts';
import { complaints } from '../support/axe.ts';
import { Client, committeeAt } from '../support/client.ts';
import { test } from '../support/real.ts';

const INTRUDER = { device: '07'.repeat(32), encryptionKey: new Uint8Array(32).fill(9), label: 'Safari on an iPhone' };
/** A folder for a screenshot of each state. */
const PICTURES = process.env['OUTVOTE_PICTURES'];

type Listing = { devices: { key: string; removed_by: string | null }[] };

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const heading = (page: Page) => page.getByRole('heading', { level: 1 });

async function look(page: Page, state: string): Promise<void> {
  await page.evaluate(() => Promise.allSettled(document.getAnimations().map(({ finished }) => finished)));
  expect(await complaints(page), state).toEqual([]);
  if (PICTURES !== undefined) {
    await page.screenshot({ path: `${PICTURES}/${state}.png` });
  }
}

async function signsOn(page: Page, count: number): Promise<string> {
  await expect(page.locator('.signs')).toHaveText(new RegExp(`^[0-9a-z]{${count}}$`));
  return (await page.locator('.signs').textContent()) ?? '';
}

function lieAboutOffers(replicas: LyingReplicas, lie: (offer: Offer, key: string) => Partial<Offer>): void {
  replicas.lie(({ kind, bytes }, response) => {
    const truth = kind === QUERY.offer ? readOffer(response) : null;
    if (truth === null) {
      return undefined;
    }
    const { person, name, by, untilUs, answer } = { ...truth, ...lie(truth, toHex(bytes.subarray(1))) };
    const writer = new Writer().fixed(response.subarray(0, 2), 2).fixed(bytesOf(person), 32).string(name);
    writer
      .fixed(bytesOf(by), 32)
      .u64(BigInt(untilUs))
      .u8(Number(answer !== null));
    return (
      answer ? writer.fixed(bytesOf(answer.device), 32).fixed(answer.encryptionKey, 32).string(answer.label) : writer
    ).bytes();
  });
}

/** The names of everything in the browser's storage, with the values of `localStorage`. */
const stored = (page: Page) =>
  page.evaluate(async () => {
    const result = <T>(request: IDBRequest<T>) =>
      new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
    const database = await result(indexedDB.open('outvote'));
    const names = [...database.objectStoreNames].map((name) => result(database.transaction(name).objectStore(name).getAllKeys()));
    return JSON.stringify([await Promise.all(names), localStorage, sessionStorage]);
  });

test('all replicas together cannot forge a link', async ({ person, demo }) => {
  test.slow();
  const old = await person(0, 'Linda');
  const added = await person(1, 'Lars');
  const toOld = await LyingReplicas.inFrontOf(demo, old);
  const toNew = await LyingReplicas.inFrontOf(demo, added);
  const answer = async (code: string) => {
    await added.goto(`${demo.url(1)}/#device=${code}).`);
    await expect(added.getByText('so you may lose that account permanently')).toBeVisible();
    await press(added, 'I am Linda');
  };
  await press(old, /^Your profile/);
  await press(old, 'Link a new device');
  let code = await signsOn(old, 12);

  // The new device is told of another person, another old device, another name or an older program.
  await added.goto(`${demo.url(1)}/#device=`);
  let truth: Offer | undefined;
  for (const lie of [{ person: INTRUDER.device }, { by: INTRUDER.device }, { name: 'Eve' }, { untilUs: 1 }]) {
    lieAboutOffers(toNew, (offer) => ((truth = offer), lie));
    await added.getByRole('textbox').fill('x');
    await press(added, 'Continue');
    await expect(added.getByRole('status')).toContainText('twelve letters');
    await added.getByRole('textbox').fill(code);
    await press(added, 'Continue');
    await expect(added.getByRole('status')).toContainText('This code cannot be verified');
    toNew.stopLying();
  }

  // The old device is shown another encryption key than the one that the new device committed to.
  lieAboutOffers(toOld, ({ answer }) =>
    answer === null || answer.label === COMMITMENT_LABEL ? {} : { answer: { ...answer, encryptionKey: INTRUDER.encryptionKey } },
  );
  await answer(code);
  await expect(old.getByRole('alert')).toContainText('The new device’s response was forged');
  await expect(added.getByRole('status')).toContainText('Your other device did not approve the link.');
  toOld.stopLying();

  // The replicas invent an answer without a commitment.
  lieAboutOffers(toOld, () => ({ answer: INTRUDER }));
  await press(old, 'Show a new code');
  await expect(old.getByRole('alert')).toContainText('The new device’s response was forged');
  toOld.stopLying();

  // They have a photograph of the letters, too.
  await press(old, 'Show a new code');
  code = await signsOn(old, 12);
  const commitment = new Link(code, truth as Offer).commitment(INTRUDER);
  const first = toHex(offerKey(code).publicKey);
  lieAboutOffers(toOld, ({ answer }, key) => ({
    answer: answer && (key === first ? { ...answer, encryptionKey: commitment } : INTRUDER),
  }));
  await answer(code);
  expect(await signsOn(old, 6)).not.toBe(await signsOn(added, 6));
  await old.getByRole('dialog').getByRole('button', { name: 'No', exact: true }).click();
  toOld.stopLying();

  await press(old, 'Link a new device');
  await answer(await signsOn(old, 12));
  expect(await signsOn(old, 6)).toBe(await signsOn(added, 6));
  // The new device has revealed its keys, so a second nonce could be chosen to fit.
  lieAboutOffers(toNew, ({ untilUs }) => ({ untilUs: untilUs + 1 }));
  await added.reload();
  expect(await signsOn(added, 6)).toBe(await signsOn(old, 6));
  toNew.stopLying();
  // The new device keeps the name that the handshake authenticated.
  toNew.lie(({ kind }, response) =>
    kind === QUERY.myDevices || kind === QUERY.identity ? replaced(response, utf8('Linda'), utf8('Lydia')) : undefined,
  );
  await press(old, 'Yes, the same number');
  await expect(added.getByRole('button', { name: 'Your profile, Linda' })).toBeVisible();
  await expect.poll(() => toNew.altered).toBeGreaterThan(1);
  expect(await stored(added)).not.toContain('Lydia');
});

/** A person whose device lists the test signs itself. */
async function owner(url: string, name: string, code: (person: string) => Promise<Listed>) {
  const client = await Client.register(url, name);
  const key = toHex(client.signer.publicKey);
  const again = (listed: Listed) => ({ key: listed.key, encryptionKey: NO_KEY, label: '' });
  let list: DeviceList = { number: 1, previous: key, devices: [again({ ...INTRUDER, key })], codes: [await code(key)] };
  await client.act({ kind: 'set-devices', ...list });
  let signer = client.signer;
  /** Adds a device, which sends the list that the code has signed. */
  const add = async (paper: Signer, label: string) => {
    const device = ticketOf(digest(utf8(`${name} ${label}`)));
    const previous = toHex(digest(utf8('outvote list'), encodeOperation({ kind: 'set-devices', ...list }), signer.publicKey));
    const devices = [...list.devices.map(again), { ...INTRUDER, key: toHex(device.publicKey), label }];
    list = {
      number: list.number + 1,
      previous,
      devices: devices.sort((a, b) => (a.key < b.key ? -1 : 1)),
      codes: list.codes.map(again),
    };
    signer = paper;
    const payload = encodeOperation({ kind: 'set-devices', ...list });
    const { bytes } = await signRequest(device, (await committeeAt(url)).clientDomain, 1n, payload, paper);
    const request = {
      method: 'POST',
      headers: { 'content-type': 'application/json' },
      body: JSON.stringify({ request: toHex(bytes) }),
    };
    expect(await (await fetch(`${url}/api/v1/submit`, request)).json()).toMatchObject({ outcome: 'committed' });
  };
  return { add, client };
}

test('recovery refuses a copied key and asks before it removes a device, and the borrowed browser signs out', async ({
  person,
  demo,
}) => {
  test.slow();
  const page = await person(2, 'Lender');
  const recover = async (code: string) => {
    await page.getByRole('textbox', { name: 'Recovery code' }).fill(code);
    await press(page, 'Recover my account');
  };
  await page.setViewportSize({ width: 390, height: 844 });
  await page.goto(`${demo.url(2)}/#device=`);
  await press(page, 'Use a recovery code');
  // Every replica says that the code is Copier's, as if they all hid the list of its true owner.
  const copied = newRecoveryCode();
  await owner(demo.url(2), 'Copier', async () => ({ ...(await listedCode(copied, INTRUDER.device)), label: '' }));
  await recover(copied);
  await expect(page.getByRole('status')).toContainText('belongs to a person who did not make it');

  const code = newRecoveryCode();
  const { add, client } = await owner(demo.url(2), 'Octavia', (key) => listedCode(code, key));
  for (let number = 2; number <= 8; number += 1) {
    await add(recoveryKeys(code).signer, `Laptop ${number}`);
  }
  await recover(`> “${code.replace(/.{4}/g, '$&\u2013\n> ')}”`);
  await press(page, 'I am Octavia');
  await expect(heading(page)).toHaveText('Choose a device to remove');
  await look(page, 'full-list-phone');
  await press(page, 'Remove Laptop 5');
  await press(page, 'Your profile, Octavia');
  const devices = page.getByRole('list', { name: 'Devices' });
  await expect(devices.getByRole('button', { name: /^Remove/ })).toHaveCount(7);
  await expect(devices).not.toContainText('Laptop 5');
  await press(page, /^Recovery code/);
  await press(page, 'Make a new code');
  await expect(page.getByRole('dialog')).toContainText('against a thief only after seven days');
  await page.keyboard.press('Escape');

  await press(page, /^Your profile/);
  await press(page, /^Sign out/);
  await look(page, 'sign-out-phone');
  const device = /outvote\.replaced\.\w+\.(\w+)/g;
  const octavia = toHex(client.signer.publicKey);
  expect(await stored(page)).toContain(octavia);
  await press(page, 'Sign out');
  await press(page, 'Your profile, Lender');
  const left = await stored(page);
  // Only the note for other tabs still names the device.
  const [signedOut = ''] = [...left.matchAll(device)].map(([, key]) => key);
  expect([left.split(signedOut).length, left.includes(octavia), left.includes('Octavia')]).toEqual([2, false, false]);
  const chat = (...words: string[]) => demo.run('chat', ...words, '--home', demo.home);
  await chat('register', 'Observer');
  const listed = JSON.parse(await chat('devices', '--of', 'Octavia', '--output', 'json')) as Listing;
  expect(listed.devices.find(({ key }) => key === signedOut)?.removed_by).toBe(signedOut);

  await press(page, /^Sign out/);
  await expect(page.getByRole('dialog')).toContainText('This is your only device, and you have saved no recovery code.');
  await expect(page.getByRole('button', { name: 'Sign out', exact: true })).toBeDisabled();
  await look(page, 'sign-out-last-phone');
  await page.getByRole('checkbox').check();
  await press(page, 'Sign out');
  await expect(page.getByRole('textbox', { name: 'Your name' })).toBeVisible();
  expect(await stored(page)).not.toContain('Lender');
});
