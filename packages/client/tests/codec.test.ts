// Checks the encoder against the generated module and the vectors of the Rust test in
// crates/operator/tests/types. The type checker also checks the samples against the declarations.

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import { test } from 'node:test';
import { pathToFileURL } from 'node:url';
import type { app as sampleApp, Sample } from '../../../crates/operator/tests/types/sample.mjs';
import { CodecError } from '../src/codec-errors.ts';
import { decode, encode } from '../src/codec.ts';

const FIXTURES = '../../crates/operator/tests/types';
const { app } = (await import(pathToFileURL(`${FIXTURES}/sample.mjs`).href)) as { app: typeof sampleApp };
const vectors = JSON.parse(readFileSync(`${FIXTURES}/vectors.json`, 'utf8')) as Record<
  'valid' | 'malformed',
  Record<string, string>
>;

const ADA = '01'.repeat(32);
const encoded = (value: unknown) => Buffer.from(encode(app, 'command', value as Sample)).toString('hex');
const decoded = (hex = '') => decode(app, 'command', Buffer.from(hex, 'hex'));
const nested = (depth: number): Sample => (depth === 0 ? 'Nothing' : { Nested: nested(depth - 1) });

const samples: Record<string, Sample> = {
  Nothing: 'Nothing',
  Unsigned: { Unsigned: [255, 258, 2 ** 32 - 1, 2n ** 64n - 1n, 2n ** 128n - 1n] },
  Signed: { Signed: [-128, -2, -(2 ** 31), -(2n ** 63n), -1n] },
  Floats: { Floats: [1.5, -0, NaN, NaN] },
  Text: { Text: ['\ufeffé'.repeat(26), '🦀'] },
  Flag: { Flag: true },
  Bytes: { Bytes: { list: Uint8Array.of(0, 255), array: Uint8Array.of(1, 2), wide: [3, 4] } },
  Own: { Own: [`000000000000010200000003${'04'.repeat(32)}`, new Uint8Array(4), ADA, ADA] },
  Times: { Times: [[1_700_000_000_123_456n, 2n ** 64n - 1n], { secs: 5n, nanos: 6 }] },
  Options: { Options: [[null, { Some: null }, { Some: 7 }], { Some: null }] },
  Names: { Names: new Map(Object.entries({ b: 1, é: 4, aa: 2, a: 3 })) },
  Numbers: { Numbers: new Map([1, 256].map((key) => [key, [1, -1]])) },
  Message: { Message: { 'reply-to': ADA, sent: null, results: [{ Ok: 1 }, { Err: null }] } },
  Nested: nested(1),
  Deepest: nested(128),
};

test('every kind of value has the same bytes as in Rust', () => {
  assert.deepEqual(Object.keys(samples).sort(), Object.keys(vectors.valid).sort());
  for (const [name, sample] of Object.entries(samples)) {
    assert.equal(encoded(sample), vectors.valid[name], name);
    assert.deepEqual(decoded(vectors.valid[name]), sample, name);
    assert.equal(encoded(structuredClone(decoded(vectors.valid[name]))), vectors.valid[name], `a copy of ${name}`);
  }
});

test('a module with dates keeps a time’s microseconds until the date is changed', () => {
  const sample: unknown = decode({ ...app, microseconds: false }, 'command', Buffer.from(vectors.valid['Times'] ?? '', 'hex'));
  assert.deepEqual(sample, { Times: [[new Date(1_700_000_000_123), new Date(8.64e15)], { secs: 5n, nanos: 6 }] });
  assert.equal(encoded(sample), vectors.valid['Times']);
  for (const date of sample.Times[0] as Date[]) date.setTime(1);
  assert.ok(encoded(sample).startsWith(`0802${'e803000000000000'.repeat(2)}`));
});

test('numbers, plain objects and missing options are accepted for convenience', () => {
  assert.equal(encoded({ Signed: [-128, -2, -(2 ** 31), -(2n ** 63n), -1] }), vectors.valid['Signed']);
  assert.equal(encoded({ Names: { é: 4, aa: 2, b: 1, a: 3 } }), vectors.valid['Names']);
  assert.equal(encoded({ Message: { 'reply-to': ADA, results: [{ Ok: 1 }, { Err: null }] } }), vectors.valid['Message']);
});

test('the bytes that Rust rejects are rejected', () => {
  for (const [name, hex] of Object.entries(vectors.malformed)) assert.throws(() => decoded(hex), CodecError, name);
});

test('a wrong value is rejected with the path to it', () => {
  const wrong: [unknown, string][] = [
    ['Unknown', "command: expected one of 'Nothing', { Unsigned }"],
    [{ Flag: true, Nested: 'Nothing' }, 'command: expected one of'],
    [{ Flag: 1 }, 'command.Flag: expected a boolean, but got 1'],
    [{ Unsigned: [256, 0, 0, 0, 0] }, 'command.Unsigned[0]: expected an integer that fits u8'],
    [{ Unsigned: [0, 0.5, 0, 0, 0] }, 'command.Unsigned[1]'],
    [{ Unsigned: [0, 0, 0, 2 ** 53, 0] }, 'command.Unsigned[3]'],
    [{ Unsigned: [0, 0, 0, 0, -1n] }, 'command.Unsigned[4]'],
    [{ Text: [''] }, 'expected an array of length 2'],
    [{ Text: ['', 'ab'] }, 'expected one character'],
    [{ Message: { 'reply-to': 'ada' } }, 'command.Message.reply-to: expected 64 hexadecimal digits'],
    [{ Message: { replyTo: ADA } }, 'there is no field replyTo'],
    [{ Message: { sent: new Date(NaN) } }, 'expected a valid Date'],
    [{ Bytes: { list: new Uint8Array(), array: new Uint8Array(3) } }, 'expected a Uint8Array of 2 bytes'],
    [{ Numbers: new Map([1, 1n].map((key) => [key, [1, 1]])) }, 'two keys of the map are equal'],
    [{ Units: [null] }, 'zero-sized'],
    [nested(129), 'more than 128 levels'],
  ];
  for (const [value, text] of wrong) {
    assert.throws(
      () => encoded(value),
      (error) => error instanceof CodecError && error.message.includes(text),
      text,
    );
  }
});
