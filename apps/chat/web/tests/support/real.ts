/** Tests with the real program. Each test has a demo of its own, in which no name is taken. */

import type { Page } from '@playwright/test';
import { closePages, newPage } from './contexts.ts';
import { Demo } from './demo.ts';
import { openPage, settleIn } from './page.ts';
import { test as base } from './test.ts';

type Person = (replica: number, name: string) => Promise<Page>;

export const test = base.extend<{ viewTimeoutMs: number | undefined; demo: Demo; person: Person }>({
  /** With a long view timeout, a busy machine does not make the replicas replace their leader. */
  viewTimeoutMs: [undefined, { option: true }],
  demo: async ({ browser, viewTimeoutMs }, use) => {
    const demo = await Demo.start({ viewTimeoutMs });
    await use(demo);
    await closePages(browser);
    await demo.stop();
  },
  /** A page of a person of their own: another browser profile, another key. */
  person: async ({ browser, demo }, use) => {
    await use(async (replica, name) => {
      const page = await newPage(browser);
      await openPage(page, demo.url(replica));
      await settleIn(page, name);
      return page;
    });
  },
});
