import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ByteClient } from '../src/application/api.ts';
import { TypesChangedError } from '../src/application/errors.ts';
import { withTypes } from '../src/application/typed-client.ts';
import { RejectedError } from '../src/client/query-client.ts';
import type { App } from '../src/codec.ts';

const app: App = {
  command: 'unit',
  output: 'unit',
  query: 'u8',
  response: { enum: [['Yes', 'unit']] },
  error: 'unit',
  types: {},
};
const ask = (changes: Partial<App>, queryStale: ByteClient['queryStale']) =>
  withTypes({ ...app, ...changes }, { queryStale } as ByteClient).queryStale(7);

test('a query names its version from version 2 on, with the same bytes as in Rust', async () => {
  const sent: string[] = [];
  for (const changes of [{}, { queryVersion: 2 }]) {
    await ask(changes, (bytes) => (sent.push(String.fromCharCode(...bytes)), Promise.resolve(Uint8Array.of(1, 0))));
  }
  assert.deepEqual(sent, ['\x07', '\xff\xff\xff\xff\xffoutvote-query/1\x02\x00\x07']);
});

test('another version and an unknown variant give the same error, but an unsupported type does not', async () => {
  const rejection = () => Promise.reject(new RejectedError({ code: 'types-changed', message: '' }));
  const secondVariant = () => Promise.resolve(Uint8Array.of(1, 1));
  await assert.rejects(ask({}, rejection), TypesChangedError);
  await assert.rejects(ask({}, secondVariant), TypesChangedError);
  await assert.rejects(ask({ response: { unknown: 'of a test' } }, secondVariant), { name: 'CodecError' });
});
