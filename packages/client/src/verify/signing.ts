/**
 * Builds the bytes that are signed: `domain || kind || SHA-256(body)`. This mirrors
 * `crates/engine/types/src/signing.rs`.
 */

import { Writer } from '../encoding/borsh.ts';
import { concat, utf8 } from '../encoding/bytes.ts';
import { digest } from './digest.ts';

/** The tags of the message kinds that the web app signs or verifies. */
export const Kind = {
  Request: 1,
  Operation: 2,
  Header: 3,
  Prepare: 4,
  Commit: 5,
  Reply: 12,
  Answer: 14,
  Approval: 15,
  Query: 16,
  ChangeApproval: 17,
  Consent: 18,
  Address: 20,
  Statement: 21,
} as const;
export type Kind = (typeof Kind)[keyof typeof Kind];

const TAG = utf8('outvote/v1');

/** Returns the signing domain for replicas' messages. */
export function replicaDomain(cluster: Uint8Array, epoch: bigint, config: Uint8Array): Uint8Array {
  return digest(TAG, cluster, new Writer().u64(epoch).bytes(), config);
}

/**
 * Returns the signing domain for clients' messages, which uses epoch 0 and a zero configuration.
 */
export function clientDomain(cluster: Uint8Array): Uint8Array {
  return replicaDomain(cluster, 0n, new Uint8Array(32));
}

/** Returns the 65 bytes that are signed for a body with this digest. */
export function signingBytes(domain: Uint8Array, kind: Kind, body: Uint8Array): Uint8Array {
  return concat(domain, Uint8Array.of(kind), body);
}
