/** The members as their own statements show them, the evidence, and whom this page has caught. */

import { SvelteMap } from 'svelte/reactivity';
import { fromHex, toHex } from '../lib/bytes.ts';
import { type Happening, happenings } from '../lib/happenings.ts';
import { field, type Json } from '../lib/json.ts';
import { replicaName } from '../lib/machine-names.ts';
import type { Origin } from '../lib/replicas.ts';
import type { Statements } from '../lib/statements.ts';
import { type ReplicaStatus, type Status, statusOf } from '../lib/status.ts';
import { isLying, type Mark, markOf, OFFLINE, type Side, sideOf, type Trust, trust } from '../lib/trust.ts';
import type { Committee } from '../lib/verify/committee.ts';
import { digest } from '../lib/verify/digest.ts';
import { checkEvidence, type EvidenceCheck } from '../lib/verify/evidence.ts';

/** Evidence that holds. Its `id` comes from its bytes, whatever a replica calls it. */
export type ShownEvidence = { said: { id: string; accused: number; proof: string }; check: EvidenceCheck & { kind: 'proven' } };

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
  /** The replica that served this page. */
  me = 0;
  /** What is shown of all this: calm, and a little late. */
  shown = $state.raw<Shown | null>(null);
  #next: Shown | null = null;
  #troubleTimer: ReturnType<typeof setTimeout> | undefined;
  evidence = $state.raw<ShownEvidence[]>([]);
  committee: Committee | null = null;
  nameOf = replicaName;
  /** Per replica, what this page caught it at. */
  caught = $state.raw<Readonly<Record<number, string[]>>>({});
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

  side(replica: ReplicaStatus): Side {
    return replica.id === this.me && this.isOwnSilent && sideOf(replica) !== 'lies' ? 'away' : sideOf(replica);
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
      this.#tell(before === null ? [] : happenings(before, now, this.nameOf));
    }
  }

  #tell(news: readonly Happening[]): void {
    if (news.length > 0) {
      const atMs = Date.now();
      const others = this.happened.filter(({ about }) => !news.some((other) => other.about === about));
      this.happened = [...others, ...news.map((one) => ({ ...one, atMs }))].slice(-MOST_HAPPENINGS);
    }
  }

  /** Keeps a piece of evidence if it holds, whoever shows it. Any JSON may come. */
  async takeEvidence(json: Json): Promise<void> {
    const proof = field(json, 'proof');
    if (typeof proof !== 'string' || this.committee === null) {
      return;
    }
    const { epoch } = this.committee;
    const check = await checkEvidence(proof, this.committee);
    if (check.kind !== 'proven' || epoch !== this.committee.epoch) {
      return;
    }
    const { accused } = check;
    const id = toHex(digest(fromHex(proof) ?? new Uint8Array()));
    const known = this.evidence.filter(({ said }) => said.accused === accused);
    if (known.length >= MOST_EVIDENCE || known.some(({ said }) => said.id === id)) {
      return;
    }
    this.evidence = [...this.evidence, { said: { id, accused, proof }, check }];
    if (this.status !== null && !this.#accusedBefore.includes(accused)) {
      const text = `${this.nameOf(accused)} was caught: it signed two different things for one place, and that proves the lie.`;
      this.#tell([{ about: `evidence ${accused}`, text }]);
      this.noticed = { accused, id };
    }
  }

  /** Decides whether, and when, a replica is accused. */
  doubt = (_replica: number, _why: string, accuse: () => void): void => accuse();

  /** The members have changed: nothing that was known by their numbers holds any more. */
  forget(): void {
    [this.status, this.witnesses, this.evidence, this.caught, this.noticed] = [null, [], [], {}, null];
    [this.isOwnSilent, this.#next] = [false, null];
    clearTimeout(this.#troubleTimer);
    this.#troubleTimer = undefined;
    this.#awayFromMs.clear();
    this.told.clear();
    this.#tell([{ about: 'members', text: 'The machines that keep the chat have changed.' }]);
  }

  catchLiar(replica: number, why: string): void {
    this.doubt(replica, why, () => this.#accuse(replica, why));
  }

  #accuse(replica: number, why: string): void {
    const known = this.caught[replica] ?? [];
    if (!known.includes(why) && known.length < MOST_REASONS) {
      this.caught = { ...this.caught, [replica]: [...known, why] };
    }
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
