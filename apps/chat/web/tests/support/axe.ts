/** What axe-core finds wrong with a page. */

import { readFileSync } from 'node:fs';
import type { Page } from '@playwright/test';

const AXE = readFileSync('node_modules/axe-core/axe.min.js', 'utf8');

/** A line for each complaint, and one if anything stands out of the window. */
export async function complaints(page: Page): Promise<string[]> {
  // The page's policy lets no script in; this one comes by the browser's own door.
  if (!(await page.evaluate(() => 'axe' in globalThis))) {
    await page.evaluate(AXE);
  }
  return page.evaluate(async () => {
    type Found = { violations: { id: string; nodes: { html: string }[] }[] };
    const { axe } = globalThis as unknown as { axe: { run(): Promise<Found> } };
    const { violations } = await axe.run();
    const isTooWide = document.documentElement.scrollWidth > innerWidth;
    return [
      ...violations.flatMap(({ id, nodes }) => nodes.map((node) => `${id}: ${node.html}`)),
      ...(isTooWide ? ['wider than its window'] : []),
    ];
  });
}
