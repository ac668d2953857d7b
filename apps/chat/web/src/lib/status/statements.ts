/**
 * Tracks each replica's newest signed status statement and its age. These determine which replicas
 * are online, and the freshness mark that responses must reach. Clocks need not be correct, because
 * a replica's reply to a random challenge relates its clock to the local one.
 */

import type { OnLie, Origin, Replicas } from 'outvote-client/core';
import { field, type Json, toHex } from 'outvote-client/encoding';
import { checkStatement, type Committee, type Statement } from 'outvote-client/verify';
import { setClusterClock } from './cluster-clock.ts';

/** A statement that could be older than this is not treated as fresh. */
export const FRESH_MS = 2_000;
/** The timeout for a replica's reply to a challenge. */
const SURVEY_MS = 2_000;
/**
 * How long the first query responses wait for statements, which are needed to check their
 * freshness.
 */
const READY_MS = 1_000;
/** A statement dated further in the future than this indicates that a clock was changed. */
const DRIFT_MS = 1_000;

type Challenge = { hex: string; sentMs: number };
type Member = {
  statement: Statement;
  /** The earliest local time at which the statement can have been signed. */
  signedMs: number;
  /**
   * The clock calibration: the local time of the latest answered challenge, and the replica's time
   * in its reply.
   */
  reading: { sentMs: number; timeUs: number };
};

/**
 * Returns a monotonic clock that includes the time that the computer slept. `performance.now()`
 * stops during sleep, which would make old statements look fresh.
 */
export function clockWithSleep(steady = () => performance.now(), wall = () => Date.now()): () => number {
  let offsetMs = wall() - steady();
  let sleptMs = 0;
  return () => {
    const steadyMs = steady();
    const stepMs = wall() - steadyMs - offsetMs;
    offsetMs += stepMs;
    sleptMs += stepMs > DRIFT_MS ? stepMs : 0;
    return steadyMs + sleptMs;
  };
}

export class Statements {
  /**
   * The freshness mark: a block that an honest replica is known to have executed. Responses from
   * earlier blocks are outdated.
   */
  mark = 0;
  /** Called whenever the mark rises. */
  onMark?: (mark: number) => void;
  /** Resolves once a quorum has answered a challenge, or after a timeout. */
  ready: Promise<void>;
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  readonly #onLie: OnLie;
  readonly #now: () => number;
  readonly #members = new Map<number, Member>();
  /**
   * The members considered offline, because a survey of all replicas found no fresh statement from
   * them.
   */
  readonly #away = new Set<number>();
  #getReady: () => void = () => undefined;
  /** Set while the tab is quiet or idle, when statements arrive rarely. */
  areRare = false;
  #isRenewing = false;

  constructor(replicas: Replicas, committee: Committee, onLie: OnLie, now = clockWithSleep()) {
    this.#replicas = replicas;
    this.#committee = committee;
    this.#onLie = onLie;
    this.#now = now;
    this.ready = new Promise((resolve) => (this.#getReady = resolve));
  }

  /**
   * Each member's newest statement and whether it is offline, or `null` while any member's status
   * is unknown.
   */
  get all(): { statement: Statement | undefined; isOffline: boolean }[] | null {
    const all = this.#committee.members.map((_, id) => ({
      statement: this.#members.get(id)?.statement,
      isOffline: this.#away.has(id),
    }));
    return all.every(({ statement, isOffline }) => statement !== undefined || isOffline) ? all : null;
  }

  /** The number of members that are not known to be offline. */
  get present(): number {
    return this.#committee.n - this.#away.size;
  }

  /** True if a member that is not known to be offline lacks a fresh statement. */
  get isUncertain(): boolean {
    return this.fresh().length < this.present;
  }

  isFresh(signedMs: number): boolean {
    return this.#now() - signedMs <= FRESH_MS;
  }

  /** The newest statement of each member that has a fresh one. */
  fresh(): Statement[] {
    return [...this.#members.values()].filter(({ signedMs }) => this.isFresh(signedMs)).map(({ statement }) => statement);
  }

  /**
   * Returns the freshness mark once it is up to date. Rare statements are renewed first.
   */
  async current(): Promise<number> {
    if (this.areRare && !this.#isRenewing && this.fresh().length < Math.min(this.#committee.quorum, this.present)) {
      this.#isRenewing = true;
      this.ready = new Promise<void>((resolve) => (this.#getReady = resolve)).finally(() => (this.#isRenewing = false));
      void this.survey();
    }
    await this.ready;
    return this.mark;
  }

  /**
   * Discards all statements after a membership change, because replica IDs may have been
   * reassigned.
   */
  forget(): void {
    this.#members.clear();
    this.#away.clear();
  }

  /** Raises the freshness mark to a block that a verified proof refers to. */
  reached(sequence: number): void {
    if (sequence > this.mark) {
      this.mark = sequence;
      this.onMark?.(sequence);
    }
  }

  /**
   * Verifies and stores the statements that a replica relayed. Returns the earliest possible
   * signing time of each, by member.
   */
  async take(json: Json, from: Origin, challenge?: Challenge): Promise<Map<number, number>> {
    const list = field(json, 'statements');
    const signed = new Map<number, number>();
    for (const one of Array.isArray(list) ? list.slice(0, this.#committee.n) : []) {
      const { epoch } = this.#committee;
      const statement = await checkStatement(one, this.#committee);
      if (epoch !== this.#committee.epoch) {
        break;
      }
      if (statement === 'forged') {
        this.#onLie(from.id, 'it sent a status report for another machine, without that machine’s signature');
        break;
      }
      if (statement !== 'unreadable' && challenge !== undefined && statement.challenge !== challenge.hex) {
        this.#onLie(from.id, 'it passed off an old status report as a new one');
        break;
      }
      const signedMs = statement === 'unreadable' ? null : this.#keep(statement, challenge);
      if (statement !== 'unreadable' && signedMs !== null) {
        signed.set(statement.replica, signedMs);
      }
    }
    setClusterClock(
      this.fresh().map(({ timeUs }) => timeUs),
      this.#committee.f,
    );
    const executed = this.fresh().map((statement) => statement.executed);
    // Use the block that f + 1 members have reached. One of them is honest, so liars cannot raise
    // the mark to a block that does not exist.
    this.reached(executed.sort((a, b) => b - a)[this.#committee.f] ?? 0);
    if (executed.length >= this.#committee.quorum) {
      this.#getReady();
    }
    return signed;
  }

  /**
   * Stores a statement and returns its earliest possible signing time, or `null` if a new challenge
   * is needed to determine that.
   */
  #keep(statement: Statement, challenge?: Challenge): number | null {
    const known = this.#members.get(statement.replica);
    const isReading = challenge !== undefined && challenge.sentMs > (known?.reading.sentMs ?? -Infinity);
    const reading = isReading ? { sentMs: challenge.sentMs, timeUs: statement.timeUs } : known?.reading;
    const signedMs = reading === undefined ? Infinity : reading.sentMs + (statement.timeUs - reading.timeUs) / 1_000;
    if (reading === undefined || signedMs > this.#now() + DRIFT_MS) {
      return null;
    }
    // If the replica's clock was set back, its newer statement has an earlier timestamp.
    const isNewer = known === undefined || statement.timeUs > known.statement.timeUs || (isReading && signedMs > known.signedMs);
    this.#members.set(statement.replica, isNewer ? { statement, signedMs, reading } : { ...known, reading });
    if (this.isFresh(signedMs)) {
      this.#away.delete(statement.replica);
    }
    return signedMs;
  }

  /**
   * Sends a challenge to all members through every reachable replica. `onAnswer` receives the
   * number of valid statements that each replica relayed.
   */
  async survey(onAnswer: (origin: Origin, count: number) => void = () => undefined): Promise<void> {
    const challenge = { hex: toHex(crypto.getRandomValues(new Uint8Array(16))), sentMs: this.#now() };
    const timeout = setTimeout(this.#getReady, READY_MS);
    const { epoch } = this.#committee;
    await Promise.all(
      this.#replicas.origins.map(async (origin) => {
        const json = await this.#replicas
          .getFrom(origin, `/api/v1/statements?challenge=${challenge.hex}`, SURVEY_MS)
          .catch(() => null);
        onAnswer(origin, (await this.take(json, origin, challenge)).size);
      }),
    );
    this.#committee.members.forEach((_, id) => {
      if (epoch === this.#committee.epoch && (this.#members.get(id)?.signedMs ?? -Infinity) < challenge.sentMs - FRESH_MS / 2) {
        this.#away.add(id);
      }
    });
    clearTimeout(timeout);
    this.#getReady();
  }
}
