/** Counts what a page does. Unlike CPU time, the counts do not depend on the machine's speed. */

import type { Browser, Page } from '@playwright/test';

const WINDOW_MS = 4_000;

/** Returns the rates of style and layout updates, of the browser's callbacks, and of all calls. */
export async function workPerSecond(browser: Browser, page: Page) {
  const session = await page.context().newCDPSession(page);
  await session.send('Profiler.enable');
  await browser.startTracing(page, { categories: ['devtools.timeline'] });
  const startMs = performance.now();
  await session.send('Profiler.startPreciseCoverage', { callCount: true });
  await page.waitForTimeout(WINDOW_MS);
  const { result } = await session.send('Profiler.takePreciseCoverage');
  const seconds = (performance.now() - startMs) / 1_000;
  const { traceEvents } = JSON.parse(String(await browser.stopTracing())) as { traceEvents: { name: string }[] };
  await session.detach();
  const rateOf = (...names: string[]) => traceEvents.filter(({ name }) => names.includes(name)).length / seconds;
  const calls = result.flatMap(({ functions }) => functions).reduce((sum, { ranges }) => sum + (ranges[0]?.count ?? 0), 0);
  return { renderings: rateOf('UpdateLayoutTree', 'Layout'), callbacks: rateOf('FunctionCall'), calls: calls / seconds };
}
