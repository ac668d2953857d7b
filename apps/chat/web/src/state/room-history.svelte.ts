/**
 * Shows a window of old messages without loading the messages between it and the newest ones. A
 * deleted message is marked as such by the replicas. Edits and reactions from the skipped part are
 * found by a scan in the background. This module is loaded on demand.
 */

import { type ChangeLog, changeLogOf, readSpan, targetOf } from '../lib/chat/change-log.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { isAccessDenied, type ChatSource } from '../lib/chat/source.ts';
import { coalesced } from 'outvote-client/browser';
import type { LoadedEntries } from './loaded-entries.svelte.ts';

/** Entries loaded before and after the target of a jump, and per page while the user scrolls. */
const BEFORE = 40;
const AFTER = 60;
const PAGE = 100;
const RETRY_MS = 2_000;

export class RoomHistory {
  /** The scanned share of the skipped part, from 0 to 1; `null` unless a scan is running. */
  progress = $state<number | null>(null);
  readonly #source: ChatSource;
  readonly #room: string;
  readonly #entries: LoadedEntries;
  readonly #log: ChangeLog;

  constructor(source: ChatSource, room: string, loaded: LoadedEntries) {
    this.#source = source;
    this.#room = room;
    this.#entries = loaded;
    this.#log = changeLogOf(source, room);
  }

  /** Loads a window around `index`, and shows it if it `isWanted` by then. */
  async open(index: number, floor: number, isWanted: () => boolean): Promise<void> {
    const loaded = this.#entries;
    const from = Math.max(floor, index - BEFORE);
    const entries = await readSpan(this.#source, this.#room, { from, end: index + AFTER });
    if (!isWanted()) {
      return;
    }
    loaded.openWindow(from);
    this.#add(entries);
    // The target may be followed by a long run of entries that are not messages.
    while (loaded.window !== null && isWanted() && (loaded.items.at(-1)?.index ?? -1) < index) {
      await this.extend('later');
    }
    void this.scan();
  }

  /** Adds a page at one end of the window. */
  async extend(direction: 'earlier' | 'later'): Promise<void> {
    const { window } = this.#entries;
    if (window === null) {
      return;
    }
    const range = direction === 'later' ? { after: window.end - 1 } : { before: window.from };
    const { entries } = await this.#source.entries(this.#room, { ...range, limit: PAGE });
    if (this.#entries.window === window) {
      this.#add(entries);
    }
  }

  #add(entries: readonly Entry[]): void {
    const first = entries[0];
    const last = entries.at(-1);
    if (first !== undefined && last !== undefined) {
      this.#log.record(entries, { from: first.index, end: last.index + 1 });
    }
    this.#entries.add([...entries, ...entries.flatMap(({ index }) => this.#log.changesOf(index))]);
    this.#entries.show();
  }

  /** Scans from the window to the newest messages, and stops when the window closes. */
  readonly scan = coalesced(async () => {
    const loaded = this.#entries;
    const { window } = loaded;
    if (window === null) {
      return;
    }
    const start = window.end;
    for (let at = start; loaded.window === window;) {
      const gap = this.#log.firstGap({ from: at, end: loaded.first });
      if (gap === null) {
        break;
      }
      this.progress = (gap.from - start) / (loaded.first - start);
      try {
        const { changes, end } = await this.#log.scan(gap);
        this.#apply(changes);
        at = end;
      } catch (error) {
        if (isAccessDenied(error)) {
          break;
        }
        await new Promise((resolve) => setTimeout(resolve, RETRY_MS));
      }
    }
    // A search may have covered a part meanwhile, which the loop has then skipped.
    if (loaded.window === window) {
      this.#apply(loaded.items.flatMap(({ index }) => this.#log.changesOf(index)));
    }
    this.progress = null;
  });

  #apply(changes: readonly Entry[]): void {
    const loaded = this.#entries;
    for (const change of changes) {
      if (loaded.at(change.index) === undefined && loaded.at(targetOf(change) ?? -1) !== undefined) {
        loaded.add([change]);
      }
    }
    loaded.show();
  }
}
