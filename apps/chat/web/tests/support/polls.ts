/** What the browser tests do with polls. */

import { expect, type Locator, type Page } from '@playwright/test';

export type TypedPoll = { question: string; choices: (string | [label: string, places: number])[]; deadline?: string };

export const card = (page: Page, question: string): Locator => page.locator('li[data-index] .poll', { hasText: question });
export const choice = (poll: Locator, label: string): Locator => poll.locator('.choices button', { hasText: label });

/** Opens the dialog and fills it in. */
export async function fillPoll(page: Page, { question, choices, deadline = '' }: TypedPoll): Promise<void> {
  await page.getByRole('button', { name: 'Create a poll' }).click();
  await page.getByLabel('Question').fill(question);
  for (const [at, one] of choices.entries()) {
    const [label, places] = typeof one === 'string' ? [one, ''] : one;
    if (at >= 2) {
      await page.getByRole('button', { name: 'Add a choice' }).click();
    }
    await page.getByLabel(`Choice ${at + 1}`, { exact: true }).fill(label);
    await page.getByLabel(`Places for choice ${at + 1}`, { exact: true }).fill(String(places));
  }
  await page.getByLabel('Deadline').fill(deadline);
}

export async function sendPoll(page: Page, poll: TypedPoll): Promise<void> {
  await fillPoll(page, poll);
  await page.getByRole('button', { name: 'Send the poll' }).click();
  await expect(page.getByRole('dialog')).toBeHidden();
}

/** Waits until the card shows these numbers of votes. */
export async function expectCounts(poll: Locator, counts: number[]): Promise<void> {
  await expect(poll.locator('.tally')).toHaveText(counts.map((count) => new RegExp(`^\\s*${count}\\svotes?\\s*$`)));
}

/** Votes, and waits until the count includes the vote. */
export async function vote(poll: Locator, label: string): Promise<void> {
  await choice(poll, label).click();
  await expect(choice(poll, label)).toHaveAttribute('aria-pressed', 'true');
  await expect(poll.getByRole('status')).not.toContainText('once it is confirmed');
}
