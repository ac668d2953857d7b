/**
 * The newest statement of each member, and its age. From them follows who is here, and which block
 * an answer must have reached to be current. No clock needs to be right: a member's answer to a
 * challenge ties its clock to the page's.
 */

import { toHex } from './bytes.ts';
import { setClusterClock } from './cluster-clock.ts';
import { field, type Json } from './json.ts';
import type { OnLie, Origin, Replicas } from './replicas.ts';
import type { Committee } from './verify/committee.ts';
import { checkStatement, type Statement } from './verify/statement.ts';

/** A statement that may be older than this counts for nothing. */
export const FRESH_MS = 2_000;
/** How long a replica may take to answer a challenge. */
const SURVEY_MS = 2_000;
/** How long the first answers wait for statements to be compared with. */
const READY_MS = 1_000;
/** A statement that seems to come from further in the future shows a clock that was set. */
const DRIFT_MS = 1_000;

type Challenge = { hex: string; sentMs: number };
type Member = {
  statement: Statement;
  /** The earliest moment, by the page's clock, at which it can have been signed. */
  signedMs: number;
  /** When the latest challenge that it answered was sent, and its clock in that answer. */
  reading: { sentMs: number; timeUs: number };
};

/**
 * The page's steady clock, plus the time that its computer slept, in which that clock stands still.
 * What the members signed meanwhile would else pass for fresh.
 */
export function clockWithSleep(steady = () => performance.now(), wall = () => Date.now()): () => number {
  let [offsetMs, sleptMs] = [wall() - steady(), 0];
  return () => {
    const steadyMs = steady();
    const stepMs = wall() - steadyMs - offsetMs;
    offsetMs += stepMs;
    sleptMs += stepMs > DRIFT_MS ? stepMs : 0;
    return steadyMs + sleptMs;
  };
}

export class Statements {
  /** A block that an honest member is known to have executed. Older answers are not current. */
  mark = 0;
  /** Resolves once enough members have answered a challenge, or too long has passed. */
  ready: Promise<void>;
  readonly #replicas: Replicas;
  readonly #committee: Committee;
  readonly #onLie: OnLie;
  readonly #now: () => number;
  readonly #members = new Map<number, Member>();
  /** Members of which no replica had a fresh statement when all were asked. */
  readonly #away = new Set<number>();
  #getReady: () => void = () => undefined;
  /** Set while the tab is idle, when statements arrive rarely. */
  isIdle = false;
  #isRenewing = false;

  constructor(replicas: Replicas, committee: Committee, onLie: OnLie, now = clockWithSleep()) {
    [this.#replicas, this.#committee, this.#onLie, this.#now] = [replicas, committee, onLie, now];
    this.ready = new Promise((resolve) => (this.#getReady = resolve));
  }

  /** By member: its newest statement, and whether it is away; `null` until all were asked. */
  get all(): { statement: Statement | undefined; isAway: boolean }[] | null {
    const all = this.#committee.members.map((_, id) => ({
      statement: this.#members.get(id)?.statement,
      isAway: this.#away.has(id),
    }));
    return all.every(({ statement, isAway }) => statement !== undefined || isAway) ? all : null;
  }

  /** How many members are not known to be away. */
  get present(): number {
    return this.#committee.n - this.#away.size;
  }

  /** Whether a member that is not known to be away has no fresh statement. */
  get isDoubtful(): boolean {
    return this.#fresh().length < this.present;
  }

  isFresh(signedMs: number): boolean {
    return this.#now() - signedMs <= FRESH_MS;
  }

  #fresh(): Statement[] {
    return [...this.#members.values()].filter(({ signedMs }) => this.isFresh(signedMs)).map(({ statement }) => statement);
  }

  /** The mark, once it is current. An idle tab first has to ask for fresh statements. */
  async current(): Promise<number> {
    if (this.isIdle && !this.#isRenewing && this.#fresh().length < Math.min(this.#committee.quorum, this.present)) {
      this.#isRenewing = true;
      this.ready = new Promise<void>((resolve) => (this.#getReady = resolve)).finally(() => (this.#isRenewing = false));
      void this.survey();
    }
    await this.ready;
    return this.mark;
  }

  /** The members have changed: their numbers may be other machines' now. */
  forget(): void {
    this.#members.clear();
    this.#away.clear();
  }

  /** A proof names this block. */
  reached(sequence: number): void {
    this.mark = Math.max(this.mark, sequence);
  }

  /** Takes statements that a replica hands on. Says, by member, when each was signed. */
  async take(json: Json, from: Origin, challenge?: Challenge): Promise<Map<number, number>> {
    const [list, signed] = [field(json, 'statements'), new Map<number, number>()];
    for (const one of Array.isArray(list) ? list.slice(0, this.#committee.n) : []) {
      const { epoch } = this.#committee;
      const statement = await checkStatement(one, this.#committee);
      if (epoch !== this.#committee.epoch) {
        break;
      }
      if (statement === 'forged') {
        this.#onLie(from.id, 'it spoke in the name of another machine, without its signature');
        break;
      }
      if (statement !== 'unreadable' && challenge !== undefined && statement.challenge !== challenge.hex) {
        this.#onLie(from.id, 'asked how the machines are now, it sent what they said earlier');
        break;
      }
      const signedMs = statement === 'unreadable' ? null : this.#keep(statement, challenge);
      if (statement !== 'unreadable' && signedMs !== null) {
        signed.set(statement.replica, signedMs);
      }
    }
    setClusterClock(
      this.#fresh().map(({ timeUs }) => timeUs),
      this.#committee.f,
    );
    const executed = this.#fresh().map((statement) => statement.executed);
    // Of f + 1 members one is honest: liars can claim no block that does not exist.
    this.reached(executed.sort((a, b) => b - a)[this.#committee.f] ?? 0);
    if (executed.length >= this.#committee.quorum) {
      this.#getReady();
    }
    return signed;
  }

  /** When it was signed at the earliest; `null` if that takes a new challenge to know. */
  #keep(statement: Statement, challenge?: Challenge): number | null {
    const known = this.#members.get(statement.replica);
    const isReading = challenge !== undefined && challenge.sentMs > (known?.reading.sentMs ?? -Infinity);
    const reading = isReading ? { sentMs: challenge.sentMs, timeUs: statement.timeUs } : known?.reading;
    const signedMs = reading === undefined ? Infinity : reading.sentMs + (statement.timeUs - reading.timeUs) / 1_000;
    if (reading === undefined || signedMs > this.#now() + DRIFT_MS) {
      return null;
    }
    // After its clock was set back, the newer statement has the earlier time.
    const isNewer = known === undefined || statement.timeUs > known.statement.timeUs || (isReading && signedMs > known.signedMs);
    this.#members.set(statement.replica, isNewer ? { statement, signedMs, reading } : { ...known, reading });
    if (this.isFresh(signedMs)) {
      this.#away.delete(statement.replica);
    }
    return signedMs;
  }

  /**
   * Challenges all members, through every replica that the page reaches. `onAnswer` hears how many
   * of them each one could speak for.
   */
  async survey(onAnswer: (origin: Origin, count: number) => void = () => undefined): Promise<void> {
    const challenge = { hex: toHex(crypto.getRandomValues(new Uint8Array(16))), sentMs: this.#now() };
    const [patience, { epoch }] = [setTimeout(this.#getReady, READY_MS), this.#committee];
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
    clearTimeout(patience);
    this.#getReady();
  }
}
