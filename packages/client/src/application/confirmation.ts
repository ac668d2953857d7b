/** Fetches the signatures on a response without the response, from `POST /api/v1/confirm`. */

import { type Origin, readBody, UnreachableError } from '../client/replicas.ts';
import { Writer } from '../encoding/borsh.ts';
import { concat } from '../encoding/bytes.ts';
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
 * Returns the unverified signatures for a caller query, as a binary response lists them. Returns
 * `null` if the gateway refuses the request, and throws if it fails.
 */
export async function fetchSignatures(origin: Origin, signed: Uint8Array, timeoutMs: number): Promise<Uint8Array | null> {
  // Without a content type, a browser needs no CORS preflight.
  const init = { method: 'POST', body: shortened(signed), signal: AbortSignal.timeout(timeoutMs) };
  const response = await fetch(`${origin.url}/api/v1/confirm`, init);
  if (!response.ok) {
    await response.body?.cancel();
    return response.status < 500 ? null : Promise.reject(new UnreachableError('the gateway cannot reach the replicas'));
  }
  const bytes = await readBody(response, MAX_MEMBERS * ENTRY_BYTES);
  if (bytes === null || bytes.length % ENTRY_BYTES !== 0) {
    return null;
  }
  return concat(new Writer().u32(bytes.length / ENTRY_BYTES).bytes(), bytes);
}
