/** What a lying proxy makes of a replica's answers, and a watch for what the page shows of it. */

import { expect, type Page } from '@playwright/test';
import { toHex, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { openMachines } from './page.ts';
import { Proxies } from './proxy.ts';
import { test as real } from './real.ts';
import { answerBytes } from './signed.ts';

export const test = real.extend<{ proxies: Proxies }>({
  proxies: async ({ demo }, use) => {
    const proxies = await Proxies.start(demo);
    await use(proxies);
    proxies.stop();
  },
});

export const hex = (text: string) => toHex(utf8(text));

/** The text with something else in the first field of these names. */
export const withField = (text: string, names: string, change: (value: string) => string) =>
  text.replace(new RegExp(`("(?:${names})": ?")([0-9a-f]+)`), (_, head: string, value: string) => head + change(value));

/** What signatures stand under: in an answer, a statement and a receipt. */
const SIGNED = 'answer|body|payload';

/** What people wrote in these tests says "true". A liar makes "fake" of it, or changes a bit. */
function altered(text: string): string {
  const changed = text.replaceAll(hex('true'), hex('fake'));
  return changed === text ? withField(text, SIGNED, (value) => value.slice(0, -1) + (value.endsWith('0') ? '1' : '0')) : changed;
}

/** What passed before: the first on this route, and the latest on any other. */
export type Earlier = { first: string; other: string };

export const LIES: Record<string, (text: string, earlier: Earlier, isStream: boolean) => string[]> = {
  invented: (text) => [withField(text, SIGNED, () => toHex(answerBytes({ refused: { code: 'no-such-room', message: 'fake' } })))],
  altered: (text) => [altered(text)],
  withheld: () => [],
  old: (_, { first }) => [first],
  swapped: (_, { other }) => [other],
  'in another’s name': (text) => [
    altered(text)
      .replace(/("replica": ?)(\d)/g, (_, head: string, id: string) => head + ((Number(id) + 1) % 4))
      .replace(/("body": ?"0)(\d)/g, (_, head: string, id: string) => head + ((Number(id) + 1) % 4)),
  ],
  'absurdly many': (text, _, isStream) =>
    isStream
      ? Array<string>(5_000).fill(altered(text))
      : [
          altered(text).replace(
            /("(?:signatures|statements|replies)": ?\[)(\{[^}]*\})/,
            (_, head: string, one: string) => head + Array(5_000).fill(one).join(),
          ),
        ],
};

/** The same order for the same seed. */
export function shuffled<T>(items: readonly T[], seed: string): T[] {
  const rank = (item: T) => toHex(digest(utf8(`${seed} ${String(item)}`)));
  return [...items].sort((a, b) => rank(a).localeCompare(rank(b)));
}

/**
 * Notes every moment at which the page shows such words, over all its loads. What this returns
 * expects that there was none.
 */
export async function forbid(page: Page, words: RegExp): Promise<() => void> {
  const shown = new Set<string>();
  await page.exposeFunction('forbidden', (text: string) => shown.add(text));
  await page.addInitScript((source) => {
    const look = () => {
      const chip = document.querySelector('.chip')?.getAttribute('aria-label');
      const found = new RegExp(`.{0,40}(?:${source}).{0,40}`).exec(`${document.body?.textContent} ${chip}`);
      return found && (window as unknown as { forbidden: (text: string) => void }).forbidden(found[0]);
    };
    new MutationObserver(look).observe(document, { subtree: true, childList: true, characterData: true });
  }, words.source);
  return () => expect([...shown]).toEqual([]);
}

/**
 * Stops the clock for the page's requests to URLs with one of these prefixes, so that they never
 * time out. Otherwise a stall of the machine would make honest replicas look offline.
 */
export async function withoutTimeouts(page: Page, prefixes: string[]): Promise<void> {
  await page.addInitScript((exempt) => {
    const timeout = AbortSignal.timeout.bind(AbortSignal);
    const request = fetch;
    const timeouts = new WeakSet<AbortSignal>();
    AbortSignal.timeout = (ms) => {
      const signal = timeout(ms);
      timeouts.add(signal);
      return signal;
    };
    window.fetch = (url, init) => {
      const isExempt = typeof url === 'string' && exempt.some((prefix) => url.startsWith(prefix));
      return request(url, isExempt && init?.signal && timeouts.has(init.signal) ? { ...init, signal: null } : init);
    };
  }, prefixes);
}

/** The page names this replica, and no other. */
export async function expectCaught(page: Page, replica: number, reason: string | RegExp = 'Caught'): Promise<void> {
  const caught = (await openMachines(page)).locator('dd[data-facts]', { hasText: 'Caught' });
  await expect(caught).toHaveAttribute('data-facts', String(replica));
  await expect(caught).toContainText(reason);
  await page.keyboard.press('Escape');
}
