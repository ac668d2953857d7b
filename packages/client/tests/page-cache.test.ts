/** A page that is frozen for the Back button must hold no transaction that blocks other tabs. */

import assert from 'node:assert/strict';
import test from 'node:test';
import { setImmediate } from 'node:timers/promises';

const page = new EventTarget();
const transactions: { isAborted: boolean; oncomplete?: () => void; onabort?: () => void }[] = [];
const connection = {
  close: () => undefined,
  transaction() {
    const transaction: (typeof transactions)[number] = { isAborted: false };
    transactions.push(transaction);
    return Object.assign(transaction, { abort: () => ((transaction.isAborted = true), transaction.onabort?.()) });
  },
};
function open() {
  const request: { result: unknown; onsuccess?: () => void } = { result: connection };
  queueMicrotask(() => request.onsuccess?.());
  return request;
}
Object.assign(globalThis, { addEventListener: page.addEventListener.bind(page), indexedDB: { open } });
const { transact } = await import('../src/storage/database.ts');

test('a transaction is aborted when the page is frozen, and repeated only after it is restored', async () => {
  const states = async () => (await setImmediate(), transactions.map(({ isAborted }) => (isAborted ? 'aborted' : 'open')));
  const writing = transact(['outbox'], 'readwrite', () => Promise.resolve('written'));
  assert.deepEqual(await states(), ['open']);
  page.dispatchEvent(Object.assign(new Event('pagehide'), { persisted: true }));
  assert.deepEqual(await states(), ['aborted']);
  page.dispatchEvent(new Event('pageshow'));
  assert.deepEqual(await states(), ['aborted', 'open']);
  transactions[1]?.oncomplete?.();
  assert.equal(await writing, 'written');
});
