/** One room: what stands in it, what is being written, and how far it was read. */

import type { EntryPage } from '../lib/chat/answers.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { isClosedFor, isLostFor } from '../lib/chat/source.ts';
import type { Item } from '../lib/chat/timeline.ts';
import type { Checked } from '../lib/receipts.ts';
import { coalesced } from '../lib/tasks.ts';
import { Lines } from './lines.svelte.ts';
import type { RoomHistory } from './room-history.svelte.ts';
import type { RoomServices } from './room-services.ts';
import { Writing } from './writing.svelte.ts';

/** Entries asked for when a room is opened. */
const PAGE = 100;
/** As many as a replica gives at once. */
const MOST = 500;
/** Where fewer rows are known, earlier ones stand behind much that was done to them. */
const FEW_ROWS = 50;
/** A long way back does not end at an answer that fails: so often in a row it is tried again. */
const [MOST_FAILURES, PAUSE_MS] = [5, 500];
/** So many new entries are loaded to begin with the first of them. */
const FAR = 500;
/**
 * Rows kept of a room of which the newest are read; once there are more, half as many are left. A
 * page may be open for weeks. No more new entries than this are fetched to catch up.
 */
export const MOST_KEPT = 2_000;

const NO_RECEIPT: Checked = { kind: 'absent', isEarlier: false };

export class Room {
  readonly name: string;
  readonly lines = new Lines();
  /** Nothing that happened here up to this block is missing. */
  block = -1;
  /** Whether another page is being loaded at either end of the displayed messages. */
  isLoading = $state(false);
  hasEarlier = $state(false);
  error = $state('');
  /** Whether there is no such room, or none for this visitor: replicas do not say which. */
  isClosed = $state(false);
  /** Whether it was open to the visitor before. */
  isLost = $state(false);
  /** Whether its newest messages were had: before that nobody knows what stands here. */
  isLoaded = $state(false);
  /** Where the line "New" stands: the first entry that was not read when the room was opened. */
  firstNew = $state<number | null>(null);
  /** Exists once the user has jumped to a message that was not loaded. */
  history = $state.raw<RoomHistory | null>(null);
  readonly writing: Writing;
  readonly #services: RoomServices;
  #hasPage = false;
  /** Below this index nothing is for the visitor, who was given no history. */
  #floor = 0;
  /** Entries taken since the visitor began to read further up; `null` while they do not. */
  #takenAside: number | null = null;
  /** How many wait to be led to an earlier entry: none is forgotten then. */
  #reaching = 0;
  #paging: Promise<void> | null = null;

  constructor(name: string, services: RoomServices) {
    this.name = name;
    this.#services = services;
    this.writing = new Writing(name);
  }

  get items(): readonly Item[] {
    return this.lines.items;
  }

  /** Whether the displayed messages end before the newest ones. */
  get hasLater(): boolean {
    return this.lines.isInWindow;
  }

  /**
   * Whether the newest messages are in sight, or none: somebody who reads further up keeps what is
   * there.
   */
  get isFollowed(): boolean {
    return this.#takenAside === null;
  }

  set isFollowed(isAtEnd: boolean) {
    const isFollowed = isAtEnd && this.lines.window === null;
    if (isFollowed && this.#isFull) {
      void this.refresh();
    }
    this.#takenAside = isFollowed ? null : (this.#takenAside ?? 0);
  }

  /** Nothing can be forgotten under a reader's eyes, so new entries wait until they are wanted. */
  get #isFull(): boolean {
    return (this.#takenAside ?? 0) >= MOST_KEPT;
  }

  /** The newest page, or whatever came after what is known. */
  readonly refresh = coalesced(async () => {
    const { mark } = this.#services.source;
    try {
      while (!this.#isFull && !(await this.#loadNewer())) {
        // A page is short when its messages are long, so more may follow any page.
      }
      [this.error, this.isClosed] = ['', false];
      // The room begins with what is new, unless that is far away.
      if (!this.isLoaded && this.firstNew !== null && this.lines.newest - this.firstNew < FAR) {
        await this.reach(this.firstNew);
      }
      // Much may have been done to messages since the latest one.
      while (!this.isLoaded && this.items.length === 0 && this.hasEarlier && this.error === '') {
        await this.loadPage('earlier');
      }
      this.isLoaded ||= this.items.length > 0 || !this.hasEarlier;
      this.block = this.#isFull || !this.isLoaded ? this.block : Math.max(this.block, mark);
    } catch (error) {
      this.#failed(error);
      this.block = this.isClosed ? mark : -1;
    }
  });

  /** Says whether the page that came was the last. */
  async #loadNewer(): Promise<boolean> {
    const { source } = this.#services;
    if (this.#hasPage) {
      const page = await source.entries(this.name, { after: this.lines.newest, limit: MOST });
      if (page.nextIndex - this.lines.newest <= MOST_KEPT || !this.isFollowed || this.hasLater || this.#reaching > 0) {
        return this.#take(page);
      }
    }
    // What lies in between would be forgotten as soon as it came.
    const page = await source.entries(this.name, { limit: PAGE });
    if (this.lines.window !== null) {
      return false; // The user has jumped meanwhile, and the window depends on the loaded entries.
    }
    this.lines.beginAt(page.entries[0]?.index ?? 0);
    const wasLoaded = this.isLoaded;
    this.#floor = page.floor ?? 0;
    [this.#hasPage, this.hasEarlier] = [true, this.lines.first > this.#floor];
    this.#take(page);
    this.isLoaded = wasLoaded && this.items.length > 0;
    return true;
  }

  /** Takes new entries, and says whether they are the last. */
  #take({ entries, nextIndex }: EntryPage): boolean {
    const { lines } = this;
    const before = lines.newest;
    lines.add(entries.filter(({ index }) => index >= lines.first));
    lines.show();
    if (this.#takenAside !== null) {
      this.#takenAside += lines.newest - before;
    } else if (this.#reaching === 0 && lines.window === null && this.items.length > MOST_KEPT) {
      lines.trim(this.items.at(-MOST_KEPT / 2)?.index ?? 0);
      this.hasEarlier = true;
    }
    return lines.newest + 1 >= nextIndex;
  }

  /** Keys have come: what was locked may open now. */
  readonly reopen = coalesced(async () => {
    const { lines } = this;
    const { locked } = lines;
    for (let at = 0; this.#hasPage && (at === 0 || at < locked.length); at += MOST) {
      const asked = { entries: locked.slice(at, at + MOST), nextIndex: lines.newest + 1 };
      const { entries, floor = 0 } = await this.#services.source.opener.open(this.name, asked);
      this.#floor = Math.min(this.#floor, floor);
      this.hasEarlier = lines.start > this.#floor;
      lines.add(entries.filter(({ index }) => lines.at(index) !== undefined));
      lines.show();
    }
    void this.history?.scan();
  });

  /** Proven entries that came over the stream, as the room stood after this block. */
  hear(page: EntryPage, block: number): void {
    const isNext = this.#hasPage && (page.entries[0]?.index ?? Infinity) <= this.lines.newest + 1;
    if (isNext && !this.#isFull && this.#take(page) && this.isLoaded) {
      this.block = Math.max(this.block, block);
    } else {
      void this.refresh();
    }
  }

  #failed(error: unknown): void {
    this.error = error instanceof Error ? error.message : String(error);
    this.isClosed = isClosedFor(error);
    this.isLost = this.isLoaded && isLostFor(error);
  }

  /** Loads the page before or after the displayed messages. Concurrent calls share one request. */
  loadPage(direction: 'earlier' | 'later'): Promise<void> {
    this.#paging ??= this.#loadPage(direction).finally(() => {
      this.#paging = null;
      this.isLoading = false;
    });
    return this.#paging;
  }

  async #loadPage(direction: 'earlier' | 'later'): Promise<void> {
    const { lines } = this;
    this.hasEarlier = lines.start > this.#floor;
    if (!(direction === 'later' ? this.hasLater : this.hasEarlier)) {
      return;
    }
    this.isLoading = true;
    try {
      await (lines.window === null ? this.#extendRecent() : this.history?.extend(direction));
      this.hasEarlier = lines.start > this.#floor;
      [this.error, this.isClosed] = ['', false];
    } catch (error) {
      this.#failed(error);
      this.block = -1;
    }
  }

  async #extendRecent(): Promise<void> {
    const { first } = this.lines;
    // Small pages keep scrolling smooth.
    const limit = this.#reaching > 0 || this.items.length < FEW_ROWS ? MOST : PAGE;
    const { entries } = await this.#services.source.entries(this.name, { before: first, limit });
    // If entries were forgotten meanwhile, this page would be separated from the rest by a gap.
    if (this.lines.first === first) {
      this.lines.add(entries);
      this.lines.show();
    }
  }

  /**
   * Displays the messages around an index, at a cost that does not depend on its age. Nothing
   * changes unless the jump `isWanted` when they arrive. Throws if they cannot be loaded.
   */
  async jumpTo(index: number, isWanted = () => true): Promise<void> {
    const { lines } = this;
    await (index > lines.newest ? this.refresh() : undefined);
    const target = Math.max(index, this.#floor);
    if (!isWanted()) {
      return;
    } else if (target >= lines.first) {
      this.closeWindow();
    } else if (target < lines.start || target >= (lines.window?.end ?? 0)) {
      const { RoomHistory } = await import('./room-history.svelte.ts');
      this.history ??= new RoomHistory(this.#services.source, this.name, lines);
      try {
        await this.history.open(target, this.#floor, isWanted);
      } finally {
        this.hasEarlier = lines.start > this.#floor;
      }
    }
    this.isFollowed &&= !isWanted();
  }

  /** Displays the newest messages again after a jump. */
  closeWindow(): void {
    if (this.lines.window !== null) {
      this.lines.window = null;
      this.lines.show();
      this.hasEarlier = this.lines.first > this.#floor;
    }
  }

  /** Loads everything back to this entry, and returns whether that succeeded. */
  async reach(index: number): Promise<boolean> {
    this.#reaching += 1;
    for (let failures = 0; this.lines.first > index && this.hasEarlier && failures < MOST_FAILURES;) {
      await this.loadPage('earlier');
      failures = this.error === '' ? 0 : failures + 1;
      await new Promise((resolve) => setTimeout(resolve, failures * PAUSE_MS));
    }
    this.#reaching -= 1;
    return this.lines.first <= Math.max(index, this.#floor);
  }

  /** The receipt of an entry. Nobody hands out that of a hidden one: it would say the text. */
  async receipt(index: number): Promise<Checked> {
    const { receipts, source } = this.#services;
    const line = this.lines.at(index);
    if (line === undefined) {
      return NO_RECEIPT;
    }
    if (line.check?.kind !== 'checked') {
      line.check = line.entry.isHidden ? NO_RECEIPT : await receipts.of(line.entry, await source.receiptAccess(this.name, index));
    }
    return line.check;
  }

  /**
   * What the visitor wrote, and its proof. One that was sent long ago and is answered now stands
   * among earlier entries, and comes with them: all in between would be fetched for it.
   */
  addOwn(entry: Entry, check: Checked): void {
    if (this.isLoaded && entry.index >= this.lines.first) {
      this.lines.add([entry], check);
      this.lines.show();
    }
  }
}
