import assert from 'node:assert/strict';
import test from 'node:test';
import { beginning, excerpt, splitLinks } from '../../src/lib/chat/text.ts';
import { dayName, shortTime } from '../../src/lib/times.ts';
import { payloads } from '../support/payloads.ts';

const links = (text: string) => splitLinks(text).filter((_, at) => at % 2 === 1);

test('addresses become links, without the sentence around them', () => {
  assert.deepEqual(splitLinks('see https://x.org/a_(b).'), ['see ', 'https://x.org/a_(b)', '.']);
  assert.deepEqual(links('(http://x.org/?a=b&c#d), then HTTPS://Y.ORG/!'), ['http://x.org/?a=b&c#d', 'HTTPS://Y.ORG/']);
  assert.deepEqual(links('https://x.org/\u202egro.y'), ['https://x.org/'], 'nothing unseen is part of a link');
});

// Faults: F-W01
test('nothing but an address becomes a link, and no character is lost', () => {
  for (const text of [
    '',
    'http://',
    'http://...',
    'xhttp://y',
    'javascript:alert(1)//x',
    'data:text/html,x',
    'ftp://x.org',
    ...payloads(),
  ]) {
    assert.deepEqual(splitLinks(text), [text]);
  }
});

test('of a long text the beginning is shown first', () => {
  const lines = (count: number) => Array.from({ length: count }, (_, at) => `line ${at}`).join('\n');
  assert.equal(beginning(lines(20)), lines(20));
  assert.equal(beginning(lines(21)), lines(20));
  assert.equal(beginning('x'.repeat(2_000)).length, 2_000);
  assert.equal(beginning('x'.repeat(2_001)).length, 2_000);
  assert.equal(beginning(`${'x'.repeat(1_999)}😀`), 'x'.repeat(1_999), 'a character stays whole');
  assert.equal(beginning(`${'x '.repeat(990)}https://x.org/${'y'.repeat(99)}`), 'x '.repeat(990), 'a link stays whole');
  const link = `https://x.org/${'y'.repeat(3_000)}`;
  assert.equal(beginning(`${link}\n${'x\n'.repeat(30)}`), `${link}\n${'x\n'.repeat(18)}x`, 'something is shown');
});

test('what was found is shown with whole words before it', () => {
  const found = (text: string, sought: string) => excerpt(text, text.indexOf(sought));
  const text = 'Hi! I am Tom. Shall we meet at seven?';
  assert.equal(found(text, 'Tom'), text);
  assert.equal(found(text, 'seven'), '… I am Tom. Shall we meet at seven?');
  assert.equal(found(`a ${'x'.repeat(29)} y`, 'y'), `… ${'x'.repeat(29)} y`, 'a word that begins just there');
  assert.equal(found(`${'x'.repeat(99)}y`, 'y'), `… ${'x'.repeat(30)}y`, 'where there is one long word, a part of it');
});

test('what is new grows old while a page is open', () => {
  const nowMs = new Date(2026, 11, 21, 12).valueOf();
  const after = (minutes: number) => [
    shortTime(nowMs * 1_000, nowMs + minutes * 60_000),
    dayName(nowMs * 1_000, nowMs + minutes * 60_000),
  ];
  assert.deepEqual(after(0), ['now', 'Today']);
  assert.match(after(2)[0] ?? '', /12/);
  assert.notEqual(after(24 * 60)[1], 'Today');
});
