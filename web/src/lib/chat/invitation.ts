/**
 * What stands behind the `#` of an invitation link, which browsers send to nobody; the mirror of
 * `apps/chat/src/invitation.rs`.
 */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import { concat, toHex } from '../bytes.ts';
import type { Signer } from '../request.ts';

ed25519.hashes.sha512 = sha512;

/** What is read of an invitation. Who made it says the chat: nothing signs what the link says. */
export type Secret = {
  /** The chat's name. */
  cluster: Uint8Array;
  /** The secret half of the ticket's key. */
  seed: Uint8Array;
};

export type Invitation = Secret & {
  /** The key of who invites. */
  inviter: Uint8Array;
};

export const LETTERS = '0123456789abcdefghjkmnpqrstvwxyz';
const BYTES = 3 * 32;
const LENGTH = Math.ceil((8 * BYTES) / 5);
/** Room names are no longer, but for those of direct rooms, which begin with an @. */
const MOST_NAME_LETTERS = 64;
/** So many letters tell this chat's invitations from names of rooms. */
const TELLING = 10;

/** The number that `count` bits from a place on make. */
function number(bit: (at: number) => number, from: number, count: number): number {
  return Array.from({ length: count }, (_, at) => bit(from + at)).reduce((value, next) => 2 * value + next, 0);
}

function letters(bytes: Uint8Array): string {
  const bit = (at: number) => ((bytes[at >> 3] ?? 0) >> (7 - (at & 7))) & 1;
  return Array.from({ length: Math.ceil((8 * bytes.length) / 5) }, (_, at) => LETTERS.charAt(number(bit, 5 * at, 5))).join('');
}

/** `null` unless `letters` writes some bytes so. */
function bytesOf(text: string): Uint8Array | null {
  const values = Array.from(text, (letter) => LETTERS.indexOf(letter));
  const bit = (at: number) => ((values[Math.floor(at / 5)] ?? 0) >> (4 - (at % 5))) & 1;
  const bytes = Uint8Array.from({ length: Math.floor((5 * text.length) / 8) }, (_, at) => number(bit, 8 * at, 8));
  return letters(bytes) === text ? bytes : null;
}

export function writeInvitation({ cluster, seed, inviter }: Invitation): string {
  return letters(concat(cluster, seed, inviter));
}

/** No replica can tell a guest the title of a sealed room. Older programs pass over it. */
export function withTitle(invitation: string, title: string): string {
  return title === '' ? invitation : `${invitation}-${letters(new TextEncoder().encode(title))}`;
}

/** What mail programs put into a long word: breaks, signs of a quotation, and unseen hyphens. */
const BREAK = /=?[\s>\p{Default_Ignorable_Code_Point}]+/u;
/** An invitation, and behind it the end of the word: a full stop or a tracker may follow. */
const WHOLE = new RegExp(`^(?:[a-z0-9](?:${BREAK.source})?){${LENGTH - 1}}[a-z0-9](?![a-z0-9])`, 'u');

/** The letters of an invitation as mail programs and messengers pass it on; `''` if it is none. */
function lettersIn(text: string): string {
  // A service that checks links writes the address into its own, with each % as %25.
  const parts = text.replace(/%(?:25)*23/g, '#').split('#');
  const found = parts.map((part) => WHOLE.exec(plain(plain(part)).trim().toLowerCase())?.[0]).find(Boolean);
  return found?.replace(/[^a-z0-9]/g, '') ?? '';
}

/** Of a link, or of what stands behind its `#`; `null` if it is not whole. */
export function readInvitation(text: string): Secret | null {
  const bytes = bytesOf(lettersIn(text));
  return bytes?.length === BYTES ? { cluster: bytes.slice(0, 32), seed: bytes.slice(32, 64) } : null;
}

/** What a link says beside its secret. Nothing signs that; `''` stands for what it does not say. */
export function claimsOf(text: string): { inviter: string; title: string } {
  const own = lettersIn(text);
  const [, behind = ''] = new RegExp(`${own.slice(-TELLING)}-([0-9a-z]+)`).exec(plain(plain(text)).toLowerCase()) ?? [];
  let title = '';
  try {
    title = new TextDecoder('utf-8', { fatal: true }).decode(bytesOf(behind) ?? new Uint8Array());
  } catch {
    // The link works without one.
  }
  return { inviter: toHex(bytesOf(own)?.slice(64) ?? new Uint8Array()), title };
}

/**
 * Whether a text has a part of a link in it, which no name may have: names stand in blocks, for
 * everybody, and a link that lost an end still has its secret. What has nothing but hexadecimal
 * digits is a key, and a long name has digits at one end or none.
 */
export function isPart(text: string): boolean {
  const runs = text.toLowerCase().match(/[0-9a-hjkmnp-tv-z]{32,}/g) ?? [];
  return runs.some((run) => /[^0-9a-f]/.test(run) && /\d[a-z]+\d|[a-z]\d+[a-z]/.test(run));
}

/** What the signs in an address stand for; as it is where they stand for nothing. */
function plain(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

const behindSign = (text: string) => plain(text).split('#').at(-1)?.trim() ?? '';

/** The room or the invitation to which a link leads; `null` if the text is no link. */
export function placeIn(text: string): string | null {
  if (readInvitation(text) !== null) {
    return withTitle(lettersIn(text), claimsOf(text).title);
  }
  return (/^\s*https?:\/\/.*#/i.test(text) && behindSign(text)) || null;
}

/**
 * Whether an address was an invitation to this chat, however little is left of it. What is none is
 * asked for as a room, and so replicas hear it.
 */
export function isInvitation(text: string, cluster: Uint8Array): boolean {
  const name = plain(text);
  const isTooLong = name.length > MOST_NAME_LETTERS && !name.startsWith('@');
  return isTooLong || isPart(name) || behindSign(text).toLowerCase().startsWith(letters(cluster).slice(0, TELLING));
}

/** What signs for who comes by an invitation. */
export function ticketOf(seed: Uint8Array): Signer {
  return { publicKey: ed25519.getPublicKey(seed), sign: (bytes) => Promise.resolve(ed25519.sign(bytes, seed)) };
}
