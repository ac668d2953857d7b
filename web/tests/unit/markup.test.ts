import assert from 'node:assert/strict';
import test from 'node:test';
import { blocks, isPlain, mentionsIn } from '../../src/lib/chat/markup.ts';
import { zip } from '../../src/lib/zip.ts';

const names = new Set(['Mira', 'Mira Two', '<b>']);
/** The text in short: each piece with the first letter of its kind. */
const short = (text: string) =>
  blocks(text, names).map((block) =>
    block.kind === 'code' ? `CODE ${block.text}` : block.pieces.map((piece) => `${piece.kind[0]}:${piece.text}`).join('|'),
  );

test('a text is code, links, mentions, and the rest as it is', () => {
  assert.deepEqual(short('see `a b` at https://example.org/x, @Mira'), [
    't:see |c:a b|t: at |l:https://example.org/x|t:, |m:@Mira',
  ]);
  assert.deepEqual(short('one\n```js\nlet a = `1`;\n\n```\ntwo'), ['t:one', 'CODE let a = `1`;\n', 't:two']);
  assert.deepEqual(short('```\na\n```'), ['CODE a']);
  assert.deepEqual(short('``` no fence'), ['t:``` no fence']);
  assert.deepEqual(short('  blanks \n\n stay '), ['t:  blanks \n\n stay ']);
});

test('a text that is taken for plain is one piece', () => {
  const texts = [
    'hello',
    ' a_b *c* <b> ',
    'http: and // do not link',
    'see https://example.org',
    'a `b`',
    '@Mira',
    'two\nlines',
    '',
  ];
  assert.deepEqual(texts.filter(isPlain), texts.slice(0, 2));
  texts.filter(isPlain).forEach((text) => assert.deepEqual(short(text), [`t:${text}`]));
});

test('the longest name is meant, as a word of its own', () => {
  assert.deepEqual(short('@Mira Two and @Miranda, mail@Mira'), ['m:@Mira Two|t: and @Miranda, mail@Mira']);
  const people = [
    { key: 'a', name: 'Mira' },
    { key: 'b', name: '<b>' },
    { key: 'c', name: 'Ola' },
  ];
  assert.deepEqual(mentionsIn('@<b> @Mira `@Ola`', people), ['a', 'b']);
  assert.deepEqual(mentionsIn('@Mira · 00951', [...people, { key: 'd', name: 'Mira · 00951' }]), ['a']);
});

test('a folder has the bytes that every unpacker reads', () => {
  const bytes = Buffer.concat(zip([{ name: 'é.txt', text: 'hello' }]));
  assert.equal(bytes.readUInt32LE(0), 0x04034b50);
  assert.equal(bytes.readUInt32LE(14), 0x3610a686, 'the check sum of hello');
  assert.equal(bytes.readUInt32LE(bytes.length - 22), 0x06054b50);
  assert.equal(bytes.readUInt32LE(bytes.length - 6), bytes.indexOf(Buffer.from([0x50, 0x4b, 1, 2])));
});
