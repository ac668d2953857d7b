/**
 * Facts that a machine signs about itself and that another machine may relay. This mirrors
 * `crates/server/node/src/serving/attestation.rs`.
 */

import { fromHex, toHex, utf8 } from '../encoding/bytes.ts';
import { field, type Json, parseJson } from '../encoding/json.ts';
import type { Committee } from './committee.ts';
import { digest } from './digest.ts';
import { isValid } from './ed25519.ts';
import { Kind, signingBytes } from './signing.ts';

/** The signer's consensus key in hexadecimal, and the facts that it signed. */
export type Attested = { key: string; facts: Json };

export const textIn = (json: Json | undefined): string => (typeof json === 'string' ? json : '');
export const listIn = (json: Json | undefined, max: number): Json[] => (Array.isArray(json) ? json.slice(0, max) : []);
export const bytesIn = (json: Json | undefined): Uint8Array => fromHex(textIn(json)) ?? new Uint8Array();

/** The members' consensus keys in hexadecimal. */
export const keysOf = ({ members }: Committee): string[] => members.map(({ consensusKey }) => toHex(consensusKey));

export function attestationBytes({ clientDomain }: Committee, text: string): Uint8Array {
  return signingBytes(clientDomain, Kind.Approval, digest(utf8('outvote/attestation'), utf8(text)));
}

/**
 * The attestations of this kind whose signatures are valid. The response may be any JSON. Callers
 * must check that a signer is a member.
 */
export async function attestedIn(response: Json, kind: string, committee: Committee): Promise<Attested[]> {
  const check = async (one: Json): Promise<Attested[]> => {
    const key = bytesIn(field(one, 'key'));
    const text = textIn(field(one, 'text'));
    const facts = parseJson(text);
    const isSigned = await isValid(key, attestationBytes(committee, text), bytesIn(field(one, 'signature')));
    return isSigned && field(facts, 'kind') === kind ? [{ key: toHex(key), facts }] : [];
  };
  // Allow one extra attestation, because the responding replica may be a newcomer or a former
  // member.
  const all = listIn(field(response, 'attestations'), committee.n + 1);
  return (await Promise.all(all.map((one) => check(one).catch(() => [])))).flat();
}
