/** The published example receipts, which an independent program signed. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { toHex } from '../src/encoding/bytes.ts';
import { parseJson } from '../src/encoding/json.ts';
import { decodeCommittee } from '../src/verify/committee.ts';
import { ReceiptError } from '../src/verify/format.ts';
import { verifyReceipt } from '../src/verify/receipt.ts';
import { committeeBytes } from './support/committee-file.ts';

const read = (name: string) => readFileSync(`../../testing/vectors/${name}`, 'utf8');

const { bytes, cluster } = committeeBytes(read('receipt-example-committee.toml'));
const committee = decodeCommittee(bytes);

test('the cluster’s name is the digest of its committee', () => {
  assert.equal(toHex(committee.cluster), cluster);
});

test('the example receipt holds', async () => {
  const verdict = await verifyReceipt(parseJson(read('receipt-example.json')), committee);
  assert.equal(verdict.kind, 'applied');
  assert.equal(new TextDecoder().decode(verdict.payload), 'four replicas, one liar');
});

test('the example receipt of a held operation holds', async () => {
  const verdict = await verifyReceipt(parseJson(read('receipt-example-released.json')), committee);
  assert.ok(verdict.sequence > verdict.ordered);
});

test('no digit of an example can be changed', async () => {
  for (const name of ['receipt-example.json', 'receipt-example-released.json']) {
    const text = read(name);
    const digits = [...text.matchAll(/"[0-9a-f]{16,}"|: \d+/g)];
    assert.ok(digits.length > 20);
    for (const { 0: value, index } of digits) {
      const at = index + value.length - 2;
      const other = text.charAt(at) === '1' ? '2' : '1';
      const broken = /[0-9a-f]/.test(text.charAt(at)) ? text.slice(0, at) + other + text.slice(at + 1) : null;
      if (broken !== null) {
        await assert.rejects(async () => verifyReceipt(parseJson(broken), committee), ReceiptError, `${name} at ${at}`);
      }
    }
  }
});
