/**
 * Browser contexts that tests use one after another. A new context starts a renderer process, which
 * has to compile the web app again, and that takes more CPU time than the rest of most tests.
 *
 * An empty tab keeps a context's process and its compiled scripts alive. Each test gets new tabs,
 * and finds no stored data, cached response, route or permission of an earlier one. A clock or an
 * init script cannot be removed from a context, so a test that needs one creates its own context.
 */

import type { Browser, BrowserContext, BrowserContextOptions, CDPSession, Page } from '@playwright/test';

/** The most contexts that wait for a test. Each has a process of about 200 MB. */
const MAX_IDLE = 7;

class ReusedContext {
  readonly context: BrowserContext;
  /** The context's options, as JSON. */
  readonly options: string;
  readonly #emptyTab: Page;
  readonly #devTools: CDPSession;
  /** The origins that may have stored something. */
  readonly #origins = new Set<string>();

  constructor(options: string, emptyTab: Page, devTools: CDPSession) {
    this.context = emptyTab.context();
    this.options = options;
    this.#emptyTab = emptyTab;
    this.#devTools = devTools;
    this.context.on('page', (page) => page.on('framenavigated', (frame) => this.#noteOrigin(frame.url())));
  }

  #noteOrigin(url: string): void {
    if (url.startsWith('http')) {
      this.#origins.add(new URL(url).origin);
    }
  }

  get isClosed(): boolean {
    return this.#emptyTab.isClosed();
  }

  async closeTabs(): Promise<void> {
    const tabs = this.context.pages().filter((page) => page !== this.#emptyTab);
    await Promise.all(tabs.map((page) => page.close()));
  }

  async reset(): Promise<void> {
    const { context } = this;
    context.removeAllListeners('request');
    // The closed tabs ran on the same thread, so their last writes come before this response.
    await this.#devTools.send('Runtime.evaluate', { expression: '0' });
    await Promise.all([
      ...[...this.#origins].map((origin) => this.#devTools.send('Storage.clearDataForOrigin', { origin, storageTypes: 'all' })),
      this.#devTools.send('Network.clearBrowserCache'),
      context.unrouteAll({ behavior: 'ignoreErrors' }),
      context.setOffline(false),
      context.clearPermissions(),
    ]);
    this.#origins.clear();
  }
}

/** The most recently used context comes last. */
const idle: ReusedContext[] = [];
const inUse: ReusedContext[] = [];
let testOptions: BrowserContextOptions = {};

/** Sets the options that the running test's contexts have unless they ask for others. */
export function setTestOptions(options: BrowserContextOptions): void {
  testOptions = options;
}

/** Returns a context without stored data, which the test has to itself. */
export async function emptyContext(browser: Browser, own: BrowserContextOptions = {}): Promise<BrowserContext> {
  const options = { ...testOptions, ...own };
  const json = JSON.stringify(options);
  const at = idle.findLastIndex((one) => one.options === json && one.context.browser() === browser);
  let [reused] = at < 0 ? [] : idle.splice(at, 1);
  if (reused === undefined) {
    const context = await browser.newContext(options);
    const emptyTab = await context.newPage();
    reused = new ReusedContext(json, emptyTab, await context.newCDPSession(emptyTab));
  } else {
    await reused.reset();
  }
  inUse.push(reused);
  return reused.context;
}

/** Returns a tab of another person, who shares no stored data with anybody else. */
export async function newPage(browser: Browser, options?: BrowserContextOptions): Promise<Page> {
  return (await emptyContext(browser, options)).newPage();
}

/** Closes the tabs of a test. They would go on sending requests, which the next test would get. */
export async function closePages(browser: Browser): Promise<void> {
  const released = inUse.splice(0).filter(({ isClosed }) => !isClosed);
  await Promise.all(released.map((one) => one.closeTabs()));
  // The next test's first person gets the same context again, which knows that person's scripts.
  idle.push(...released.reverse());
  idle.splice(0, idle.length - MAX_IDLE);
  const others = browser.contexts().filter((context) => !idle.some((one) => one.context === context));
  await Promise.all(others.map((context) => context.close()));
}
