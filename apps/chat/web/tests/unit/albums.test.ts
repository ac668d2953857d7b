/** Which photos the web app shows as one album. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex } from 'outvote-client/encoding';
import { MAX_PHOTOS, withAlbums } from '../../src/lib/chat/albums.ts';
import { encodeContent, type File } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { Timeline } from '../../src/lib/chat/timeline.ts';

const PHOTO: File = {
  ...{ kind: 'file', file: '00'.repeat(32), size: 9, name: 'a.jpg', media: 'image/jpeg', width: 4, height: 3 },
  ...{ text: '', reply: null, originalTimeUs: null },
};

const photo = (change: Partial<File> = {}, entry: Partial<Entry> = {}) => ({
  content: toHex(encodeContent({ ...PHOTO, ...change })),
  ...entry,
});

/** Returns the indexes of the messages in each row. */
function rowsOf(entries: Partial<Entry>[], firstNew: number | null = null): string {
  const timeline = new Timeline();
  entries.forEach((entry, index) => {
    const place = { room: 'r', index, sequence: index, position: 0, timeUs: index };
    timeline.take({ ...place, author: 'ada', key: 'aa', notify: [], content: '', isHidden: false, ...entry });
  });
  return withAlbums(timeline.items(), firstNew)
    .map((row) => (row.album ?? [row]).map(({ index }) => index).join(' '))
    .join('|');
}

test('consecutive photos form an album, whose first photo may have a caption and a quote', () => {
  assert.equal(rowsOf([photo({ text: 'our trip', reply: 0 }), photo(), photo()]), '0 1 2');
  const reaction = { content: toHex(encodeContent({ kind: 'reaction', index: 1, symbol: 'x', isOn: true })) };
  assert.equal(rowsOf([photo(), photo(), reaction, photo()]), '0 1 3');
});

test('an album never hides a caption, a quote, an author, a deletion or another kind of file', () => {
  const between = (entry: Partial<Entry>) => rowsOf([photo(), photo(), entry, photo()]);
  assert.equal(between(photo({ text: 'the summit' })), '0 1|2 3');
  assert.equal(between(photo({ reply: 0 })), '0 1|2 3');
  assert.equal(between(photo({}, { key: 'bb' })), '0 1|2|3');
  assert.equal(between({ content: '03', isHidden: true }), '0 1|2|3');
  assert.equal(between(photo({ media: 'image/svg+xml' })), '0 1|2|3');
  assert.equal(between(photo({ width: 0 })), '0 1|2|3');
  const edit = { content: toHex(encodeContent({ kind: 'edit', index: 1, text: 'added later' })) };
  assert.equal(rowsOf([photo(), photo(), edit]), '0|1');
});

test('an album ends at a long pause, at the first unread message, and at its size limit', () => {
  assert.equal(rowsOf([photo(), photo({}, { timeUs: 301e6 })]), '0|1');
  assert.equal(rowsOf([photo({ originalTimeUs: 0 }), photo({ originalTimeUs: 301e6 })]), '0|1');
  assert.equal(rowsOf([photo(), photo(), photo(), photo()], 2), '0 1|2 3');
  assert.ok(rowsOf(Array.from({ length: MAX_PHOTOS + 1 }, () => photo())).endsWith(` ${MAX_PHOTOS - 1}|${MAX_PHOTOS}`));
});
