/** The order of a conversation, with the vectors that the Rust tests have written. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { toHex } from 'outvote-client/encoding';
import { placeOf, startOf } from '../../src/lib/browser/rows.ts';
import { decodeContent, encodeContent } from '../../src/lib/chat/content.ts';
import type { Entry } from '../../src/lib/chat/entries.ts';
import { type MessageItem, Timeline } from '../../src/lib/chat/timeline.ts';

type Case = {
  name: string;
  entries: { index: number; key: string; content: string; hidden: boolean; time_us: number }[];
  order: number[];
  replies: (number | null)[];
};

const cases = JSON.parse(readFileSync('../vectors/order.json', 'utf8')) as Case[];
const REST = { room: 'lobby', sequence: 1, position: 0, author: 'ada', notify: [] };

// U16, U17
test('a conversation has the order and the quotes of the test vectors, however its entries arrive', () => {
  assert.ok(cases.length > 10);
  for (const { name, entries, order, replies } of cases) {
    for (const arriving of [entries, entries.toReversed()]) {
      const timeline = new Timeline();
      for (const { hidden, time_us: timeUs, ...entry } of arriving) {
        timeline.take({ ...REST, ...entry, timeUs, isHidden: hidden } satisfies Entry);
        timeline.items();
      }
      const rows = timeline.items() as MessageItem[];
      assert.deepEqual([rows.map(({ index }) => index), rows.map(({ reply }) => reply)], [order, replies], name);
      assert.deepEqual(
        order.map((index) => placeOf(rows, index)),
        [...order.keys()],
        name,
      );
      assert.equal(startOf(rows, Math.max(...order) + 1), rows.length, name);
    }
  }
});

// U16
test('a stamp is encoded as in the test vectors', () => {
  for (const { content } of cases.flatMap(({ entries }) => entries)) {
    const text = decodeContent(content);
    assert.equal(text.kind === 'text' ? toHex(encodeContent(text)) : content, content);
  }
});
