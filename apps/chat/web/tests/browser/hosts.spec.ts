/** Who could read along, said where it matters: among real replicas that are no demonstration. */

import { expect } from '@playwright/test';
import { bytesOf } from 'outvote-client/encoding';
import { complaints } from '../support/axe.ts';
import { Client } from '../support/client.ts';
import { lines, post, register, title } from '../support/page.ts';
import { test } from '../support/private.ts';

test('the web app names who could read an unencrypted private room, and who could alter the web app', async ({
  cluster,
  visit,
}) => {
  const [first = '', second = ''] = cluster.links;
  const mira = await visit(first);
  await register(mira, 'Mira');
  await mira.getByRole('button', { name: 'Invite', exact: true }).click();
  const field = mira.getByRole('textbox', { name: 'Link' });
  await expect(field).toHaveValue(/#/);
  const link = await field.inputValue();
  const noor = await visit(link);
  await register(noor, 'Noor');
  const look = async (state: string) => {
    expect(await complaints(noor), state).toEqual([]);
    const folder = process.env['OUTVOTE_PICTURES'];
    await (folder === undefined ? undefined : noor.screenshot({ path: `${folder}/${state}.png` }));
  };

  const jonas = await Client.register(cluster.url(1), 'Jonas', second);
  const key = await noor.evaluate(() => Object.keys(localStorage).find((place) => place.startsWith('outvote.name.')));
  const person = bytesOf(key?.slice(-64) ?? '');
  await jonas.act({ kind: 'create-room', room: 'Book club', access: 'invite-only' });
  await jonas.act({ kind: 'invite', room: 'Book club', member: person });
  await jonas.act({ kind: 'set-role', room: 'Book club', person, role: 'owner' });
  await noor.locator('.room-row', { hasText: 'Book club' }).click();
  await expect(noor.locator('.slot')).toContainText(
    /Mira, .* could read this room, too: it\s+is\s+stored\s+unencrypted\s+on\s+their\s+machines\./,
  );
  await expect(noor.locator('.slot')).not.toContainText('Jonas');
  await look('seal');
  await noor.getByRole('button', { name: 'Encrypt it' }).click();
  await expect(lines(noor, 'Noor turned on end-to-end encryption.')).toBeVisible();
  await expect(noor.locator('.title p')).toHaveText('End-to-end encrypted');
  await post(noor, 'a cake for Mira');
  await title(noor).click();
  await expect(noor.locator('.readers')).toContainText('That server belongs to Mira, who is not in this room.');
  await look('served');

  // Mira's machine claims to be that of Jonas, who is in the room.
  const clusterUrl = `${cluster.url(0)}/api/v1/cluster`;
  const genuine = (await (await noor.request.get(clusterUrl)).json()) as object;
  await noor.route(clusterUrl, (route) => route.fulfill({ json: { ...genuine, me: 1 } }));
  await Promise.all([noor.waitForResponse('**/profiles'), noor.reload()]);
  await title(noor).click();
  await expect(noor.locator('.readers')).toContainText('may be somebody who is not in this room');
});
