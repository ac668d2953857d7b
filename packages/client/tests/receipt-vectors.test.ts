/**
 * The web app must give the same verdict and message for each published receipt vector as the
 * command line and the manual's verifier.
 */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { bytesOf, toHex } from '../src/encoding/bytes.ts';
import { followEpochChanges, readEpochChangeProof } from '../src/verify/epoch-change.ts';
import { type Committee, CommitteeError } from '../src/verify/committee.ts';
import { conclusionOf, explanationOf } from '../src/verify/conclusion.ts';
import { ReceiptError } from '../src/verify/format.ts';
import { verifyReceiptText } from '../src/verify/receipt.ts';
import { committeeBytes } from './support/committee-file.ts';

type Piece = string | [string, number];
type Written = Piece[] | { like: number; head: number; put: Piece[]; tail: number };
type Vector = { about: string; committee: Written; receipt: Written; holds: boolean; conclusion?: string; explanation?: string };

const joined = (pieces: Piece[]) =>
  pieces.map((piece) => (typeof piece === 'string' ? piece : piece[0].repeat(piece[1]))).join('');

/** The whole texts, each made from an earlier one. */
function texts(vectors: Vector[], of: (vector: Vector) => Written): string[] {
  const whole: string[] = [];
  for (const written of vectors.map(of)) {
    if (Array.isArray(written)) {
      whole.push(joined(written));
    } else {
      const other = whole[written.like] ?? '';
      whole.push(other.slice(0, written.head) + joined(written.put) + other.slice(other.length - written.tail));
    }
  }
  return whole;
}

/** `null` for a committee that no receipt can be checked against. */
async function committeeOf(text: string): Promise<Committee | null> {
  const { bytes, cluster } = committeeBytes(text);
  try {
    const [first = bytes, ...proofs] = (/^borders = \[([^\]]*)\]/m.exec(text)?.[1]?.match(/[0-9a-f]+/g) ?? []).map(bytesOf);
    const committee = await followEpochChanges(first, proofs.map(readEpochChangeProof));
    return toHex(committee.cluster) === cluster ? committee : null;
  } catch (error) {
    assert.ok(error instanceof CommitteeError, String(error));
    return null;
  }
}

async function judgeAll(file: string, fewest: number): Promise<void> {
  const vectors: Vector[] = JSON.parse(readFileSync(`../../testing/vectors/${file}`, 'utf8'));
  const committees = texts(vectors, (vector) => vector.committee);
  const receipts = texts(vectors, (vector) => vector.receipt);
  assert.ok(vectors.length > fewest && vectors.some((vector) => vector.holds));
  for (const [at, { about, holds, conclusion, explanation }] of vectors.entries()) {
    const committee = await committeeOf(committees[at] ?? '');
    if (!holds) {
      if (committee !== null) {
        await assert.rejects(verifyReceiptText(receipts[at] ?? '', committee), ReceiptError, about);
      }
      continue;
    }
    assert.ok(committee !== null, about);
    const verdict = await verifyReceiptText(receipts[at] ?? '', committee);
    assert.deepEqual([conclusionOf(verdict), explanationOf(verdict)], [conclusion, explanation], about);
  }
}

// Faults: F-M05, F-M06, F-M12, F-R09, F-R12
test('each vector has the verdict that it names', () => judgeAll('receipt-vectors.json', 150));

// H24
test('so has each one of a later committee', () => judgeAll('receipt-vectors-later.json', 10));
