/** Drives the JavaScript client of the tutorial's application, in a page or in Node. */

import type { Page } from '@playwright/test';
import type * as Package from 'outvote-client';
import type { ApplicationCluster } from './application.ts';

export const note = (to: string, text: string) => ({ Send: { to, text, seconds: 3600 } });
/** Returns a response's texts, oldest first. */
export const textsIn = (response: unknown) => (response as { text: string }[]).map(({ text }) => text).reverse();

/** Loads an empty page from the first replica, and connects in it. */
export async function connectIn(
  page: Page,
  cluster: Pick<ApplicationCluster, 'url'>,
  options: Partial<Package.ConnectBytesOptions> = {},
) {
  await page.goto(`${cluster.url(0)}/empty.html`);
  const client = await page.evaluateHandle(async (options) => {
    const [library, types] = await Promise.all(['outvote-client', 'types'].map((name) => import(`/${name}.js`)));
    return (library as typeof Package).connect({ ...types, ...options });
  }, options);
  return {
    client,
    key: await client.evaluate(({ publicKey }) => publicKey),
    execute: (command: unknown) => client.evaluate((client, command) => client.execute(command), command),
    /** Executes a command without waiting for its result. */
    start: (command: unknown) => client.evaluate((client, command) => void client.execute(command).catch(() => null), command),
    texts: async (other: string) => textsIn(await client.evaluate((client, other) => client.queryStale(other), other)),
    /** Waits for this many results, and returns each command with "done" or its error. */
    settled: (count: number) =>
      client.evaluate(
        (client, count) =>
          new Promise((resolve) => {
            const all: unknown[] = [];
            client.onSettled((one) => {
              all.push([
                one.command,
                'error' in one ? ((one.error as Package.ApplicationError).error ?? one.error.name) : 'done',
              ]);
              if (all.length === count) resolve(all);
            });
          }),
        count,
      ),
  };
}

/** Returns the values in one store of the client's database. */
export function storedIn(page: Page, store: string): Promise<unknown[]> {
  return page.evaluate(
    (store) =>
      new Promise((resolve) => {
        const opening = indexedDB.open('outvote');
        opening.onsuccess = () => {
          const rows = opening.result.transaction(store).objectStore(store).getAll();
          rows.onsuccess = () => resolve(rows.result);
        };
      }),
    store,
  );
}
