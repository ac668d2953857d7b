import assert from 'node:assert/strict';
import test from 'node:test';
import { directionOf, splitAtMentions, withIsolatedMentions } from '../../src/lib/text/direction.ts';
import { escapeName } from '../../src/lib/text/escape.ts';
import { findIn, folded, startingWith } from '../../src/lib/text/search.ts';

function match(text: string, typed: string): string | null {
  const range = findIn(text, folded(typed));
  return range && text.slice(range.start, range.end);
}

test('a search finds a text whatever keyboard wrote either, and marks the original letters', () => {
  for (const [text, typed, marked] of [
    ['at the café now', 'cafe', 'café'],
    ['at the cafe\u0301 now', 'CAFÉ', 'cafe\u0301'],
    ['at the cafe now', 'café', 'cafe'],
    ['it’s closed', "it's", 'it’s'],
    ["it's closed", 'it´s', "it's"],
    ['the “best” – really', '"best" -', '“best” –'],
    ['Große Straße 5', 'strasse', 'Straße'],
    ['İİ Işık', 'isik', 'Işık'],
    ['Łódź, Søren', 'lodz, soren', 'Łódź, Søren'],
    ['ΟΔΌΣ 1', 'οδος', 'ΟΔΌΣ'],
    ['שָׁלוֹם לך', 'שלום', 'שָׁלוֹם'],
    ['أَهْلًا', 'اهلا', 'أَهْلًا'],
    ['😀 ﬁne ＡＢＣ', 'fine abc', 'ﬁne ＡＢＣ'],
    ['10\u00a0km', '10 km', '10\u00a0km'],
  ] as const) {
    assert.equal(match(text, typed), marked);
  }
});

test('marks that make another word still count in a search', () => {
  assert.deepEqual(
    [match('がき', 'かき'), match('कील', 'कल'), match('한', '하'), match('a', '\u0301')],
    [null, null, null, null],
  );
});

test('a name that was typed in full is suggested before longer ones', () => {
  const people = ['Tomas', 'Tóm', 'TOM', 'Tom', 'Atom'].map((name) => ({ name }));
  assert.deepEqual(
    startingWith(people, 'Tom').map(({ name }) => name),
    ['Tom', 'TOM', 'Tóm', 'Tomas'],
  );
});

test('a mention does not decide the direction of a text', () => {
  assert.deepEqual(['@Tom @Mia, מתי?', '@דנה when?', 'hi @Tom מתי', '@Tom when?', '@דנה'].map(directionOf), [
    'rtl',
    'ltr',
    'auto',
    'auto',
    'auto',
  ]);
  assert.equal(withIsolatedMentions('@Tom, מתי?'), '\u2068@Tom\u2069, מתי?');
  assert.deepEqual(splitAtMentions('tom@example.org מתי'), ['tom@example.org מתי']);
});

test('a name keeps the marks that scripts need, but no taller stack', () => {
  for (const name of ['Nguyễn', 'བསྒྲུབས', 'မြွှော်', 'שָׁלוֹם'.normalize()]) {
    assert.equal(escapeName(name), name);
  }
  assert.equal(escapeName(`x${'\u0301'.repeat(7)}`), `x${'\u0301'.repeat(5)}\\u{301}\\u{301}`);
});

test('a search finds a text that has all its words, in any order', () => {
  assert.equal(match('bring the long Rope', 'rope bring'), 'Rope');
  assert.equal(match('明日の天気は晴れ', '晴れ 明日'), '晴れ');
  assert.deepEqual([match('bring the rope', 'rope hut'), match('line 17', 'line 7')], [null, null]);
});
