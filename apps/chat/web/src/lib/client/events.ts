/**
 * Receives server-sent events from one replica, and fails over to the next if the connection is
 * lost.
 */

import { MAX_ANSWER_BYTES, type Origin, type Replicas } from 'outvote-client/core';
import type { Pace } from './pace.ts';

/** How long a connection may take to open before the next replica is tried. */
const OPEN_MS = 1_000;
/**
 * The pause after every replica has been tried, which avoids a busy loop while all are unreachable.
 */
const RETRY_MS = 1_000;
/**
 * How long a stream may be silent before it is abandoned. Replicas send statements or a heartbeat
 * every second, but a hung replica keeps the connection open and sends nothing.
 */
const SILENCE_MS = 3_000;
/**
 * The retry pause and silence timeout for an idle stream, which gets statements every 30 seconds.
 */
const IDLE_RETRY_MS = 5_000;
const IDLE_SILENCE_MS = 40_000;
/**
 * The maximum number of events of one kind that are delivered per second. The web app queries for
 * any data that it misses.
 */
export const MAX_EVENTS = 100;
/** A replica that sends more events of one kind per second than this is disconnected. */
const FLOOD = 20 * MAX_EVENTS;

const KINDS = ['statements', 'entries', 'room', 'evidence', 'unconfirmed', 'mark', 'profiles'] as const;

export type ServerEvent = { kind: (typeof KINDS)[number] | 'alive'; data: string; origin: Origin };
/** An event from the stream, or a notice that the connection to `origin` was opened or lost. */
export type News = ServerEvent | { kind: 'open' | 'lost'; origin: Origin };

export class Events {
  readonly #replicas: Replicas;
  readonly #path: () => Promise<string>;
  readonly #emit: (news: News) => void;
  readonly #pace: Pace;
  /** The replicas whose connection failed in this round of attempts. A pause follows each round. */
  readonly #tried = new Set<number>();
  #source: EventSource | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /**
   * Counts connection attempts, so that an attempt can be dropped if a newer one starts while it
   * awaits its path.
   */
  #attempt = 0;

  /**
   * `path` is called for every connection, because the path may contain a signature that expires.
   */
  constructor(replicas: Replicas, path: () => Promise<string>, emit: (news: News) => void, pace: Pace = 'active') {
    this.#pace = pace;
    this.#replicas = replicas;
    this.#path = path;
    this.#emit = emit;
  }

  /**
   * Connects to `origin`, which defaults to the first replica that has not failed in this round.
   */
  async listen(origin = this.#replicas.order().find(({ id }) => !this.#tried.has(id))): Promise<void> {
    this.stop();
    const attempt = this.#attempt;
    const path = await this.#path();
    if (origin === undefined || attempt !== this.#attempt) {
      return;
    }
    const pace = this.#pace;
    const flag = pace === 'active' ? '' : `${path.includes('?') ? '&' : '?'}${pace}=true`;
    const source = new EventSource(origin.url + path + flag);
    const silenceMs = pace === 'idle' ? IDLE_SILENCE_MS : SILENCE_MS;
    this.#source = source;
    const leaveIn = (waitMs: number) => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#leave(origin), waitMs);
    };
    leaveIn(OPEN_MS);
    source.onopen = () => {
      leaveIn(silenceMs);
      this.#emit({ kind: 'open', origin });
    };
    // The browser would keep retrying the same dead replica, so switch to the next, which has the
    // same data.
    source.onerror = () => this.#leave(origin);
    // On the other streams, heartbeats must not make up for missing statements.
    for (const kind of pace === 'quiet' ? [...KINDS, 'alive' as const] : KINDS) {
      let second = 0;
      let count = 0;
      source.addEventListener(kind, (event) => {
        const now = Math.floor(performance.now() / 1_000);
        const data = String((event as MessageEvent).data);
        count = now === second ? count + 1 : 1;
        second = now;
        if (count > FLOOD || data.length > MAX_ANSWER_BYTES) {
          this.#leave(origin);
        } else if (count <= MAX_EVENTS) {
          leaveIn(silenceMs);
          this.#emit({ kind, data, origin });
        }
      });
    }
  }

  stop(): void {
    this.#attempt += 1;
    clearTimeout(this.#timer);
    this.#source?.close();
    this.#source = null;
  }

  #leave(origin: Origin): void {
    this.stop();
    this.#emit({ kind: 'lost', origin });
    const isLast = this.#tried.add(origin.id).size >= this.#replicas.origins.length;
    if (isLast) {
      this.#tried.clear();
    }
    this.#timer = setTimeout(() => void this.listen(), isLast ? (this.#pace === 'idle' ? IDLE_RETRY_MS : RETRY_MS) : 0);
  }
}
