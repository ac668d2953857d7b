/** Edits, deleted imports and recreated rooms, between the web app and the command-line client. */

import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { look } from '../support/look.ts';
import { act, composer, lines, post, texts, waiting, write } from '../support/page.ts';
import { test } from '../support/real.ts';

test('the web app erases a replaced text, records a deleted import, and asks before it writes in a replaced room', async ({
  person,
  demo,
}) => {
  const chat = (...words: string[]) => demo.run('chat', ...words, '--home', demo.home);
  const page = await person(0, 'Tove');
  await chat('register', 'Ulla');
  await chat('create', 'Boat');
  await chat('invite', 'Boat', 'Tove');
  await chat('role', 'Boat', 'Tove', 'moderator');
  await page.locator('.room-row', { hasText: 'Boat' }).click();

  await test.step('G93: an edit erases the original text', async () => {
    await post(page, 'the code is 2468');
    const index = (await lines(page, 'the code').getAttribute('data-index')) ?? '';
    await act(page, 'the code', 'Edit');
    await write(page, 'ask me for the code');
    await expect
      .poll(async () => JSON.parse(await chat('show', 'Boat', index, '--output', 'json')) as unknown)
      .toMatchObject({ text: 'ask me for the code', first_text: null });
    await page.reload();
    await expect(lines(page, 'ask me for the code')).toContainText('edited');
    await lines(page, 'ask me for the code').press('p');
    await expect(page.getByRole('button', { name: 'Save the proof' })).toBeVisible();
    await look(page, 'edited-proof');
    await page.keyboard.press('Escape');
  });

  await test.step('G95: an import does not revive a message that the web app has deleted', async () => {
    const file = join(demo.home, '..', 'boat.txt');
    const importNew = async (text: string) => {
      writeFileSync(file, `25/03/2024, 10:01 - Mia: ${text}\n`);
      return (JSON.parse(await chat('import', file, '--room', 'Boat', '--dry-run', '--output', 'json')) as { new: number }).new;
    };
    expect(await importNew('my PIN is 4711')).toBe(1);
    await chat('import', file, '--room', 'Boat');
    await act(page, 'my PIN', 'Delete');
    await page.getByRole('dialog').getByRole('button', { name: 'Delete' }).click();
    await expect.poll(() => chat('history', 'Boat')).toContain('deleted by Tove');
    // The importing directory's own list knows only the original text.
    await expect.poll(() => importNew('my PIN is 4712')).toBe(0);
  });

  await test.step('G96: a message for a replaced room waits for the user’s choice', async () => {
    await chat('recreate', 'Boat');
    await page.setViewportSize({ width: 375, height: 667 });
    await write(page, 'by habit');
    await expect(waiting(page)).toContainText('has replaced this room');
    await look(page, 'room-replaced');
    await page.getByRole('button', { name: 'Keep using this room' }).click();
    await expect(composer(page)).toHaveValue('by habit');
    await composer(page).press('Enter');
    await expect(texts(page).last()).toHaveText('by habit');
  });
});
