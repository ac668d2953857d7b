/** Reads the signed requests that replicas show to a room's members before they are executed. */

import type { Origin, Replicas } from 'outvote-client/core';
import { BorshError, field, fromHex, listIn, Reader, textIn, toHex } from 'outvote-client/encoding';
import { digest, isUsableKey, isValid, Kind, readRequestHead, signingBytes } from 'outvote-client/verify';
import { decoded, decodeWritten, NUMBERS } from './operations.ts';
import { withdrawalIndex } from './withdrawal.ts';

/** The maximum number of requests in a response, and of messages that are shown. */
export const MAX_REQUESTS = 512;
const MAX_BYTES = 68 * 1024;
const SIGNATURE_BYTES = 64;

export type UnconfirmedRequest = {
  device: string;
  nonce: number;
  room: string;
  /** The same for a message and its withdrawal. */
  withdrawalId: string;
  /** The index that the withdrawal deletes. */
  withdrawal: number;
  notify: readonly string[];
  /** The message's content, which may be encrypted, or `null` for a withdrawal. */
  content: Uint8Array | null;
};

/** U11: returns one replica's unverified requests in hexadecimal, in the order of their arrival. */
export async function fetchUnconfirmed(replicas: Replicas, origin: Origin, ownRooms: string): Promise<string[]> {
  const response = await replicas.getFrom(origin, `/api/v1/unconfirmed?question=${ownRooms}`);
  return listIn(field(response, 'requests'), MAX_REQUESTS).map(textIn);
}

/** Returns the fields of a request that has one operation, by the session's own key. */
function readBody(body: Uint8Array) {
  try {
    const reader = new Reader(body);
    const { session, nonce, count } = readRequestHead(reader);
    const hasAuthor = reader.u8();
    const isQuery = reader.u8();
    const payload = reader.blob(MAX_BYTES);
    reader.end();
    return count === 1 && hasAuthor === 0 && isQuery === 0 ? { session, nonce: Number(nonce), payload } : null;
  } catch (error) {
    if (error instanceof BorshError) {
      return null;
    }
    throw error;
  }
}

/**
 * U12: verifies the signature of a message or a withdrawal. Returns `null` for any other bytes, and
 * `'forged'` if the signature is invalid.
 */
export async function readUnconfirmed(hex: string, clientDomain: Uint8Array): Promise<UnconfirmedRequest | 'forged' | null> {
  const bytes = fromHex(hex) ?? new Uint8Array();
  const body = bytes.subarray(0, -SIGNATURE_BYTES);
  const signature = bytes.subarray(-SIGNATURE_BYTES);
  const request = readBody(body);
  if (request === null) {
    return null;
  }
  const { session, nonce, payload } = request;
  if (!isUsableKey(session) || !(await isValid(session, signingBytes(clientDomain, Kind.Request, digest(body)), signature))) {
    return 'forged';
  }
  const device = toHex(session);
  const written = decodeWritten(payload);
  const named = (withdrawal: number) => ({ withdrawal, withdrawalId: `${device}/${withdrawal}` });
  if (written !== null && written.blob === undefined) {
    const { room, notify, content } = written;
    return { device, nonce, room, ...named(withdrawalIndex(payload)), notify, content };
  }
  return decoded(payload, (number, reader) =>
    number === NUMBERS['hide-message']
      ? { device, nonce, room: reader.string(MAX_BYTES), ...named(Number(reader.u64())), notify: [], content: null }
      : null,
  );
}

/**
 * U19: returns the latest requests, and the latest mention of `me` and other message in each room.
 * An acknowledgement covers all earlier messages, so a busy room must not hide a quiet one.
 */
export function worthChecking<T extends Pick<UnconfirmedRequest, 'room' | 'notify'>>(
  requests: readonly T[],
  me: string,
  latest: number,
): T[] {
  const last = new Set(new Map(requests.map((one) => [`${one.notify.includes(me)} ${one.room}`, one])).values());
  return requests.filter((one, at) => at >= requests.length - latest || last.has(one));
}
