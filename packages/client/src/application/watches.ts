/**
 * Keeps watched queries up to date from a stream. A gateway could silently withhold a response, so
 * each query is also repeated regularly, through a different gateway each time. While the response
 * stays the same, such a check fetches only new signatures on its digest.
 */

import { abortable, pause } from '../blobs/waiting.ts';
import { canShareStreams } from '../browser/shared-stream.ts';
import { bytesOf, toHex } from '../encoding/bytes.ts';
import type { Answer } from '../verify/format.ts';
import { Purpose, type Verified } from './caller.ts';
import type { Services } from './services.ts';
import { type OpenStream, SharedWatches, type WatchSource } from './shared-watches.ts';
import { MAX_WATCHES, type Update, WatchStream } from './watch-stream.ts';

/** `from` is the latest block that the client had seen when the watch began. */
type Watch = { from: number; show(answer: Answer): void; shown?: Verified };
/** The watches of one query. `checking` ends the repetition of the query. */
type Group = { watches: Set<Watch>; checking: AbortController };

export class Watches {
  readonly #services: Services;
  readonly #checkMs: number;
  readonly #source: WatchSource;
  /** The keys are the queries in hexadecimal. */
  readonly #groups = new Map<string, Group>();

  /** Tabs with the same `name` share a stream. */
  constructor(services: Services, name: string, checkMs: number) {
    [this.#services, this.#checkMs] = [services, checkMs];
    const open: OpenStream = (onUpdate) => new WatchStream(services, onUpdate);
    const show = (update: Update) => this.#show(update);
    this.#source =
      'document' in globalThis && canShareStreams() ? new SharedWatches(name, open, show, services.closed) : open(show);
  }

  /** Passes the current response and each changed one to `show`, until `signal` aborts. */
  add(bytes: Uint8Array, show: (answer: Answer) => void, signal: AbortSignal): void {
    const query = toHex(bytes);
    if (!this.#groups.has(query) && this.#groups.size >= MAX_WATCHES) {
      throw new RangeError(`a client can watch at most ${MAX_WATCHES} queries at once. Stop one of them first`);
    }
    const group = this.#groups.get(query) ?? { watches: new Set(), checking: new AbortController() };
    const watch: Watch = { from: this.#services.caller.mark, show };
    group.watches.add(watch);
    this.#groups.set(query, group);
    this.#source.follow([...this.#groups.keys()]);
    // The stream may already carry this query, so the first response must come from a new check.
    group.checking.abort();
    group.checking = new AbortController();
    this.#check(query, group.checking.signal).catch(() => undefined);
    signal.addEventListener('abort', () => {
      group.watches.delete(watch);
      if (group.watches.size === 0) {
        group.checking.abort();
        this.#groups.delete(query);
        this.#source.follow([...this.#groups.keys()]);
      }
    });
  }

  #show({ query, verified }: Update): void {
    // H21: the tab that holds the stream may still trust members that have left.
    if (verified.epoch < this.#services.membership.committee.epoch) {
      return;
    }
    this.#services.caller.reached(verified.block);
    const watches = this.#groups.get(query)?.watches ?? new Set();
    for (const watch of watches) {
      const { shown } = watch;
      if (verified.block >= (shown?.block ?? watch.from)) {
        watch.shown = verified;
        if (verified.id !== shown?.id) {
          // An exception in the user's callback must not count as a failure of the gateway.
          queueMicrotask(() => watches.has(watch) && watch.show(verified.answer));
        }
      }
    }
  }

  /** Ends by throwing when `signal` aborts. */
  async #check(query: string, signal: AbortSignal): Promise<never> {
    const { caller, replicas } = this.#services;
    // Equal watches that start together share their first check.
    await pause(0, signal);
    for (let round = 0; ; round += 1) {
      const [oldest] = this.#groups.get(query)?.watches ?? [];
      const asking = caller.ask(Purpose.Query, bytesOf(query), replicas.origins[round % replicas.origins.length], oldest?.shown);
      const verified = await abortable(asking, signal).catch(() => null);
      if (verified !== null) {
        this.#show({ query, verified });
        this.#source.compare({ query, verified });
      }
      await pause(this.#checkMs, signal);
    }
  }
}
