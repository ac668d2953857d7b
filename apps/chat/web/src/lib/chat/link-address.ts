/** Chooses the addresses that go into a link for other people. */

import { baseUrl, isLocal } from 'outvote-client/browser';
import { field, type Json } from 'outvote-client/encoding';

/**
 * The web address for a link. It is the current one, unless that only works on this machine and
 * the replica has a public one. `description` is the response of `/api/v1/cluster`.
 */
export function linkAddress(description: Json): string {
  const url = field(description, 'public_url');
  return isLocal() && typeof url === 'string' && /^https?:\/\/[\w.~:/[\]%-]+$/.test(url) ? url : baseUrl();
}

/**
 * The members' addresses, starting with this replica's. They are only hints: `outvote join`
 * verifies whatever it finds there against the link.
 */
export function replicaAddresses(description: Json): string[] {
  const file = field(description, 'committee_file');
  const lines = (typeof file === 'string' ? file : '').matchAll(/^\s*address\s*=\s*["']([\w.:[\]-]+:\d+)["']/gm);
  const all = Array.from(lines, ([, address = '']) => address);
  const own = Number(field(description, 'me'));
  const known = [...all.slice(own), ...all.slice(0, own)].filter((address) => !address.endsWith(':0'));
  const remote = known.filter((address) => !isLocal(`http://${address}`));
  return remote.length > 0 ? remote : known;
}
