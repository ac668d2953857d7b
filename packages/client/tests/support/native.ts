/** Ed25519 as Node has it: a hundred times as fast as in JavaScript, for tests that sign a lot. */

import { createPrivateKey, createPublicKey, sign, verify, type KeyObject } from 'node:crypto';

/** What stands before the 32 bytes of a key in the form in which Node reads it. */
const SECRET = Buffer.from('302e020100300506032b657004220420', 'hex');
const PUBLIC = Buffer.from('302a300506032b6570032100', 'hex');

const keys = new Map<string, KeyObject>();

function key(prefix: Buffer, bytes: Uint8Array, make: (der: Buffer) => KeyObject): KeyObject {
  const der = Buffer.concat([prefix, bytes]);
  const name = der.toString('latin1');
  const known = keys.get(name) ?? make(der);
  keys.set(name, known);
  return known;
}

export function signNatively(bytes: Uint8Array, secret: Uint8Array): Uint8Array {
  return sign(
    null,
    bytes,
    key(SECRET, secret, (der) => createPrivateKey({ key: der, format: 'der', type: 'pkcs8' })),
  );
}

export function verifyNatively(publicKey: Uint8Array, bytes: Uint8Array, signature: Uint8Array): boolean {
  return verify(
    null,
    bytes,
    key(PUBLIC, publicKey, (der) => createPublicKey({ key: der, format: 'der', type: 'spki' })),
    signature,
  );
}
