import assert from 'node:assert/strict';
import test from 'node:test';
import { blocks, isPlain, mentionsIn } from '../../src/lib/chat/markup.ts';
import { partialMention } from '../../src/lib/chat/mentions.ts';
import { zip } from '../../src/lib/encoding/zip.ts';

const names = new Set(['Mira', 'Mira Two', '<b>']);
/** The text in short: each piece with the first letter of its kind. */
const short = (text: string, shown?: number) =>
  blocks(text, names, shown).map((block) =>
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

test('code between three strokes is code: on one line, in a list, and where it is cut', () => {
  assert.deepEqual(short('run ```make all``` first'), ['t:run |c:make all|t: first']);
  assert.deepEqual(short('``a ` b`` and ```c```'), ['c:a ` b|t: and |c:c']);
  assert.deepEqual(short('1. run\n   ```sh\n   make\n     all\n   ```\n2. wait'), ['t:1. run', 'CODE make\n  all', 't:2. wait']);
  assert.deepEqual(short('- ```\n  make\n  ```'), ['t:-', 'CODE make']);
  assert.deepEqual(short('so ```cd x\nmake``` then'), ['t:so', 'CODE cd x\nmake', 't: then']);
  assert.deepEqual(short('```\na = "```"\n```'), ['CODE a = "```"']);
  assert.deepEqual(short('a\n```\nb\nc\n```\nd', 7), ['t:a', 'CODE b']);
  assert.deepEqual(short('abc\n```\nb\n```', 2), ['t:ab']);
});

test('a name is meant in lower case, and where a language writes no blanks', () => {
  const people = ['Olga', 'Ben', 'ben', '小明', 'राम'].map((name) => ({ key: name, name }));
  const named = (text: string) => mentionsIn(text, people).join();
  assert.deepEqual(['@olga', '请@OLGA来', '＠Olgaさん', '@olga님', '@olgas', 'x@olga'].map(named), [
    'Olga',
    'Olga',
    'Olga',
    'Olga',
    '',
    '',
  ]);
  assert.deepEqual(['@Ben', '@ben', '@BEN', '@小明你好', '@राम ', '@रामू'].map(named), ['Ben', 'ben', '', '小明', 'राम', '']);
  assert.deepEqual(['请@ol', '(@', 'mail@ol', 'x.org/@ol', '@ol '].map(partialMention), [
    'ol',
    '',
    undefined,
    undefined,
    undefined,
  ]);
});

test('a text that is taken for plain is one piece', () => {
  const texts = [
    'hello',
    ' a_b *c* <b> ',
    'http: and // do not link',
    'see https://example.org',
    'see www.example.org',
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
  const bytes = Buffer.concat(zip([{ name: 'é.txt', content: 'hello' }]) as Uint8Array[]);
  assert.equal(bytes.readUInt32LE(0), 0x04034b50);
  assert.equal(bytes.readUInt32LE(14), 0x3610a686, 'the check sum of hello');
  assert.equal(bytes.readUInt32LE(bytes.length - 22), 0x06054b50);
  assert.equal(bytes.readUInt32LE(bytes.length - 6), bytes.indexOf(Buffer.from([0x50, 0x4b, 1, 2])));
});

test('a folder with more entries than two bytes count says how many it has', () => {
  const bytes = Buffer.concat(
    zip(Array.from({ length: 70_000 }, (_, at) => ({ name: `${at}`, content: new Uint8Array() }))) as Uint8Array[],
  );
  const wide = Number(bytes.readBigUInt64LE(bytes.length - 22 - 12));
  assert.deepEqual([bytes.readUInt32LE(wide), bytes.readBigUInt64LE(wide + 32)], [0x06064b50, 70_000n]);
});

test('the work for a text grows with its length, and not with its square or the number of people', (context) => {
  const people = new Set(Array.from({ length: 200 }, (_, at) => `name${at}`));
  const tests = context.mock.method(RegExp.prototype, 'test');
  for (const text of ['http://('.repeat(100), '@'.repeat(800)]) {
    tests.mock.resetCalls();
    blocks(text, people);
    assert.ok(tests.mock.callCount() < 30 * text.length, `${tests.mock.callCount()} tests for ${text.slice(0, 8)}`);
  }
});
