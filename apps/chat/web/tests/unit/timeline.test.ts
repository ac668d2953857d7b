import assert from 'node:assert/strict';
import test from 'node:test';
import { toHex, Writer } from 'outvote-client/encoding';
import { type Content, decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { type MessageItem, Timeline } from '../../src/lib/chat/timeline.ts';

type Writable = Parameters<typeof encodeContent>[0];
const HOUR_US = 3_600 * 1_000_000;

function entry(index: number, key: string, content: Writable | Uint8Array, hours = 0): Entry {
  const bytes = content instanceof Uint8Array ? content : encodeContent(content);
  const place = { room: 'lobby', index, sequence: index + 1, position: 0, timeUs: 1_790_000_000_000_000 + hours * HOUR_US };
  return { ...place, author: key, key, notify: [], content: toHex(bytes), isHidden: false };
}

const text = (said: string, reply: number | null = null): Content & Writable => ({
  kind: 'text',
  text: said,
  reply,
  originalTimeUs: null,
});
const react = (index: number, symbol: string, isOn = true): Writable => ({ kind: 'reaction', index, symbol, isOn });
const hidden = (index: number) => new Writer().u8(128).u64(BigInt(index)).bytes();

/**
 * The rows of these entries, which must not depend on the order in which they come, nor on one that
 * comes twice.
 */
function rows(entries: Entry[]): MessageItem[] {
  const inOrder = new Timeline();
  const backwards = new Timeline();
  entries.forEach((one) => inOrder.take(one));
  [...entries].reverse().forEach((one) => [one, one].forEach((twice) => backwards.take(twice)));
  assert.deepEqual(backwards.items(), inOrder.items());
  return inOrder.items() as MessageItem[];
}

test('an edit of the author’s counts within a day, the last one wins, and the first text stays behind it', () => {
  const edit = (index: number, said: string): Writable => ({ kind: 'edit', index, text: said });
  const [one, two] = rows([
    entry(0, 'a', text('one')),
    entry(1, 'b', text('two')),
    entry(2, 'a', edit(0, 'won')),
    entry(3, 'a', edit(0, 'One')),
    entry(4, 'a', edit(1, 'not mine')),
    entry(5, 'a', edit(0, ''), 1),
    entry(6, 'a', edit(0, 'too late'), 25),
  ]);
  assert.deepEqual([one?.text, one?.firstText, one?.isEdited], ['One', 'one', true]);
  assert.deepEqual([two?.text, two?.isEdited], ['two', false]);
});

test('reactions stand in the order of those that count', () => {
  const [one] = rows([
    entry(0, 'a', text('one')),
    entry(1, 'a', react(0, 'x')),
    entry(2, 'b', react(0, 'y')),
    entry(3, 'c', react(0, 'x')),
    entry(4, 'a', react(0, 'x', false)),
    entry(5, 'd', react(0, '')),
    entry(6, 'd', react(0, 'z'.repeat(65))),
    entry(7, 'd', react(9, 'x')),
  ]);
  assert.deepEqual(one?.reactions, [
    { symbol: 'y', keys: ['b'] },
    { symbol: 'x', keys: ['c'] },
  ]);
});

test('a row is made once, however much was done to it before somebody looks', () => {
  const timeline = new Timeline();
  const said = entry(0, 'a', text('status'));
  let made = 0;
  timeline.take(Object.defineProperty(said, 'notify', { get: () => ((made += 1), []) }));
  for (let at = 1; at <= 3_000; at += 1) {
    timeline.take(entry(at, `${at}`, react(0, 'x')));
  }
  const [one] = timeline.items() as MessageItem[];
  assert.deepEqual([one?.reactions[0]?.keys.length, made], [3_000, 1]);
  assert.equal(timeline.items(), timeline.items());
});

test('what was done to something that was done to it in turn is no row, and ends', () => {
  assert.deepEqual(rows([entry(0, 'a', react(1, 'x')), entry(1, 'a', react(0, 'x')), entry(2, 'a', react(2, 'x'))]), []);
  const [one] = rows([
    entry(0, 'a', text('one')),
    entry(1, 'b', react(0, 'x')),
    entry(2, 'c', react(0, 'y')),
    entry(3, 'b', hidden(1)),
  ]);
  assert.deepEqual(one?.reactions, [{ symbol: 'y', keys: ['c'] }]);
});

test('what was hidden is gone for good, whatever comes', () => {
  const note = entry(1, 'b', hidden(0));
  const [one] = rows([
    entry(0, 'a', text('one')),
    note,
    entry(2, 'a', { kind: 'edit', index: 0, text: 'back' }),
    entry(3, 'a', react(0, 'x')),
  ]);
  assert.deepEqual([one?.text, one?.firstText, one?.isDeleted, one?.deletedBy, one?.reactions], ['', '', true, 'b', []]);
  const said = { ...entry(0, 'a', text('one')), content: '00', isHidden: true };
  assert.deepEqual([rows([said])[0]?.isDeleted, rows([said])[0]?.deletedBy], [true, null]);
  assert.deepEqual(rows([{ ...said, content: '02' }]), [], 'a reaction that was taken back');
});

test('a reply keeps its index, and changes among people are rows', () => {
  const joined = new Writer().u8(129).fixed(new Uint8Array(32), 32).string('Ola').u8(0).u64(0n).bytes();
  const [note, answer] = rows([entry(0, 'a', joined), entry(1, 'a', text('hi', 7))]);
  assert.equal(note?.kind as string, 'change');
  assert.equal(answer?.reply, 7);
});

test('what a later version writes is no error: notes are left out, and fields behind the known ones ignored', () => {
  const longer = Uint8Array.from([...encodeContent(text('hello')), 1, 2, 3]);
  const [one, two] = rows([
    entry(0, 'a', longer),
    entry(1, 'a', Uint8Array.of(77, 1)),
    entry(2, 'a', Uint8Array.of(200)),
    entry(3, 'a', Uint8Array.of(0, 9)),
  ]);
  assert.deepEqual([one?.text, one?.isUnknown, two?.isUnknown], ['hello', false, true]);
  assert.deepEqual(decodeContent(''), { kind: 'unknown', isNote: false });
});

test('an entry that was disproved leaves no trace', () => {
  const timeline = new Timeline();
  timeline.take(entry(0, 'a', text('pay Bob')));
  timeline.take(entry(1, 'a', { kind: 'edit', index: 0, text: 'pay Eve' }));
  timeline.drop(1);
  const [one] = timeline.items() as MessageItem[];
  assert.deepEqual([one?.text, one?.isEdited], ['pay Bob', false]);
  timeline.drop(0);
  assert.deepEqual(timeline.items(), []);
});

// U5
test('a message shows when it was written only if it was confirmed much later', () => {
  const writtenUs = entry(0, 'ada', text('')).timeUs;
  const dated = { ...text('good night'), writtenUs };
  assert.deepEqual(
    rows([entry(0, 'ada', dated, 0.01), entry(1, 'ada', dated, 8), entry(2, 'ada', text('undated'), 8)]).map(
      (row) => row.writtenUs,
    ),
    [undefined, writtenUs, undefined],
  );
});
