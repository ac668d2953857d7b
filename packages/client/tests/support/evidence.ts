/** Builds evidence of conflicting votes and proposals. */

import { Writer } from '../../src/encoding/borsh.ts';
import { fromHex, toHex, utf8 } from '../../src/encoding/bytes.ts';
import { PREPARE_PHASE, type Vote, voteDigest } from '../../src/verify/bodies.ts';
import { digest } from '../../src/verify/digest.ts';
import { Kind } from '../../src/verify/signing.ts';
import { makeCluster, sign } from './cluster.ts';

const cluster = makeCluster('evidence');
export const { committee } = cluster;

export const vote = (block: string, change: Partial<Vote> = {}): Vote => ({
  phase: PREPARE_PHASE,
  view: 3n,
  sequence: 1201n,
  id: digest(utf8(block)),
  replica: 2,
  ...change,
});

function signedVote(writer: Writer, value: Vote, signer = value.replica): void {
  const kind = value.phase === PREPARE_PHASE ? Kind.Prepare : Kind.Commit;
  const { signature } = sign(cluster, kind, signer, voteDigest(value));
  writer.u8(value.phase).u64(value.view).u64(value.sequence).fixed(value.id, 32).u16(value.replica);
  writer.fixed(fromHex(signature) as Uint8Array, 64);
}

export function votes(one: Vote, two: Vote, signer?: number): string {
  const writer = new Writer().u8(1);
  signedVote(writer, one, signer);
  signedVote(writer, two, signer);
  return toHex(writer.bytes());
}

/** The canonical bytes of a signed header, written out by hand. */
export function signedHeader(time: bigint, leader = 2, epoch = 0n): Uint8Array {
  const body = new Writer()
    .u64(epoch)
    .u64(6n)
    .u64(9n)
    .fixed(digest(utf8('parent')), 32)
    .u64(time)
    .u16(leader)
    .list([1], (w) =>
      w
        .u16(2)
        .u64(4n)
        .fixed(digest(utf8('batch')), 32)
        .u32(1)
        .u32(200),
    )
    .fixed(digest(utf8('root')), 32)
    .u8(0)
    .u8(0)
    .bytes();
  const { signature } = sign(cluster, Kind.Header, leader, digest(body));
  return Uint8Array.from([...body, ...(fromHex(signature) as Uint8Array)]);
}

export const headers = (...parts: Uint8Array[]) => toHex(Uint8Array.from([0, ...parts.flatMap((part) => [...part])]));
