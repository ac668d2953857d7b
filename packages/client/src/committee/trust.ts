/** Follows membership changes, starting from a committee that the caller trusts. */

import { type Cell, cell } from '../browser/cell.ts';
import type { Origin, Replicas } from '../client/replicas.ts';
import { areEqual } from '../encoding/bytes.ts';
import type { Json } from '../encoding/json.ts';
import type { Committee } from '../verify/committee.ts';
import type { Fork } from '../verify/lineage.ts';
import { latestCommitteeOf, verifyCommitteeChain } from './current-committee.ts';

/** A response of `/api/v1/cluster`, and the committee to which its proofs lead (H12). */
export type Described = { description: Json; committee: Committee; origin?: Origin };

/** Returns every gateway's committee whose proofs are valid. It may belong to any cluster. */
export async function askForCommittees(replicas: Replicas, timeoutMs: number): Promise<Described[]> {
  const verify = ({ json: description, origin }: { json: Json; origin: Origin }) =>
    verifyCommitteeChain(description).then(
      (committee) => [{ description, committee, origin }],
      () => [],
    );
  return (await Promise.all((await replicas.getAll('/api/v1/cluster', timeoutMs)).map(verify))).flat();
}

export class Trust {
  readonly replicas: Replicas;
  /** A live view, whose fields change with each membership change. Copy it to get a snapshot. */
  readonly committee: Committee;
  /** Called immediately after each change of `committee`. */
  onChange?: (next: Described, before: Committee) => void;
  readonly #current: Cell<Committee>;
  readonly #fork = cell<Fork | null>(null);
  #refreshing: Promise<Described[]> | null = null;

  constructor(replicas: Replicas, trusted: Committee) {
    this.replicas = replicas;
    this.#current = cell(trusted);
    this.committee = { ...trusted };
    for (const name of Object.keys(trusted) as (keyof Committee)[]) {
      Object.defineProperty(this.committee, name, { get: () => this.#current.value[name] });
    }
  }

  /** H20: two conflicting membership changes, if any were seen. No later change is followed. */
  get fork(): Fork | null {
    return this.#fork.value;
  }

  /** H22: asks all gateways, and adopts the latest committee. Returns their valid responses. */
  refresh(timeoutMs = 10_000): Promise<Described[]> {
    return (this.#refreshing ??= askForCommittees(this.replicas, timeoutMs)
      .then((shown) => this.adopt(shown))
      .finally(() => (this.#refreshing = null)));
  }

  /** Switches to the latest of these verified committees, and returns those of this cluster. */
  adopt(all: Described[]): Described[] {
    const before = this.#current.value;
    const shown = all.filter(({ committee }) => areEqual(committee.cluster, before.cluster));
    const latest = latestCommitteeOf(
      before,
      shown.map(({ committee }) => committee),
    );
    const next = shown.find(({ committee }) => committee === latest && committee !== before);
    if ('fork' in latest) {
      this.#fork.value = latest.fork;
    } else if (next !== undefined && this.fork === null) {
      this.#current.value = latest;
      this.onChange?.(next, before);
    }
    return shown;
  }
}
