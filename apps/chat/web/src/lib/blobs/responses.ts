/** Decodes the chat's responses about blobs. */

import { BorshError, Reader, toHex } from 'outvote-client/encoding';

const RESERVED = 30;
const BLOB = 158;
const STORAGE = 159;

export type Reservation = { id: string; expiresUs: number };

function readerOf(answer: Uint8Array, variant: number): Reader {
  const reader = new Reader(answer);
  if (reader.u8() !== variant) {
    throw new BorshError('the machines sent an unexpected response. Reload the page');
  }
  return reader;
}

/** A blob's ID is the reservation's position in the log, in big-endian order, and its digest. */
export function readReserved(answer: Uint8Array, manifestDigest: Uint8Array): Reservation {
  const reader = readerOf(answer, RESERVED);
  const id = [reader.fixed(8).reverse(), reader.fixed(4).reverse(), manifestDigest].map(toHex).join('');
  return { id, expiresUs: Number(reader.u64()) };
}

/** Returns a blob's size, and the index of its message once it is posted. */
export function readBlob(answer: Uint8Array): { size: number; index: number | null } {
  const reader = readerOf(answer, BLOB);
  return { size: Number(reader.u64()), index: reader.option(() => Number(reader.u64())) };
}

/** Returns the cluster's quota for blobs and its use, in bytes. */
export function readStorage(answer: Uint8Array): { quota: number; used: number } {
  const reader = readerOf(answer, STORAGE);
  return { quota: Number(reader.u64()), used: Number(reader.u64()) };
}
