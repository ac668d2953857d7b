/** The note about the time in which one machine ran the chat. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { founderNotice } from '../../src/lib/committee/founder-notice.ts';

test('the founder of a successor is not said to have run the earlier cluster alone', () => {
  assert.match(founderNotice('one machine', 7, 0) ?? '', /ran this chat alone/);
  assert.equal(founderNotice('one machine', 7, 7), null);
  assert.match(founderNotice('one machine', 8, 7) ?? '', /messages from that time/);
});
