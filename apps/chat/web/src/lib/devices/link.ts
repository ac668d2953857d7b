/**
 * The handshake that links a new device, over replicas that may all lie. This mirrors
 * `devices/pairing.rs`, which explains the four steps and why they are needed.
 */

import { hmac } from '@noble/hashes/hmac.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { concat, utf8, Writer } from 'outvote-client/encoding';
import type { Offer, Proposal } from './offer.ts';
import { derive } from './codes.ts';
import { bytesOf } from './list.ts';

/** The label of the first answer. An older program sends the device's own label instead. */
export const COMMITMENT_LABEL = 'link-2';

/** The number of values that the deadline of an offer can carry. */
const CARRIED = 2 ** 24;

/** Returns the proof or the nonce that a deadline carries. */
export const carriedBy = (untilUs: number): number => untilUs % CARRIED;

/** Returns the latest deadline up to `limitUs` that carries this value. */
export const deadlineWith = (value: number, limitUs: number): bigint =>
  BigInt(Math.max(0, limitUs - carriedBy(limitUs - value + CARRIED)));

/** Draws the nonce of the second offer. It must stay secret until the commitment has arrived. */
export const newNonce = (): number => carriedBy(crypto.getRandomValues(new Uint32Array(1))[0] ?? 0);

const leadingNumber = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset).getBigUint64(0);

export class Link {
  readonly #key: Uint8Array;

  /** `by` is the old device. */
  constructor(code: string, { person, by, name }: Pick<Offer, 'person' | 'by' | 'name'>) {
    this.#key = derive(code, 'outvote link', bytesOf(person), bytesOf(by), utf8(name));
  }

  /** The value in the first offer's deadline, which authenticates its person, device and name. */
  get proof(): number {
    return Number(leadingNumber(this.#mac('proof')) % BigInt(CARRIED));
  }

  /** Returns the commitment, which the first answer carries in place of an encryption key. */
  commitment({ device, encryptionKey, label }: Proposal): Uint8Array {
    return this.#mac('commitment', bytesOf(device), encryptionKey, utf8(label));
  }

  /** Returns the six digits that both devices show. */
  digits({ device, encryptionKey, label }: Proposal, nonce: number): string {
    // Not the commitment: that is public before the nonce is chosen, unlike the encryption key.
    const mac = this.#mac('digits', new Writer().u64(BigInt(nonce)).bytes(), bytesOf(device), encryptionKey, utf8(label));
    return String(leadingNumber(mac) % 1_000_000n).padStart(6, '0');
  }

  #mac(purpose: string, ...parts: Uint8Array[]): Uint8Array {
    return hmac(sha256, this.#key, concat(utf8(purpose), ...parts));
  }
}
