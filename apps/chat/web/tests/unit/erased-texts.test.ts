/** Tests what the web app erases after an encrypted edit, and what it records of a deletion. */

import assert from 'node:assert/strict';
import { test } from 'node:test';
import { bytesOf, concat, toHex, Writer } from 'outvote-client/encoding';
import { decodeContent, encodeContent, encodeDeletedImport, type File, type Text } from '../../src/lib/chat/content.ts';
import { deleteRemainingEdits } from '../../src/lib/chat/deleted-edits.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import type { Operation } from '../../src/lib/chat/operations.ts';
import type { Range } from '../../src/lib/chat/queries.ts';
import type { ChatSource } from '../../src/lib/chat/source.ts';
import { withText } from '../../src/lib/chat/with-text.ts';

const TEXT: Text = { kind: 'text', text: 'secret', reply: 3, originalTimeUs: 7 };
const FILE: File = { ...TEXT, kind: 'file', file: '11'.repeat(32), size: 1, name: 'a', media: 'b', width: 0, height: 0 };
/** Enough for the header and the shortest ciphertext of an encrypted message. */
const FILLER_BYTES = 512;

test('a replaced text keeps the other fields of its message, except for the salt', () => {
  const nick = new Writer().u8(1).string('Mia').bytes();
  const blob = { previewSize: 0, durationMs: 0, waveform: new Uint8Array() };
  for (const bytes of [
    concat(encodeContent(TEXT), bytesOf('00'), nick),
    concat(encodeContent(FILE), bytesOf('00'), nick),
    concat(encodeContent({ ...FILE, key: '22'.repeat(32) }), nick),
    concat(encodeContent({ ...FILE, file: '11'.repeat(44), blob }), nick),
  ]) {
    assert.deepEqual(decodeContent(toHex(withText(toHex(bytes), 'new'))), {
      ...decodeContent(toHex(bytes)),
      nick: 'Mia',
      text: 'new',
    });
  }
  const stamped = (text: string, salt: string) =>
    encodeContent({ ...TEXT, text, writtenUs: 5, names: { salt: salt.repeat(16), after: ['44'.repeat(16)], quoted: null } });
  assert.deepEqual(withText(toHex(stamped('old', '33')), 'new'), stamped('new', '00'));
  assert.deepEqual(withText(toHex(encodeContent(TEXT)), 'x'.repeat(18_000)), encodeContent({ ...TEXT, text: '' }));
});

/** Returns what is submitted after two edits, of which the last has the key with this ID. */
async function erasuresAfterEdits(idOfEdit: string): Promise<Operation[]> {
  // "Encryption" prepends the kind and the repeated key ID, which the opener removes again.
  const contents = [
    ['04', 'aa', encodeContent(TEXT)],
    ['05', 'aa', encodeContent({ kind: 'edit', index: 0, text: 'still secret' })],
    ['05', idOfEdit, encodeContent({ kind: 'edit', index: 0, text: 'new' })],
  ] as const;
  const stored = contents.map(([kind, id, plain], index): Entry => {
    const place = { room: 'r', index, sequence: index, position: 0, timeUs: index };
    return {
      ...place,
      author: 'ada',
      key: 'aa',
      notify: [],
      content: kind + id.repeat(FILLER_BYTES) + toHex(plain),
      isHidden: false,
    };
  });
  const storedEntries = (_: string, { before, after = -1, limit }: Range) =>
    Promise.resolve({ entries: stored.slice(after + 1, before).slice(0, limit), nextIndex: stored.length });
  const open = (_: string, { entries }: { entries: Entry[] }) =>
    Promise.resolve({ entries: entries.map((entry) => ({ ...entry, content: entry.content.slice(2 + 2 * FILLER_BYTES) })) });
  const note = '{"room":"r","index":0}';
  const storage = { getItem: () => note, removeItem: () => undefined };
  Object.assign(globalThis, { localStorage: Object.setPrototypeOf({ 'due.1': note }, storage) as unknown });
  const submitted: Operation[] = [];
  await deleteRemainingEdits({ storedEntries, opener: { open } } as unknown as ChatSource, 'due.', {
    submit: (operation) => Promise.resolve(submitted.push(operation) > 0),
    seal: (_, id, content) => Promise.resolve(concat(id, content)),
  });
  return submitted;
}

test('an edit deletes the earlier ones, and gives its text to the message only if both have the same key', async () => {
  for (const [idOfEdit, text] of [
    ['aa', 'new'],
    ['bb', ''],
  ] as const) {
    const content = concat(bytesOf('aa'.repeat(32)), encodeContent({ ...TEXT, text }));
    assert.deepEqual(await erasuresAfterEdits(idOfEdit), [
      { kind: 'hide-message', room: 'r', index: 1 },
      { kind: 'erase-text', room: 'r', index: 0, edit: 2, content },
    ]);
  }
});

test('the record of a deleted import has the same bytes as in the command-line client, and no text', () => {
  const record = (message: Text) => toHex(encodeDeletedImport(1, 'ada', message) ?? new Uint8Array());
  const start = '0201000000000000000000000000';
  assert.equal(record({ ...TEXT, nick: 'Mia' }), `${start}030000004d696101070000000000000000000000`);
  const stamped = { ...TEXT, text: '[log 20:01] secret', originalTimeUs: null };
  assert.equal(record(stamped), `${start}03000000616461000c0000005b6c6f672032303a30315d20`);
  assert.equal(record({ ...TEXT, originalTimeUs: null }), '');
});
