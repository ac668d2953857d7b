/**
 * The HPKE cipher suite in plain JavaScript. It is loaded only if WebCrypto is missing or fails.
 */

import { AEAD_AES_256_GCM, KDF_HKDF_SHA256, KEM_DHKEM_X25519_HKDF_SHA256 } from '@panva/hpke-noble';
import { CipherSuite } from 'hpke';

export { gcm } from '@noble/ciphers/aes.js';
export { x25519 } from '@noble/curves/ed25519.js';

export const suite = new CipherSuite(KEM_DHKEM_X25519_HKDF_SHA256, KDF_HKDF_SHA256, AEAD_AES_256_GCM);
