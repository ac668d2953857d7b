import assert from 'node:assert/strict';
import test from 'node:test';
import { lastSeen, recordLastSeen } from '../../src/lib/committee/last-seen.ts';

// H39
test('the latest block is saved once per second and when the tab closes, and never falls', (context) => {
  context.mock.timers.enable({ apis: ['setTimeout'] });
  const written = [] as string[];
  const tab = new EventTarget();
  const localStorage = { getItem: () => written.at(-1) ?? null, setItem: (_: string, text: string) => written.push(text) };
  Object.defineProperty(globalThis, 'localStorage', { value: localStorage });
  Object.assign(globalThis, { addEventListener: tab.addEventListener.bind(tab) });
  const record = recordLastSeen('cluster');
  [1, 2, 3].forEach((block) => record(block));
  context.mock.timers.tick(1_000);
  record(4);
  assert.deepEqual(written, ['1', '3']);
  tab.dispatchEvent(new Event('pagehide'));
  recordLastSeen('cluster')(2);
  assert.equal(lastSeen('cluster'), 4);
});
