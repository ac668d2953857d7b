/** Friends in an encrypted room of four real replicas outside the demo. */

import { join } from 'node:path';
import { expect, type Page } from '@playwright/test';
import { createRoom, post, register } from './page.ts';
import { test as base, type PrivateCluster } from './private.ts';
import { Proxies } from './proxy.ts';

export const ROOM = 'Lake trip';
const LAPTOP = { viewport: { width: 1_280, height: 844 } };
const PHONE = { viewport: { width: 390, height: 844 } };

type Friends = {
  /** The command-line client of Ada, who owns the lobby. */
  ada: (...words: string[]) => Promise<string>;
  /** Returns a new invitation to the lobby. */
  lobbyLink: () => Promise<string>;
  /** Mia's laptop. */
  mia: Page;
  /** Mia's second device. */
  phone: Page;
  /** The ID of the encrypted room, which Mia has created. */
  encrypted: string;
  proxies: Proxies;
  /** Tom's phone, which reaches the replicas through the proxies. */
  tom: Page;
};

export const press = (page: Page, name: string | RegExp) => page.getByRole('button', { name, exact: true }).click();
export const row = (page: Page, room: string) => page.locator('.room-row', { hasText: room });
export const replicasOf = (cluster: PrivateCluster) => ({
  url: (id: number) => cluster.url(id),
  home: join(cluster.folder, 'first'),
});

export const test = base.extend<Friends>({
  ada: async ({ cluster }, use) => {
    const ada = (...words: string[]) => cluster.run('chat', ...words, '--home', cluster.home(0));
    await ada('register', 'Ada');
    await use(ada);
  },
  lobbyLink: async ({ ada, cluster }, use) => {
    await use(async () => `${cluster.url(0)}/${new URL((await ada('invite', 'lobby')).split('\n')[0] ?? '').hash}`);
  },
  mia: async ({ visit, lobbyLink }, use) => {
    const mia = await visit(await lobbyLink(), LAPTOP);
    await register(mia, 'Mia');
    await use(mia);
  },
  phone: async ({ cluster, visit, mia }, use) => {
    await press(mia, /^Your profile/);
    await press(mia, 'Link a new device');
    await expect(mia.locator('.signs')).toHaveText(/^\w{12}$/);
    const phone = await visit(`${cluster.url(1)}/#device=${await mia.locator('.signs').textContent()}`, PHONE);
    await press(mia, 'Yes, the same number');
    await expect(phone.getByRole('button', { name: 'Your profile, Mia' })).toBeVisible();
    await expect(mia.getByRole('dialog', { name: 'Your profile' })).toBeVisible();
    await mia.keyboard.press('Escape');
    await use(phone);
  },
  encrypted: async ({ mia }, use) => {
    await createRoom(mia, ROOM, 'invite-only');
    await use(new URL(mia.url()).hash.slice(1));
  },
  proxies: async ({ cluster }, use) => {
    const proxies = await Proxies.start(replicasOf(cluster));
    await use(proxies);
    proxies.stop();
  },
  tom: async ({ visit, proxies, mia, encrypted: _ }, use) => {
    await press(mia, 'Invite');
    const field = mia.getByRole('textbox', { name: 'Link' });
    await expect(field).toHaveValue(/#/);
    const { hash } = new URL(await field.inputValue());
    await mia.keyboard.press('Escape');
    const tom = await visit(`${proxies.url(0)}/${hash}`, PHONE);
    await register(tom, 'Tom');
    await post(tom, 'I am in');
    await use(tom);
  },
});
