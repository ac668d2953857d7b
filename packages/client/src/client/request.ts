/** Builds signed requests with one operation. This mirrors `crates/engine/types/src/request.rs`. */

import { Reader, Writer } from '../encoding/borsh.ts';
import { concat } from '../encoding/bytes.ts';
import { digest } from '../verify/digest.ts';
import { Kind, signingBytes } from '../verify/signing.ts';

/** A signing key, independent of how it is stored. */
export type Signer = { publicKey: Uint8Array; sign(bytes: Uint8Array): Promise<Uint8Array> };

export type SignedRequest = { nonce: bigint; digest: Uint8Array; payload: Uint8Array; bytes: Uint8Array };

type Author = { key: Uint8Array; signature: Uint8Array };

/** M19: the bit in a request's number of operations that says that a salt follows. */
const SALT_MARK = 1 << 30;
const SALT_BYTES = 16;

/** R13, R16: returns bytes that make a request distinct, and its digest unguessable. */
export const randomSalt = (): Uint8Array => crypto.getRandomValues(new Uint8Array(SALT_BYTES));

export function requestBody(
  session: Uint8Array,
  nonce: bigint,
  payload: Uint8Array,
  author: Author | null = null,
  salt: Uint8Array | null = null,
): Uint8Array {
  const signed = (writer: Writer, { key, signature }: Author) => writer.fixed(key, 32).fixed(signature, 64);
  const head = new Writer().fixed(session, 32).u64(nonce);
  const counted = salt === null ? head.u32(1) : head.u32(SALT_MARK | 1).fixed(salt, SALT_BYTES);
  return counted.option(author, signed).bool(false).blob(payload).bytes();
}

/** The part of a request's body that precedes its operations. */
export type RequestHead = { session: Uint8Array; nonce: bigint; count: number; salt: Uint8Array | null };

/** Decodes the start of a request. Any mark other than the salt's (M15) remains in `count`. */
export function readRequestHead(reader: Reader): RequestHead {
  const session = reader.fixed(32);
  const nonce = reader.u64();
  const marked = reader.u32();
  return (marked & SALT_MARK) === 0
    ? { session, nonce, count: marked, salt: null }
    : { session, nonce, count: marked - SALT_MARK, salt: reader.fixed(SALT_BYTES) };
}

/** Returns the salt of an encoded request, if it has one. */
export const saltIn = (request: Uint8Array): Uint8Array | null => readRequestHead(new Reader(request)).salt;

/**
 * M10: returns the bytes that an operation's author signs. They include the session, nonce and
 * index, so the signature cannot be replayed elsewhere.
 */
export function authorBytes(
  domain: Uint8Array,
  session: Uint8Array,
  nonce: bigint,
  index: number,
  payload: Uint8Array,
): Uint8Array {
  const place = new Writer().fixed(session, 32).u64(nonce).u32(index).bool(false).bytes();
  return signingBytes(domain, Kind.Operation, digest(place, digest(payload)));
}

async function authorOf(
  author: Signer,
  domain: Uint8Array,
  session: Uint8Array,
  nonce: bigint,
  payload: Uint8Array,
): Promise<Author> {
  return { key: author.publicKey, signature: await author.sign(authorBytes(domain, session, nonce, 0, payload)) };
}

export async function signRequest(
  signer: Signer,
  domain: Uint8Array,
  nonce: bigint,
  payload: Uint8Array,
  /** The operation's author, if that is not the session's key. */
  author: Signer | null = null,
  /** A salted request must be stored whole, so that a retry has the same bytes. */
  salt: Uint8Array | null = null,
): Promise<SignedRequest> {
  const session = signer.publicKey;
  const body = requestBody(
    session,
    nonce,
    payload,
    author === null ? null : await authorOf(author, domain, session, nonce, payload),
    salt,
  );
  const identity = digest(body);
  const signature = await signer.sign(signingBytes(domain, Kind.Request, identity));
  return { nonce, digest: identity, payload, bytes: concat(body, signature) };
}
