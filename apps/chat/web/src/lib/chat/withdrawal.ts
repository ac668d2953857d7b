/**
 * U4, G75: names a message that has no index yet. This mirrors
 * `apps/chat/core/src/formats/withdrawal.rs`.
 */

import { toHex } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';

/** Returns the index whose deletion withdraws the message that this operation posts. */
export function withdrawalIndex(operation: Uint8Array): number {
  return 2 ** 52 + Number.parseInt(toHex(digest(operation).subarray(0, 6)), 16);
}
