/**
 * A profile holds the name and the addresses that a machine signed for itself. The cluster's
 * description is unsigned, so the web app shows only the parts that profiles confirm.
 */

import { webUrl } from 'outvote-client/core';
import { count, field, type Json, type JsonObject, listIn, textIn } from 'outvote-client/encoding';
import { attestedIn, type Committee, keysOf, NO_REPLICA_ID } from 'outvote-client/verify';
import { readSetting, saveSetting } from '../storage/settings.ts';

export type Profile = {
  timeUs: number;
  name: string;
  /** Where replicas and command-line clients connect, as `host:port`. */
  address: string;
  /** The public address of its web server, as `host:port`. It may be empty. */
  http: string;
  /** Further `host:port` addresses at which its web server listens. */
  pages: string[];
  /** The host names under which a proxy serves it, on any port. */
  hosts: string[];
};

/** Profiles by consensus key, in hexadecimal. */
export type Profiles = Readonly<Record<string, Profile | undefined>>;

const MAX_ADDRESSES = 32;

/** Returns the verified profiles that this browser has stored for the cluster with this ID. */
export function storedProfiles(cluster: string): Profiles {
  return (readSetting(`outvote.profiles.${cluster}`) as Profiles | null) ?? {};
}

export function storeProfiles(cluster: string, profiles: Profiles): void {
  saveSetting(`outvote.profiles.${cluster}`, profiles);
}

/** Adds the valid profiles in a response of `/api/v1/profiles`. The newest one is kept. */
export async function withProfiles(known: () => Profiles, response: Json, committee: Committee): Promise<Profiles> {
  const signed = await attestedIn(response, 'profile', committee);
  const all = { ...known() };
  const lineage = [committee, ...committee.past.map((ended) => ended.committee)].flatMap(keysOf);
  for (const { key, facts } of signed.filter(({ key }) => lineage.includes(key))) {
    const text = (name: string) => textIn(field(facts, name));
    const texts = (name: string) => listIn(field(facts, name), MAX_ADDRESSES).map(textIn);
    const timeUs = count(field(facts, 'time_us')) ?? 0;
    if (timeUs >= (all[key]?.timeUs ?? 0)) {
      const name = text('name');
      const address = text('address');
      const http = text('http');
      all[key] = { timeUs, name, address, http, pages: texts('pages'), hosts: texts('hosts') };
    }
  }
  return all;
}

/** Whether a machine signed that it serves this URL. */
export function serves(profile: Profile | undefined, url: string): boolean {
  try {
    const { hostname, port, protocol } = new URL(url);
    const place = `${hostname}:${port || (protocol === 'https:' ? 443 : 80)}`;
    const isPage = [profile?.http, ...(profile?.pages ?? [])].some((page) => page?.toLowerCase() === place);
    return isPage || profile?.hosts.includes(hostname.replace(/^\[|[\].]$/g, '')) === true;
  } catch {
    return false;
  }
}

/**
 * A machine's name appears inside the web app's own sentences, so it must not be a sentence itself.
 * Returns the name if it has at most three words and no sentence punctuation, and `''` otherwise.
 */
export function plainName(name: string): string {
  return /^[\p{L}\p{M}\p{N}\p{So}_.'’-]{1,32}( [\p{L}\p{M}\p{N}\p{So}_.'’-]{1,32}){0,2}$/u.test(name) ? name : '';
}

/**
 * The description without the claims that no profile confirms. A name needs both the description
 * and the signature, so that a liar cannot rename itself on an honest machine's page. `me` is
 * `NO_REPLICA_ID` unless that member signed `here`, the address of this web app.
 */
export function confirmed(description: Json, committee: Committee, profiles: Profiles, here: string): Json {
  const keys = keysOf(committee);
  const claimed = listIn(field(description, 'members'), committee.n);
  const members = keys.map((key, id) => {
    const profile = profiles[key];
    const name = field(claimed[id], 'name');
    const http = field(claimed[id], 'http');
    return {
      id: BigInt(id),
      name: profile !== undefined && name === profile.name ? plainName(profile.name) : '',
      http: profile?.http && http === webUrl(profile.http) ? http : null,
    };
  });
  const me = count(field(description, 'me')) ?? NO_REPLICA_ID;
  const isFormer = Object.entries(profiles).some(([key, profile]) => !keys.includes(key) && serves(profile, here));
  return {
    ...(description as JsonObject),
    members,
    me: BigInt(serves(profiles[keys[me] ?? ''], here) ? me : NO_REPLICA_ID),
    standing: field(description, 'standing') === 'former' && isFormer ? 'former' : 'member',
  };
}
