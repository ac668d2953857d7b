/** The request that a machine's owner signs to propose or approve a membership change. */

import { isLocal } from 'outvote-client/browser';
import type { Signer } from 'outvote-client/core';
import { count, field, fromHex, type Json, listIn, parseJson, textIn, toHex, utf8, Writer } from 'outvote-client/encoding';
import { type Committee, digest, Kind, MAX_MEMBERS, signingBytes } from 'outvote-client/verify';
import { BASE32_ALPHABET } from '../chat/invitation.ts';
import { clean } from '../text/pasted.ts';

const CODE_SIGNS = 12;

/** A new replica's public identity, as printed by `outvote init`. */
export type PublicIdentity = { consensus_key: string; link_key: string; address: string; http: string; name: string };
export type MembershipChangeRequest = { approve: string } | { replace: PublicIdentity & { leave: number } };

/**
 * Returns, for each member, the time since which the sender of this `/status` response has been
 * unable to reach it.
 */
export function readOfflineSince(status: Json): (number | null)[] {
  return listIn(field(status, 'replicas'), MAX_MEMBERS).map((replica) => count(field(replica, 'away_since_us')));
}

/**
 * Finds a public identity in JSON or one-line form in pasted text, as `outvote committee add` does.
 * Returns `null` if it is invalid, or if the text contains several.
 */
export function readPublicIdentity(pasted: string): PublicIdentity | null {
  // The rules version ends the one-line form, and cleaning may have removed its `=`.
  const text = clean(pasted).replaceAll(' ', '');
  const [, oneLine = ''] = /((?:[\da-f]{64}@){2}.*?)(?:@rules=?\d|[`"]|$)/i.exec(text) ?? [];
  if (text.match(/(?:[\da-f]{64}@){2}|consensus_key/gi)?.length !== 1) {
    return null;
  }
  let parts = oneLine.split('@');
  if (oneLine === '') {
    const line = text.slice(text.indexOf('{"'), text.lastIndexOf('}') + 1);
    try {
      const json = parseJson(line);
      parts = ['consensus_key', 'link_key', 'address', 'http', 'name'].map((name) => textIn(field(json, name)));
    } catch {
      return null;
    }
  }
  const [consensus_key = '', link_key = '', address = '', http = '', name = ''] = parts;
  // Other users cannot reach a loopback HTTP address, unless the whole cluster is on one machine.
  const isForOthers = isLocal(`http://${address}`) || !isLocal(`http://${http}`);
  const isPart = [consensus_key, link_key].every((key) => fromHex(key)?.length === 32) && address !== '' && parts.length <= 5;
  return isPart ? { consensus_key, link_key, address, http: isForOthers ? http : '', name } : null;
}

/**
 * Returns the confirmation code that a new replica displays and its owner reads out. The code is a
 * prefix of the digest of the replica's keys.
 */
export function codeOf({ consensus_key, link_key }: Pick<PublicIdentity, 'consensus_key' | 'link_key'>): string {
  const bits = BigInt(`0x${toHex(digest(fromHex(consensus_key + link_key) ?? new Uint8Array())).slice(0, 16)}`);
  return Array.from({ length: CODE_SIGNS }, (_, at) => BASE32_ALPHABET.charAt(Number((bits >> BigInt(59 - 5 * at)) & 31n))).join(
    '',
  );
}

/**
 * Signs a membership request. The signature is bound to one replica, this committee and the current
 * time. See `apps/chat/src/http/members.rs`.
 */
export async function signChangeRequest(
  wanted: MembershipChangeRequest,
  device: Pick<Signer, 'sign'>,
  committee: Committee,
  machine: number,
  nowMs = Date.now(),
) {
  const request = JSON.stringify(wanted);
  const timeUs = nowMs * 1_000;
  const key = committee.members[machine]?.consensusKey ?? new Uint8Array();
  const statement = digest(
    utf8("outvote owner's wish"),
    key,
    committee.digest,
    new Writer().u64(BigInt(timeUs)).bytes(),
    utf8(request),
  );
  return {
    wish: request,
    time_us: timeUs,
    signature: toHex(await device.sign(signingBytes(committee.clientDomain, Kind.Query, statement))),
  };
}
