import assert from 'node:assert/strict';
import test from 'node:test';
import { connectBytes } from '../src/application/client.ts';

test('a wrong key is rejected, and a key under the wrong option is not ignored', async () => {
  const cluster = '0'.repeat(64);
  const key = new Uint8Array(32);
  const short = new Uint8Array(31);
  await assert.rejects(connectBytes({ cluster, userKey: short }), /TypeError: userKey must be/);
  await assert.rejects(connectBytes({ cluster, secretKey: key } as never), /Pass the same key as userKey/);
});
