/**
 * K14: the notebook entries with which a user's devices tell a new device what they have verified.
 * This mirrors `Pin` and `PinSet`, and uses the same test vectors.
 */

import { NOTEBOOK } from '../chat/content.ts';
import { BorshError, bytesOf, Reader, toHex, Writer } from 'outvote-client/encoding';

export type Pin = { kind: 'room'; room: string; number: number; id: string } | { kind: 'name'; name: string; person: string };
/** The pins that a device has read or written, each with the index of its latest notebook entry. */
export type PinSet = readonly (Pin & { index: number })[];

/** The number of pins that always fit in one notebook entry. */
export const PINS_PER_ENTRY = 100;
/** A pin is written again once this many entries follow it. A new device reads twice as many. */
const REPEAT_AFTER = 500;
const ROOM = 3;
const NAME = 4;
const MAX_BYTES = 16 * 1024;

export function encodePins(pins: readonly Pin[]): Uint8Array {
  const write = (writer: Writer, pin: Pin) =>
    pin.kind === 'room'
      ? writer.u8(ROOM).string(pin.room).u64(BigInt(pin.number)).fixed(bytesOf(pin.id), 32)
      : writer.u8(NAME).string(pin.name).fixed(bytesOf(pin.person), 32);
  return new Writer().u8(NOTEBOOK).list(pins, write).bytes();
}

/** Decodes the pins in a notebook entry, stopping at the first note of another kind. */
export function pinsIn(content: Uint8Array): Pin[] {
  const reader = new Reader(content);
  const pins = [] as Pin[];
  try {
    for (let left = reader.u8() === NOTEBOOK ? reader.u32() : 0; left > 0; left -= 1) {
      const kind = reader.u8();
      const text = reader.string(MAX_BYTES);
      if (kind === ROOM) {
        pins.push({ kind: 'room', room: text, number: Number(reader.u64()), id: toHex(reader.fixed(32)) });
      } else if (kind === NAME) {
        pins.push({ kind: 'name', name: text, person: toHex(reader.fixed(32)) });
      } else {
        break;
      }
    }
  } catch (error) {
    if (!(error instanceof BorshError)) {
      throw error;
    }
  }
  return pins;
}

const overlaps = (one: Pin, other: Pin) =>
  one.kind === 'room'
    ? other.kind === 'room' && one.room === other.room
    : other.kind === 'name' && (one.person === other.person || one.name === other.name);

/** Returns true if the pin is new, or repeats a pin whose index is below `before`. */
function isReplacedBy(set: PinSet, pin: Pin, before: number): boolean {
  const known = set.find((one) => overlaps(one, pin));
  if (known?.kind === 'room' && pin.kind === 'room') {
    return known.number < pin.number || (known.number === pin.number && known.id === pin.id && known.index < before);
  } else if (known?.kind === 'name' && pin.kind === 'name') {
    return known.name === pin.name && known.person === pin.person && known.index < before;
  }
  return true;
}

/**
 * Adds a pin from the notebook entry with this index. A room keeps its highest rotation, and any
 * other conflict is decided for the earlier pin.
 */
export function withPin(set: PinSet, pin: Pin, index: number): PinSet {
  return isReplacedBy(set, pin, Infinity) ? [...set.filter((one) => !overlaps(one, pin)), { ...pin, index }] : set;
}

/**
 * Returns true if this pin should be written to a notebook that has `length` entries, because it is
 * new or because a new device would soon not find it.
 */
export function isDue(set: PinSet, pin: Pin, length: number): boolean {
  return isReplacedBy(set, pin, length - REPEAT_AFTER);
}
