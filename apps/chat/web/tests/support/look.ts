import { expect, type Page } from '@playwright/test';
import { complaints } from './axe.ts';

/** Checks a screen's accessibility, and saves it in both colour schemes if a folder is given. */
export async function look(page: Page, state: string): Promise<void> {
  expect.soft(await complaints(page), state).toEqual([]);
  const folder = process.env['OUTVOTE_PICTURES'];
  for (const colorScheme of folder === undefined ? [] : (['dark', 'light'] as const)) {
    await page.emulateMedia({ colorScheme });
    await page.screenshot({ path: `${folder}/${state}-${colorScheme}.png` });
  }
}
