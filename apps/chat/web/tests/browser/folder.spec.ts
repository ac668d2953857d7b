/** A room that the page saves, beside what the real program exports. */

import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect } from '@playwright/test';
import { createRoom, lines, post, title } from '../support/page.ts';
import { gif } from '../support/pictures.ts';
import { test } from '../support/real.ts';

/** The files of an archive whose entries are stored as they are. */
function unzip(archive: Buffer): Map<string, Buffer> {
  const files = new Map<string, Buffer>();
  for (let at = 0; archive.readUInt32LE(at) === 0x04034b50;) {
    const start = at + 30 + archive.readUInt16LE(at + 26);
    const end = start + archive.readUInt32LE(at + 18);
    files.set(archive.toString('utf8', at + 30, start), archive.subarray(start, end));
    at = end;
  }
  return files;
}

test('the web app exports the same folder as `chat export`, without deleted content', async ({ person, demo }) => {
  const chat = (...words: string[]) => demo.run('chat', ...words, '--home', demo.home);
  const page = await person(0, 'Noor');
  await createRoom(page, 'pantry');
  await page.locator('input[type=file]').setInputFiles({ name: 'jar.gif', mimeType: 'image/gif', buffer: gif(2) });
  await post(page, 'the jar\nand its lid');
  await chat('register', 'Ola');
  const say = async (...words: string[]) => {
    await chat(...words);
    const { messages } = JSON.parse(await chat('history', 'pantry', '--output', 'json')) as { messages: { index: number }[] };
    return String(messages.at(-1)?.index);
  };
  const jar = await say('join', 'pantry');
  const answer = await say('reply', 'pantry', jar, 'qinces');
  await chat('edit', 'pantry', answer, 'quinces, @Noor');
  await chat('react', 'pantry', jar, '👍');
  const secret = await say('send', 'pantry', 'the gate opens with 2468');
  await expect(lines(page, 'gate opens')).toBeVisible();
  await chat('delete', 'pantry', secret);
  await expect(lines(page, 'Deleted by Ola')).toBeVisible();

  await title(page).click();
  await page.getByLabel('Include a proof of each message').check();
  const asked: string[] = [];
  page.on('request', (request) => asked.push(...(/receipts|receipt-pages/.exec(request.url()) ?? [])));
  const [download] = await Promise.all([
    page.waitForEvent('download'),
    page.getByRole('button', { name: 'Export messages and files' }).click(),
  ]);
  // The receipt of the edited message is that of its edit, which no page has.
  expect(asked).toEqual(['receipt-pages', 'receipts']);
  const archive = readFileSync(await download.path());
  const saved = unzip(archive);
  const folder = join(demo.home, '..', 'pantry');
  await chat('export', 'pantry', '-o', folder);
  const exported = (name: string) => readFileSync(join(folder, name), 'utf8');
  expect(JSON.parse(String(saved.get('messages.json')))).toEqual(JSON.parse(exported('messages.json')));
  expect(String(saved.get('messages.txt'))).toBe(exported('messages.txt'));
  expect(exported('messages.txt')).toMatch(new RegExp(`^#${jar} .* the jar$[^]*~ \\(to message ${jar}\\)`, 'm'));
  const file = `files/${jar}-jar.gif`;
  expect([saved.get(file), readFileSync(join(folder, file))]).toEqual([gif(2), gif(2)]);
  expect([...saved.keys()].filter((name) => name.startsWith('receipts/'))).toEqual(
    [jar, answer].map((at) => `receipts/${at}.json`),
  );
  expect(['gate opens', Buffer.from('gate opens').toString('hex')].filter((text) => archive.includes(text))).toEqual([]);
});
