/** Accessibility checks with axe-core. */

import { readFileSync } from 'node:fs';
import { createRequire } from 'node:module';
import type { Page } from '@playwright/test';

const AXE = readFileSync(createRequire(import.meta.url).resolve('axe-core/axe.min.js'), 'utf8');

/** Returns a line for each violation, and one if the page is wider than its window. */
export async function complaints(page: Page): Promise<string[]> {
  // The content security policy would block a script tag, but does not apply to DevTools.
  // Unlike `page.evaluate`, this command finds the compiled script of an earlier page again.
  if (!(await page.evaluate(() => 'axe' in globalThis))) {
    const devTools = await page.context().newCDPSession(page);
    await devTools.send('Runtime.evaluate', { expression: AXE });
    await devTools.detach();
  }
  return page.evaluate(async () => {
    type Found = { violations: { id: string; nodes: { html: string }[] }[] };
    const { axe } = globalThis as unknown as { axe: { run(options: object): Promise<Found> } };
    // All rules run, but axe-core does not describe the elements that pass them.
    const { violations } = await axe.run({ resultTypes: ['violations'] });
    const isTooWide = document.documentElement.scrollWidth > innerWidth;
    return [
      ...violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`)),
      ...(isTooWide ? ['wider than its window'] : []),
    ];
  });
}
