/**
 * Decodes a committee, which defines whose signatures count and how many are needed. This mirrors
 * `crates/engine/types/src/{committee,quorum}.rs`.
 */

import { BorshError, Reader } from '../encoding/borsh.ts';
import { toHex, utf8 } from '../encoding/bytes.ts';
import { MAX_MEMBERS, type Member, readCommitteeFields } from './committee-fields.ts';
import { digest } from './digest.ts';
import { isUsableMemberKey } from './ed25519.ts';
import { clientDomain, replicaDomain } from './signing.ts';

export { MAX_MEMBERS, type Member };

/** The fault tolerance modes, indexed by their encoded value. */
const MODES = ['byzantine', 'federated'] as const;

/**
 * A past committee, with the final block of its epoch and the members that signed that block's
 * commit.
 */
export type Ended = { committee: Committee; sequence: bigint; timeUs: bigint; id: Uint8Array; signers: number[] };

export type Committee = {
  /** The committee's canonical encoding, followed by the digest of that encoding. */
  bytes: Uint8Array;
  digest: Uint8Array;
  /**
   * The earlier committees, indexed by epoch. It is filled only if this committee was verified
   * through them.
   */
  past: readonly Ended[];
  /** Whether the cluster tolerates liars (`byzantine`) or only crashes (`federated`). */
  mode: (typeof MODES)[number];
  epoch: bigint;
  demo: boolean;
  members: Member[];
  /**
   * The cluster ID, which is the digest of the genesis committee. In a later committee without
   * `past`, it is an unverified claim.
   */
  cluster: Uint8Array;
  replicaDomain: Uint8Array;
  clientDomain: Uint8Array;
  n: number;
  /** The number of liars that the committee tolerates. */
  f: number;
  /** The number of matching COMMIT votes that commit a block. */
  quorum: number;
  /** The weak quorum `f + 1`, which always includes an honest member. */
  weak: number;
};

export class CommitteeError extends Error {}

/** Decodes and validates a committee. Throws a `CommitteeError` if it is invalid. */
export function decodeCommittee(bytes: Uint8Array): Committee {
  const { epoch, mode, demo, members, cluster: named } = fields(bytes);
  const n = members.length;
  const { fewest, f, quorum } = sizes(mode, n);
  if (n < fewest) {
    throw new CommitteeError(`${n} replicas are too few: it takes ${fewest}`);
  }
  const keys = members.flatMap((member) => [member.consensusKey, member.linkKey]);
  if (!keys.every(isUsableMemberKey)) {
    throw new CommitteeError('a key of a member is not usable');
  }
  if (new Set(keys.map(toHex)).size !== keys.length) {
    throw new CommitteeError('two members share a key');
  }
  const own = digest(utf8('outvote/committee'), bytes);
  const cluster = named ?? own;
  return {
    bytes,
    digest: own,
    past: [],
    mode,
    epoch,
    demo,
    members,
    cluster,
    replicaDomain: replicaDomain(cluster, epoch, own),
    clientDomain: clientDomain(cluster),
    n,
    f,
    quorum,
    weak: f + 1,
  };
}

/**
 * Returns the mode's minimum committee size, and the number of tolerated liars and the quorum for
 * `n` members.
 */
export function sizes(mode: Committee['mode'], n: number) {
  if (mode === 'federated') {
    return { fewest: 1, f: 0, quorum: Math.floor(n / 2) + 1 };
  }
  return { fewest: 4, f: Math.floor((n - 1) / 3), quorum: Math.ceil((2 * n) / 3) };
}

function fields(bytes: Uint8Array) {
  try {
    const reader = new Reader(bytes);
    const read = readCommitteeFields(reader);
    reader.end();
    const mode = MODES[read.mode];
    if (read.checkpointInterval === 0n || read.checkpointBytes === 0n || mode === undefined) {
      throw new CommitteeError('its checkpoints or its mode are not allowed');
    }
    return { ...read, mode };
  } catch (error) {
    throw error instanceof BorshError ? new CommitteeError(error.message) : error;
  }
}
