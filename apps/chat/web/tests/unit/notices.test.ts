/** Which messages trigger a notification. */

import assert from 'node:assert/strict';
import test from 'node:test';

// Outside of a page nothing follows these values, and there is no storage but the page's own.
const plain = (value: unknown) => value;
Object.assign(globalThis, { $state: Object.assign(plain, { raw: plain }), Notification: { permission: 'default' } });
await import('../../src/lib/storage/fallback.ts');
const { blocked } = await import('../../src/state/blocked.svelte.ts');
const { NotificationSettings } = await import('../../src/state/notification-settings.svelte.ts');

const room = (members: number, name = 'attic') => ({ name, direct: null, members, role: 'member' }) as const;
const direct = { ...room(2, 'letters'), direct: { key: 'sam', name: 'Sam' } };
const plainLine = { key: 'sam', notify: [] };
const mention = { key: 'sam', notify: ['me'] };

test('direct messages and rooms of up to 20 people notify always, others on mentions', () => {
  const notices = new NotificationSettings();
  const rooms = [direct, room(20), room(21), { ...room(3), role: null }, room(5, 'constructor')];
  assert.deepEqual(
    rooms.map((one) => notices.isWanted(one, plainLine, 'me')),
    [true, true, false, false, true],
  );
  assert.equal(notices.isWanted(room(21), mention, 'me'), true);
});

test('who is blocked notifies of nothing', () => {
  const notices = new NotificationSettings();
  blocked.set('sam', true);
  assert.deepEqual([notices.isWanted(room(3), mention, 'me'), notices.level(direct)], [false, 'never']);
  blocked.set('sam', false);
  assert.equal(notices.isWanted(room(3), mention, 'me'), true);
});

test('a room’s notification preference and a declined offer are kept for the next visit', async () => {
  const notices = new NotificationSettings();
  assert.equal(notices.isUndecided, true);
  notices.decline();
  await notices.set('quiet', 'never');
  const next = new NotificationSettings();
  assert.deepEqual([next.isUndecided, next.isWanted(room(3, 'quiet'), mention, 'me')], [false, false]);
});
