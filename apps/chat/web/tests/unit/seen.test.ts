/** What counts as read, given the messages on the screen. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { provisionalIndex } from '../../src/lib/chat/order.ts';
import { NO_MESSAGES, type Screen, seenOn } from '../../src/lib/chat/seen.ts';

const A = provisionalIndex('a');
const B = provisionalIndex('b');
const C = provisionalIndex('c');

/** The messages 10, 12 and 14 each have a reaction, and the first one has been read. */
const seen = (screen: Partial<Screen>) =>
  seenOn({
    rows: [10, 12, 14].map((index) => ({ index })),
    waiting: [],
    newest: 15,
    hasLater: false,
    unread: [12, 14],
    visible: [],
    skipped: NO_MESSAGES,
    ...screen,
  });

test('the position follows the last visible row, and takes in the reactions at the end', () => {
  assert.deepEqual(seen({ visible: [10, 12] }), { next: 13, waiting: [] });
  assert.deepEqual(seen({ visible: [12, 14] }), { next: 16, waiting: [] });
  assert.deepEqual(seen({ visible: [12, 14], hasLater: true, newest: 900 }), { next: 15, waiting: [] });
  assert.deepEqual(seen({ rows: [], unread: [] }), { next: 16, waiting: [] });
  assert.equal(seen({ visible: [] }), null);
});

test('an unread message above the screen holds the position, unless the user has skipped it', () => {
  assert.equal(seen({ visible: [14] }), null);
  assert.equal(seen({ visible: [14], skipped: { newest: 11, waiting: [] } }), null);
  assert.equal(seen({ visible: [14], skipped: { newest: 12, waiting: [] } })?.next, 16);
  assert.equal(seen({ visible: [10, 12, 14], unread: [9, 10, 12, 14] }), null, 'it is not loaded');
});

test('unconfirmed messages follow the same rule', () => {
  const night = { waiting: [A, B, C], unread: [A, B, C] };
  assert.deepEqual(seen({ ...night, visible: [12, 14] }), { next: 16, waiting: [] });
  assert.deepEqual(seen({ ...night, visible: [A, B] }), { next: 16, waiting: [A, B] });
  assert.equal(seen({ ...night, visible: [B, C] }), null);
  assert.equal(seen({ ...night, visible: [A, B], unread: [14, A, B, C] }), null);
  assert.deepEqual(seen({ ...night, visible: [B, C], skipped: { newest: 15, waiting: [A] } })?.waiting, [A, B, C]);
});

test('the position passes neither a message that has moved down, nor one that is not loaded yet', () => {
  const rows = [{ index: 10 }, { index: 14 }, { index: 12, below: 14 }];
  assert.equal(seen({ rows, unread: [14, 12], visible: [10, 14] })?.next, 12);
  assert.equal(seen({ rows, unread: [14, 12], visible: [14, 12] })?.next, 16);
  assert.equal(seen({ newest: 12, unread: [12], visible: [12, 14] })?.next, 13, 'the user’s own message came early');
});
