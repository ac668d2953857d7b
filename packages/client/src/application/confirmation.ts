/** Fetches the signatures on a response without the response, from `POST /api/v1/confirm`. */

import { type Origin, UnreachableError } from '../client/replicas.ts';
import { Reader } from '../encoding/borsh.ts';
import { concat, toHex } from '../encoding/bytes.ts';
import type { Json } from '../encoding/json.ts';
import { MAX_MEMBERS } from '../verify/committee.ts';

/** The size of a replica's ID, its block and its signature. */
const ENTRY_BYTES = 2 + 8 + 64;

/** Leaves out the fields of a caller query that the gateway can fill in. */
function shortened(signed: Uint8Array): Uint8Array<ArrayBuffer> {
  const caller = signed.subarray(17, 49);
  const expiryRandomAndSignature = signed.subarray(82, 170);
  const query = signed.subarray(174);
  return new Uint8Array(concat(caller, expiryRandomAndSignature, query));
}

/**
 * Returns the unverified signatures for a caller query, as a signed response lists them. Returns
 * `null` if the gateway refuses the request, and throws if it fails.
 */
export async function fetchSignatures(origin: Origin, signed: Uint8Array, timeoutMs: number): Promise<Json[] | null> {
  // Without a content type, a browser needs no CORS preflight.
  const init = { method: 'POST', body: shortened(signed), signal: AbortSignal.timeout(timeoutMs) };
  const response = await fetch(`${origin.url}/api/v1/confirm`, init);
  const body = response.body?.getReader();
  if (!response.ok) {
    await body?.cancel();
    return response.status < 500 ? null : Promise.reject(new UnreachableError('the gateway cannot reach the replicas'));
  }
  let bytes: Uint8Array = new Uint8Array();
  for (let part = await body?.read(); part?.done === false; part = await body?.read()) {
    bytes = concat(bytes, part.value);
    if (bytes.length > MAX_MEMBERS * ENTRY_BYTES) {
      await body?.cancel();
      return null;
    }
  }
  const reader = new Reader(bytes);
  return Array.from({ length: Math.floor(bytes.length / ENTRY_BYTES) }, () => ({
    replica: BigInt(reader.u16()),
    sequence: reader.u64(),
    signature: toHex(reader.fixed(64)),
  }));
}
