/** Invitations that a replica's owner makes in the web app on her own machine. */

import { readFile, writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { register } from '../support/page.ts';
import { test } from '../support/private.ts';

const DAY_MS = 86_400_000;

test("an owner's link has the public address, works in a terminal, and ignores her wrong clock", async ({ cluster, visit }) => {
  const home = join(cluster.folder, 'first', 'replica-0');
  const config = join(home, 'config', 'config.toml');
  const settings = (await readFile(config, 'utf8')).replace(/^http_hosts.*/m, '');
  await writeFile(config, settings.replace('[network]', '[network]\nhttp_hosts = ["chat.example.org"]'));
  const mira = await visit(cluster.links[0] ?? '');
  await register(mira, 'Mira');
  // This is more than the link's lifetime, so by her own clock it would be created expired.
  await mira.addInitScript((behindMs) => {
    const now = Date.now.bind(Date);
    Date.now = () => now() - behindMs;
  }, 10 * DAY_MS);
  await mira.reload();
  await mira.getByRole('button', { name: 'Invite', exact: true }).click();
  const field = mira.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/^https:\/\/chat\.example\.org\/#\w{154}\.\w+$/);
  await expect(mira.getByRole('img', { name: 'QR code of the link' })).toBeVisible();
  const joined = await cluster.run('join', await field.inputValue(), '--as', 'Noor', '--home', join(cluster.folder, 'noor'));
  expect(joined).toContain('as Noor, invited by Mira');
});
