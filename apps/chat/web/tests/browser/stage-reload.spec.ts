/** What a demo's visitor finds after a reload, and the command that a proof shows. */

import { execFile } from 'node:child_process';
import { promisify } from 'node:util';
import { expect } from '@playwright/test';
import { Demo } from '../support/demo.ts';
import { look } from '../support/look.ts';
import { openMachines, post } from '../support/page.ts';
import { test } from '../support/real.ts';

test('a proof’s command works as shown, and the Stage knows a lie after a reload', async ({ person, demo }) => {
  const page = await person(0, 'Mira');
  const press = (name: string) => page.getByRole('button', { name, exact: true }).click();
  await post(page, 'Hello.');
  await press('Sent');
  await page.getByRole('dialog').getByText('Details').click();
  const cwd = test.info().outputPath();
  for (const name of ['save the list of machines', 'Save the proof']) {
    const [download] = await Promise.all([page.waitForEvent('download'), press(name)]);
    await download.saveAs(`${cwd}/${download.suggestedFilename()}`);
  }
  const [, ...words] = (await page.locator('code', { hasText: 'receipt verify' }).innerText()).split(/\s+/);
  expect((await promisify(execFile)(Demo.program(), words, { cwd })).stdout).toMatch(/valid/i);
  await page.setViewportSize({ width: 390, height: 844 });
  await look(page, 'proof-command');
  await page.setViewportSize({ width: 1_280, height: 720 });
  await page.keyboard.press('Escape');

  await demo.run('traitor', '2', 'corrupt-answers', '--home', demo.home);
  await expect(page.locator('.chip')).toHaveAccessibleName(/^One machine/);
  await post(page, 'A lie, please.');
  const isRecorded = () =>
    Object.entries(localStorage).some(([name, story]) => name.includes('.stage.') && story.includes('ANSWER'));
  await expect.poll(() => page.evaluate(isRecorded)).toBe(true);
  for (let reloads = 0; reloads < 2; reloads += 1) {
    await page.reload();
    await (await openMachines(page)).getByRole('button', { name: 'See them vote' }).first().click();
    await expect(page.locator('.narrator')).toContainText('Machine 2 made up an answer.');
  }
  await press('Close the Stage');
  await expect.poll(() => page.evaluate(() => history.state)).toBeNull();
  await expect(page.getByRole('complementary', { name: 'Stage' })).toHaveCount(0);
});
