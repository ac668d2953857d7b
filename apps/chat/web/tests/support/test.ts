/** The fixtures of all browser tests. */

import { test as base } from '@playwright/test';
import { closePages, emptyContext, setTestOptions } from './contexts.ts';
import { expectNoProblems } from './page.ts';
import { reusePorts } from './ports.ts';

export const test = base.extend<{ tidy: undefined }>({
  tidy: [
    async ({ browser, viewport, reducedMotion, timezoneId }, use) => {
      reusePorts();
      setTestOptions({ viewport, reducedMotion, timezoneId });
      await use(undefined);
      await closePages(browser);
      expectNoProblems();
    },
    { auto: true },
  ],
  context: async ({ browser, tidy: _ }, use) => use(await emptyContext(browser)),
});
