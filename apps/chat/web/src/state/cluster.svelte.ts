/**
 * The cluster's state as shown to the user: the replicas' signed statuses, the evidence, and the
 * lies that this tab has detected.
 */

import { SvelteMap } from 'svelte/reactivity';
import type { EvidenceCheck } from 'outvote-client/audit';
import type { Origin } from 'outvote-client/core';
import { field, fromHex, type Json, toHex } from 'outvote-client/encoding';
import { type Committee, digest, keysOf, lineageOf } from 'outvote-client/verify';
import type { StatusChange } from '../lib/status/status-changes.ts';
import { replicaName, SERVING_MACHINE } from '../lib/committee/machine-names.ts';
import { nextPeriod, type Period } from '../lib/status/periods.ts';
import type { Statements } from '../lib/status/statements.ts';
import { isAnyReachable, type ReplicaStatus, type Status, statusOf } from '../lib/status/status.ts';
import { readSetting, saveSetting } from '../lib/storage/settings.ts';
import {
  ALL_DOWN,
  DEMO_DOWN,
  isLying,
  type Mark,
  markOf,
  OFFLINE,
  type Outage,
  type ReplicaState,
  replicaStateOf,
  serverDown,
  type Trust,
  trust,
} from '../lib/status/trust.ts';

/**
 * Valid evidence. `id` is the digest of its bytes and `key` is the liar's consensus key. Both
 * `accused` fields hold the liar's number in the current committee.
 */
export type ShownEvidence = {
  reported: { id: string; accused: number; proof: string };
  check: EvidenceCheck & { kind: 'proven' };
  key: string;
};

/** The evidence with the liar's number in this committee, unless the liar has left it. */
function numberedIn(committee: Committee, evidence: ShownEvidence): ShownEvidence[] {
  const accused = keysOf(committee).indexOf(evidence.key);
  return accused < 0 ? [] : [{ ...evidence, reported: { ...evidence.reported, accused }, check: { ...evidence.check, accused } }];
}

/**
 * A response that no honest replica would send. Unless `isSigned` is set, it identifies an address
 * and not a member.
 */
type Fault = { replica: number; reason: string; isSigned: boolean };

/** The maximum pieces of evidence kept per member, because a liar can generate any number. */
const MAX_EVIDENCE = 8;
/** The maximum number of reasons stored per replica, so that a liar cannot flood the display. */
const MAX_REASONS = 5;
/** The maximum number of entries in the list of recent cluster events. */
const MAX_STATUS_CHANGES = 8;
/** Problems that last less than this are not shown. */
const TROUBLE_MS = 2_000;
/** How long a new attempt to connect may take before it counts as a problem. */
export const CONNECT_MS = 6_000;

/** `outage` is set while no replica is reachable, and is then also the `trust`. */
export type Shown = { trust: Trust; marks: readonly Mark[]; isOwnSilent: boolean; outage: Outage | null };

export class Cluster {
  status = $state.raw<Status | null>(null);
  /** The members that claim to have evidence that this tab has not seen. */
  witnesses: readonly number[] = [];
  /** The replica that provides the event stream. */
  reporter = $state.raw<Origin | null>(null);
  /** Whether the event stream is connected. */
  isLive = $state(false);
  /** Counts how often this tab has come online, so that views can load again what had failed. */
  connectionCount = $state(0);
  /** Tells the client whether fresh statements arrive. */
  setOnline = (_isOnline: boolean): void => undefined;
  /**
   * True if the event stream comes from another replica, and the serving replica has failed to
   * respond since. The serving replica is then not shown as healthy.
   */
  isOwnSilent = $state(false);
  /** The member that the server of this page claims to be. Use `serving` for anything shown. */
  me = 0;
  /** Whether a member signed that the address at which this page asks it is its own. */
  isAtOwnAddress = (_replica: number): boolean => false;
  /** Whether a replica other than the serving one has responded during this visit. */
  hasFallback = (): boolean => true;
  /** Whether the page comes from the user's own computer. */
  isLocal = false;
  /** Resolves to a block that current responses must have reached. */
  currentBlock = (): Promise<number> => Promise.resolve(0);
  /**
   * The status to display, or `null` while it is unknown. It is debounced, so that brief problems
   * do not make it flicker.
   */
  shown = $state.raw<Shown | null>(null);
  /** True while a new connection takes long enough to be mentioned, but has not failed yet. */
  isConnecting = $state(false);
  /** False while this browser may not read the chat, and so opens no event stream. */
  #wantsStream = true;
  #connectTimer: ReturnType<typeof setTimeout> | undefined;
  #next: Shown | null = null;
  #errorTimer: ReturnType<typeof setTimeout> | undefined;
  evidence = $state.raw<ShownEvidence[]>([]);
  committee: Committee | null = null;
  nameOf = replicaName;
  #faults = $state.raw<readonly Fault[]>([]);
  /** The cluster events seen since the tab was opened, oldest first. */
  recentEvents = $state.raw<readonly (StatusChange & { atMs: number })[]>([]);
  /** The most recent lie that was proven while this tab was open. */
  noticed = $state.raw<{ accused: number; id: string } | null>(null);
  /**
   * The demo behaviours that this tab assigned. An entry is removed when its replica's behaviour
   * changes again.
   */
  readonly requestedBehaviours = new SvelteMap<number, string>();
  /** The local time at which each offline replica was seen to go offline. */
  readonly #offlineFromMs = new Map<number, number>();
  #periods: readonly Period[] = [];
  /** By replica, how often a demo's liar was seen to give up its behaviour. */
  readonly #reforms = new Map<number, number>();
  /** True once the initial status is known. Only later changes are reported as events. */
  #isWatching = false;
  /** The members that were already accused in the initial status. */
  #accusedBefore: readonly number[] = [];

  /** The timestamp that new messages get, if it is ahead of the replicas' clocks. */
  get datedUs(): number | null {
    return this.status?.dated_us ?? null;
  }

  /** True if this device reaches no replica, so that the replicas' own states are unknown. */
  get isCutOff(): boolean {
    return this.isConnecting || this.shown?.outage != null || !isAnyReachable(this.status);
  }

  /** The member that serves this page according to its own signature, or `null` if unknown. */
  get serving(): number | null {
    return this.isAtOwnAddress(this.me) ? this.me : null;
  }

  /** By member, the faults that its signature ties to it, directly or through a signed address. */
  get caught(): Readonly<Record<number, string[]>> {
    const caught: Record<number, string[]> = {};
    this.#faults.filter((fault) => this.#isProven(fault)).forEach(({ replica, reason }) => (caught[replica] ??= []).push(reason));
    return caught;
  }

  /** Faults at addresses that no member has signed. They must not be blamed on a member. */
  get unattributed(): Fault[] {
    return this.#faults.filter((fault) => !this.#isProven(fault));
  }

  #isProven({ replica, isSigned }: Fault): boolean {
    return isSigned || this.isAtOwnAddress(replica);
  }

  side(replica: ReplicaStatus): ReplicaState {
    return replica.id === this.serving && this.isOwnSilent && replicaStateOf(replica) !== 'lies'
      ? 'away'
      : replicaStateOf(replica);
  }

  /** Returns a time shortly before a replica got its present behaviour, or went on or offline. */
  sinceUs(id: number): number {
    return this.#periods[id]?.sinceUs ?? 0;
  }

  /** Returns when a replica went offline, or `null` if this tab did not see that happen. */
  offlineSince(id: number): number | null {
    return this.#offlineFromMs.get(id) ?? null;
  }

  /**
   * Returns true if the replica has permanently lost its vote, for example for proven equivocation.
   */
  isLost({ observer }: ReplicaStatus): boolean {
    return observer;
  }

  /** The replicas that report a faulty demo behaviour or have lost their vote. */
  get broken(): ReplicaStatus[] {
    return (this.status?.replicas ?? []).filter((replica) => isLying(replica) || this.isLost(replica));
  }

  /** Each replica's state, indexed by replica ID. */
  get sides(): ReplicaState[] {
    return (this.status?.replicas ?? []).map((replica) => this.side(replica));
  }

  /**
   * Reports that the web app begins to connect, or that it has no reason to. Either way, a missing
   * connection says nothing about the replicas yet.
   */
  connect(wantsStream: boolean): void {
    this.#wantsStream = wantsStream;
    clearTimeout(this.#connectTimer);
    this.#connectTimer = setTimeout(() => {
      this.#connectTimer = undefined;
      this.refresh();
    }, CONNECT_MS);
    this.refresh();
  }

  /**
   * Updates the displayed status. A full recovery is shown at once, but a problem only if it lasts.
   * The initial status is shown immediately.
   */
  refresh(): void {
    const { sides, committee, isLive, isOwnSilent } = this;
    if (committee === null) {
      return;
    }
    const here = this.status?.replicas.filter(({ reachable }) => reachable).length ?? 0;
    sides.forEach((side, id) => {
      if (side !== 'away') {
        this.#offlineFromMs.delete(id);
      } else if (this.#isWatching && here > 0 && !this.#offlineFromMs.has(id)) {
        this.#offlineFromMs.set(id, Date.now());
      }
    });
    // An open stream is not enough to count as online. At least one replica must have a fresh
    // statement.
    const isOnline = isLive && navigator.onLine && here > 0;
    const isAwaitingStatus = isLive && sides.length === 0;
    if (!isAwaitingStatus) {
      this.setOnline(isOnline);
    }
    const isUnknown = !isOnline && navigator.onLine && (isAwaitingStatus || this.#connectTimer !== undefined);
    const outage = isOnline ? null : this.#outage(committee);
    const next = {
      outage,
      trust: outage ?? trust(sides, committee),
      marks: isOnline ? sides.map(markOf) : committee.members.map((): Mark => 'away'),
      isOwnSilent: isOnline && isOwnSilent && here > committee.f,
    };
    this.#next = isUnknown || !this.#wantsStream ? null : next;
    const isWell = next.marks.every((mark) => mark === 'agrees');
    const isSame = JSON.stringify(this.#next) === JSON.stringify(this.shown) && this.isConnecting === isUnknown;
    // A demo's visitor is waiting for the lie, which the Stage shows without delay.
    const isDemoLie = committee.demo && next.marks.includes('lies');
    if (!this.#wantsStream || isWell || isDemoLie || (isOnline && !this.#isWatching) || isSame) {
      this.#showNext();
      this.#isWatching ||= isOnline;
    } else {
      this.#errorTimer ??= setTimeout(() => this.#showNext(), TROUBLE_MS);
    }
  }

  #outage({ demo }: Committee): Outage {
    if (!navigator.onLine) {
      return OFFLINE;
    } else if (demo && this.isLocal) {
      return DEMO_DOWN;
    }
    return this.hasFallback() ? ALL_DOWN : serverDown(this.serving === null ? SERVING_MACHINE : this.nameOf(this.serving));
  }

  #showNext(): void {
    clearTimeout(this.#errorTimer);
    this.#errorTimer = undefined;
    this.shown = this.#next;
    this.isConnecting = this.#next === null && this.#wantsStream;
  }

  /**
   * Updates the status from the members' newest statements. Does nothing until each member is known
   * to be online or offline.
   */
  take(members: Statements['all']): void {
    const { committee, status: before } = this;
    if (members === null || committee === null) {
      return;
    }
    const convicts = this.evidence.map(({ check }) => check.accused);
    const accusations = members.map(({ statement, isOffline }) => (isOffline ? [] : (statement?.accuses ?? [])));
    this.witnesses = accusations.flatMap((accused, id) => (accused.every((one) => convicts.includes(one)) ? [] : id));
    const now = statusOf(members, convicts, committee);
    if (before === null) {
      this.#accusedBefore = accusations.flat();
    }
    this.#followPeriods(committee, now, members);
    // Skip unchanged statuses, which an idle cluster sends twice a second.
    if (JSON.stringify(now) !== JSON.stringify(before)) {
      before?.replicas
        .filter(({ id, behaviour }) => now.replicas[id]?.behaviour !== behaviour)
        .forEach((replica) => this.#endBehaviour(replica));
      this.status = now;
      this.refresh();
      if (before !== null) {
        import('../lib/status/status-changes.ts').then(
          ({ statusChanges }) => this.#announce(statusChanges(before, now, this.nameOf)),
          () => undefined, // The list of events is optional.
        );
      }
    }
  }

  /** A demo's periods are stored, so that the Stage still knows of the lies after a reload. */
  #followPeriods({ cluster, demo, epoch }: Committee, { replicas }: Status, members: NonNullable<Statements['all']>): void {
    const before = this.#periods;
    const place = () => `outvote.periods.${toHex(cluster)}.${epoch}`;
    const stored = demo && before.length === 0 ? (readSetting(place()) as Period[] | null) : null;
    this.#periods = replicas.map((one, id) => nextPeriod(before[id], one, members[id]?.statement?.timeUs ?? 0, stored?.[id]));
    if (demo && this.#periods.some(({ condition }, id) => condition !== before[id]?.condition)) {
      saveSetting(place(), this.#periods);
    }
  }

  /** Forgets what was known about the behaviour that a replica has given up. */
  #endBehaviour(before: ReplicaStatus): void {
    const { id, behaviour } = before;
    if (this.requestedBehaviours.get(id) === behaviour) {
      this.requestedBehaviours.delete(id);
    }
    // Outside a demo, a liar could otherwise clear its record by reporting another behaviour.
    if (this.committee?.demo === true && isLying(before)) {
      this.#faults = this.#faults.filter(({ replica }) => replica !== id);
      this.#reforms.set(id, (this.#reforms.get(id) ?? 0) + 1);
    }
  }

  #announce(news: readonly StatusChange[]): void {
    if (news.length > 0) {
      const atMs = Date.now();
      const others = this.recentEvents.filter(({ about }) => !news.some((other) => other.about === about));
      this.recentEvents = [...others, ...news.map((one) => ({ ...one, atMs }))].slice(-MAX_STATUS_CHANGES);
    }
  }

  /** Keeps valid evidence against a current member, from any epoch. The input may be any JSON. */
  async takeEvidence(json: Json): Promise<void> {
    const proof = field(json, 'proof');
    const { committee } = this;
    if (typeof proof !== 'string' || committee === null) {
      return;
    }
    const { checkEvidence } = await import('outvote-client/audit');
    for (const signedIn of lineageOf({ ...committee }).reverse()) {
      const check = await checkEvidence(proof, signedIn);
      if (check.kind === 'proven') {
        const key = keysOf(signedIn)[check.accused] ?? '';
        const id = toHex(digest(fromHex(proof) ?? new Uint8Array()));
        const found = { reported: { id, accused: check.accused, proof }, check, key };
        return numberedIn(committee, found).forEach((evidence) => this.#keepEvidence(evidence));
      }
    }
  }

  #keepEvidence(evidence: ShownEvidence): void {
    const { id, accused } = evidence.reported;
    const known = this.evidence.filter(({ reported }) => reported.accused === accused);
    if (known.length >= MAX_EVIDENCE || known.some(({ reported }) => reported.id === id)) {
      return;
    }
    this.evidence = [...this.evidence, evidence];
    if (this.status !== null && !this.#accusedBefore.includes(accused)) {
      const text = `${this.nameOf(accused)} was caught lying: it signed two conflicting versions of the chat’s history.`;
      this.#announce([{ about: `evidence ${accused}`, text }]);
      this.noticed = { accused, id };
    }
  }

  /** A hook that decides whether and when to call `accuse` for a suspected replica. */
  suspect = (_replica: number, _reason: string, accuse: () => void): void => accuse();

  /**
   * Updates replica IDs after a membership change from the committee `before`. Signed proof of a
   * lie is kept for as long as the liar is a member.
   */
  renumber(before: Committee, now: Committee): void {
    const old = keysOf(before);
    const keys = keysOf(now);
    this.evidence = this.evidence.flatMap((one) => numberedIn(now, one));
    this.noticed = this.evidence.find(({ reported }) => reported.id === this.noticed?.id)?.reported ?? null;
    this.#faults = this.#faults
      .map((fault) => ({ ...fault, replica: keys.indexOf(old[fault.replica] ?? '') }))
      .filter(({ replica, isSigned }) => isSigned && replica >= 0 && !now.demo);
    this.status = null;
    this.witnesses = [];
    this.isOwnSilent = false;
    this.#next = null;
    clearTimeout(this.#errorTimer);
    this.#errorTimer = undefined;
    this.#offlineFromMs.clear();
    this.#periods = [];
    this.requestedBehaviours.clear();
    // The replicas restart for a change, and their return is not an event of the next committee.
    this.recentEvents = this.recentEvents.filter(({ about }) => !about.startsWith('link '));
    this.#announce([{ about: 'members', text: 'The machines that run the chat have changed.' }]);
  }

  catchLiar(replica: number, reason: string, isSigned = false): void {
    const reforms = this.#reforms.get(replica);
    this.suspect(replica, reason, () => {
      if (this.#reforms.get(replica) !== reforms) {
        return; // The demo's liar has stopped while the suspicion was being checked.
      }
      const known = this.#faults.filter((fault) => fault.replica === replica && fault.isSigned === isSigned);
      if (known.length < MAX_REASONS && !known.some((fault) => fault.reason === reason)) {
        this.#faults = [...this.#faults, { replica, reason, isSigned }];
      }
    });
  }

  /**
   * Returns how many blocks a replica is behind. The `f` highest reported positions are ignored,
   * because liars can claim any number.
   */
  lag(replica: ReplicaStatus): number {
    const stated = (this.status?.replicas ?? []).map((other) => other.committed).sort((a, b) => b - a);
    const furthest = stated[this.committee?.f ?? 0] ?? 0;
    return Math.max(0, furthest - replica.committed);
  }
}
