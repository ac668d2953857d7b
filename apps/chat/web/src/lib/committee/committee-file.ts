/**
 * Writes `committee.toml` from the verified committee, so that the serving machine cannot change a
 * key in it. This mirrors `CommitteeFile::to_toml_with_names` in `crates/client/session`.
 */

import { rulesIn } from 'outvote-client/audit';
import { bytesIn, field, type Json, listIn, Reader, textIn, toHex } from 'outvote-client/encoding';
import { clustersBefore, type Committee, lineageOf, readCommitteeFields } from 'outvote-client/verify';
import { plainName, type Profiles } from './profiles.ts';

/** The placeholder for an unknown address in a committee file. */
const NOWHERE = '0.0.0.0:0';

const isAddress = (text: string) => /^[\w.:[\]-]{1,256}:\d{1,5}$/.test(text);
const hexList = (key: string, items: Uint8Array[]) =>
  items.length === 0 ? [] : [`${key} = [`, ...items.map((bytes) => `  "${toHex(bytes)}",`), ']'];

function header(committee: Committee): string[] {
  const fields = readCommitteeFields(new Reader(committee.bytes));
  const rules = rulesIn(fields.salt);
  return [
    `cluster = "${toHex(committee.cluster)}"`,
    `mode = "${committee.mode}"`,
    `demo = ${committee.demo}`,
    `epoch = ${committee.epoch}`,
    `genesis_salt = "${toHex(fields.salt)}"`,
    ...(rules > 1 ? [`rules = ${rules}`] : []),
    `checkpoint_interval = ${fields.checkpointInterval}`,
    `checkpoint_bytes = ${fields.checkpointBytes}`,
    `tenure_blocks = ${fields.tenureBlocks}`,
    `tenure_ms = ${fields.tenureMs}`,
  ];
}

/** `description` must be the one whose proofs were verified to lead to `committee`. */
export function committeeFile(committee: Committee, description: Json, profiles: Profiles): string {
  const first = (lineageOf(committee)[0] ?? committee).bytes;
  const handovers = listIn(field(description, 'handovers'), Infinity).map(bytesIn);
  const proofs = listIn(field(description, 'borders'), committee.past.length).map(bytesIn);
  const members = committee.members.flatMap(({ consensusKey, linkKey }, id) => {
    const profile = profiles[toHex(consensusKey)];
    const claimed = listIn(field(description, 'members'), committee.n)[id];
    const name = profile?.name === field(claimed, 'name') ? plainName(profile?.name ?? '') : '';
    // An offline member has no profile. Its unsigned address is safe to use, because connections
    // are authenticated with the link key.
    const address = [profile?.address ?? '', textIn(field(claimed, 'address'))].find(isAddress) ?? NOWHERE;
    return [
      '',
      '[[member]]',
      ...(name === '' ? [] : [`name = "${name}"`]),
      `consensus_key = "${toHex(consensusKey)}"`,
      `link_key = "${toHex(linkKey)}"`,
      `address = "${address}"`,
      ...(isAddress(profile?.http ?? '') ? [`http = "${profile?.http}"`] : []),
    ];
  });
  return [
    ...header(committee),
    ...hexList('handovers', handovers.slice(0, clustersBefore(handovers, first).length)),
    ...hexList('borders', proofs.length === 0 ? [] : [first, ...proofs]),
    ...members,
    '',
  ].join('\n');
}
