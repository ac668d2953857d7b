import { existsSync, readdirSync, statSync } from 'node:fs';
import { defineConfig } from '@playwright/test';

/** The file from which `cargo xtask check` reads the test results. */
const results = process.env['OUTVOTE_PAGE_RESULTS'];
/** The system's Chromium. Without one, Playwright uses its own. */
const fullBrowser = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
/** Chromium without its user interface runs the same tests in less CPU time. */
const headlessShell = ['/usr/bin/chromium-headless-shell'].find(existsSync) ?? fullBrowser;
/** The headless shell cannot show notifications. */
const NEED_FULL_BROWSER = ['people.spec.ts', 'service-worker.spec.ts'];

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

function launchOptions(path: string | undefined) {
  return {
    ...(path === undefined ? {} : { executablePath: path }),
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
  };
}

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
      use: { launchOptions: launchOptions(NEED_FULL_BROWSER.includes(name) ? fullBrowser : headlessShell) },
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
