/**
 * What a replica says of the cluster. Any JSON may come; what is taken of it has the types that it
 * ought to have.
 */

import { fromHex, toHex } from './bytes.ts';
import { count, type Json } from './json.ts';
import { field } from './replicas.ts';
import { digest } from './verify/digest.ts';

/** Members of a committee at most. */
const MOST_REPLICAS = 128;

export type ReplicaStatus = {
  id: number;
  reachable: boolean;
  leader: boolean;
  view: number;
  committed: number;
  executed: number;
  sitting_out: boolean;
  observer: boolean;
  repairing: boolean;
  behaviour: string;
  /**
   * Its clock differs from the majority's by more than the protocol allows: a vote less, until it
   * is set.
   */
  clock_wrong: boolean;
  /** By how much it is ahead; negative: behind. */
  clock_ahead_us: number | null;
};

/** A proof against a replica, as somebody shows it. */
export type Evidence = { id: string; accused: number; proof: string };

export type Status = {
  n: number;
  f: number;
  quorum: number;
  /** The reporter's own. */
  view: number;
  replicas: ReplicaStatus[];
  evidence: Evidence[];
  /** `false` where the clocks differ, and no majority agrees on the time. */
  clocks_agree: boolean;
  /**
   * The date that new messages carry, where it lies ahead of the clocks: they once were wrong, and
   * the agreed time never goes back.
   */
  dated_us: number | null;
};

function readReplica(json: Json): ReplicaStatus | null {
  const [id, behaviour] = [count(field(json, 'id')), field(json, 'behaviour')];
  const ahead = field(json, 'clock_ahead_us');
  const number = (name: string) => count(field(json, name)) ?? 0;
  const flag = (name: string) => field(json, name) === true;
  return id === null
    ? null
    : {
        id,
        reachable: flag('reachable'),
        leader: flag('leader'),
        view: number('view'),
        committed: number('committed'),
        executed: number('executed'),
        sitting_out: flag('sitting_out'),
        // Older replicas say it of themselves alone.
        observer: flag('observer') || field(json, 'may_vote') === false,
        repairing: flag('repairing'),
        behaviour: typeof behaviour === 'string' ? behaviour : '',
        clock_wrong: flag('clock_wrong'),
        clock_ahead_us: typeof ahead === 'bigint' ? Number(ahead) : null,
      };
}

/** The evidence in a replica's JSON; `null` if it is none. */
export function readEvidence(json: Json): Evidence | null {
  const [accused, proof] = [count(field(json, 'accused')), field(json, 'proof')];
  const bytes = typeof proof === 'string' ? fromHex(proof) : null;
  if (accused === null || typeof proof !== 'string' || bytes === null) {
    return null;
  }
  // Its name comes from its bytes: under a stated one, a liar's invention could take the place of
  // the proof against it.
  return { id: toHex(digest(bytes)), accused, proof };
}

/** The report in a replica's JSON, with each replica once; `null` if it is none. */
export function readStatus(json: Json): Status | null {
  const [replicas, evidence] = [field(json, 'replicas'), field(json, 'evidence')];
  if (!Array.isArray(replicas)) {
    return null;
  }
  const read = replicas
    .slice(0, MOST_REPLICAS)
    .map(readReplica)
    .filter((replica) => replica !== null);
  const number = (name: string) => count(field(json, name)) ?? 0;
  const [n, me] = [number('n'), count(field(json, 'me'))];
  const own = read.find(({ id }) => id === me);
  // Whose turn it is follows from the reporter's view. What it last heard of the others' views may
  // be old, or a lie.
  const leads = ({ id, leader }: ReplicaStatus) => (own === undefined || n === 0 ? leader : id === own.view % n);
  return {
    n,
    f: number('f'),
    quorum: number('quorum'),
    view: own?.view ?? 0,
    replicas: [
      ...new Map<number, ReplicaStatus>(read.map((replica) => [replica.id, { ...replica, leader: leads(replica) }])).values(),
    ],
    clocks_agree: field(json, 'clocks_agree') !== false,
    dated_us: count(field(json, 'dated_us')),
    evidence: (Array.isArray(evidence) ? evidence : []).map(readEvidence).filter((one) => one !== null),
  };
}
