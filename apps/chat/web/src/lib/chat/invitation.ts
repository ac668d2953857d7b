/**
 * Invitation links: `URL/#SECRET[-TITLE][.REPLICAS]`, where each part is in base32. Browsers never
 * send the part after the `#` to a server. This mirrors `apps/chat/core/src/formats/invitation.rs`.
 */

import * as ed25519 from '@noble/ed25519';
import { sha512 } from '@noble/hashes/sha2.js';
import type { Signer } from 'outvote-client/core';
import { areEqual, bytesOf as hexBytes, concat, Reader, toHex } from 'outvote-client/encoding';
import { clean } from '../text/pasted.ts';

ed25519.hashes.sha512 = sha512;

/** The trusted part of a link. The inviter is left out, because nothing signs it. */
export type Secret = {
  /** The chat's cluster ID. */
  cluster: Uint8Array;
  /** The invitation's private key. */
  seed: Uint8Array;
};

export type Invitation = Secret & {
  /** The inviter's public key. */
  inviter: Uint8Array;
};

export const BASE32_ALPHABET = '0123456789abcdefghjkmnpqrstvwxyz';
const BYTES = 3 * 32;
const LENGTH = Math.ceil((8 * BYTES) / 5);
/**
 * The maximum length of a room name. Only direct message rooms, which start with `@`, are longer.
 */
const MAX_NAME_LETTERS = 64;
/** The number of leading letters that distinguishes this chat's invitations from room names. */
const TELLING = 10;

/** Returns the integer formed by `count` bits, starting at bit `from`. */
function number(bit: (at: number) => number, from: number, count: number): number {
  return Array.from({ length: count }, (_, at) => bit(from + at)).reduce((value, next) => 2 * value + next, 0);
}

function letters(bytes: Uint8Array): string {
  const bit = (at: number) => ((bytes[at >> 3] ?? 0) >> (7 - (at & 7))) & 1;
  return Array.from({ length: Math.ceil((8 * bytes.length) / 5) }, (_, at) =>
    BASE32_ALPHABET.charAt(number(bit, 5 * at, 5)),
  ).join('');
}

/** Decodes base32, and ignores leftover bits. */
function fromBase32(text: string): Uint8Array {
  const values = Array.from(text, (letter) => BASE32_ALPHABET.indexOf(letter));
  const bit = (at: number) => ((values[Math.floor(at / 5)] ?? 0) >> (4 - (at % 5))) & 1;
  return Uint8Array.from({ length: Math.floor((5 * text.length) / 8) }, (_, at) => number(bit, 8 * at, 8));
}

/** Decodes base32. Returns `null` unless the text is exactly what `letters` would produce. */
function bytesOf(text: string): Uint8Array | null {
  const bytes = fromBase32(text);
  return letters(bytes) === text ? bytes : null;
}

export function writeInvitation({ cluster, seed, inviter }: Invitation): string {
  return letters(concat(cluster, seed, inviter));
}

/** Appends the title of an encrypted room, which no replica can tell the guest. */
export function withTitle(invitation: string, title: string): string {
  return title === '' ? invitation : `${invitation}-${letters(new TextEncoder().encode(title))}`;
}

/** H30: the committee that was current when a link was made. No earlier one has a say. */
export type Anchor = { epoch: bigint; digest: Uint8Array };

/**
 * Appends the addresses of up to three replicas, which `outvote join` contacts, and the anchor. The
 * first committee needs no anchor, because its digest is the cluster ID.
 */
export function withReplicas(invitation: string, addresses: readonly string[], anchor: Anchor | null = null): string {
  const hints = anchor && anchor.epoch > 0n ? [`c=${anchor.epoch}:${toHex(anchor.digest)}`] : [];
  const list = [...addresses.slice(0, 3), ...hints].map((entry) => `${entry},`).join('');
  return list === '' ? invitation : `${invitation}.${letters(new TextEncoder().encode(list))}`;
}

/** The secret and the text after it. Both are empty if there is no complete secret. */
function find(text: string): [secret: string, after: string] {
  const normal = clean(text).toLowerCase();
  // The secret normally follows a `#`. If that was lost or rewritten, any word may start it.
  for (const start of ['# ?', '^|[^a-z\\d]']) {
    const secrets = new RegExp(`(?:${start})(?=((?:[a-z\\d](?:-? )?){${LENGTH - 1}}[a-z\\d])(?![a-z\\d])(.*))`, 'g');
    for (const [, wrapped = '', after = ''] of normal.matchAll(secrets)) {
      const secret = wrapped.replace(/[ -]/g, '');
      if (bytesOf(secret) !== null) {
        return [secret, after];
      }
    }
  }
  return ['', ''];
}

/** Finds the invitation in a link or a pasted message. Returns `null` if it is incomplete. */
export function readInvitation(text: string): Secret | null {
  const invitation = decodeInvitation(find(text)[0]);
  return invitation && { cluster: invitation.cluster, seed: invitation.seed };
}

function decodeInvitation(encoded: string): Invitation | null {
  const bytes = bytesOf(encoded);
  const reader = bytes?.length === BYTES ? new Reader(bytes) : null;
  return reader && { cluster: reader.fixed(32), seed: reader.fixed(32), inviter: reader.rest() };
}

function decodeTitle(encoded = ''): string {
  try {
    return new TextDecoder('utf-8', { fatal: true }).decode(bytesOf(encoded.replaceAll(' ', '')) ?? new Uint8Array());
  } catch {
    // The link works without a title.
    return '';
  }
}

/** The unverified inviter and room title in a link. Each is `''` if the link does not have it. */
export function claimsOf(text: string): { inviter: string; title: string } {
  const [secret, after] = find(text);
  // Only a list of replicas shows where a wrapped title ends.
  const title =
    decodeTitle(/^ ?-([a-z\d ]+)\.(?: ?[a-z\d]){8}/.exec(after)?.[1]) || decodeTitle(/^ ?- ?([a-z\d]+)/.exec(after)?.[1]);
  return { inviter: toHex(decodeInvitation(secret)?.inviter ?? new Uint8Array()), title };
}

/** Returns a link's anchor, or `null` if it is from the first epoch or an older version. */
export function anchorIn(text: string): Anchor | null {
  const list = /^(?:-[a-z\d]*)?\.([a-z\d]+)/.exec(find(text)[1].replaceAll(' ', ''))?.[1] ?? '';
  const [, epoch, digest] = /(?:^|,)c=(\d+):([\da-f]{64}),/.exec(new TextDecoder().decode(fromBase32(list))) ?? [];
  return epoch && digest ? { epoch: BigInt(epoch), digest: hexBytes(digest) } : null;
}

/**
 * Returns true if the text seems to contain part of an invitation link. Such text must not be used
 * as a name, because names are public and a truncated link may still contain its secret. Purely
 * hexadecimal text (a key) and long names with digits only at one end do not match.
 */
export function isPart(text: string): boolean {
  const runs = text.toLowerCase().match(/[0-9a-hjkmnp-tv-z]{32,}/g) ?? [];
  return runs.some((run) => /[^0-9a-f]/.test(run) && /\d[a-z]+\d|[a-z]\d+[a-z]/.test(run));
}

/** Decodes percent escapes, or returns the text unchanged if they are invalid. */
function plain(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}

const behindSign = (text: string) => plain(text).split('#').at(-1)?.trim() ?? '';

/** Returns the room or invitation that a link points to, or `null` if the text is not a link. */
export function placeIn(text: string): string | null {
  if (readInvitation(text) !== null) {
    return withReplicas(withTitle(find(text)[0], claimsOf(text).title), [], anchorIn(text));
  }
  return (/^\s*https?:\/\/.*#/i.test(text) && behindSign(text)) || null;
}

/**
 * If a link is an invitation to this chat, returns the fragment that opens it at the current
 * address. At the link's own address, the browser may not have the user's key.
 */
export function invitationHere(link: string, cluster: Uint8Array): string | null {
  const invitation = link.includes('#') ? readInvitation(link) : null;
  return invitation !== null && areEqual(invitation.cluster, cluster) ? `#${placeIn(link)}` : null;
}

/**
 * Returns true if an address looks like an invitation to this chat, even a truncated one. Any other
 * address is looked up as a room name, which reveals it to the replicas.
 */
export function isInvitation(text: string, cluster: Uint8Array): boolean {
  const name = plain(text);
  const isTooLong = name.length > MAX_NAME_LETTERS && !name.startsWith('@');
  return isTooLong || isPart(name) || behindSign(text).toLowerCase().startsWith(letters(cluster).slice(0, TELLING));
}

/** Returns the invitation's key (the "ticket"), which signs on behalf of the invited guest. */
export function ticketOf(seed: Uint8Array): Signer {
  return { publicKey: ed25519.getPublicKey(seed), sign: (bytes) => Promise.resolve(ed25519.sign(bytes, seed)) };
}
