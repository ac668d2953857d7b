/** A tab in the background. A headless browser never hides one by itself. */

import type { Page } from '@playwright/test';

export async function hideTab(page: Page, isHidden = true): Promise<void> {
  await page.evaluate((isHidden) => {
    Object.defineProperties(document, {
      visibilityState: { value: isHidden ? 'hidden' : 'visible', configurable: true },
      hasFocus: { value: () => !isHidden, configurable: true },
    });
    document.dispatchEvent(new Event('visibilitychange', { bubbles: true }));
  }, isHidden);
}

/** Allows notifications, and returns a list that collects them. Call it before opening the page. */
export async function noteNotifications(page: Page): Promise<{ body: string; atMs: number }[]> {
  const shown: { body: string; atMs: number }[] = [];
  await page.exposeFunction('notified', (body: string) => shown.push({ body, atMs: Date.now() }));
  await page.addInitScript(() => {
    function Noted(_: string, { body }: { body: string }) {
      (window as unknown as { notified: (body: string) => void }).notified(body);
      const notification = { close: () => undefined };
      Reflect.set(window, 'lastNotification', notification);
      return notification;
    }
    Reflect.set(window, 'Notification', Object.assign(Noted, { permission: 'granted' }));
  });
  return shown;
}

/** Presses the newest notification that `noteNotifications` has collected. */
export async function pressNotification(page: Page): Promise<void> {
  await page.evaluate(() => (Reflect.get(window, 'lastNotification') as { onclick(): void }).onclick());
}
