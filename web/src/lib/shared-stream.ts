/**
 * A stream that one tab holds and all tabs of this browser hear. A browser makes six connections to
 * a replica, for all its tabs together: with a stream in each, the seventh tab would wait for ever.
 */

import { scoped } from './scope.ts';

/** Opens the stream. What it returns ends it. */
export type Source<T> = (tell: (news: T) => void) => () => void;

/** What tabs tell each other: news for all, news for one that came late, or "I came late". */
type Word<T> = { news: T; to?: number } | { from: number };

export type Sharing<T> = {
  /** The same for all tabs that are to share. */
  name: string;
  source: Source<T>;
  hear: (news: T) => void;
  /** What a tab that comes late has missed. */
  recap?: () => T[];
  /**
   * After so long without news the tab that holds the stream stands still, as one that a phone put
   * to sleep. A tab that is seen takes the stream over. Without it, silence is nothing special.
   */
  silenceMs?: number;
};

export class SharedStream<T> {
  /** Without locks, as on pages that came over plain HTTP, each tab has a stream of its own. */
  readonly isShared = 'locks' in navigator && 'BroadcastChannel' in globalThis;
  readonly #sharing: Sharing<T>;
  readonly #id = Math.random();
  #channel: BroadcastChannel | null = null;
  /** Ends the wait for the stream, or the stream. */
  #turn: AbortController | null = null;
  /** The turn in which this tab came to hold the stream. */
  #held: AbortController | null = null;
  #silence: ReturnType<typeof setTimeout> | undefined;

  constructor(sharing: Sharing<T>) {
    this.#sharing = { ...sharing, name: scoped(sharing.name) };
  }

  get #isHolding(): boolean {
    return this.#turn !== null && this.#turn === this.#held;
  }

  /** Hears from now on, and holds the stream once no other tab does. */
  start(): void {
    if (this.#turn !== null) {
      return;
    }
    if (this.isShared && this.#channel === null) {
      this.#channel = new BroadcastChannel(this.#sharing.name);
      this.#channel.onmessage = ({ data }: MessageEvent<Word<T>>) => this.#take(data);
    }
    this.#queue(false);
    this.#watchSilence();
  }

  /** Holds no stream any more. What other tabs tell is still heard. */
  stop(): void {
    clearTimeout(this.#silence);
    this.#turn?.abort();
    this.#turn = null;
  }

  #tell(word: Word<T>): void {
    this.#channel?.postMessage(word);
  }

  #take(word: Word<T>): void {
    this.#watchSilence();
    if ('from' in word) {
      const missed = this.#isHolding ? (this.#sharing.recap?.() ?? []) : [];
      missed.forEach((news) => this.#tell({ news, to: word.from }));
    } else if (!this.#isHolding && (word.to === undefined || word.to === this.#id)) {
      this.#sharing.hear(word.news);
    }
  }

  /** Waits until no other tab has the stream, or takes it away from the one that has it. */
  #queue(steal: boolean): void {
    const turn = new AbortController();
    this.#turn = turn;
    this.#tell({ from: this.#id });
    if (!this.isShared) {
      this.#hold(turn, () => undefined);
      return;
    }
    const hold = () => new Promise<void>((letGo) => this.#hold(turn, letGo));
    const how = steal ? { steal } : { signal: turn.signal };
    navigator.locks.request(this.#sharing.name, how, hold).catch(() => {
      // Else nobody here wants it any more.
      const isStolen = !turn.signal.aborted;
      turn.abort();
      if (isStolen) {
        this.#queue(false);
        this.#watchSilence();
      }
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
      this.#tell({ news });
      this.#sharing.hear(news);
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
      if (document.visibilityState === 'visible') {
        this.#turn?.abort();
        this.#queue(true);
      } else {
        this.#watchSilence();
      }
    }, silenceMs);
  }
}
