/** Encodes and decodes a user's list of devices and recovery codes, as used in `SetDevices`. */

import { BorshError, fromHex, Reader, toHex, type Writer } from 'outvote-client/encoding';

/**
 * An entry of a device list. The encryption key and label are set when a key is first listed, and
 * are left empty when it is repeated.
 */
export type Listed = { key: string; encryptionKey: Uint8Array; label: string };
/**
 * A device list. `previous` is the ID of the preceding list. `devices` and `codes` are sorted by
 * key.
 */
export type DeviceList = { number: number; previous: string; devices: readonly Listed[]; codes: readonly Listed[] };

export const MAX_DEVICES = 8;
export const MAX_CODES = 2;
export const MAX_LABEL_BYTES = 64;
export const NO_KEY = new Uint8Array(32);
const SET_ENCRYPTION_KEY = 8;
const SET_DEVICES = 11;

export const bytesOf = (hex: string): Uint8Array => fromHex(hex) ?? new Uint8Array();

export function writeList(writer: Writer, { number, previous, devices, codes }: DeviceList): Writer {
  const one = (to: Writer, { key, encryptionKey, label }: Listed) =>
    to.fixed(bytesOf(key), 32).fixed(encryptionKey, 32).string(label);
  return writer.u32(number).fixed(bytesOf(previous), 32).list(devices, one).list(codes, one);
}

/**
 * Decodes an operation with this variant number. Returns `null` if the payload is another
 * operation, is malformed or has trailing bytes.
 */
function whole<T>(payload: Uint8Array, number: number, read: (reader: Reader) => T): T | null {
  try {
    const reader = new Reader(payload);
    const value = reader.u8() === number ? read(reader) : null;
    return reader.isAtEnd ? value : null;
  } catch (error) {
    if (error instanceof BorshError) {
      return null;
    }
    throw error;
  }
}

export function readList(payload: Uint8Array): DeviceList | null {
  const one = (reader: Reader): Listed => ({
    key: toHex(reader.fixed(32)),
    encryptionKey: reader.fixed(32),
    label: reader.string(MAX_LABEL_BYTES),
  });
  return whole(payload, SET_DEVICES, (reader) => ({
    number: reader.u32(),
    previous: toHex(reader.fixed(32)),
    devices: reader.list(MAX_DEVICES, one),
    codes: reader.list(MAX_CODES, one),
  }));
}

export function readEncryptionKey(payload: Uint8Array): { key: Uint8Array; version: number } | null {
  return whole(payload, SET_ENCRYPTION_KEY, (reader) => ({ key: reader.fixed(32), version: reader.u32() }));
}
