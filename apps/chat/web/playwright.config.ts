import { existsSync, readdirSync, statSync } from 'node:fs';
import { defineConfig } from '@playwright/test';

/** The file from which `cargo xtask check` reads the test results. */
const results = process.env['OUTVOTE_PAGE_RESULTS'];
/** The system's Chromium. Without one, Playwright uses its own. */
const executablePath = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);

/** Chromium reads only the last `--disable-features`, so this list replaces Playwright's own. */
const DISABLED_FEATURES = [
  // A response that a test fakes has no source address, so this check would block the page.
  'LocalNetworkAccessChecks',
  // Every window would load the address bar's hidden pop-ups in a renderer process of their own,
  // which costs more CPU time than most tests do.
  'WebUIOmniboxPopup',
  'WebUIOmniboxAimPopup',
  'WebUIOmniboxFullPopup',
  'PreloadTopChromeWebUI',
  // Browser services that the web app does not use, and that would start with every profile.
  'AimEnabled',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PreconnectToSearch',
  'Translate',
];

const sizeOf = (name: string) => statSync(`tests/browser/${name}`).size;

export default defineConfig({
  testDir: 'tests/browser',
  // Projects never share a worker, so each file gets a fresh chat in which no name is taken. The
  // largest files start first, so that neither worker is idle for long at the end.
  projects: readdirSync('tests/browser')
    .filter((name) => name.endsWith('.spec.ts'))
    .sort((one, other) => sizeOf(other) - sizeOf(one))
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
        `--disable-features=${DISABLED_FEATURES.join(',')}`,
      ],
    },
  },
});
