/**
 * Keeps watched queries up to date from a stream. A gateway could silently withhold a response, so
 * each query is also repeated regularly, through a different gateway each time. While the response
 * stays the same, such a check fetches only new signatures on its digest.
 *
 * A watch never goes back to an older state. If the signed block numbers leave open whether a
 * streamed response is older than the last one, a check replaces it at once.
 */

import { abortable, pause } from '../blobs/waiting.ts';
import { canShareStreams } from '../browser/shared-stream.ts';
import { bytesOf, toHex } from '../encoding/bytes.ts';
import type { Answer } from '../verify/format.ts';
import type { Verified } from './caller.ts';
import type { Services } from './services.ts';
import { type OpenStream, SharedWatches, type WatchSource } from './shared-watches.ts';
import { MAX_WATCHES, type Update, WatchStream } from './watch-stream.ts';

/** A response from block `needed` or later is not older than anything that the watch has shown. */
type Watch = { needed: number; show(answer: Answer): void; shown?: Verified };
/** The watches of one query. */
type Group = {
  watches: Set<Watch>;
  /** Ends the repetition of the query. */
  checking: AbortController;
  /** Ends the pause before the next check. */
  waking: AbortController;
  /** The response that one of the watches has accepted last. */
  last?: Verified;
};

export class Watches {
  readonly #services: Services;
  readonly #checkMs: number;
  readonly #source: WatchSource;
  /** The keys are the queries in hexadecimal. */
  readonly #groups = new Map<string, Group>();

  /** Tabs with the same `name` share a stream. */
  constructor(services: Services, name: string, checkMs: number) {
    this.#services = services;
    this.#checkMs = checkMs;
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
    const group = this.#groups.get(query) ?? {
      watches: new Set(),
      checking: new AbortController(),
      waking: new AbortController(),
    };
    const watch: Watch = { needed: this.#services.caller.neededBlock, show };
    group.watches.add(watch);
    this.#groups.set(query, group);
    this.#source.follow([...this.#groups.keys()]);
    // The stream may already carry this query, so the first response must come from a new check.
    group.checking.abort();
    group.waking.abort();
    group.checking = new AbortController();
    this.#check(query, group, group.checking.signal).catch(() => undefined);
    signal.addEventListener('abort', () => {
      group.watches.delete(watch);
      if (group.watches.size === 0) {
        group.checking.abort();
        group.waking.abort();
        this.#groups.delete(query);
        this.#source.follow([...this.#groups.keys()]);
      }
    });
  }

  /** `isRecent` means that the response is known not to be older than any shown so far. */
  #show({ query, verified }: Update, isRecent = false): void {
    const { caller, membership } = this.#services;
    const group = this.#groups.get(query);
    // H21: the tab that holds the stream may still trust members that have left.
    if (verified.epoch < membership.committee.epoch || group === undefined) {
      return;
    }
    caller.reached(verified.block);
    for (const watch of group.watches) {
      const { shown, needed } = watch;
      const isChanged = verified.id !== shown?.id;
      if (isRecent || verified.block >= needed) {
        watch.shown = group.last = verified;
        watch.needed = verified.claimed;
        caller.delivered(verified);
        if (isChanged) {
          // An exception in the user's callback must not count as a failure of the gateway.
          queueMicrotask(() => group.watches.has(watch) && watch.show(verified.answer));
        }
      } else if (isChanged && verified.block >= (shown?.block ?? Infinity)) {
        group.waking.abort();
      }
    }
  }

  /** Ends by throwing when `signal` aborts. */
  async #check(query: string, group: Group, signal: AbortSignal): Promise<never> {
    const { caller, replicas } = this.#services;
    // Equal watches that start together share their first check.
    await pause(0, signal);
    for (let round = 0; ; round += 1) {
      const { last } = group;
      group.waking = new AbortController();
      const asking = caller.ask(bytesOf(query), { first: replicas.origins[round % replicas.origins.length], known: last });
      const verified = await abortable(asking, signal).catch(() => null);
      signal.throwIfAborted();
      if (verified !== null) {
        this.#show({ query, verified }, group.last === last);
        this.#source.compare({ query, verified });
      }
      await pause(this.#checkMs, group.waking.signal).catch(() => undefined);
      signal.throwIfAborted();
    }
  }
}
