import assert from 'node:assert/strict';
import test from 'node:test';
import { shownLink, splitLinks, targetOf } from '../../src/lib/chat/links.ts';
import { beginning, excerpt } from '../../src/lib/chat/text.ts';
import { EMOJI, emojiIn, emojiName } from '../../src/lib/text/emoji.ts';
import { clock, dayName, followTimeZone, shortTime } from '../../src/lib/text/times.ts';
import { payloads } from '../support/payloads.ts';

const links = (text: string) => splitLinks(text).filter((_, at) => at % 2 === 1);

test('addresses become links, without the sentence around them', () => {
  assert.deepEqual(splitLinks('see https://x.org/a_(b).'), ['see ', 'https://x.org/a_(b)', '.']);
  assert.deepEqual(links('(http://x.org/?a=b&c#d), then HTTPS://Y.ORG/!'), ['http://x.org/?a=b&c#d', 'HTTPS://Y.ORG/']);
  assert.deepEqual(links('https://x.org/\u202egro.y'), ['https://x.org/'], 'nothing unseen is part of a link');
});

test('an address that begins with www. is a link to HTTPS', () => {
  const found = links('see www.example.org/a?b, (WWW.x.co.uk:8443) _www.münchen.de_ 见www.x.cn。 http://www.x.org');
  assert.deepEqual(found, ['www.example.org/a?b', 'WWW.x.co.uk:8443', 'www.münchen.de', 'www.x.cn', 'http://www.x.org']);
  assert.deepEqual(found.map(shownLink), found);
  assert.deepEqual(['www.x.org/a', 'http://www.x.org'].map(targetOf), ['https://www.x.org/a', 'http://www.x.org']);
  assert.deepEqual(links('awww.so.cute www. www.txt www.x:alert(1) a@www.x.org www.bank.org@evil.org /var/www.old.d'), []);
  assert.equal(shownLink('www.\u0430pple.com/a'), 'www.xn--pple-43d.com/a');
});

test('times follow a change of the time zone', (context) => {
  const before = process.env['TZ'];
  context.after(() => (before === undefined ? delete process.env['TZ'] : (process.env['TZ'] = before), followTimeZone()));
  const noonIn = (zone: string) => ((process.env['TZ'] = zone), followTimeZone(), clock(12 * 3_600e6));
  assert.match(noonIn('UTC'), /12.00/);
  assert.match(noonIn('Asia/Kolkata'), /(5|17).30/);
});

test('a link ends where a reader would end it, in every script and inside marks', () => {
  const link = 'https://example.org/plan';
  for (const around of [
    '见 %。明天见（九点）',
    '见%明天见',
    '「%」を見て',
    '%를 봐',
    '%، ثم',
    '%।',
    '„%“',
    '«%»',
    '%…',
    '%👍',
    '**%**',
    '_see %_',
    '~~%~~',
    '[plan](%)',
    '[%]',
    "'%'",
    '||%||',
    '<%>',
  ]) {
    assert.deepEqual(links(around.replace('%', link)), [link], around);
  }
  assert.deepEqual(links(`[${link}](${link})`), [link, link]);
  for (const path of [
    'wiki/北京',
    'wiki/東京2020オリンピック',
    'wiki/हिन्दी',
    'wiki/Bose–Einstein',
    '?a[]=1&b={c}',
    'v=ab_',
    `?to=${link}`,
  ]) {
    assert.deepEqual(links(`see https://example.org/${path}.`), [`https://example.org/${path}`]);
  }
});

test('a host that looks like another one is shown as what it is', () => {
  assert.equal(shownLink('https://\u0430pple.com/ü'), 'https://xn--pple-43d.com/ü');
  assert.equal(shownLink('https://\u0430\u0440\u0440\u04cf\u0435.com'), 'https://xn--80ak6aa92e.com');
  assert.equal(shownLink('https://bank.org@evil.org:8/a@b'), 'https://evil.org:8/a@b');
  assert.equal(shownLink('https://bank.org:x@münchen.de'), 'https://xn--mnchen-3ya.de');
  assert.equal(shownLink('http://%65vil.org'), 'http://evil.org');
  assert.match(shownLink('https://bank.org\u2215login.evil.org'), /^https:\/\/bank\.xn--[\w-]+\.evil\.org$/);
  assert.match(shownLink('https://w\u0131kipedia.org'), /xn--/);
  for (const link of [
    'HTTPS://Example.org:443/A',
    'https://münchen.de/',
    'https://президент.рф',
    'https://日本語.jp',
    'http://[::1]:4000/',
  ]) {
    assert.equal(shownLink(link), link);
  }
});

test('each emoji is one, however many characters it has', () => {
  const long = ['👩🏽‍❤️‍💋‍👨🏿', '👨‍👩‍👧‍👦', '🏴\u{e0067}\u{e0062}\u{e0073}\u{e0063}\u{e0074}\u{e007f}', '🇳🇴', '7️⃣', '🏳️‍🌈'];
  const all = [...long, ...EMOJI.map(({ symbol }) => symbol)];
  assert.deepEqual(emojiIn(`7 of ${all.join('')}`), all);
  assert.equal(emojiName('\u2764'), 'Heart');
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
