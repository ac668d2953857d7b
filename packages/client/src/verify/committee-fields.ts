/** Decodes the fields of a committee, without validation. */

import type { Reader } from '../encoding/borsh.ts';

export const MAX_MEMBERS = 128;

export type Member = { consensusKey: Uint8Array; linkKey: Uint8Array };
export type CommitteeFields = ReturnType<typeof readCommitteeFields>;

export const readMember = (reader: Reader): Member => ({ consensusKey: reader.fixed(32), linkKey: reader.fixed(32) });

export function readCommitteeFields(reader: Reader) {
  const fields = {
    salt: reader.fixed(32),
    epoch: reader.u64(),
    mode: reader.u8(),
    demo: reader.bool(),
    checkpointInterval: reader.u64(),
    checkpointBytes: reader.u64(),
    tenureBlocks: reader.u64(),
    tenureMs: reader.u64(),
    members: reader.list(MAX_MEMBERS, readMember),
  };
  // H11: from epoch 1 on, the encoding ends with the cluster ID.
  return { ...fields, cluster: fields.epoch === 0n ? null : reader.fixed(32) };
}
