import { readdirSync, statSync } from 'node:fs';
import { defineConfig } from '@playwright/test';
import { fullBrowser, headlessShell, launchOptionsFor } from './tests/support/chromium.ts';

/** The file from which `cargo xtask check` reads the test results. */
const results = process.env['OUTVOTE_PAGE_RESULTS'];
/** The headless shell cannot show notifications. */
const NEED_FULL_BROWSER = ['people.spec.ts', 'service-worker.spec.ts'];

const sizeOf = (name: string) => statSync(`tests/browser/${name}`).size;

export default defineConfig({
  testDir: 'tests/browser',
  // Projects never share a worker, so each file gets a fresh chat in which no name is taken. The
  // largest files start first, so that neither worker is idle for long at the end.
  projects: readdirSync('tests/browser')
    .filter((name) => name.endsWith('.spec.ts'))
    .sort((one, other) => sizeOf(other) - sizeOf(one))
    .map((name) => ({
      testMatch: `**/${name}`,
      use: { launchOptions: launchOptionsFor(NEED_FULL_BROWSER.includes(name) ? fullBrowser : headlessShell) },
    })),
  // Each worker runs four replicas and several pages, which keep one core busy.
  workers: 2,
  fullyParallel: false,
  forbidOnly: true,
  retries: 0,
  // Generous enough for a busy machine. The web app repeats a lost query only after 15 seconds.
  expect: { timeout: 60_000 },
  // This limit only ends a test that hangs. Slow tests take several minutes on a busy machine.
  timeout: 300_000,
  reporter: results === undefined ? 'list' : [['list'], ['json', { outputFile: results }]],
  use: { browserName: 'chromium' },
});
