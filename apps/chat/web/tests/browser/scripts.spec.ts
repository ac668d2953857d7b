/** Scripts in everything that strangers choose: the page shows text and runs none of it. */

import { expect, type Page } from '@playwright/test';
import { blocks } from '../../src/lib/chat/markup.ts';
import { beginning } from '../../src/lib/chat/text.ts';
import { escapeName } from '../../src/lib/text/escape.ts';
import { makeCluster } from 'outvote-client/test-support/cluster';
import { closePages } from '../support/contexts.ts';
import { Gateways, type Shown } from '../support/gateway.ts';
import { openMachines, openPage, openRoom, title } from '../support/page.ts';
import { payloads, plainPayloads } from '../support/payloads.ts';
import { test } from '../support/test.ts';

/** Messages that one page shows at once. */
const BATCH = 1_000;
const FEWEST_PAYLOADS = 10_000;
/** Of so many tests each shows its share of them. */
const PARTS = 4;
let gateways: Gateways;

test.beforeEach(async () => {
  gateways = new Gateways(makeCluster('scripts'));
  await gateways.start();
});

test.afterEach(async ({ browser }) => {
  await closePages(browser);
  await gateways.stop();
});

type Watch = { hits: string[]; breaches: string[] };

/**
 * Counts whatever a payload could run, and every breach of the policy, from before the first script
 * of the page.
 */
async function watch(page: Page): Promise<void> {
  await page.addInitScript(() => {
    const watched: Watch = { hits: [], breaches: [] };
    const count = (name: string) => () => {
      watched.hits.push(name);
    };
    Object.assign(
      window,
      { watched },
      ...['hit', 'alert', 'confirm', 'prompt', 'print', 'open'].map((name) => ({ [name]: count(name) })),
    );
    document.addEventListener('securitypolicyviolation', (event) =>
      watched.breaches.push(`${event.violatedDirective} ${event.sample}`),
    );
  });
}

/** What ran, and what stands in the page that a payload has made. */
function found(page: Page) {
  return page.evaluate(() => {
    const { watched } = window as unknown as { watched: Watch };
    const made =
      'script:not([src]), iframe, object, embed, img, image, svg:not([aria-hidden=true]), math, video, audio, a:not(.room-row), link[rel=import], base, meta[http-equiv], marquee, details:not(.pop details)';
    const attributes = [...document.querySelectorAll('*')].flatMap((element) =>
      element.getAttributeNames().filter((name) => name.startsWith('on')),
    );
    return { ...watched, made: [...document.querySelectorAll(made)].map((element) => element.outerHTML), attributes };
  });
}

const NOTHING = { hits: [], breaches: [], made: [], attributes: [] };

/** A payload that calls `alert` has a twin that calls `hit`, so only some of those are left out. */
function tenThousandPayloads(): string[] {
  const callsAlert = (payload: string) => Number(payload.includes('alert'));
  return payloads()
    .sort((a, b) => callsAlert(a) - callsAlert(b))
    .slice(0, FEWEST_PAYLOADS);
}

/** Messages whose author and text are payloads; every replica shows the same. */
function messagesOf(batch: string[], room: string): Shown[] {
  const at = (index: number) => batch[index % batch.length] ?? '';
  return batch.map((text, index) => ({
    index,
    sequence: index + 1,
    room,
    author: at(index + 1),
    key: index.toString(16).padStart(64, '0'),
    text,
    receipt: '',
  }));
}

/** What a text looks like: the signs around its code are gone. */
const seen = (text: string) =>
  blocks(beginning(text), new Set()).map((block) =>
    block.kind === 'code' ? block.text : block.pieces.map((piece) => piece.text).join(''),
  );

/**
 * Shows a batch of payloads as messages, authors and rooms, and answers with the texts that
 * the page then shows, all the way up.
 */
async function show(page: Page, batch: string[]): Promise<string[]> {
  const messages = messagesOf(batch, 'lobby');
  const added = batch.filter((name) => name !== 'lobby').map((room) => ({ room, access: 'public', owner: '' }));
  for (const lie of gateways.lies) {
    lie.messages = () => messages;
    lie.rooms = (rooms) => [...rooms, ...added];
  }
  await page.goto('about:blank');
  await page.goto(`${gateways.url(0)}/#lobby`);
  await expect(page.locator('li[data-index]')).not.toHaveCount(0);
  await expect(page.locator('.rooms li')).toHaveCount(batch.length + 1);
  return page.evaluate(async () => {
    const log = document.querySelector('.log');
    const texts = new Map<number, string[]>();
    log?.scrollTo({ top: log.scrollHeight });
    const frame = () => new Promise((resolve) => requestAnimationFrame(() => setTimeout(resolve)));
    await frame();
    // The top of the list is not the room's beginning while earlier entries are on their way.
    while (log !== null && !texts.has(0)) {
      for (const row of log.querySelectorAll<HTMLElement>('li[data-index]')) {
        texts.set(
          Number(row.dataset['index']),
          [...row.querySelectorAll('.words')].map((element) => element.textContent ?? ''),
        );
      }
      log.scrollTop -= log.clientHeight * 0.9;
      await frame();
    }
    return [...texts].sort(([a], [b]) => a - b).flatMap(([, words]) => words);
  });
}

test('payloads run where text is taken for HTML, or the other tests here would prove nothing', async ({ page }) => {
  gateways.hasPolicy = false;
  await watch(page);
  await openPage(page, gateways.url(0));
  await page.evaluate((vectors) => {
    for (const vector of vectors) {
      const place = document.createElement('div');
      document.body.append(place);
      place.innerHTML = vector;
    }
  }, plainPayloads());
  await expect.poll(async () => (await found(page)).hits.length).toBeGreaterThan(10);
  expect((await found(page)).made.length).toBeGreaterThan(20);
});

// Faults: F-W01
for (const part of Array.from({ length: PARTS }, (_, at) => at)) {
  test(`ten thousand payloads in messages, names and rooms are shown as text and run nothing, with the policy and without: part ${part + 1} of ${PARTS}`, async ({
    page,
  }) => {
    // Many messages are in view at once.
    await page.setViewportSize({ width: 1_280, height: 8_000 });
    const all = tenThousandPayloads();
    expect(all.length).toBeGreaterThanOrEqual(FEWEST_PAYLOADS);
    await watch(page);
    // A transparent page has the same elements, layout and events, but no pixels to compute.
    await page.addInitScript(() => {
      document.addEventListener('DOMContentLoaded', () => (document.documentElement.style.opacity = '0'));
    });
    await openPage(page, gateways.url(0));
    await gateways.register(page, 'ada');
    for (let start = part * BATCH; start < all.length; start += PARTS * BATCH) {
      // The policy is the second line of defence: without it the first one stands alone.
      gateways.hasPolicy = (start / BATCH / PARTS) % 2 < 1;
      const batch = all.slice(start, start + BATCH);
      expect(await show(page, batch)).toEqual(batch.flatMap(seen));
      expect(await found(page)).toEqual(NOTHING);
    }
  });
}

// Faults: F-W02
test('payloads in the address run nothing', async ({ page }) => {
  gateways.hasPolicy = false;
  await watch(page);
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  let openTitle = 'Lobby';
  for (const payload of payloads().filter((_, at) => at % 997 === 0)) {
    await page.goto('about:blank');
    await page.goto(`${gateways.url(0)}/?q=${encodeURIComponent(payload)}#${encodeURIComponent(payload)}`);
    // A text that is too long for a room's name counts as a broken invitation, and the tab returns
    // to the room that it had open.
    if (payload.length <= 64 || payload.startsWith('@')) {
      openTitle = escapeName(payload);
    }
    await expect(title(page)).toHaveText(openTitle, { useInnerText: false });
    expect(await found(page)).toEqual(NOTHING);
  }
});

// Faults: F-W02
test('payloads in typed text run nothing', async ({ page }) => {
  gateways.hasPolicy = false;
  await watch(page);
  await page.goto(`${gateways.url(0)}/#%E0%A4%A<script>hit(1)</script>`);
  await gateways.register(page, '<img src=x onerror=hit(1)>');
  for (const payload of plainPayloads().filter((payload) => payload.length <= 64)) {
    await openRoom(page, payload);
  }
  expect(await found(page)).toEqual(NOTHING);
});

// Faults: F-W02
test('payloads in a replica’s status run nothing', async ({ page }) => {
  gateways.hasPolicy = false;
  await watch(page);
  const [behaviour = ''] = plainPayloads();
  for (const lie of gateways.lies) {
    lie.says = { behaviour };
    lie.messages = () => {
      throw new Error('<svg onload=hit(1)>');
    };
  }
  await openPage(page, gateways.url(0));
  await gateways.register(page, 'ada');
  await expect(page.locator('main')).toContainText('<svg onload=hit(1)>');
  // Of a member's free text nothing is shown at all.
  await expect((await openMachines(page)).locator('[data-facts="0"]')).toHaveText(/^view \d+, up to date, unknown\s*$/);
  expect(await found(page)).toEqual(NOTHING);
});
