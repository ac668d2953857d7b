/** An operation together with its author's signature. This mirrors `SignedOperation`. */

import { fromHex, type Reader, toHex } from 'outvote-client/encoding';
import { authorBytes, clientDomain, isUsableKey, isValid } from 'outvote-client/verify';

export type SignedOperation = {
  /**
   * The cluster for which the operation was signed. After a handover, this may be an earlier
   * cluster.
   */
  cluster: Uint8Array;
  session: Uint8Array;
  nonce: bigint;
  index: number;
  /** The key that signed, in hexadecimal: a device, a recovery code or an invitation link. */
  author: string;
  payload: Uint8Array;
  signature: Uint8Array;
};

const MAX_BYTES = 1 << 20;

export function readSignedOperation(reader: Reader): SignedOperation {
  const place = { cluster: reader.fixed(32), session: reader.fixed(32), nonce: reader.u64(), index: reader.u32() };
  return { ...place, author: toHex(reader.fixed(32)), payload: reader.blob(MAX_BYTES), signature: reader.fixed(64) };
}

/**
 * Verifies the author's signature. Small-order keys are rejected, because anybody can sign for
 * them.
 */
export async function hasValidSignature({
  cluster,
  session,
  nonce,
  index,
  author,
  payload,
  signature,
}: SignedOperation): Promise<boolean> {
  const key = fromHex(author) ?? new Uint8Array();
  return isUsableKey(key) && isValid(key, authorBytes(clientDomain(cluster), session, nonce, index, payload), signature);
}
