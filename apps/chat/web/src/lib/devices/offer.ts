/** Decodes an offer to link a device. Only linking needs this, so it loads on demand. */

import type { Reader } from 'outvote-client/encoding';
import { key, number, read, text } from '../chat/responses.ts';

export type Proposal = { device: string; encryptionKey: Uint8Array; label: string };
/** An offer to link a new device. `by` is the key of the device that made the offer. */
export type Offer = { person: string; name: string; by: string; untilUs: number; answer: Proposal | null };

/**
 * Decodes a device offer. Returns `null` if it was withdrawn, has expired or is not for this key.
 */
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
