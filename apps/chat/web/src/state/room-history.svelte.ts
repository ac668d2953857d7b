/**
 * Shows a window of old messages without loading the messages between it and the newest ones. A
 * deleted message is marked as such by the replicas. Edits and reactions from the skipped part are
 * found by a scan in the background. This module is loaded on demand.
 */

import { type ChangeLog, changeLogOf, readSpan, targetOf } from '../lib/chat/change-log.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { isAccessDenied, type ChatSource } from '../lib/chat/source.ts';
import { coalesced } from '../lib/tasks.ts';
import type { LoadedEntries } from './loaded-entries.svelte.ts';

/** Entries loaded before and after the target of a jump, and per page while the user scrolls. */
const [BEFORE, AFTER, PAGE] = [40, 60, 100];
const RETRY_MS = 2_000;

export class RoomHistory {
  /** The scanned share of the skipped part, from 0 to 1; `null` unless a scan is running. */
  progress = $state<number | null>(null);
  readonly #source: ChatSource;
  readonly #room: string;
  readonly #lines: LoadedEntries;
  readonly #log: ChangeLog;

  constructor(source: ChatSource, room: string, lines: LoadedEntries) {
    [this.#source, this.#room, this.#lines] = [source, room, lines];
    this.#log = changeLogOf(source, room);
  }

  /** Loads a window around `index`, and shows it if it `isWanted` by then. */
  async open(index: number, floor: number, isWanted: () => boolean): Promise<void> {
    const lines = this.#lines;
    const from = Math.max(floor, index - BEFORE);
    const entries = await readSpan(this.#source, this.#room, { from, end: index + AFTER });
    if (!isWanted()) {
      return;
    }
    lines.openWindow(from);
    this.#add(entries);
    // The target may be followed by a long run of entries that are not messages.
    while (lines.window !== null && isWanted() && (lines.items.at(-1)?.index ?? -1) < index) {
      await this.extend('later');
    }
    void this.scan();
  }

  /** Adds a page at one end of the window. */
  async extend(direction: 'earlier' | 'later'): Promise<void> {
    const { window } = this.#lines;
    if (window === null) {
      return;
    }
    const range = direction === 'later' ? { after: window.end - 1 } : { before: window.from };
    const { entries } = await this.#source.entries(this.#room, { ...range, limit: PAGE });
    if (this.#lines.window === window) {
      this.#add(entries);
    }
  }

  #add(entries: readonly Entry[]): void {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first !== undefined && last !== undefined) {
      this.#log.record(entries, { from: first.index, end: last.index + 1 });
    }
    this.#lines.add([...entries, ...entries.flatMap(({ index }) => this.#log.changesOf(index))]);
    this.#lines.show();
  }

  /** Scans from the window to the newest messages, and stops when the window closes. */
  readonly scan = coalesced(async () => {
    const lines = this.#lines;
    const { window } = lines;
    if (window === null) {
      return;
    }
    const start = window.end;
    for (let at = start; lines.window === window;) {
      const gap = this.#log.firstGap({ from: at, end: lines.first });
      if (gap === null) {
        break;
      }
      this.progress = (gap.from - start) / (lines.first - start);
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
    if (lines.window === window) {
      this.#apply(lines.items.flatMap(({ index }) => this.#log.changesOf(index)));
    }
    this.progress = null;
  });

  #apply(changes: readonly Entry[]): void {
    const lines = this.#lines;
    for (const change of changes) {
      if (lines.at(change.index) === undefined && lines.at(targetOf(change) ?? -1) !== undefined) {
        lines.add([change]);
      }
    }
    lines.show();
  }
}
