/**
 * The one push message that replicas send to this device. The device encrypts it for itself, so the
 * subscription's keys never leave the browser and no replica can choose the text.
 */

import { concat, utf8 } from 'outvote-client/encoding';

/** The text that is shown if the new messages cannot be loaded. */
export const CONSTANT_TITLE = 'New message';

const CURVE = { name: 'ECDH', namedCurve: 'P-256' };
/** The record size 4096, as a big-endian number. */
const RECORD_SIZE = Uint8Array.of(0, 0, 16, 0);
const LAST_RECORD = Uint8Array.of(2);

/** A subscription's public key and authentication secret. */
export type Receiver = { p256dh: Uint8Array; auth: Uint8Array };

/**
 * The push message, which nothing reads. It must not be a Declarative Web Push message: WebKit then
 * refuses the service worker's notifications, and shows the message's own text.
 */
export const CONSTANT_MESSAGE = utf8(CONSTANT_TITLE);

async function hkdf(salt: Uint8Array, secret: ArrayBuffer, info: Uint8Array, bytes: number): Promise<ArrayBuffer> {
  const key = await crypto.subtle.importKey('raw', secret, 'HKDF', false, ['deriveBits']);
  return crypto.subtle.deriveBits({ name: 'HKDF', hash: 'SHA-256', salt: salt.slice(), info: info.slice() }, key, 8 * bytes);
}

/** Encrypts a push message as in RFC 8291. Only tests pass the key pair and the salt. */
export async function encryptPush(
  { p256dh, auth }: Receiver,
  message: Uint8Array,
  pair?: CryptoKeyPair,
  salt: Uint8Array = crypto.getRandomValues(new Uint8Array(16)),
): Promise<Uint8Array> {
  const sender = pair ?? (await crypto.subtle.generateKey(CURVE, false, ['deriveBits']));
  const senderKey = new Uint8Array(await crypto.subtle.exportKey('raw', sender.publicKey));
  const receiverKey = await crypto.subtle.importKey('raw', p256dh.slice(), CURVE, false, []);
  const shared = await crypto.subtle.deriveBits({ name: 'ECDH', public: receiverKey }, sender.privateKey, 256);
  const secret = await hkdf(auth, shared, concat(utf8('WebPush: info\0'), p256dh, senderKey), 32);
  const rawKey = await hkdf(salt, secret, utf8('Content-Encoding: aes128gcm\0'), 16);
  const iv = await hkdf(salt, secret, utf8('Content-Encoding: nonce\0'), 12);
  const key = await crypto.subtle.importKey('raw', rawKey, 'AES-GCM', false, ['encrypt']);
  const record = await crypto.subtle.encrypt({ name: 'AES-GCM', iv }, key, concat(message, LAST_RECORD).slice());
  return concat(salt, RECORD_SIZE, Uint8Array.of(senderKey.length), senderKey, new Uint8Array(record));
}
