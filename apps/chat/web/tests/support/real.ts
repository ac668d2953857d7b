/** Tests with the real program. The tests of one file share four replicas. */

import { type Browser, type Page, test as base } from '@playwright/test';
import { Demo } from './demo.ts';
import { closePages, expectNoProblems, openPage, settleIn } from './page.ts';

type Person = (replica: number, name: string) => Promise<Page>;

const START_MS = 120_000;

/** A worker's running demo, and the test file that uses it. */
type Running = { demo?: Demo; file?: string };

export const test = base.extend<{ demo: Demo; person: Person; tidy: undefined }, { running: Running }>({
  running: [
    // Playwright reads from the braces what a fixture needs.
    // eslint-disable-next-line no-empty-pattern
    async ({}, use) => {
      const running: Running = {};
      await use(running);
      await running.demo?.stop();
    },
    { scope: 'worker', timeout: START_MS },
  ],
  /** Each file gets a new demo, because it needs a chat in which no name is taken. */
  demo: async ({ running }, use, { file }) => {
    if (running.demo === undefined || running.file !== file) {
      await running.demo?.stop();
      running.demo = await Demo.start();
      running.file = file;
    } else {
      await running.demo.mend();
    }
    await use(running.demo);
  },
  /** A page of a person of their own: another browser profile, another key. */
  person: async ({ browser, demo }, use) => {
    await use((replica, name) => visit(browser, demo.url(replica), name));
  },
  tidy: [
    async ({ browser }, use) => {
      await use(undefined);
      await closePages(browser);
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
