import { spawnSync } from 'node:child_process';
import { readdirSync, readFileSync } from 'node:fs';
import { defineConfig } from '@playwright/test';
import { fullBrowser, headlessShell, launchOptionsFor } from './tests/support/chromium.ts';

/** The file from which `cargo xtask check` reads the test results. */
const results = process.env['OUTVOTE_PAGE_RESULTS'];
/** The headless shell cannot show notifications or ask for the microphone. */
const NEED_FULL_BROWSER = [
  'engines.spec.ts',
  'media.spec.ts',
  'night.spec.ts',
  'people.spec.ts',
  'push.spec.ts',
  'service-worker.spec.ts',
];

const specs = readdirSync('tests/browser').filter((name) => name.endsWith('.spec.ts'));
const headless = specs.filter((name) => !NEED_FULL_BROWSER.includes(name));
/** Playwright starts a new worker between files with and without these fixtures. */
const usesDemo = (name: string) => /support\/(real|lies)\.ts/.test(readFileSync(`tests/browser/${name}`, 'utf8'));

/** A project's files share their workers, because starting one costs seconds of CPU time. */
function project(names: string[], browser: string | undefined) {
  return { testMatch: names.map((name) => `**/${name}`), use: { launchOptions: launchOptionsFor(browser) } };
}

// The tests' processes exchange thousands of small messages per second. Under Linux's batch policy,
// which child processes inherit, a message no longer interrupts its sender, which saves CPU time.
// Where `chrt` is missing, this call fails and the tests run under the default policy.
spawnSync('chrt', ['--batch', '--pid', '0', String(process.pid)]);

// Replicas refuse files when less than 2 GiB of the disk is free, and a CI machine may have less.
// The replicas that the tests start inherit this setting.
process.env['OUTVOTE_BLOBS__MIN_FREE'] ??= '0 KiB';

// Playwright raises this limit to 200, and maps every frame of every error to its source. It
// creates an error for each message to the browser.
Error.stackTraceLimit = 15;

export default defineConfig({
  testDir: 'tests/browser',
  // The last project ends with the parallel tests of `waiting.spec.ts`, which both workers share.
  projects: [
    project(NEED_FULL_BROWSER, fullBrowser),
    project(headless.filter(usesDemo), headlessShell),
    project(
      headless.filter((name) => !usesDemo(name)),
      headlessShell,
    ),
  ],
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
  // Animations are rendered in software, and clicks wait for them. Tests of motion turn them on.
  use: { browserName: 'chromium', reducedMotion: 'reduce' },
});
