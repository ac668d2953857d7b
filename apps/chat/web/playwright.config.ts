import { spawnSync } from 'node:child_process';
import { existsSync, mkdtempSync, rmSync, statfsSync } from 'node:fs';
import { defineConfig } from '@playwright/test';
import { headlessShell, testOptionsFor } from './tests/support/chromium.ts';

/** The file from which `cargo xtask check` reads the test results. */
const results = process.env['OUTVOTE_PAGE_RESULTS'];
/** Linux keeps this directory in memory. */
const MEMORY = '/dev/shm';
const MIN_FREE_BYTES = 4 * 2 ** 30;

/**
 * Moves the temporary files into memory, if there is room. They include the replicas' directories
 * and Chromium's shared memory, and writing them to a disk only costs time.
 */
function keepFilesInMemory(): void {
  const { bavail = 0, bsize = 0 } = existsSync(MEMORY) ? statfsSync(MEMORY) : {};
  if (bavail * bsize >= MIN_FREE_BYTES) {
    const folder = mkdtempSync(`${MEMORY}/outvote-`);
    process.env['TMPDIR'] = folder;
    process.on('exit', () => rmSync(folder, { recursive: true, force: true, maxRetries: 3 }));
  }
}

// The workers load this file too, and inherit the main process's directory.
if (process.env['TEST_WORKER_INDEX'] === undefined) {
  keepFilesInMemory();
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
  // With more workers than cores, tests take longer, and their pages poll for longer.
  workers: 2,
  // No test depends on another, so a free worker takes the next one from any file.
  fullyParallel: true,
  forbidOnly: true,
  retries: 0,
  // Generous enough for a busy machine. The web app repeats a lost query only after 15 seconds.
  expect: { timeout: 60_000 },
  // This limit only ends a test that hangs. Slow tests take several minutes on a busy machine.
  timeout: 600_000,
  reporter: results === undefined ? 'list' : [['list'], ['json', { outputFile: results }]],
  // Animations are rendered in software, and clicks wait for them. Tests of motion turn them on.
  use: { browserName: 'chromium', reducedMotion: 'reduce', launchOptions: testOptionsFor(headlessShell) },
});
