/** Verifies a signed query response, using only its bytes, the query and the committee. */

import { BorshError, Reader, Writer } from '../encoding/borsh.ts';
import { areEqual } from '../encoding/bytes.ts';
import { count, field, type Json } from '../encoding/json.ts';
import { bytesIn, listIn } from './attestation.ts';
import { type Committee, MAX_MEMBERS } from './committee.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import type { Answer } from './format.ts';
import { Kind, signingBytes } from './signing.ts';

const MAX_ANSWER_BYTES = 1 << 20;
/** The first byte of a response that rejects the query. */
const REFUSED = 1;

/** An unverified signed response, in either of its formats. It may have any contents. */
export type ResponseBody = { json: Json } | { binary: Uint8Array };

/** A member that signed the response, and the block at which it evaluated the query. */
export type Signer = { replica: number; sequence: number };

/** A response's bytes and digest, and the members whose signatures on it are valid. */
export type SignedAnswer = { bytes: Uint8Array; id: Uint8Array; signers: Signer[] };

/** Returns the digest that a member signs for a response. */
export function signedDigest(query: Uint8Array, answer: Uint8Array, { replica, sequence }: Signer): Uint8Array {
  return digest(new Writer().fixed(query, 32).u64(BigInt(sequence)).fixed(answer, 32).u16(replica).bytes());
}

/** A response's bytes and its unverified signatures. A number that is invalid is `null`. */
type Parts = { bytes: Uint8Array; signatures: { replica: number | null; sequence: number | null; signature: Uint8Array }[] };

function partsOfJson(json: Json): Parts {
  const signatures = listIn(field(json, 'signatures'), MAX_MEMBERS).map((one) => ({
    replica: count(field(one, 'replica')),
    sequence: count(field(one, 'sequence')),
    signature: bytesIn(field(one, 'signature')),
  }));
  return { bytes: bytesIn(field(json, 'answer')), signatures };
}

function partsOfBinary(binary: Uint8Array): Parts {
  const reader = new Reader(binary);
  const readSignature = () => ({ replica: reader.u16(), sequence: count(reader.u64()), signature: reader.fixed(64) });
  try {
    const signatures = reader.list(MAX_MEMBERS, readSignature);
    return { bytes: reader.rest(), signatures };
  } catch {
    return { bytes: new Uint8Array(), signatures: [] };
  }
}

/** Verifies the signatures on a response to exactly this query. A malformed one has no signers. */
export async function checkAnswer(body: ResponseBody, query: Uint8Array, committee: Committee): Promise<SignedAnswer> {
  const { bytes, signatures } = 'binary' in body ? partsOfBinary(body.binary) : partsOfJson(body.json);
  const asked = digest(query);
  const id = digest(bytes);
  const signers = [] as Signer[];
  for (const { replica, sequence, signature } of signatures.slice(0, committee.n)) {
    const member = committee.members[replica ?? -1];
    const isNew = signers.every((other) => other.replica !== replica);
    if (replica !== null && sequence !== null && member !== undefined && isNew) {
      const signed = signingBytes(committee.replicaDomain, Kind.Answer, signedDigest(asked, id, { replica, sequence }));
      if (await isValid(member.consensusKey, signed, signature)) {
        signers.push({ replica, sequence });
      }
    }
  }
  return { bytes, id, signers };
}

/**
 * Returns the highest block that `f + 1` signers of the response had reached, or `null` if it has
 * too few signers.
 */
export function provenBlock({ signers }: SignedAnswer, { weak }: Committee): number | null {
  return signers.map(({ sequence }) => sequence).sort((a, b) => b - a)[weak - 1] ?? null;
}

/**
 * Returns the highest block that a signer names. A liar can understate its block, so the response
 * may be as recent as this, although only `provenBlock` is certain.
 */
export function claimedBlock({ signers }: SignedAnswer): number {
  return Math.max(0, ...signers.map(({ sequence }) => sequence));
}

/**
 * Returns the members that signed `other` for a block at which `f + 1` members signed the different
 * response `proven`. Rejections are never evidence, because an older version honestly rejects
 * queries that a newer one supports.
 */
export function convicted(other: SignedAnswer, proven: SignedAnswer, { weak }: Committee): Signer[] {
  const isOutvoted = ({ sequence }: Signer) => proven.signers.filter((one) => one.sequence === sequence).length >= weak;
  const isRefused = [other, proven].some(({ bytes }) => bytes[0] === REFUSED);
  return isRefused || areEqual(other.id, proven.id) ? [] : other.signers.filter(isOutvoted);
}

/** Decodes the application's result or rejection from the signed bytes. */
export function readAnswer(bytes: Uint8Array): Answer {
  const reader = new Reader(bytes);
  const number = reader.u8();
  if (number > REFUSED) {
    throw new BorshError('there is no such answer');
  }
  return number === 0
    ? { done: reader.blob(MAX_ANSWER_BYTES) }
    : { refused: { code: reader.string(MAX_ANSWER_BYTES), message: reader.string(MAX_ANSWER_BYTES) } };
}
