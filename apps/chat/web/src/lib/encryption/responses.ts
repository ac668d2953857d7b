/**
 * Decodes the responses about encrypted rooms. This mirrors
 * `apps/chat/core/src/formats/sealed/views.rs`.
 */

import { BorshError, Reader, toHex } from 'outvote-client/encoding';
import { readSignedOperation, type SignedOperation } from '../devices/signed.ts';

/**
 * A roster entry: one member of an encrypted room. `keys` are the devices and recovery codes on the
 * member's device list number `list`.
 */
export type RosterEntry = { person: string; name: string; firstKey: number; list: number; keys: string[] };
export type Admission = { signed: SignedOperation; person: string; list: number };
/** The changes from one roster to the next. */
export type Step = { admissions: Admission[]; gone: string[]; entries: RosterEntry[]; links: string[] };

/**
 * The state of an encrypted room. `requests` and `shares` count its key requests and key shares.
 */
export type EncryptionState = {
  room: string;
  number: number;
  id: string;
  isOutdated: boolean;
  untilUs: number;
  firstKey: number;
  requests: number;
  shares: number;
};
export type Rotation = {
  step: Step;
  person: string;
  device: string;
  commitment: string;
  signature: Uint8Array;
  /** The index of the room's next entry at the time of the rotation. */
  index: number;
  timeUs: number;
  wrapped: Uint8Array | null;
};
/**
 * The roster for the next key rotation. `readers` has an encryption key for each key on the roster,
 * or zeros if none is set.
 */
export type NextRoster = { number: number; step: Step; readers: Uint8Array[] };
export type KeyRequest = { person: string; device: string; first: number; last: number; timeUs: number };

const MAX_LENGTH = 1 << 20;

const number = (reader: Reader) => Number(reader.u64());
const key = (reader: Reader) => toHex(reader.fixed(32));

function begin(answer: Uint8Array, kind: number): Reader {
  const reader = new Reader(answer);
  if (reader.u8() !== kind) {
    throw new BorshError('this data needs a newer version of the app. Reload the page');
  }
  return reader;
}

function step(reader: Reader): Step {
  return {
    admissions: reader.list(MAX_LENGTH, () => ({ signed: readSignedOperation(reader), person: key(reader), list: reader.u32() })),
    gone: reader.list(MAX_LENGTH, key),
    entries: reader.list(MAX_LENGTH, () => {
      const person = { person: key(reader), name: reader.string(MAX_LENGTH) };
      return { ...person, firstKey: number(reader), list: reader.u32(), keys: reader.list(MAX_LENGTH, key) };
    }),
    links: reader.list(MAX_LENGTH, key),
  };
}

export function readEncryptionStates(answer: Uint8Array): EncryptionState[] {
  return begin(answer, 153).list(MAX_LENGTH, (reader) => {
    const head = { room: reader.string(MAX_LENGTH), number: number(reader), id: key(reader) };
    const age = { isOutdated: reader.bool(), untilUs: number(reader) };
    reader.u64(); // Skip the first encrypted entry's index, which the first rotation also has.
    return { ...head, ...age, firstKey: number(reader), requests: number(reader), shares: number(reader) };
  });
}

export function readNextRoster(answer: Uint8Array): NextRoster {
  const reader = begin(answer, 154);
  return { number: number(reader), step: step(reader), readers: reader.list(MAX_LENGTH, () => reader.fixed(32)) };
}

export function readRotations(answer: Uint8Array): Rotation[] {
  return begin(answer, 155).list(MAX_LENGTH, (reader) => {
    const created = { step: step(reader), person: key(reader), device: key(reader), commitment: key(reader) };
    const rest = { signature: reader.fixed(64), index: number(reader), timeUs: number(reader) };
    return { ...created, ...rest, wrapped: reader.option(() => reader.fixed(80)) };
  });
}

export function readShares(answer: Uint8Array): { number: number; sealed: Uint8Array }[] {
  return begin(answer, 156).list(MAX_LENGTH, (reader) => ({ number: number(reader), sealed: reader.blob(MAX_LENGTH) }));
}

export function readKeyRequests(answer: Uint8Array): KeyRequest[] {
  return begin(answer, 157).list(MAX_LENGTH, (reader) => {
    const person = { person: key(reader), device: key(reader) };
    return { ...person, first: number(reader), last: number(reader), timeUs: number(reader) };
  });
}
