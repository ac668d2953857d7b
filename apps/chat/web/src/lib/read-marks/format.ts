/** Signs and verifies read marks. This mirrors `apps/chat/core/src/formats/read_mark.rs`. */

import type { Signer } from 'outvote-client/core';
import { BorshError, bytesOf, fromHex, Reader, toHex, utf8, Writer } from 'outvote-client/encoding';
import { digest, isUsableKey, isValid, Kind, signingBytes } from 'outvote-client/verify';
import { key, number } from '../chat/responses.ts';

const MAX_ROOM_BYTES = 1_024;
const SIGNATURE_BYTES = 64;

/** U28: how far a user has read in one room, and whether the user is typing there. */
export type ReadMark = {
  device: string;
  user: string;
  room: string;
  timeUs: number;
  /** The index of the first unread entry. */
  next: number;
  /** The withdrawal index of the last unconfirmed message that the user has seen. */
  waiting: number | null;
  isShared: boolean;
  isTyping: boolean;
};

const signedBytes = (domain: Uint8Array, body: Uint8Array) =>
  signingBytes(domain, Kind.Query, digest(utf8('outvote read mark'), body));

/** Returns the mark followed by its signature, in hexadecimal. */
export async function signMark(mark: ReadMark, signer: Signer, domain: Uint8Array): Promise<string> {
  const writer = new Writer().fixed(bytesOf(mark.device), 32).fixed(bytesOf(mark.user), 32).string(mark.room);
  writer.u64(BigInt(mark.timeUs)).u64(BigInt(mark.next));
  writer.option(mark.waiting, (to, waiting) => to.u64(BigInt(waiting)));
  const body = writer.bool(mark.isShared).bool(mark.isTyping).bytes();
  return toHex(body) + toHex(await signer.sign(signedBytes(domain, body)));
}

/** Decodes a signed mark without verifying it. Returns `null` if it is malformed. */
export function decodeMark(signed: string): ReadMark | null {
  try {
    const reader = new Reader(fromHex(signed) ?? new Uint8Array());
    const mark = {
      device: key(reader),
      user: key(reader),
      room: reader.string(MAX_ROOM_BYTES),
      timeUs: number(reader),
      next: number(reader),
      waiting: reader.option(number),
      isShared: reader.bool(),
      isTyping: reader.bool(),
    };
    reader.fixed(SIGNATURE_BYTES);
    reader.end();
    return mark;
  } catch (error) {
    if (error instanceof BorshError) {
      return null;
    }
    throw error;
  }
}

/** U33: returns true if a well-formed mark is signed by the device that it names. */
export async function hasValidSignature(signed: string, domain: Uint8Array): Promise<boolean> {
  const bytes = bytesOf(signed);
  const device = bytes.subarray(0, 32);
  const body = bytes.subarray(0, -SIGNATURE_BYTES);
  return isUsableKey(device) && isValid(device, signedBytes(domain, body), bytes.subarray(-SIGNATURE_BYTES));
}
