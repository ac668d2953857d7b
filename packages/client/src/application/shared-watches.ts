/**
 * Lets one tab hold the stream for the watches of all tabs, because a browser allows only six
 * connections to a server. Each tab announces its queries, and the holder broadcasts the responses.
 */

import { SharedStream } from '../browser/shared-stream.ts';
import type { Update, WatchStream } from './watch-stream.ts';

/** How often a tab repeats its announcement. */
const ANNOUNCE_MS = 4_000;
/** A holder that acknowledges no announcement for this long is probably suspended. */
const SILENCE_MS = 10_000;
/** When the holder forgets a silent tab. The timers of a hidden tab may run only once a minute. */
const EXPIRY_MS = 150_000;

type ToHolder = { tab: number; queries: string[] } | { checked: Update };
type FromHolder = Update | 'new-holder' | 'acknowledged';
export type OpenStream = (onUpdate: (update: Update) => void) => WatchSource;
export type WatchSource = Pick<WatchStream, 'follow' | 'compare'>;

export class SharedWatches implements WatchSource {
  readonly #tab = Math.random();
  readonly #channel: BroadcastChannel;
  readonly #shared: SharedStream<FromHolder>;
  #queries: string[] = [];
  #timer: ReturnType<typeof setTimeout> | undefined;
  /** Handles the tabs' messages while this tab holds the stream. */
  #asHolder: ((message: ToHolder) => void) | null = null;

  /** Tabs with the same `name` share a stream. */
  constructor(name: string, open: OpenStream, onUpdate: (update: Update) => void, closed: AbortSignal) {
    this.#channel = new BroadcastChannel(`${name} queries`);
    this.#channel.onmessage = ({ data }: MessageEvent<ToHolder>) => this.#asHolder?.(data);
    const onEvent = (event: FromHolder) => {
      if (event === 'new-holder') {
        this.#announce(this.#queries);
      } else if (event !== 'acknowledged') {
        onUpdate(event);
      }
    };
    this.#shared = new SharedStream({ name, source: (emit) => this.#hold(open, emit), onEvent, silenceMs: SILENCE_MS });
    addEventListener('pagehide', () => this.#take([]), { signal: closed });
    addEventListener('pageshow', () => this.#take(this.#queries), { signal: closed });
    closed.addEventListener('abort', () => (this.#shared.close(), this.#channel.close()));
  }

  follow(queries: string[]): void {
    this.#queries = queries;
    this.#take(queries);
  }

  compare(checked: Update): void {
    this.#tell({ checked });
  }

  /** Only a tab with watches competes for the stream. */
  #take(queries: string[]): void {
    this.#announce(queries);
    if (queries.length > 0) {
      this.#shared.start();
    } else {
      this.#shared.stop();
    }
  }

  #announce(queries: string[]): void {
    clearTimeout(this.#timer);
    this.#timer = queries.length > 0 ? setTimeout(() => this.#announce(queries), ANNOUNCE_MS) : undefined;
    this.#tell({ tab: this.#tab, queries });
  }

  #tell(message: ToHolder): void {
    if (this.#asHolder === null) {
      this.#channel.postMessage(message);
    } else {
      this.#asHolder(message);
    }
  }

  #hold(open: OpenStream, emit: (event: FromHolder) => void): () => void {
    const stream = open(emit);
    const tabs = new Map<number, { queries: string[]; atMs: number }>();
    this.#asHolder = (message) => {
      if ('checked' in message) {
        return stream.compare(message.checked);
      }
      tabs.set(message.tab, { queries: message.queries, atMs: Date.now() });
      tabs.forEach(({ atMs }, tab) => Date.now() - atMs > EXPIRY_MS && tabs.delete(tab));
      stream.follow([...tabs.values()].flatMap(({ queries }) => queries));
      emit('acknowledged');
    };
    emit('new-holder');
    return () => {
      this.#asHolder = null;
      stream.follow([]);
    };
  }
}
