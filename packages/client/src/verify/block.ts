/**
 * Verifies that a block is committed, given a chain of headers and the COMMIT signatures on the
 * last one.
 */

import { areEqual } from '../encoding/bytes.ts';
import { commitDigest, headerId, MAX_BATCHES, MAX_CONTROL_BYTES } from './bodies.ts';
import type { Committee } from './committee.ts';
import { isValid } from './ed25519.ts';
import { type BlockProof, type Header, ReceiptError, type SignaturePart } from './format.ts';
import { Kind, signingBytes } from './signing.ts';

const MAX_HEADERS = 256;

/**
 * Verifies the header chain and its commit certificate, and returns the first header. Throws a
 * `ReceiptError` on failure.
 */
export async function checkBlock(proof: BlockProof, committee: Committee, max = MAX_HEADERS): Promise<Header> {
  const { headers, commits } = proof;
  const first = headers[0];
  const last = headers[headers.length - 1];
  if (first === undefined || last === undefined || headers.length > max) {
    throw new ReceiptError(`a proof has between 1 and ${max} headers`);
  }
  if (!headers.every(isBounded)) {
    throw new ReceiptError('a header exceeds the size limits');
  }
  const ids = headers.map(headerId);
  headers.forEach((header, at) => {
    const before = headers[at - 1];
    const parent = ids[at - 1];
    const follows =
      before === undefined ||
      parent === undefined ||
      (areEqual(header.parent, parent) && header.sequence === before.sequence + 1n);
    if (!follows || header.epoch !== committee.epoch) {
      throw new ReceiptError('the headers do not follow one another');
    }
  });
  const id = headerId(last);
  if (last.sequence === 0n) {
    throw new ReceiptError('block 0 cannot be committed, because blocks start at 1');
  }
  // Require exactly a quorum, so that a proof cannot carry a surplus signature that need not be
  // valid.
  const isCommitted = await areSignaturesValid(commits, committee.quorum, committee, Kind.Commit, (replica) =>
    commitDigest(last, id, replica),
  );
  if (!isCommitted) {
    throw new ReceiptError(`the block is not proven committed: it takes exactly ${committee.quorum} valid COMMIT signatures`);
  }
  return first;
}

function isBounded(header: Header): boolean {
  return header.batches.length <= MAX_BATCHES && (header.control?.length ?? 0) <= MAX_CONTROL_BYTES;
}

/**
 * Returns true if there are exactly `count` valid signatures from distinct members, in ascending
 * order.
 */
export async function areSignaturesValid(
  parts: SignaturePart[],
  count: number,
  committee: Committee,
  kind: Kind,
  body: (replica: number) => Uint8Array,
): Promise<boolean> {
  const isAscending = parts.every((part, at) => at === 0 || (parts[at - 1]?.replica ?? -1) < part.replica);
  if (parts.length !== count || !isAscending) {
    return false;
  }
  const verdicts = await Promise.all(
    parts.map((part) => {
      const member = committee.members[part.replica];
      const bytes = signingBytes(committee.replicaDomain, kind, body(part.replica));
      return member === undefined ? false : isValid(member.consensusKey, bytes, part.signature);
    }),
  );
  return verdicts.every((holds) => holds);
}
