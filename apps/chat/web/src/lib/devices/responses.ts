/** Decodes the chat's responses about devices. This mirrors those variants of `ChatAnswer`. */

import type { Reader } from 'outvote-client/encoding';
import { key, LIMITS, number, oneOf, read, text } from '../chat/responses.ts';
import { readSignedOperation, type SignedOperation } from './signed.ts';

/**
 * A signed device list. In a recovery override by two devices, `second` is the other device's
 * earlier signature.
 */
export type SignedList = { timeUs: number; signed: SignedOperation; second: SignedOperation | null };
/**
 * A user's device lists and encryption keys. `number` is the current list's number, which `lists`
 * does not reach if the response was truncated.
 */
export type PersonDevices = { person: string; number: number; lists: SignedList[]; encryptionKeys: SignedOperation[] };

const STANDINGS = ['device', 'code', 'struck-off'] as const;

/** Describes the user who owns the querying key, and the status of that key. */
export type MyDevices = {
  person: string;
  name: string;
  standing: (typeof STANDINGS)[number];
  number: number;
  /** The time at which each listed key was last used. */
  usedUs: ReadonlyMap<string, number>;
  ballots: SignedOperation[];
};

function signedList(reader: Reader): SignedList {
  return { timeUs: number(reader), signed: readSignedOperation(reader), second: reader.option(readSignedOperation) };
}

export function readPersonDevices(reader: Reader): PersonDevices {
  const head = { person: key(reader), number: reader.u32() };
  return { ...head, lists: reader.list(LIMITS, signedList), encryptionKeys: reader.list(LIMITS, readSignedOperation) };
}

export function readDevices(answer: Uint8Array): PersonDevices[] {
  return read(answer, { 147: (reader) => reader.list(LIMITS, readPersonDevices) });
}

export function readMyDevices(answer: Uint8Array): MyDevices {
  return read(answer, {
    148: (reader) => ({
      person: key(reader),
      name: text(reader),
      standing: oneOf(STANDINGS, reader),
      number: reader.u32(),
      usedUs: new Map(reader.list(LIMITS, () => [key(reader), number(reader)] as const)),
      ballots: reader.list(LIMITS, readSignedOperation),
    }),
  });
}
