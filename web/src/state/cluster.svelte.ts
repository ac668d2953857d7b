/** The members as their own statements show them, the evidence, and whom this page has caught. */

import { SvelteMap } from 'svelte/reactivity';
import { fromHex, toHex } from '../lib/bytes.ts';
import type { Happening } from '../lib/happenings.ts';
import { field, type Json } from '../lib/json.ts';
import { replicaName } from '../lib/machine-names.ts';
import type { Origin } from '../lib/replicas.ts';
import type { Statements } from '../lib/statements.ts';
import { type ReplicaStatus, type Status, statusOf } from '../lib/status.ts';
import { isLying, type Mark, markOf, OFFLINE, type Side, sideOf, type Trust, trust } from '../lib/trust.ts';
import { keysOf } from '../lib/verify/attestation.ts';
import { lineageOf } from '../lib/verify/lineage.ts';
import type { Committee } from '../lib/verify/committee.ts';
import { digest } from '../lib/verify/digest.ts';
import type { EvidenceCheck } from '../lib/verify/evidence.ts';

/**
 * Valid evidence. `id` is the digest of its bytes and `key` is the liar's consensus key. Both
 * `accused` fields hold the liar's number in the current committee.
 */
export type ShownEvidence = {
  said: { id: string; accused: number; proof: string };
  check: EvidenceCheck & { kind: 'proven' };
  key: string;
};

/** The evidence with the liar's number in this committee, unless the liar has left it. */
function numberedIn(committee: Committee, evidence: ShownEvidence): ShownEvidence[] {
  const accused = keysOf(committee).indexOf(evidence.key);
  return accused < 0 ? [] : [{ ...evidence, said: { ...evidence.said, accused }, check: { ...evidence.check, accused } }];
}

/** A response that no honest replica sends. Only `isSigned` ties it to a member by itself. */
type Fault = { replica: number; why: string; isSigned: boolean };

/** Pieces of evidence kept against one member, which can make any number of them. */
const MOST_EVIDENCE = 8;
/** Reasons kept per replica, so that a persistent liar cannot fill the page. */
const MOST_REASONS = 5;
/** Lines on what happened. */
const MOST_HAPPENINGS = 8;
/** Trouble that is over sooner is not worth a word. */
const TROUBLE_MS = 2_000;

export type Shown = { trust: Trust; marks: readonly Mark[]; isOwnSilent: boolean };

export class Cluster {
  status = $state.raw<Status | null>(null);
  /** Members that say they hold evidence which the page has not seen. */
  witnesses: readonly number[] = [];
  /** The replica that the page listens to. */
  reporter = $state.raw<Origin | null>(null);
  /** Whether live updates flow. */
  isLive = $state(false);
  /**
   * Whether the page's own replica sends them. One that does not is not called honest meanwhile.
   */
  isOwnSilent = $state(false);
  /** The member that the server of this page claims to be. Use `serving` for anything shown. */
  me = 0;
  /** Whether a member signed that the address at which this page asks it is its own. */
  isAtOwnAddress = (_replica: number): boolean => false;
  /** Resolves to a block that current responses must have reached. */
  currentBlock = (): Promise<number> => Promise.resolve(0);
  /** What is shown of all this: calm, and a little late. */
  shown = $state.raw<Shown | null>(null);
  #next: Shown | null = null;
  #troubleTimer: ReturnType<typeof setTimeout> | undefined;
  evidence = $state.raw<ShownEvidence[]>([]);
  committee: Committee | null = null;
  nameOf = replicaName;
  #faults = $state.raw<readonly Fault[]>([]);
  /** What happened while the page watched, the latest last. */
  happened = $state.raw<readonly (Happening & { atMs: number })[]>([]);
  /** The latest lie that was proven while the page watched. */
  noticed = $state.raw<{ accused: number; id: string } | null>(null);
  /** What this page told replicas to do, until they do something else. */
  readonly told = new SvelteMap<number, string>();
  /** Since when a replica has been away, by the visitor's clock. */
  readonly #awayFromMs = new Map<number, number>();
  /** Whether it is known how things stood when the page came: what changes from then on is news. */
  #isWatching = false;
  /** Members that were accused by then. */
  #accusedBefore: readonly number[] = [];

  /** The date that new messages carry, where it is ahead of the clocks. */
  get datedUs(): number | null {
    return this.status?.dated_us ?? null;
  }

  /** The member that serves this page according to its own signature, or `null` if unknown. */
  get serving(): number | null {
    return this.isAtOwnAddress(this.me) ? this.me : null;
  }

  /** By member, the faults that its signature ties to it, directly or through a signed address. */
  get caught(): Readonly<Record<number, string[]>> {
    const caught: Record<number, string[]> = {};
    this.#faults.filter((fault) => this.#isProven(fault)).forEach(({ replica, why }) => (caught[replica] ??= []).push(why));
    return caught;
  }

  /** Faults at addresses that no member has signed. They must not be blamed on a member. */
  get unattributed(): Fault[] {
    return this.#faults.filter((fault) => !this.#isProven(fault));
  }

  #isProven({ replica, isSigned }: Fault): boolean {
    return isSigned || this.isAtOwnAddress(replica);
  }

  side(replica: ReplicaStatus): Side {
    return replica.id === this.serving && this.isOwnSilent && sideOf(replica) !== 'lies' ? 'away' : sideOf(replica);
  }

  /** Since when it has been away, if the page saw it go. */
  awaySince(id: number): number | null {
    return this.#awayFromMs.get(id) ?? null;
  }

  /** Whether its vote is lost for good: it told two stories, and that is proven. */
  isLost({ observer }: ReplicaStatus): boolean {
    return observer;
  }

  /** Who was told to fail or lie, by its own latest word, or has lost its vote. */
  get broken(): ReplicaStatus[] {
    return (this.status?.replicas ?? []).filter((replica) => isLying(replica) || this.isLost(replica));
  }

  /** On which side each replica is, by its number. */
  get sides(): Side[] {
    return (this.status?.replicas ?? []).map((replica) => this.side(replica));
  }

  /**
   * Shows how things stand: what is better at once, and trouble only if it lasts. What was so
   * before the page came is no news.
   */
  look(): void {
    const { sides, committee, isLive, isOwnSilent } = this;
    if (committee === null || (sides.length === 0 && isLive)) {
      this.#next = null;
      return;
    }
    sides.forEach((side, id) => {
      if (side !== 'away') {
        this.#awayFromMs.delete(id);
      } else if (this.#isWatching && !this.#awayFromMs.has(id)) {
        this.#awayFromMs.set(id, Date.now());
      }
    });
    // A stream alone says nothing: it takes somebody's fresh statement to be there.
    const here = this.status?.replicas.filter(({ reachable }) => reachable).length ?? 0;
    const isOnline = isLive && navigator.onLine && here > 0;
    const next = {
      trust: isOnline ? trust(sides, committee) : OFFLINE,
      marks: isOnline ? sides.map(markOf) : committee.members.map((): Mark => 'away'),
      isOwnSilent: isOnline && isOwnSilent && here > committee.f,
    };
    this.#next = next;
    const isWell = next.marks.every((mark) => mark === 'agrees');
    if (isWell || (isOnline && !this.#isWatching) || JSON.stringify(next) === JSON.stringify(this.shown)) {
      clearTimeout(this.#troubleTimer);
      this.#troubleTimer = undefined;
      this.shown = next;
      this.#isWatching = true;
    } else {
      this.#troubleTimer ??= setTimeout(() => {
        this.#troubleTimer = undefined;
        this.shown = this.#next;
      }, TROUBLE_MS);
    }
  }

  /** Takes the members' newest statements, once it is known of each whether it is here. */
  take(members: Statements['all']): void {
    const { committee, status: before } = this;
    if (members === null || committee === null) {
      return;
    }
    const convicts = this.evidence.map(({ check }) => check.accused);
    const accusations = members.map(({ statement, isAway }) => (isAway ? [] : (statement?.accuses ?? [])));
    this.witnesses = accusations.flatMap((accused, id) => (accused.every((one) => convicts.includes(one)) ? [] : id));
    const now = statusOf(members, convicts, committee);
    if (before === null) {
      this.#accusedBefore = accusations.flat();
    }
    // An idle cluster says the same twice a second.
    if (JSON.stringify(now) !== JSON.stringify(before)) {
      for (const { id, behaviour } of before?.replicas ?? []) {
        if (this.told.get(id) === behaviour && now.replicas.find((one) => one.id === id)?.behaviour !== behaviour) {
          this.told.delete(id);
        }
      }
      this.status = now;
      this.look();
      if (before !== null) {
        import('../lib/happenings.ts').then(
          ({ happenings }) => this.#tell(happenings(before, now, this.nameOf)),
          () => undefined, // The list of events is optional.
        );
      }
    }
  }

  #tell(news: readonly Happening[]): void {
    if (news.length > 0) {
      const atMs = Date.now();
      const others = this.happened.filter(({ about }) => !news.some((other) => other.about === about));
      this.happened = [...others, ...news.map((one) => ({ ...one, atMs }))].slice(-MOST_HAPPENINGS);
    }
  }

  /** Keeps valid evidence against a current member, from any epoch. The input may be any JSON. */
  async takeEvidence(json: Json): Promise<void> {
    const [proof, { committee }] = [field(json, 'proof'), this];
    if (typeof proof !== 'string' || committee === null) {
      return;
    }
    const { checkEvidence } = await import('../lib/verify/evidence.ts');
    for (const signedIn of lineageOf({ ...committee }).reverse()) {
      const check = await checkEvidence(proof, signedIn);
      if (check.kind === 'proven') {
        const key = keysOf(signedIn)[check.accused] ?? '';
        const id = toHex(digest(fromHex(proof) ?? new Uint8Array()));
        const found = { said: { id, accused: check.accused, proof }, check, key };
        return numberedIn(committee, found).forEach((evidence) => this.#keepEvidence(evidence));
      }
    }
  }

  #keepEvidence(evidence: ShownEvidence): void {
    const { id, accused } = evidence.said;
    const known = this.evidence.filter(({ said }) => said.accused === accused);
    if (known.length >= MOST_EVIDENCE || known.some(({ said }) => said.id === id)) {
      return;
    }
    this.evidence = [...this.evidence, evidence];
    if (this.status !== null && !this.#accusedBefore.includes(accused)) {
      const text = `${this.nameOf(accused)} was caught: it signed two different things for one place, and that proves the lie.`;
      this.#tell([{ about: `evidence ${accused}`, text }]);
      this.noticed = { accused, id };
    }
  }

  /** Decides whether, and when, a replica is accused. */
  doubt = (_replica: number, _why: string, accuse: () => void): void => accuse();

  /**
   * The members have changed from the committee `before`, and may have new numbers. Signed proof of
   * a lie is kept for as long as the liar is a member.
   */
  renumber(before: Committee, now: Committee): void {
    const [old, keys] = [keysOf(before), keysOf(now)];
    this.evidence = this.evidence.flatMap((one) => numberedIn(now, one));
    this.noticed = this.evidence.find(({ said }) => said.id === this.noticed?.id)?.said ?? null;
    this.#faults = this.#faults
      .map((fault) => ({ ...fault, replica: keys.indexOf(old[fault.replica] ?? '') }))
      .filter(({ replica, isSigned }) => isSigned && replica >= 0);
    [this.status, this.witnesses] = [null, []];
    [this.isOwnSilent, this.#next] = [false, null];
    clearTimeout(this.#troubleTimer);
    this.#troubleTimer = undefined;
    this.#awayFromMs.clear();
    this.told.clear();
    this.#tell([{ about: 'members', text: 'The machines that keep the chat have changed.' }]);
  }

  catchLiar(replica: number, why: string, isSigned = false): void {
    this.doubt(replica, why, () => {
      const known = this.#faults.filter((fault) => fault.replica === replica && fault.isSigned === isSigned);
      if (known.length < MOST_REASONS && !known.some((fault) => fault.why === why)) {
        this.#faults = [...this.#faults, { replica, why, isSigned }];
      }
    });
  }

  /**
   * How many blocks a replica is behind the furthest one whose word counts: `f` liars may claim any
   * number.
   */
  lag(replica: ReplicaStatus): number {
    const stated = (this.status?.replicas ?? []).map((other) => other.committed).sort((a, b) => b - a);
    const furthest = stated[this.committee?.f ?? 0] ?? 0;
    return Math.max(0, furthest - replica.committed);
  }
}
