/** The stream of server-sent events of one replica, and of the next one once that is lost. */

import { MOST_ANSWER_BYTES, type Origin, type Replicas } from './replicas.ts';

/** How long a connection may take to open before the next replica is tried. */
const OPEN_MS = 1_000;
/** After all were tried, so that a page without any replica stays quiet. */
const RETRY_MS = 1_000;
/** Replicas send statements twice a second. One that hangs keeps its connection, and sends none. */
const SILENCE_MS = 3_000;
/** The same for an idle stream, on which statements come every 30 seconds. */
const [IDLE_RETRY_MS, IDLE_SILENCE_MS] = [5_000, 40_000];
/** Events of one kind that are passed on in a second. The page asks for what it misses. */
export const MOST_EVENTS = 100;
/** A replica that sends so many is left. */
const FLOOD = 20 * MOST_EVENTS;

const KINDS = ['statements', 'entries', 'room', 'evidence'] as const;

export type Told = { kind: (typeof KINDS)[number]; data: string; origin: Origin };
/** `open`: a connection stands, to this replica. `lost`: none stands. */
export type News = Told | { kind: 'open' | 'lost'; origin: Origin };

export class Events {
  readonly #replicas: Replicas;
  readonly #path: () => Promise<string>;
  readonly #tell: (news: News) => void;
  readonly #isIdle: boolean;
  /** Replicas that were lost in this round. A pause follows each round. */
  readonly #tried = new Set<number>();
  #source: EventSource | null = null;
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Counts the attempts: one that was overtaken while its path was made comes to nothing. */
  #attempt = 0;

  /** The path is made anew for each connection: it may hold a signature, which grows old. */
  constructor(replicas: Replicas, path: () => Promise<string>, tell: (news: News) => void, isIdle = false) {
    this.#isIdle = isIdle;
    this.#replicas = replicas;
    this.#path = path;
    this.#tell = tell;
  }

  /** Listens to this replica from now on; without one, to the first that was not tried. */
  async listen(origin = this.#replicas.order().find(({ id }) => !this.#tried.has(id))): Promise<void> {
    this.stop();
    const attempt = this.#attempt;
    const path = await this.#path();
    if (origin === undefined || attempt !== this.#attempt) {
      return;
    }
    const source = new EventSource(origin.url + path + (this.#isIdle ? `${path.includes('?') ? '&' : '?'}idle=true` : ''));
    const silenceMs = this.#isIdle ? IDLE_SILENCE_MS : SILENCE_MS;
    this.#source = source;
    const leaveIn = (waitMs: number) => {
      clearTimeout(this.#timer);
      this.#timer = setTimeout(() => this.#leave(origin), waitMs);
    };
    leaveIn(OPEN_MS);
    source.onopen = () => {
      leaveIn(silenceMs);
      this.#tell({ kind: 'open', origin });
    };
    // The browser's own retries stay with a dead replica; the next one has the same history.
    source.onerror = () => this.#leave(origin);
    for (const kind of KINDS) {
      let [second, count] = [0, 0];
      source.addEventListener(kind, (event) => {
        const [now, data] = [Math.floor(performance.now() / 1_000), String((event as MessageEvent).data)];
        [second, count] = [now, now === second ? count + 1 : 1];
        if (count > FLOOD || data.length > MOST_ANSWER_BYTES) {
          this.#leave(origin);
        } else if (count <= MOST_EVENTS) {
          leaveIn(silenceMs);
          this.#tell({ kind, data, origin });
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
    this.#tell({ kind: 'lost', origin });
    const isLast = this.#tried.add(origin.id).size >= this.#replicas.origins.length;
    if (isLast) {
      this.#tried.clear();
    }
    this.#timer = setTimeout(() => void this.listen(), isLast ? (this.#isIdle ? IDLE_RETRY_MS : RETRY_MS) : 0);
  }
}
