/**
 * Shares one event stream between all tabs. A browser allows six connections to a replica across
 * all tabs, so with one stream per tab the seventh tab would wait forever.
 */

/**
 * The pause before a tab asks for the lock again. While a page is closing, WebKit rejects every
 * request at once, so a retry without a pause would freeze the tab.
 */
const RETRY_MS = 1_000;

/** Opens the stream, and returns a function that closes it. */
export type Source<T> = (emit: (news: T) => void) => () => void;

/**
 * A message between tabs: an event for all tabs, an event for one late tab (`to`), or a late tab's
 * request to catch up (`from`).
 */
type TabMessage<T> = { news: T; to?: number } | { from: number };

export type Sharing<T> = {
  /** The name of the lock and the channel. Tabs with the same name share a stream. */
  name: string;
  source: Source<T>;
  onEvent: (news: T) => void;
  /** Returns the events that a tab needs to catch up after joining late. */
  catchUpEvents?: () => T[];
  /**
   * After this long without events, a visible tab takes the stream over, because its holder is
   * probably suspended. If this is unset, silence is ignored.
   */
  silenceMs?: number;
};

export const canShareStreams = () => 'locks' in navigator && 'BroadcastChannel' in globalThis;

export class SharedStream<T> {
  /** False if Web Locks are unavailable, as on plain HTTP. Each tab then has its own stream. */
  readonly isShared = canShareStreams();
  readonly #sharing: Sharing<T>;
  readonly #id = Math.random();
  #channel: BroadcastChannel | null = null;
  /** Cancels this tab's wait for the stream, or closes the stream if this tab holds it. */
  #turn: AbortController | null = null;
  /** The value of `#turn` with which this tab acquired the stream. */
  #held: AbortController | null = null;
  #silence: ReturnType<typeof setTimeout> | undefined;
  #retry: ReturnType<typeof setTimeout> | undefined;

  constructor(sharing: Sharing<T>) {
    this.#sharing = sharing;
  }

  get #isHolding(): boolean {
    return this.#turn !== null && this.#turn === this.#held;
  }

  /** Starts receiving events, and takes over the stream once no other tab holds it. */
  start(): void {
    if (this.#turn !== null) {
      return;
    }
    if (this.isShared && this.#channel === null) {
      this.#channel = new BroadcastChannel(this.#sharing.name);
      this.#channel.onmessage = ({ data }: MessageEvent<TabMessage<T>>) => this.#take(data);
    }
    this.#queue(false);
    this.#watchSilence();
  }

  /** Releases the stream. Events that other tabs broadcast are still received. */
  stop(): void {
    clearTimeout(this.#silence);
    clearTimeout(this.#retry);
    this.#turn?.abort();
    this.#turn = null;
  }

  /** Releases the stream, and stops receiving events. */
  close(): void {
    this.stop();
    this.#channel?.close();
    this.#channel = null;
  }

  #emit(message: TabMessage<T>): void {
    this.#channel?.postMessage(message);
  }

  #take(message: TabMessage<T>): void {
    this.#watchSilence();
    if ('from' in message) {
      const missed = this.#isHolding ? (this.#sharing.catchUpEvents?.() ?? []) : [];
      missed.forEach((news) => this.#emit({ news, to: message.from }));
    } else if (!this.#isHolding && (message.to === undefined || message.to === this.#id)) {
      this.#sharing.onEvent(message.news);
    }
  }

  /** Waits for the stream's lock, or takes it from its holder if `steal` is set. */
  #queue(steal: boolean): void {
    clearTimeout(this.#retry);
    const turn = new AbortController();
    this.#turn = turn;
    this.#emit({ from: this.#id });
    if (!this.isShared) {
      this.#hold(turn, () => undefined);
      return;
    }
    const hold = () => new Promise<void>((letGo) => this.#hold(turn, letGo));
    const how = steal ? { steal } : { signal: turn.signal };
    navigator.locks.request(this.#sharing.name, how, hold).catch((error: unknown) => {
      if (turn.signal.aborted) {
        return;
      } else if (error instanceof DOMException && error.name === 'SecurityError') {
        // A browser that blocks site data grants no locks, so this tab needs its own stream.
        this.#hold(turn, () => undefined);
        return;
      }
      // Another tab has stolen the lock, or the browser has refused it.
      turn.abort();
      this.#held = null;
      this.#retry = setTimeout(() => this.#queue(false), RETRY_MS);
      this.#watchSilence();
    });
  }

  #hold(turn: AbortController, letGo: () => void): void {
    if (turn.signal.aborted) {
      letGo();
      return;
    }
    this.#held = turn;
    clearTimeout(this.#silence);
    const end = this.#sharing.source((news) => {
      this.#emit({ news });
      this.#sharing.onEvent(news);
    });
    turn.signal.addEventListener('abort', () => {
      end();
      letGo();
    });
  }

  #watchSilence(): void {
    clearTimeout(this.#silence);
    const { silenceMs } = this.#sharing;
    if (silenceMs === undefined || this.#turn === null || this.#isHolding) {
      return;
    }
    this.#silence = setTimeout(() => {
      if ((globalThis as { document?: { visibilityState: string } }).document?.visibilityState === 'visible') {
        this.#turn?.abort();
        this.#queue(true);
      } else {
        this.#watchSilence();
      }
    }, silenceMs);
  }
}
