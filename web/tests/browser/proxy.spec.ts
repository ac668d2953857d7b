/**
 * The page behind a lying proxy: the four replicas are real, and what the page's own one answers is
 * changed on its way to the browser.
 */

import { expect, type Page, type Route } from '@playwright/test';
import { toHex } from '../../src/lib/bytes.ts';
import { contentOfText } from '../../src/lib/chat/content.ts';
import { createRoom, ENTRIES, lines, openMachines, post, reload, texts } from '../support/page.ts';
import { test } from '../support/real.ts';

type ShownLine = { index: number; content: string } & Record<string, unknown>;
type Lie = (entries: ShownLine[]) => ShownLine[];

const SAID = ['one', 'two', 'three'];
const invented = toHex(contentOfText('never said'));
const last = (entries: ShownLine[]) => entries.at(-1) as ShownLine;

/** What the proxy does to each page of entries, and whether that convicts the replica behind it. */
const LIES: Record<string, { lie: Lie; isCaught: boolean }> = {
  'swapped messages': {
    lie: (all) => all.map((one, at) => ({ ...one, content: (all[[1, 0][at] ?? at] ?? one).content })),
    isCaught: true,
  },
  'a changed message': {
    lie: (all) => all.map((one) => (one.index === 1 ? { ...one, content: invented } : one)),
    isCaught: true,
  },
  'a withheld message': { lie: (all) => all.filter(({ index }) => index !== 1), isCaught: true },
  'renumbered messages': { lie: (all) => all.map((one) => ({ ...one, index: one.index + 7 })), isCaught: false },
  'an invented message': {
    lie: (all) => (all.length === 0 ? all : [...all, { ...last(all), index: last(all).index + 1, content: invented }]),
    isCaught: false,
  },
  'an absurd number': {
    lie: (all) => (all.length === 0 ? all : [...all, { ...last(all), index: 2 ** 50, content: invented }]),
    isCaught: false,
  },
};

async function tamper(route: Route, lie: Lie): Promise<void> {
  const response = await route.fetch();
  const body = (await response.json()) as { answer?: { entries?: ShownLine[] } };
  if (body.answer?.entries !== undefined) {
    body.answer.entries = lie(body.answer.entries);
  }
  await route.fulfill({ response, json: body });
}

async function expectMended(page: Page): Promise<void> {
  await expect(texts(page)).toHaveText(SAID);
  await expect(page.locator('.m[data-check=checked]')).toHaveCount(SAID.length);
}

test('whatever a proxy makes of the messages, the page shows what was agreed on', async ({ person, demo }) => {
  const page = await person(0, 'reader');
  await createRoom(page, 'truth');
  for (const text of SAID) {
    await post(page, text);
  }
  const isOwn = (url: URL) => url.origin === demo.url(0) && ENTRIES.test(url.href);
  let present: Lie = (entries) => entries;
  await page.route(isOwn, (route) => tamper(route, present));
  for (const [what, { lie, isCaught }] of Object.entries(LIES)) {
    await test.step(what, async () => {
      present = lie;
      await reload(page);
      await expectMended(page);
      if (isCaught) {
        // Once, and nobody else.
        const facts = (await openMachines(page)).locator('dd[data-facts]', { hasText: 'Caught' });
        await expect(facts).toHaveCount(1);
        await expect(facts).toHaveAttribute('data-facts', '0');
      }
    });
  }
  // An answer may still be on its way.
  await page.unrouteAll({ behavior: 'ignoreErrors' });
});

test('a stream that says nothing is left for another one', async ({ person, demo }) => {
  const [friend, page] = [await person(1, 'friend'), await person(0, 'listener')];
  await page.route(
    (url) => url.origin === demo.url(0) && url.pathname.endsWith('/events'),
    () => undefined,
  );
  await page.reload();
  await post(friend, 'listen');
  await expect(lines(page, 'listen').locator('[data-check=checked]')).toBeVisible();
});

test('a tampered proof is asked for elsewhere, and who sent it is named', async ({ person, demo }) => {
  const [friend, page] = [await person(1, 'writer'), await person(0, 'checker')];
  await page.route(
    (url) => url.origin === demo.url(0) && url.pathname.endsWith('/receipts'),
    async (route) => {
      const response = await route.fetch();
      const forged = (await response.text()).replace(
        /("signature": ?")(..)/,
        (_, head: string, byte: string) => head + (byte === '00' ? '01' : '00'),
      );
      await route.fulfill({ response, body: forged });
    },
  );
  await post(friend, 'sealed');
  await expect(lines(page, 'sealed').locator('[data-check=checked]')).toBeVisible();
  await expect((await openMachines(page)).locator('[data-facts="0"]')).toContainText('it sent what is none');
});
