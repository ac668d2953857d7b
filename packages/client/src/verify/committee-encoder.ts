/** Encodes a committee and its salt. Only membership changes need this. */

import { Reader, Writer } from '../encoding/borsh.ts';
import { areEqual, concat, utf8 } from '../encoding/bytes.ts';
import type { CommitteeFields, Member } from './committee-fields.ts';

/** If a salt starts with this prefix, the initial rules version follows as a big-endian `u16`. */
const RULES_MARK = utf8('rules of');

export const writeMember = (writer: Writer, member: Member) => writer.fixed(member.consensusKey, 32).fixed(member.linkKey, 32);

export function encodeCommittee(fields: CommitteeFields): Uint8Array {
  const writer = new Writer()
    .fixed(fields.salt, 32)
    .u64(fields.epoch)
    .u8(fields.mode)
    .bool(fields.demo)
    .u64(fields.checkpointInterval)
    .u64(fields.checkpointBytes)
    .u64(fields.tenureBlocks)
    .u64(fields.tenureMs)
    .list(fields.members, writeMember);
  return (fields.cluster === null ? writer : writer.fixed(fields.cluster, 32)).bytes();
}

/** Returns the initial rules version that a salt records. */
export function rulesIn(salt: Uint8Array): number {
  const reader = new Reader(salt);
  return areEqual(reader.fixed(RULES_MARK.length), RULES_MARK) ? (reader.u8() << 8) | reader.u8() : 1;
}

/** Returns the salt with a rules version recorded in it. Version 1 is never recorded. */
export function withRules(salt: Uint8Array, rules: number): Uint8Array {
  const prefix = concat(RULES_MARK, Uint8Array.of(rules >> 8, rules & 0xff));
  return rules > 1 ? concat(prefix, salt.subarray(prefix.length)) : salt;
}
