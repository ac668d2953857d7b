/** The state of one room: its loaded entries, the user's draft and the read position. */

import type { EntryPage } from '../lib/chat/responses.ts';
import type { Entry } from '../lib/chat/entries.ts';
import { isAccessDenied, isAccessLost } from '../lib/chat/source.ts';
import type { Item } from '../lib/chat/timeline.ts';
import type { Checked } from '../lib/client/receipts.ts';
import { coalesced } from 'outvote-client/browser';
import { RejectedError } from 'outvote-client/core';
import { LoadedEntries } from './loaded-entries.svelte.ts';
import type { RoomHistory } from './room-history.svelte.ts';
import type { RoomServices } from './room-services.ts';
import { ComposerState } from './composer.svelte.ts';

/** The number of entries requested when a room is opened. */
const PAGE = 100;
/** The maximum number of entries that a replica returns at once. */
const MAX_ENTRIES = 500;
/**
 * With fewer rows than this, larger pages are loaded, because most recent entries are evidently
 * edits or reactions.
 */
const FEW_ROWS = 50;
/**
 * Loading a long history survives this many consecutive failures, with a growing pause between
 * attempts.
 */
const MAX_FAILURES = 5;
const PAUSE_MS = 500;
/** A room opens at its first unread entry only if fewer than this many entries follow it. */
const FAR = 500;
/**
 * The maximum number of rows kept while the user is at the newest messages, because a tab may stay
 * open for weeks. Beyond it, the older half is dropped. It also limits how many entries are fetched
 * to catch up.
 */
export const MAX_KEPT = 2_000;

const NO_RECEIPT: Checked = { kind: 'absent', isEarlier: false };

export class Room {
  readonly name: string;
  readonly entries = new LoadedEntries();
  /** False for a copy that only serves to read far back. */
  isDisplayed = true;
  /** The block up to which this room's new entries are known to be complete. */
  block = -1;
  /** Whether another page is being loaded at either end of the displayed messages. */
  isLoading = $state(false);
  hasEarlier = $state(false);
  error = $state('');
  /** True if the room does not exist or the user may not read it. Replicas do not reveal which. */
  isClosed = $state(false);
  /** True if the user had access to the room and has lost it. */
  isLost = $state(false);
  /** True if the room is closed by a ban, which `error` describes. */
  isBanned = $state(false);
  /** True while the request that creates the room waits. Until then, the room counts as empty. */
  isExpected = false;
  /** True once the room's newest messages have been loaded. */
  isLoaded = $state(false);
  /** While entries from the offline copy are shown, the time at which they were current. */
  savedMs = $state<number | null>(null);
  /**
   * The position of the "New" divider: the first entry that was unread when the room was opened.
   */
  firstNew = $state<number | null>(null);
  /** Exists once the user has jumped to a message that was not loaded. */
  history = $state.raw<RoomHistory | null>(null);
  readonly composer: ComposerState;
  readonly #services: RoomServices;
  #hasPage = false;
  /**
   * The lowest index that the user may read. It is above 0 if the user joined without access to the
   * history.
   */
  #floor = 0;
  /**
   * The number of entries added since the user scrolled up, or `null` while the user is at the end.
   */
  #addedWhileScrolled: number | null = null;
  /** The number of running `reach` calls. No entries are discarded while there are any. */
  #reaching = 0;
  #paging: Promise<void> | null = null;

  constructor(name: string, services: RoomServices) {
    this.name = name;
    this.#services = services;
    this.composer = new ComposerState(name);
  }

  get items(): readonly Item[] {
    return this.entries.items;
  }

  /** Whether the displayed messages end before the newest ones. */
  get hasLater(): boolean {
    return this.entries.isInWindow;
  }

  /**
   * True unless the user has scrolled up from the newest messages. Old entries are discarded only
   * while this is true.
   */
  get isFollowed(): boolean {
    return this.#addedWhileScrolled === null;
  }

  set isFollowed(isAtEnd: boolean) {
    const isFollowed = isAtEnd && this.entries.window === null;
    if (isFollowed && this.#isFull) {
      void this.refresh();
    }
    this.#addedWhileScrolled = isFollowed ? null : (this.#addedWhileScrolled ?? 0);
  }

  /**
   * True if a scrolled-up user has received `MAX_KEPT` new entries. Entries being read cannot be
   * discarded, so further ones are not loaded yet.
   */
  get #isFull(): boolean {
    return (this.#addedWhileScrolled ?? 0) >= MAX_KEPT;
  }

  /** Loads the newest page of entries, or all entries after the loaded ones. */
  readonly refresh = coalesced(async () => {
    const { mark } = this.#services.source;
    try {
      while (!this.#isFull && !(await this.#loadNewer())) {
        // Keep loading even after a short page, because long messages make pages short.
      }
      this.error = '';
      this.isClosed = false;
      // Load back to the first unread entry, unless it is too far back.
      if (!this.isLoaded && this.firstNew !== null && this.entries.newest - this.firstNew < FAR) {
        await this.reach(this.firstNew);
      }
      // The newest entries may all be edits and reactions, so page back until there is a message.
      while (!this.isLoaded && this.items.length === 0 && this.hasEarlier && this.error === '') {
        await this.loadPage('earlier');
      }
      this.isLoaded ||= this.items.length > 0 || !this.hasEarlier;
      this.block = this.#isFull || !this.isLoaded ? this.block : Math.max(this.block, mark);
    } catch (error) {
      if (this.isExpected && isAccessDenied(error)) {
        this.error = '';
        this.isClosed = false;
        this.isLoaded = true;
        this.block = mark;
        return;
      }
      this.#failed(error);
      this.block = this.isClosed ? mark : -1;
    }
  });

  /** Shows the entries of the offline copy until the first response replaces them. */
  async restore(): Promise<void> {
    const isWanted = () => !this.#hasPage && !this.isClosed && this.savedMs === null;
    const saved = isWanted() ? await (await this.#services.offlineCopy)?.entries(this.name) : null;
    if (saved != null && isWanted()) {
      this.#floor = saved.entries[0]?.index ?? 0;
      this.entries.beginAt(this.#floor);
      this.entries.add(saved.entries);
      this.entries.show();
      this.savedMs = saved.savedMs;
      this.isLoaded = true;
    }
  }

  /** Loads one page of newer entries. Returns true if it was the last page. */
  async #loadNewer(): Promise<boolean> {
    const { source } = this.#services;
    if (this.#hasPage) {
      const page = await source.entries(this.name, { after: this.entries.newest, limit: MAX_ENTRIES });
      if (page.nextIndex - this.entries.newest <= MAX_KEPT || !this.isFollowed || this.hasLater || this.#reaching > 0) {
        return this.#take(page);
      }
    }
    // Skip to the newest page, because the entries in between would be discarded as soon as they
    // arrived.
    const page = await source.entries(this.name, { limit: PAGE });
    if (this.entries.window !== null) {
      return false; // The user has jumped meanwhile, and the window depends on the loaded entries.
    }
    const hasUnsaved = this.savedMs !== null && page.nextIndex > this.entries.newest + 1;
    if (hasUnsaved) {
      this.firstNew ??= this.entries.newest + 1;
    }
    this.entries.beginAt(page.entries[0]?.index ?? 0);
    const wasLoaded = this.isLoaded && !hasUnsaved;
    this.#floor = page.floor ?? 0;
    this.#hasPage = true;
    this.hasEarlier = this.entries.first > this.#floor;
    this.savedMs = null;
    this.#take(page);
    this.isLoaded = wasLoaded && this.items.length > 0;
    return true;
  }

  /** Adds a page of new entries. Returns true if the room is now up to date. */
  #take({ entries, nextIndex }: EntryPage): boolean {
    const { entries: loaded } = this;
    const before = loaded.newest;
    loaded.add(entries.filter(({ index }) => index >= loaded.first));
    loaded.show();
    if (this.#addedWhileScrolled !== null) {
      this.#addedWhileScrolled += loaded.newest - before;
    } else if (this.#reaching === 0 && loaded.window === null && this.items.length > MAX_KEPT) {
      loaded.trim(this.items.at(-MAX_KEPT / 2)?.index ?? 0);
      this.hasEarlier = true;
    }
    return loaded.newest + 1 >= nextIndex;
  }

  /** Tries again to decrypt the locked entries, after new room keys have arrived. */
  readonly reopen = coalesced(async () => {
    const { entries: loaded } = this;
    const { locked } = loaded;
    for (let at = 0; this.#hasPage && (at === 0 || at < locked.length); at += MAX_ENTRIES) {
      const asked = { entries: locked.slice(at, at + MAX_ENTRIES), nextIndex: loaded.newest + 1 };
      const { entries, floor = 0 } = await this.#services.source.opener.open(this.name, asked);
      this.#floor = Math.min(this.#floor, floor);
      this.hasEarlier = loaded.start > this.#floor;
      loaded.add(entries.filter(({ index }) => loaded.at(index) !== undefined));
      loaded.show();
    }
    void this.history?.scan();
  });

  /** Adds verified entries from the event stream, which show the room as of `block`. */
  receive(page: EntryPage, block: number): void {
    const isNext = this.#hasPage && (page.entries[0]?.index ?? Infinity) <= this.entries.newest + 1;
    if (isNext && !this.#isFull && this.#take(page) && this.isLoaded) {
      this.block = Math.max(this.block, block);
    } else {
      void this.refresh();
    }
  }

  #failed(error: unknown): void {
    this.error = error instanceof Error ? error.message : String(error);
    this.isClosed = isAccessDenied(error);
    this.isBanned = error instanceof RejectedError && error.code === 'banned';
    this.isLost = this.isLoaded && isAccessLost(error);
    if (this.isClosed && this.savedMs !== null) {
      this.savedMs = null;
      this.entries.beginAt(0);
      this.entries.show();
    }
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
    const { entries: loaded } = this;
    this.hasEarlier = loaded.start > this.#floor;
    if (!(direction === 'later' ? this.hasLater : this.hasEarlier)) {
      return;
    }
    this.isLoading = true;
    try {
      await (loaded.window === null ? this.#extendRecent() : this.history?.extend(direction));
      this.hasEarlier = loaded.start > this.#floor;
      this.error = '';
      this.isClosed = false;
    } catch (error) {
      this.#failed(error);
      this.block = -1;
    }
  }

  async #extendRecent(): Promise<void> {
    const { first } = this.entries;
    // Small pages keep scrolling smooth.
    const limit = this.#reaching > 0 || this.items.length < FEW_ROWS ? MAX_ENTRIES : PAGE;
    const { entries } = await this.#services.source.entries(this.name, { before: first, limit });
    // If entries were forgotten meanwhile, this page would be separated from the rest by a gap.
    if (this.entries.first === first) {
      this.entries.add(entries);
      // Building all rows after each page takes quadratic time, so a copy builds them only once.
      if (this.isDisplayed || this.#reaching === 0) {
        this.entries.show();
      }
    }
  }

  /**
   * Displays the messages around an index, at a cost that does not depend on its age. Nothing
   * changes unless the jump `isWanted` when they arrive. Throws if they cannot be loaded.
   */
  async jumpTo(index: number, isWanted = () => true): Promise<void> {
    const { entries: loaded } = this;
    await (index > loaded.newest ? this.refresh() : undefined);
    if (this.savedMs !== null && index < loaded.first) {
      throw new Error('this message is not saved on this device');
    }
    const target = Math.max(index, this.#floor);
    if (!isWanted()) {
      return;
    } else if (target >= loaded.first) {
      this.closeWindow();
    } else if (target < loaded.start || target >= (loaded.window?.end ?? 0)) {
      const { RoomHistory } = await import('./room-history.svelte.ts');
      this.history ??= new RoomHistory(this.#services.source, this.name, loaded);
      try {
        await this.history.open(target, this.#floor, isWanted);
      } finally {
        this.hasEarlier = loaded.start > this.#floor;
      }
    }
    this.isFollowed &&= !isWanted();
  }

  /** Displays the newest messages again after a jump. */
  closeWindow(): void {
    if (this.entries.window !== null) {
      this.entries.window = null;
      this.entries.show();
      this.hasEarlier = this.entries.first > this.#floor;
    }
  }

  /** Loads everything back to this entry, and returns whether that succeeded. */
  async reach(index: number): Promise<boolean> {
    this.#reaching += 1;
    for (let failures = 0; this.entries.first > index && this.hasEarlier && failures < MAX_FAILURES;) {
      await this.loadPage('earlier');
      failures = this.error === '' ? 0 : failures + 1;
      await new Promise((resolve) => setTimeout(resolve, failures * PAUSE_MS));
    }
    this.#reaching -= 1;
    if (!this.isDisplayed) {
      this.entries.show();
    }
    return this.entries.first <= Math.max(index, this.#floor);
  }

  /**
   * Returns an entry's receipt. Deleted entries have none, because a receipt would reveal the text.
   */
  async receipt(index: number): Promise<Checked> {
    const { receipts, source } = this.#services;
    const line = this.entries.at(index);
    if (line === undefined) {
      return NO_RECEIPT;
    }
    if (line.check?.kind !== 'checked') {
      line.check = line.entry.isHidden
        ? NO_RECEIPT
        : await (await receipts()).of(line.entry, await source.receiptAccess(this.name, index));
    }
    return line.check;
  }

  /**
   * Adds the user's own committed entry with its receipt. An entry before the loaded range is
   * skipped, because showing it would require fetching everything in between.
   */
  addOwn(entry: Entry, check: Checked): void {
    if (this.isLoaded && entry.index >= this.entries.first) {
      this.entries.add([entry], check);
      this.entries.show();
    }
  }
}
