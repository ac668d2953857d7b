/**
 * A whole room as a folder: its text as people read it, the messages as programs do, and a receipt
 * for each.
 */

import { concat } from '../lib/bytes.ts';
import { formatJson } from '../lib/json.ts';
import { saveBytes } from '../lib/save.ts';
import { clock, dayOf } from '../lib/times.ts';
import { zip } from '../lib/zip.ts';
import type { Chat } from './chat.svelte.ts';
import type { Room } from './room.svelte.ts';

/** Receipts that are fetched at once. */
const AT_ONCE = 8;

export async function exportRoom(chat: Chat, room: Room, title: string, tell: (done: number) => void): Promise<void> {
  await room.reach(0);
  const items = room.items.filter((item) => item.kind === 'message');
  let day = 0;
  const lines = items.flatMap((item) => {
    const isNewDay = dayOf(item.timeUs) !== day;
    day = dayOf(item.timeUs);
    const name = chat.people.nameOf(item.key) || item.author;
    const said = (item.isDeleted ? '(deleted)' : item.text || `(file ${item.file?.name ?? ''})`).split('\n');
    return [
      ...(isNewDay ? [`--- Day changed ${new Date(day).toDateString()}`] : []),
      ...said.map((line) => `[${clock(item.timeUs)}] <${name}> ${line}`),
    ];
  });
  const messages = items.map((item) => {
    const entry = room.lines.at(item.index)?.entry;
    const { index, key, text } = item;
    const author = chat.people.nameOf(key) || item.author;
    const place = { sequence: entry?.sequence, position: entry?.position };
    return {
      index,
      ...place,
      room: room.name,
      author,
      key,
      time_us: item.timeUs,
      text,
      edited: item.isEdited,
      deleted: item.isDeleted,
      content: entry?.content,
    };
  });
  const receipts: { name: string; text: string }[] = [];
  for (let start = 0; start < items.length; start += AT_ONCE) {
    await Promise.all(
      items.slice(start, start + AT_ONCE).map(async ({ index }) => {
        await room.proving.checkRow(index);
        const check = room.lines.at(index)?.check;
        if (check?.kind === 'checked') {
          receipts.push({ name: `receipts/${index}.json`, text: `${formatJson(check.receipt)}\n` });
        }
      }),
    );
    tell(receipts.length);
  }
  const files = [
    { name: 'messages.txt', text: `${lines.join('\n')}\n` },
    { name: 'messages.json', text: `${JSON.stringify({ messages }, null, 2)}\n` },
    ...receipts,
  ];
  saveBytes(concat(...zip(files)), `${title.replace(/[^\p{L}\p{N} ._-]/gu, '_')}.zip`, 'application/zip');
}
