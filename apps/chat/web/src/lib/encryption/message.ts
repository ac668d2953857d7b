/** Encrypts and decrypts messages. This mirrors `apps/chat/core/src/formats/sealed/message.rs`. */

import { expand, extract } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import type { Signer } from 'outvote-client/core';
import { areEqual, concat, Reader, utf8, Writer } from 'outvote-client/encoding';
import { digest, isValid } from 'outvote-client/verify';
import { FIRST_NOTE, NOTEBOOK, SEALED, SEALED_ASIDE, TITLE } from '../chat/content.ts';
import { decrypt, encrypt } from './cipher.ts';

export const MAX_CONTENT_BYTES = 17 * 1024;
/** The domain separation tag for the signature inside an encrypted message. */
const SIGNED_LINE = 22;
/** The size of an encrypted message with the smallest padding. */
const LEAST_BYTES = 277;
const LABEL = utf8('outvote message');

export type EncryptedMessage = { kind: number; id: Uint8Array; salt: Uint8Array; tag: Uint8Array; ciphertext: Uint8Array };
export type DecryptedMessage = { device: Uint8Array; content: Uint8Array };

/**
 * Returns the unencrypted kind byte for this content. Replicas use that byte to count unread
 * messages.
 */
const outerKind = ([kind]: Uint8Array) => ([1, 2, TITLE, NOTEBOOK].includes(kind ?? 0) ? SEALED_ASIDE : SEALED);
const padded = (bytes: number) => [64, 128, 256, 512].find((step) => bytes <= step) ?? Math.ceil(bytes / 1024) * 1024;

const signed = (id: Uint8Array, kind: number, salt: Uint8Array, content: Uint8Array) =>
  concat(id, Uint8Array.of(SIGNED_LINE), digest(Uint8Array.of(kind), salt, content));

function keyAndTag(secret: Uint8Array, id: Uint8Array): [Uint8Array, Uint8Array] {
  const both = expand(sha256, secret, concat(LABEL, id), 64);
  return [both.subarray(0, 32), both.subarray(32)];
}

/** Derives the per-message secret, which decrypts one message and no other. */
export function secretOf(roomKey: Uint8Array, salt: Uint8Array): Uint8Array {
  return extract(sha256, roomKey, salt);
}

/** Splits an encrypted message into its fields. Returns `null` if the bytes are not one. */
export function readEncrypted(bytes: Uint8Array): EncryptedMessage | null {
  const [kind] = bytes;
  if ((kind !== SEALED && kind !== SEALED_ASIDE) || bytes.length < LEAST_BYTES) {
    return null;
  }
  const reader = new Reader(bytes);
  return { kind: reader.u8(), id: reader.fixed(32), salt: reader.fixed(32), tag: reader.fixed(32), ciphertext: reader.rest() };
}

/** Signs, pads and encrypts a message. `salt` must be random and never reused. */
export async function seal(roomKey: Uint8Array, id: Uint8Array, device: Signer, content: Uint8Array, salt: Uint8Array) {
  const kind = outerKind(content);
  const signature = await device.sign(signed(id, kind, salt, content));
  const plain = new Writer().fixed(device.publicKey, 32).fixed(signature, 64).blob(content).bytes();
  const [key, tag] = keyAndTag(secretOf(roomKey, salt), id);
  const padding = new Uint8Array(padded(content.length) - content.length);
  return concat(Uint8Array.of(kind), id, salt, tag, await encrypt(key, concat(plain, padding), Uint8Array.of(kind)));
}

/**
 * Decrypts a message. Returns `null` unless it has exactly the format that `seal` produces and a
 * valid device signature.
 */
export async function open(
  { kind, id, salt, tag, ciphertext }: EncryptedMessage,
  secret: Uint8Array,
): Promise<DecryptedMessage | null> {
  const [key, ownTag] = keyAndTag(secret, id);
  const plain = areEqual(tag, ownTag) ? await decrypt(key, ciphertext, Uint8Array.of(kind)) : null;
  if (plain === null) {
    return null;
  }
  const reader = new Reader(plain);
  const device = reader.fixed(32);
  const signature = reader.fixed(64);
  const length = reader.u32();
  const rest = reader.rest();
  const content = rest.subarray(0, length);
  const inner = content[0] ?? FIRST_NOTE;
  const isPadded = length <= MAX_CONTENT_BYTES && rest.length === padded(length) && rest.subarray(length).every((byte) => !byte);
  const isOfPeople = inner < FIRST_NOTE && inner !== SEALED && inner !== SEALED_ASIDE && kind === outerKind(content);
  return isPadded && isOfPeople && (await isValid(device, signed(id, kind, salt, content), signature))
    ? { device, content }
    : null;
}
