/** Which Chromium the tests start, and with which options. */

import { existsSync } from 'node:fs';
import type { LaunchOptions } from '@playwright/test';

/** The system's Chromium. Without one, Playwright uses its own. */
export const fullBrowser = process.env['PLAYWRIGHT_CHROMIUM_EXECUTABLE_PATH'] ?? ['/usr/bin/chromium'].find(existsSync);
/** Chromium without its user interface runs the same tests in less CPU time. */
export const headlessShell = ['/usr/bin/chromium-headless-shell'].find(existsSync) ?? fullBrowser;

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
  // Every profile would start a second renderer process in advance, and every reload a new frame.
  'SpareRendererForSitePerProcess',
  'RenderDocument',
  // Browser services that the web app does not use, and that would start with every profile.
  'AimEnabled',
  'LensOverlay',
  'MediaRouter',
  'NetworkTimeServiceQuerying',
  'OptimizationHints',
  'PreconnectToSearch',
  'Translate',
];

/** This list also replaces Playwright's own, which consists of the first two features. */
const ENABLED_FEATURES = [
  'CDPScreenshotNewSurface',
  'SkipListAccountsWithoutGaiaCookies',
  // Requests then pass through one process less, as they do on Android.
  'NetworkServiceInProcess2',
];

export function launchOptionsFor(path: string | undefined): LaunchOptions {
  return {
    ...(path === undefined ? {} : { executablePath: path }),
    // The browser's sandbox needs rights that test machines often lack; the pages come from this
    // repository alone.
    args: [
      '--no-sandbox',
      '--disable-gpu',
      // The web app uses no WebGL, so drawing needs neither an emulated GPU nor its own process.
      '--disable-software-rasterizer',
      '--in-process-gpu',
      '--disable-quic',
      '--no-first-run',
      '--disable-background-networking',
      '--disable-component-update',
      '--disable-sync',
      `--disable-features=${DISABLED_FEATURES.join(',')}`,
      `--enable-features=${ENABLED_FEATURES.join(',')}`,
    ],
  };
}

/** These options would distort a measurement of the web app, so only tests use them. */
const TEST_ARGUMENTS = [
  // The tabs of a context share one process, and with it the compiled scripts.
  '--renderer-process-limit=1',
  '--disable-site-isolation-trials',
  '--js-flags=--no-flush-bytecode',
];

export function testOptionsFor(path: string | undefined): LaunchOptions {
  const { args = [], ...options } = launchOptionsFor(path);
  return { ...options, args: [...args, ...TEST_ARGUMENTS] };
}
