/**
 * Waits that end as soon as their condition holds. After a quarter of a second, Playwright's own
 * assertions look only twice a second or less, and the helpers that most tests call take about that
 * long. Thousands of such waits would each last a good part of a second too long.
 */

import { expect, type Locator } from '@playwright/test';

/** Each look costs CPU time, so a long wait looks less often. */
const intervals = [30, 30, 50, 50, 100];

export const soon = <T>(read: () => T | Promise<T>, message?: string) =>
  expect.poll(read, { intervals, ...(message && { message }) });

/** A read fails while its page loads, which counts as "not yet". */
const attempt = <T>(read: Promise<T>) => read.catch((error: unknown) => error);

export const expectVisible = (locator: Locator) => soon(() => attempt(locator.isVisible()), `${locator} is visible`).toBe(true);
export const expectHidden = (locator: Locator) => soon(() => attempt(locator.isHidden()), `${locator} is hidden`).toBe(true);
export const expectSome = (locator: Locator) =>
  soon(() => attempt(locator.count().then(Boolean)), `${locator} exists`).toBe(true);
export const expectNone = (locator: Locator) => soon(() => attempt(locator.count()), `no ${locator} exists`).toBe(0);
