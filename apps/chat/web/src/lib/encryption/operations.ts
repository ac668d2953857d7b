/** The operations that are specific to encrypted rooms. Keys and digests are in hexadecimal. */

import { bytesOf, type Writer } from 'outvote-client/encoding';

type Rotating = { previous: string; roster: string; commitment: string };
export type EncryptionOperation = { room: string } & (
  | { kind: 'admit'; previous: string; person: string; list: number; firstKey: number }
  | ({ kind: 'rotate-key'; readers: Uint8Array; signature: Uint8Array; wrapped: Uint8Array } & Rotating)
  | { kind: 'request-keys'; first: number; last: number }
  | { kind: 'share-keys'; device: string; first: number; last: number; sealed: Uint8Array }
);

/** Encodes the operation's fields that follow the room name. */
export function writeEncryptionOperation(writer: Writer, operation: EncryptionOperation): Writer {
  const key = (hex: string) => writer.fixed(bytesOf(hex), 32);
  switch (operation.kind) {
    case 'admit':
      key(operation.previous);
      return key(operation.person).u32(operation.list).u64(BigInt(operation.firstKey));
    case 'rotate-key':
      key(operation.previous).fixed(operation.readers, 32);
      key(operation.roster);
      return key(operation.commitment).fixed(operation.signature, 64).blob(operation.wrapped);
    case 'request-keys':
      return writer.u64(BigInt(operation.first)).u64(BigInt(operation.last));
    case 'share-keys':
      return key(operation.device).u64(BigInt(operation.first)).u64(BigInt(operation.last)).blob(operation.sealed);
  }
}
