import { existsSync, readdirSync } from 'node:fs';
import { defineConfig } from '@playwright/test';

/** Where the gate reads what became of each test. */
const results = process.env['OUTVOTE_PAGE_RESULTS'];
/** The system's browser; elsewhere the one that Playwright brings. */
const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);

export default defineConfig({
  testDir: 'tests/browser',
  // A project has workers of its own. So each file gets a fresh chat, in which no name is taken.
  projects: readdirSync('tests/browser')
    .filter((name) => name.endsWith('.spec.ts'))
    .map((name) => ({ testMatch: `**/${name}` })),
  // Each has four replicas and some pages, which keep a core busy.
  workers: 2,
  fullyParallel: false,
  forbidOnly: true,
  retries: 0,
  // As long as the commands' tests give a cluster for any one thing on a busy machine. An answer
  // that got lost is asked for again by the page itself only after 15 seconds.
  expect: { timeout: 60_000 },
  // For a test that hangs. Some take a quarter of a minute, and several times as long where much
  // else runs.
  timeout: 300_000,
  reporter: results === undefined ? 'list' : [['list'], ['json', { outputFile: results }]],
  use: {
    browserName: 'chromium',
    launchOptions: {
      ...(executablePath === undefined ? {} : { executablePath }),
      // The browser's sandbox needs rights that test machines often lack; the pages come from this
      // repository alone.
      args: [
        '--no-sandbox',
        '--disable-gpu',
        '--disable-quic',
        '--no-first-run',
        '--disable-background-networking',
        '--disable-component-update',
        '--disable-sync',
        // What a test answers in a replica's place comes from no address that the browser knows.
        '--disable-features=LocalNetworkAccessChecks',
      ],
    },
  },
});
