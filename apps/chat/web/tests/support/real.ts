/** Tests with the real program: all of one worker share its four replicas. */

import { type Browser, type Page, test as base } from '@playwright/test';
import { Demo } from './demo.ts';
import { closePages, expectNoProblems, openPage, settleIn } from './page.ts';

type Person = (replica: number, name: string) => Promise<Page>;

const START_MS = 120_000;

export const test = base.extend<{ person: Person; tidy: undefined }, { demo: Demo }>({
  demo: [
    // Playwright reads from the braces what a fixture needs.
    // eslint-disable-next-line no-empty-pattern
    async ({}, use) => {
      const demo = await Demo.start();
      await use(demo);
      await demo.stop();
    },
    { scope: 'worker', timeout: START_MS },
  ],
  /** A page of a person of their own: another browser profile, another key. */
  person: async ({ browser, demo }, use) => {
    await use((replica, name) => visit(browser, demo.url(replica), name));
  },
  tidy: [
    async ({ browser, demo }, use) => {
      await use(undefined);
      await closePages(browser);
      await demo.mend();
      expectNoProblems();
    },
    { auto: true },
  ],
});

async function visit(browser: Browser, url: string, name: string): Promise<Page> {
  const page = await (await browser.newContext()).newPage();
  await openPage(page, url);
  await settleIn(page, name);
  return page;
}
