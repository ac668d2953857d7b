/** What the chat says of devices; the mirror of those parts of `ChatAnswer`. */

import type { Reader } from '../borsh.ts';
import { key, MOST, number, oneOf, read, text } from '../chat/answers.ts';
import { readSignedOperation, type SignedOperation } from './signed.ts';

/** `second` is the ballot of another device, which waited for this signature. */
export type SignedList = { timeUs: number; signed: SignedOperation; second: SignedOperation | null };
/** `number` is that of the present list. Where the answer was cut, the lists end before it. */
export type PersonDevices = { person: string; number: number; lists: SignedList[]; encryptionKeys: SignedOperation[] };

const STANDINGS = ['device', 'code', 'struck-off'] as const;

/** Whom the key that asks belongs to. */
export type MyDevices = {
  person: string;
  name: string;
  standing: (typeof STANDINGS)[number];
  number: number;
  /** When each listed key last did something. */
  usedUs: ReadonlyMap<string, number>;
  ballots: SignedOperation[];
};

export type Proposal = { device: string; encryptionKey: Uint8Array; label: string };
/** `by` is the device that made it. */
export type Offer = { person: string; name: string; by: string; untilUs: number; answer: Proposal | null };

function signedList(reader: Reader): SignedList {
  return { timeUs: number(reader), signed: readSignedOperation(reader), second: reader.option(readSignedOperation) };
}

export function readPersonDevices(reader: Reader): PersonDevices {
  const head = { person: key(reader), number: reader.u32() };
  return { ...head, lists: reader.list(MOST, signedList), encryptionKeys: reader.list(MOST, readSignedOperation) };
}

export function readDevices(answer: Uint8Array): PersonDevices[] {
  return read(answer, { 147: (reader) => reader.list(MOST, readPersonDevices) });
}

export function readMyDevices(answer: Uint8Array): MyDevices {
  return read(answer, {
    148: (reader) => ({
      person: key(reader),
      name: text(reader),
      standing: oneOf(STANDINGS, reader),
      number: reader.u32(),
      usedUs: new Map(reader.list(MOST, () => [key(reader), number(reader)] as const)),
      ballots: reader.list(MOST, readSignedOperation),
    }),
  });
}

/** `null` once it is withdrawn or over, and for whom it is not meant. */
export function readOffer(answer: Uint8Array): Offer | null {
  const proposal = (reader: Reader): Proposal => ({ device: key(reader), encryptionKey: reader.fixed(32), label: text(reader) });
  const offer = (reader: Reader): Offer => ({
    person: key(reader),
    name: text(reader),
    by: key(reader),
    untilUs: number(reader),
    answer: reader.option(proposal),
  });
  return read(answer, { 149: (reader) => reader.option(offer) });
}
