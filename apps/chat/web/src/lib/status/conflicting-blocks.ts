/**
 * Extracts the two conflicting blocks that a replica signed for one slot from a piece of evidence.
 */

import { BorshError, fromHex, Reader, toHex } from 'outvote-client/encoding';
import { headerId, readHeader } from 'outvote-client/verify';

/** Returns the two block IDs, or `null` if the evidence is not a pair of headers or votes. */
export function conflictingBlocksIn(proof: string): [string, string] | null {
  try {
    const reader = new Reader(fromHex(proof) ?? new Uint8Array());
    const number = reader.u8();
    const read = () => {
      if (number === 0) {
        const id = headerId(readHeader(reader));
        reader.fixed(64);
        return toHex(id);
      }
      // A vote consists of phase, view and sequence number (17 bytes), the block ID, and the signer
      // and signature (66 bytes).
      reader.fixed(17);
      const id = reader.fixed(32);
      reader.fixed(66);
      return toHex(id);
    };
    return number <= 1 ? [read(), read()] : null;
  } catch (error) {
    if (error instanceof BorshError) {
      return null;
    }
    throw error;
  }
}
