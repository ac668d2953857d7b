import assert from 'node:assert/strict';
import { test } from 'node:test';
import { ownGateways } from '../src/application/own-gateway.ts';

const SITE = 'http://localhost';

test('a deep link uses the nearest directory that has the web API', async ({ mock }) => {
  const routes = [`${SITE}/api/v1/cluster`, `${SITE}/app/api/v1/cluster`];
  mock.method(globalThis, 'fetch', async (url: string) => new Response(routes.includes(url) ? '{"committee": ""}' : '<html>'));
  assert.deepEqual(await ownGateways(`${SITE}/a/b/c/d/e/f`), [SITE]);
  assert.deepEqual(await ownGateways(`${SITE}/app`), [`${SITE}/app`]);
  assert.deepEqual(await ownGateways(`${SITE}/app/groups/7`), [`${SITE}/app`]);
});

test('a page at the root sends no probe, and an offline page keeps every candidate', async ({ mock }) => {
  const fetching = mock.method(globalThis, 'fetch', () => Promise.reject(new TypeError('offline')));
  assert.deepEqual(await ownGateways(SITE), [SITE]);
  assert.equal(fetching.mock.callCount(), 0);
  assert.deepEqual(await ownGateways(`${SITE}/groups`), [`${SITE}/groups`, SITE]);
});
