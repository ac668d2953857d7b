/** What people read from one screen or a paper, and type; the mirror of `devices/codes.rs`. */

import { hkdf } from '@noble/hashes/hkdf.js';
import { sha256 } from '@noble/hashes/sha2.js';
import { utf8 } from '../bytes.ts';
import { LETTERS, ticketOf } from '../chat/invitation.ts';
import type { Signer } from '../request.ts';
import { digest } from '../verify/digest.ts';
import type { Offer, Proposal } from './answers.ts';
import { bytesOf } from './list.ts';

const OFFER_LETTERS = 12;
/** Of a recovery code. Two of a checksum follow. */
const SECRET_LETTERS = 26;

const letter = (byte: number) => LETTERS.charAt(byte % LETTERS.length);
const random = (count: number) => Array.from(crypto.getRandomValues(new Uint8Array(count)), letter).join('');
const derive = (letters: string, info: string) => hkdf(sha256, utf8(letters), undefined, utf8(info), 32);
const checksum = (letters: string) => Array.from(digest(utf8(`outvote recovery code${letters}`)).slice(0, 2), letter).join('');

/** Blanks and capitals do not matter, nor letters that look like digits. */
function lettersOf(typed: string, count: number): string | null {
  const letters = typed.toLowerCase().replace(/[\s-]/g, '').replaceAll('o', '0').replace(/[il]/g, '1');
  return letters.length === count && [...letters].every((one) => LETTERS.includes(one)) ? letters : null;
}

export const newOfferCode = (): string => random(OFFER_LETTERS);
export const readOfferCode = (typed: string): string | null => lettersOf(typed, OFFER_LETTERS);
export const offerKey = (code: string): Signer => ticketOf(derive(code, 'outvote offer'));

/** What both devices show. */
export function digitsOf(key: Uint8Array, { person, by }: Pick<Offer, 'person' | 'by'>, answer: Omit<Proposal, 'label'>): string {
  const all = digest(utf8('outvote digits'), key, ...[person, by, answer.device].map(bytesOf), answer.encryptionKey);
  return String(new DataView(all.buffer, all.byteOffset).getBigUint64(0) % 1_000_000n).padStart(6, '0');
}

export function newRecoveryCode(): string {
  const letters = random(SECRET_LETTERS);
  return letters + checksum(letters);
}

/** `null` if a sign is missing, or the checksum shows a wrong one. */
export function readRecoveryCode(typed: string): string | null {
  const letters = lettersOf(typed, SECRET_LETTERS + 2);
  return letters?.slice(SECRET_LETTERS) === checksum(letters?.slice(0, SECRET_LETTERS) ?? '') ? letters : null;
}

/** What signs for a recovery code, and the secret with which it decrypts. */
export function recoveryKeys(code: string): { signer: Signer; secret: Uint8Array } {
  const letters = code.slice(0, SECRET_LETTERS);
  return {
    signer: ticketOf(derive(letters, 'outvote recovery signing key')),
    secret: derive(letters, 'outvote recovery encryption key'),
  };
}
