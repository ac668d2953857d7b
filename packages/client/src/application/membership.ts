/** Finds the current committee from the caller's trust anchor, and stores it. */

import { baseUrl } from '../browser/base-url.ts';
import { originsIn, reachableFrom, type Replicas, UnreachableError } from '../client/replicas.ts';
import { verifyCommitteeChain } from '../committee/current-committee.ts';
import { askForCommittees, type Described, Trust } from '../committee/trust.ts';
import { toHex } from '../encoding/bytes.ts';
import { field, type Json } from '../encoding/json.ts';
import { transact } from '../storage/database.ts';
import { bytesIn, listIn } from '../verify/attestation.ts';
import { type Committee, MAX_MEMBERS } from '../verify/committee.ts';
import { clustersBefore } from '../verify/handover.ts';
import { lineageOf } from '../verify/lineage.ts';

/** How long a stalled gateway can delay the client while others have answered. */
const PATIENCE_MS = 1_000;
const TIMEOUT_MS = 10_000;
/** A committee is stored under this prefix and its anchor. */
const SAVED = 'committee/';

const leadsThrough = (committee: Committee, anchor: string) =>
  lineageOf(committee).some(({ digest }) => toHex(digest) === anchor);

/** H12: returns a description's committee, if its proofs lead through the anchor. */
async function verified(description: Json, anchor: string): Promise<Described[]> {
  const committee = await verifyCommitteeChain(description).catch(() => null);
  return committee !== null && leadsThrough(committee, anchor) ? [{ description, committee }] : [];
}

/** Returns the committees that clients on this origin have stored, for any anchor. */
async function savedCommittees(): Promise<Described[]> {
  const rows = await transact(['sessions'], 'readonly', async (store, wait) => {
    const names = (await wait(store('sessions').getAllKeys())).map(String).filter((name) => name.startsWith(SAVED));
    return Promise.all(names.map(async (name) => [await wait<Json>(store('sessions').get(name)), name] as const));
  });
  return (await Promise.all(rows.map(([description, name]) => verified(description, name.slice(SAVED.length))))).flat();
}

function predecessorsOf({ description, committee }: Described): string[] {
  const handovers = listIn(field(description, 'handovers'), Infinity).map(bytesIn);
  return clustersBefore(handovers, (lineageOf(committee)[0] ?? committee).bytes).map(toHex);
}

async function askAll(replicas: Replicas, anchor: string, timeoutMs: number): Promise<Described[]> {
  return (await askForCommittees(replicas, timeoutMs)).filter(({ committee }) => leadsThrough(committee, anchor));
}

const otherCluster = ({ origins }: Replicas, anchor: string) =>
  `no gateway serves the cluster ${anchor} (${origins.map(({ url }) => url).join(', ')}). ` +
  'If it was restored or created again, run `generate typescript --committee FILE` and reload the page';

export class Membership {
  readonly trust: Trust;
  /** The current committee. A membership change updates this object in place. */
  readonly committee: Committee;
  /** The IDs of the clusters whose state this one continues, latest first. */
  #predecessors: string[] = [];
  /** The clusters to which this origin has connected before. */
  #saved: Described[] = [];
  /** False if the client started from a stored committee, because no gateway responded. */
  wasReached = false;
  readonly #anchor: string;
  readonly #findsGateways: boolean;
  /** The handovers that prove `#predecessors`. */
  #handovers: Json = [];
  #refreshing: Promise<void> | null = null;

  private constructor(replicas: Replicas, anchor: string, findsGateways: boolean, committee: Committee) {
    this.trust = new Trust(replicas, committee);
    this.#anchor = anchor;
    this.#findsGateways = findsGateways;
    this.committee = this.trust.committee;
  }

  /** The cluster ID in hexadecimal. */
  get cluster(): string {
    return toHex(this.committee.cluster);
  }

  /** The IDs of all clusters to which this origin has connected before. */
  get visited(): string[] {
    return this.#saved.map(({ committee }) => toHex(committee.cluster));
  }

  /**
   * The IDs of the clusters that this one replaces: its predecessors, and then any earlier attempt
   * to continue one of them.
   */
  get replaced(): string[] {
    const isAttempt = (earlier: string[]) =>
      !earlier.includes(this.cluster) && earlier.some((id) => this.#predecessors.includes(id));
    const attempts = this.#saved.filter((one) => isAttempt(predecessorsOf(one))).map(({ committee }) => toHex(committee.cluster));
    return [...new Set([...this.#predecessors, ...attempts])].filter((id) => id !== this.cluster);
  }

  /** With `findsGateways`, the web addresses that the members announce are added to `replicas`. */
  static async open(replicas: Replicas, anchor: string, findsGateways: boolean): Promise<Membership> {
    // A stored committee lets a page start offline, and keeps former members from posing as the
    // current ones.
    const saved = await savedCommittees();
    // After the page's anchor has changed, the committee is stored under the previous one.
    const stored = saved
      .filter(({ committee }) => leadsThrough(committee, anchor))
      .sort((a, b) => Number(b.committee.epoch - a.committee.epoch));
    let shown = await askAll(replicas, anchor, PATIENCE_MS);
    if (shown.length + stored.length === 0) {
      shown = await askAll(replicas, anchor, TIMEOUT_MS);
    }
    const all = [...stored.slice(0, 1), ...shown];
    const first = all[0]?.committee;
    if (first === undefined) {
      const urls = replicas.origins.map(({ url }) => url).join(', ');
      throw new UnreachableError(
        replicas.responsive.length === 0
          ? `no gateway responded (${urls}). Check that the replicas run with Program::web_api, and allow this page's origin`
          : otherCluster(replicas, anchor),
      );
    }
    const trusted = stored[0]?.committee ?? lineageOf(first).find(({ digest }) => toHex(digest) === anchor) ?? first;
    const membership = new Membership(replicas, anchor, findsGateways, trusted);
    membership.trust.adopt(all);
    if (membership.trust.fork !== null) {
      throw new Error(
        'the replicas signed two conflicting membership changes. Ask an operator for the current committee’s digest',
      );
    }
    await membership.#remember(all);
    membership.#saved = saved;
    if (shown.length === 0 && replicas.responsive.length > 0) {
      // The client starts offline from its stored committee, so no call would report the reason.
      console.warn(otherCluster(replicas, anchor));
    }
    membership.wasReached = shown.length > 0;
    return membership;
  }

  /** H22: asks every gateway for its committee. Call this when it may have changed. */
  refresh(): Promise<void> {
    return (this.#refreshing ??= this.trust
      .refresh(TIMEOUT_MS)
      .then((shown) => this.#remember(shown))
      .catch(() => undefined)
      .finally(() => (this.#refreshing = null)));
  }

  async #remember(shown: Described[]): Promise<void> {
    const latest = this.committee;
    const current = shown.filter(({ committee }) => toHex(committee.digest) === toHex(latest.digest));
    const { origins } = this.trust.replicas;
    for (const { description } of this.#findsGateways ? current : []) {
      for (const { url } of reachableFrom(baseUrl(), originsIn(description).slice(0, latest.n))) {
        if (origins.length < MAX_MEMBERS && origins.every((known) => known.url !== url)) {
          origins.push({ id: origins.length, url });
        }
      }
    }
    // A gateway can leave out handovers but not invent them, so the longest chain is kept.
    for (const one of shown) {
      const predecessors = [...new Set(predecessorsOf(one))];
      if (predecessors.length > this.#predecessors.length) {
        this.#predecessors = predecessors;
        this.#handovers = field(one.description, 'handovers') ?? [];
      }
    }
    const description = current.at(-1)?.description;
    if (description !== undefined) {
      await transact(['sessions'], 'readwrite', (store, wait) =>
        wait(store('sessions').put({ ...(description as object), handovers: this.#handovers }, SAVED + this.#anchor)),
      );
    }
  }
}
