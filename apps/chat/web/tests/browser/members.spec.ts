/** A machine is replaced from the owners' pages, among real replicas, while people write. */

import { spawn } from 'node:child_process';
import { once } from 'node:events';
import { copyFile, readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect, type Page, type Route } from '@playwright/test';
import { parseJson } from 'outvote-client/encoding';
import { verifyCommitteeChain } from 'outvote-client/verify';
import { signChangeRequest } from '../../src/lib/committee/membership-request.ts';
import { committeeFile } from '../../src/lib/committee/committee-file.ts';
import { complaints } from '../support/axe.ts';
import { Demo } from '../support/demo.ts';
import { composer, expectBlocked, lines, openMachines, post, register, texts } from '../support/page.ts';
import { freePorts } from '../support/ports.ts';
import { test } from '../support/private.ts';

const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
const dialog = (page: Page) => page.locator('dialog[open]');
const SLOWLY = { timeout: 60_000 };

async function look(page: Page, state: string): Promise<void> {
  await page.emulateMedia({ reducedMotion: 'reduce' });
  const folder = process.env['OUTVOTE_PICTURES'];
  await (folder === undefined ? undefined : page.screenshot({ path: `${folder}/${state}.png` }));
  expect.soft(await complaints(page), state).toEqual([]);
}

/** Signs with the browser's only key. Runs in the page. */
async function signInPage(bytes: number[]): Promise<number[]> {
  const done = <T>(request: IDBRequest<T>) => new Promise<T>((resolve) => (request.onsuccess = () => resolve(request.result)));
  const database = await done(indexedDB.open('outvote'));
  const all = await done(database.transaction('keys').objectStore('keys').getAll() as IDBRequest<{ key?: CryptoKey }[]>);
  // Secrets for decrypting lie there too, before or behind it as the cluster's name sorts.
  const stored = all.find(({ key }) => key?.algorithm.name === 'Ed25519');
  database.close();
  return [...new Uint8Array(await crypto.subtle.sign('Ed25519', stored?.key as CryptoKey, Uint8Array.from(bytes)))];
}

/** Why a machine refuses this visitor's well-signed yes to a change that is not open. */
async function refusalOf(page: Page, url: string, machine: number, ageMs = 0): Promise<string> {
  const listening = page.waitForRequest('**/api/v1/live?question=*');
  await page.reload();
  const question = new URL((await listening).url()).searchParams.get('question');
  const sign = async (bytes: Uint8Array) => Uint8Array.from(await page.evaluate(signInPage, [...bytes]));
  const committee = await verifyCommitteeChain(parseJson(await (await fetch(`${url}/api/v1/cluster`)).text()));
  const signed = await signChangeRequest({ approve: '00'.repeat(32) }, { sign }, committee, machine, Date.now() - ageMs);
  const answer = await page.request.post(`${url}/api/v1/members`, { data: { ...signed, question } });
  return ((await answer.json()) as { error: { code: string } }).error.code;
}

/** The page's next membership request is valid at no other machine, and in no other form. */
async function expectNoOtherUse(page: Page, other: string): Promise<void> {
  const request = await page.waitForRequest('**/api/v1/members');
  const body = request.postDataJSON() as { wish: string; time_us: number };
  for (const [url, data] of [
    [`${other}/api/v1/members`, body],
    [request.url(), { ...body, wish: body.wish.replace('"leave":3', '"leave":2') }],
    [request.url(), { ...body, time_us: body.time_us + 1 }],
  ] as const) {
    expect(await (await page.request.post(url, { data })).json()).toMatchObject({ error: { code: 'bad-signature' } });
  }
}

/** Saves the committee file while the page's machine changes the keys in its unsigned copies. */
async function savedDespiteLies(page: Page): Promise<string> {
  const lie = async (route: Route) => {
    const body = (await (await route.fetch()).text()).replace(/(_key(?:":| = \\)")[0-9a-f]{64}/g, `$1${'ab'.repeat(32)}`);
    expect(body).toContain(`link_key = \\"${'ab'.repeat(32)}`);
    await route.fulfill({ body, contentType: 'application/json' });
  };
  await page.route('**/api/v1/cluster', lie, { times: 1 });
  await page.reload();
  await (await openMachines(page)).getByRole('button', { name: 'Replace it: machine 3' }).click();
  const known = () => JSON.stringify({ ...localStorage }).split('timeUs').length - 1;
  await expect.poll(() => page.evaluate(known), 'all four profiles are known').toBe(4);
  const [download] = await Promise.all([page.waitForEvent('download'), press(page, 'Save the file')]);
  return download.path();
}

// H12, H22, H24
test('three owners replace a machine, and open pages go on', async ({ cluster, visit }) => {
  test.setTimeout(300_000);
  const owner = async (id: number, name: string) => {
    const page = await visit(cluster.links[id] ?? '');
    await register(page, name);
    return page;
  };
  const mira = await owner(0, 'Mira');
  const jonas = await owner(1, 'Jonas');
  const tove = await owner(2, 'Tove');
  const sam = await owner(3, 'Sam');
  expect(await refusalOf(sam, cluster.url(3), 3)).toBe('change-refused');
  expect(await refusalOf(sam, cluster.url(3), 3, 600_000)).toBe('outdated');
  expect(await refusalOf(sam, cluster.url(0), 0)).toBe('not-the-owner');
  await post(mira, 'before the change');
  await composer(jonas).fill('half a sentence');
  await jonas.evaluate(() => Reflect.set(window, 'isSameVisit', true));

  const home = join(cluster.folder, 'noor');
  const port = await freePorts();
  const where = ['--address', `127.0.0.1:${port + 100}`, '--http', `127.0.0.1:${port}`];
  const part = await cluster.run('init', '--home', home, '--name', 'Noor', ...where);
  await copyFile(await savedDespiteLies(mira), join(home, 'config/committee.toml'));
  const settings = async (path: string) => (await readFile(path, 'utf8')).split('\n').filter((line) => /^[^#]/.test(line));
  expect(await settings(join(home, 'config/committee.toml'))).toEqual(
    await settings(join(cluster.folder, 'first/replica-0/config/committee.toml')),
  );
  const newcomer = spawn(Demo.program(), ['start', '--home', home, '--with-parent'], { stdio: ['pipe', 'ignore', 'ignore'] });
  const ended = once(newcomer, 'exit');
  try {
    await expect
      .poll(
        () =>
          fetch(`http://127.0.0.1:${port}/livez`).then(
            ({ ok }) => ok,
            () => false,
          ),
        SLOWLY,
      )
      .toBe(true);
    const noor = await visit(`http://127.0.0.1:${port}`);
    await expect(noor.getByRole('heading')).toHaveText('This machine is waiting for approval');
    const code = (await noor.locator('.signs').textContent()) ?? '';
    expect(code).toMatch(/^[0-9a-z]{12}$/);

    await look(mira, 'replace-none');
    await mira.getByLabel('Output of the first step').fill(part);
    await expect(dialog(mira).locator('.signs')).toHaveText(code);
    await look(mira, 'replace');
    await Promise.all([expectNoOtherUse(mira, cluster.url(1)), press(mira, 'Yes, the same code')]);
    await expect(noor.locator('[data-vote=yes]')).toHaveCount(1, SLOWLY);
    await look(noor, 'let-in');

    // This browser sleeps through the change.
    const address = tove.url();
    for (const page of [tove, jonas]) {
      // A tab that nobody has used for a minute looks for proposals only after input.
      await page.keyboard.press('Shift');
      await page.getByRole('button', { name: 'Review', exact: true }).click(SLOWLY);
      await expect(dialog(page).locator('.signs')).toHaveText(code);
      await press(page, 'Yes, the same code');
      if (page === tove) {
        await expect(dialog(tove).locator('[data-vote=yes]')).toHaveCount(2);
        await tove.goto('about:blank');
      }
    }
    await post(sam, 'at the border');
    await expect(dialog(mira)).toContainText('Noor’s machine took over', SLOWLY);
    await expect(dialog(mira).locator('[data-side=agrees]')).toHaveCount(4, SLOWLY);
    await look(mira, 'replaced');
    await expect(dialog(jonas)).toContainText('took over', SLOWLY);
    await Promise.all([mira, jonas].map((page) => page.keyboard.press('Escape')));
    await expect(noor.getByRole('heading')).not.toHaveText('This machine is waiting for approval', SLOWLY);

    await expect(composer(jonas)).toHaveValue('half a sentence');
    await post(jonas, 'after the change');
    expect(await jonas.evaluate(() => Reflect.get(window, 'isSameVisit') as unknown)).toBe(true);
    // Her machine is silent, so her page asks those that it knew. The one that left is blocked, and
    // the others then prove the later committee.
    const blocked = expectBlocked(`${cluster.url(3)}/api/v1/cluster`);
    await tove.route('**/api/v1/cluster', (route) => blocked.then(() => route.continue()));
    await tove.route(`${cluster.url(2)}/api/v1/cluster`, () => undefined, { times: 1 });
    await tove.goto(address);
    await expect(composer(tove)).toBeVisible();
    await expect(sam.locator('.slot')).toContainText('has left the chat');
    await post(sam, 'through a machine that has left');
    const all = ['before the change', 'at the border', 'after the change', 'through a machine that has left'];
    for (const page of [mira, jonas, tove, sam]) {
      await expect(texts(page)).toHaveText(
        all.map((text) => new RegExp(`^${text}`)),
        SLOWLY,
      );
    }

    for (const [text, fourth] of [
      ['before the change', 'A former machine'],
      ['after the change', 'Noor’s machine'],
    ] as const) {
      await lines(mira, text).locator('.words').first().hover();
      await press(mira, 'Info');
      await expect(dialog(mira).locator('[data-vote=signed]')).toHaveCount(3);
      await expect(dialog(mira).locator('.votes li').last()).toContainText(fourth);
      await mira.keyboard.press('Escape');
    }
    // The command-line client accepts the file of a later committee, which includes its proofs.
    const description = parseJson(await (await fetch(`${cluster.url(0)}/api/v1/cluster`)).text());
    const later = join(cluster.folder, 'later');
    await cluster.run('init', '--home', later, '--address', `127.0.0.1:${port + 101}`);
    await writeFile(
      join(later, 'config/committee.toml'),
      committeeFile(await verifyCommitteeChain(description), description, {}),
    );
    expect(await cluster.run('committee', 'show', '--home', later, '--output', 'json')).toMatch(/"epoch": ?1/);
    await press(sam, 'Move to another machine');
    await expect(dialog(sam).getByRole('listitem')).toHaveCount(4);
    await sam.keyboard.press('Escape');
    for (const page of [mira, jonas, tove, sam]) {
      await expect(await openMachines(page)).not.toContainText('Caught');
    }
  } finally {
    newcomer.kill('SIGTERM');
    await ended;
  }
});
