/** The link code for a new device, and the recovery code; the mirror of `devices/codes.rs`. */

import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import type { Signer } from 'outvote-client/core';
import { areEqual, concat, toHex, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import { BASE32_ALPHABET, ticketOf } from '../chat/invitation.ts';
import { pairOf } from '../encryption/hpke.ts';
import { bytesOf, type Listed, NO_KEY } from './list.ts';
import type { DeviceChain } from './lists.ts';
import { after, normalized, whole, wordsOf } from './letters.ts';

const OFFER_LETTERS = 12;
/**
 * A recovery code consists of random letters, a marker and a checksum. These are the end offsets of
 * the three parts.
 */
const RANDOM_LETTERS = 22;
const SECRET_LETTERS = 26;
const RECOVERY_LETTERS = 28;
const GROUP = 4;

const letter = (byte: number) => BASE32_ALPHABET.charAt(byte % BASE32_ALPHABET.length);
const random = (count: number) => Array.from(crypto.getRandomValues(new Uint8Array(count)), letter).join('');
const hashed = (text: string, count: number) => Array.from(digest(utf8(text)).slice(0, count), letter).join('');
const checksum = (code: string) => hashed(`outvote recovery code${code.slice(0, SECRET_LETTERS)}`, 2);
/** Marks a code that has an owner tag, so that replicas cannot pass it off as an older one. */
const marker = (code: string) => hashed(`outvote tagged recovery code${code.slice(0, RANDOM_LETTERS)}`, 4);

export const derive = (letters: string, info: string, ...more: Uint8Array[]): Uint8Array =>
  hkdf(sha256, utf8(letters), undefined, concat(utf8(info), ...more), 32);

export const newOfferCode = (): string => random(OFFER_LETTERS);
export const offerKey = (code: string): Signer => ticketOf(derive(code, 'outvote offer'));
export const secondOfferKey = (code: string): Signer => ticketOf(derive(code, 'outvote second offer'));

/** Reads the code from typed or pasted text: the code itself, its link, or the `join` command. */
export function readOfferCode(typed: string): string | null {
  const text = normalized(typed);
  const words = wordsOf(text);
  const fragments = text.split('#').slice(1).map(wordsOf);
  const candidates = [
    // The source text of a mail has `=3D` for `=`.
    ...fragments.flatMap((fragment) => ['device', 'device3d'].map((prefix) => after(prefix, fragment, OFFER_LETTERS))),
    whole(words, OFFER_LETTERS),
    ...words.map((_, at) => after('devicesjoin', words.slice(at, at + 2 * OFFER_LETTERS), OFFER_LETTERS)),
  ];
  return candidates.find((code) => code !== null) ?? null;
}

export function newRecoveryCode(): string {
  const letters = random(RANDOM_LETTERS);
  const secret = letters + marker(letters);
  return secret + checksum(secret);
}

/** Finds the code in typed or pasted text. Returns `null` if it is incomplete or mistyped. */
export function readRecoveryCode(typed: string): string | null {
  const words = wordsOf(normalized(typed));
  // Among other words, the code must be one word or its usual groups.
  const windows = words.map((_, at) => words.slice(at, at + RECOVERY_LETTERS / GROUP));
  const grouped = windows.filter((groups) => groups.every(({ length }) => length === GROUP));
  const candidates = [words, ...words.map((word) => [word]), ...grouped].map((some) => whole(some, RECOVERY_LETTERS));
  return candidates.find((code) => code?.endsWith(checksum(code))) ?? null;
}

/** Returns the key that signs for a recovery code, and the secret with which it decrypts. */
export function recoveryKeys(code: string): { signer: Signer; secret: Uint8Array } {
  const letters = code.slice(0, SECRET_LETTERS);
  return {
    signer: ticketOf(derive(letters, 'outvote recovery signing key')),
    secret: derive(letters, 'outvote recovery encryption key'),
  };
}

/** Returns the code's entry for this person's device list. Its label is the owner tag. */
export async function listedCode(code: string, person: string): Promise<Listed> {
  const { signer, secret } = recoveryKeys(code);
  const label = toHex(derive(code.slice(0, SECRET_LETTERS), 'outvote recovery owner', bytesOf(person)));
  return { key: toHex(signer.publicKey), encryptionKey: (await pairOf(secret)).publicKey, label };
}

/**
 * Checks that the code belongs to the person with these lists. Finding its key there is not enough,
 * because anybody can put any public key on their own list. An older program's code is `unproven`.
 */
export async function ownerOf(code: string, lists: DeviceChain): Promise<'proven' | 'unproven' | 'forged'> {
  const expected = await listedCode(code, lists.person);
  const known = lists.ever.get(expected.key);
  if (known?.isCode !== true || !areEqual(known.encryptionKey ?? NO_KEY, expected.encryptionKey)) {
    return 'forged';
  }
  const isTagged = code.slice(RANDOM_LETTERS, SECRET_LETTERS) === marker(code);
  return known.label === expected.label ? 'proven' : isTagged ? 'forged' : 'unproven';
}
