/** Verifying the published epoch change proofs, starting from a known committee. */

import assert from 'node:assert/strict';
import { readFileSync } from 'node:fs';
import test from 'node:test';
import { bytesOf, toHex } from '../src/encoding/bytes.ts';
import { CommitteeError } from '../src/verify/committee.ts';
import { followEpochChanges, readEpochChangeProof } from '../src/verify/epoch-change.ts';

type Vector = { about: string; first: string; proofs: string[]; holds: boolean; present?: string; digest?: string };
const vectors: Vector[] = JSON.parse(readFileSync('../../testing/vectors/border-vectors.json', 'utf8'));

const follow = async ({ first, proofs }: Vector) =>
  followEpochChanges(bytesOf(first), proofs.map(bytesOf).map(readEpochChangeProof));

// H1, H2, H4, H5, H10, H11
test('each epoch change vector has the verdict that it names', async () => {
  assert.ok(vectors.length > 40);
  for (const vector of vectors) {
    if (vector.holds) {
      const { bytes, digest } = await follow(vector);
      assert.deepEqual([toHex(bytes), toHex(digest)], [vector.present, vector.digest], vector.about);
    } else {
      await assert.rejects(follow(vector), CommitteeError, vector.about);
    }
  }
});
