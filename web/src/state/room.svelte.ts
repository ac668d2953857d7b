/** One room: what stands in it, what is being written, and how far it was read. */

import { type Entry, nextIndexIn, readEntries } from '../lib/chat/entries.ts';
import { isClosedFor, isLostFor } from '../lib/chat/source.ts';
import type { Item } from '../lib/chat/timeline.ts';
import type { Checked } from '../lib/receipts.ts';
import type { Origin } from '../lib/replicas.ts';
import { Filling } from './filling.ts';
import { Lines } from './lines.svelte.ts';
import { Proving } from './proving.ts';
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
 * page may be open for weeks.
 */
const MOST_KEPT = 2_000;

export class Room {
  readonly name: string;
  readonly lines = new Lines();
  readonly proving: Proving;
  /** Whether earlier entries are on their way. */
  isLoading = $state(false);
  hasEarlier = $state(false);
  error = $state('');
  /** Whether there is no such room, or none for this visitor: replicas do not say which. */
  isClosed = $state(false);
  /** Whether it was open to the visitor before. */
  isLost = $state(false);
  /** Whether its newest messages were had: before that nobody knows what stands here. */
  isLoaded = $state(false);
  /**
   * Whether the newest messages are in sight, or none: somebody who reads further up keeps what is
   * there.
   */
  isFollowed = true;
  /** Where the line "New" stands: the first entry that was not read when the room was opened. */
  firstNew = $state<number | null>(null);
  readonly writing: Writing;
  readonly #services: RoomServices;
  readonly #filling: Filling;
  /**
   * How many entries the list of rooms counted when they were last asked for because of that. It
   * may have been a lie, however high.
   */
  #heeded = 0;
  #isHeeding = false;
  #isHearing = false;
  #isStale = false;
  /** How many wait to be led to an earlier entry: none is forgotten then. */
  #reaching = 0;
  #earlier: Promise<void> | null = null;

  constructor(name: string, services: RoomServices) {
    this.name = name;
    this.#services = services;
    this.proving = new Proving(name, this.lines, services);
    this.#filling = new Filling(name, this.lines, services, this.proving);
    this.writing = new Writing(name);
  }

  get items(): readonly Item[] {
    return this.lines.items;
  }

  /**
   * A replica tells that something new stands here, and not what: closed rooms are read with a
   * signature.
   */
  async hear(): Promise<void> {
    this.#isStale = true;
    if (this.#isHearing) {
      return;
    }
    this.#isHearing = true;
    while (this.#isStale) {
      this.#isStale = false;
      await this.refresh(undefined, false);
    }
    this.#isHearing = false;
  }

  /**
   * The newest page, or whatever came after what is known. With `isThorough` the other replicas are
   * asked whether there is more.
   */
  async refresh(after?: number, isThorough = true): Promise<void> {
    const { replicas, source } = this.#services;
    // Until a page was had, the newest one is asked for, even if single entries arrived on their
    // own.
    const last = after ?? (this.isLoaded ? this.lines.newest : undefined);
    try {
      const path = await source.entriesPath(this.name, last === undefined ? { limit: PAGE } : { after: last, limit: MOST });
      const { json, origin } = await replicas.get(path);
      const entries = readEntries(json, this.name);
      this.add(entries, origin);
      this.hasEarlier = this.lines.first > 0;
      [this.error, this.isClosed] = ['', false];
      // The room begins with what is new, unless that is far away.
      if (!this.isLoaded && this.firstNew !== null && this.lines.newest - this.firstNew < FAR) {
        await this.reach(this.firstNew);
      }
      // Much may have been done to messages since the latest one.
      while (!this.isLoaded && this.items.length === 0 && this.hasEarlier && this.error === '') {
        await this.loadEarlier();
      }
      this.isLoaded ||= this.items.length > 0 || !this.hasEarlier;
      this.proving.checkAgain();
      // A page is short when its messages are long, so its length does not tell whether it is the
      // last.
      const [edge, next] = [entries.at(-1)?.index, nextIndexIn(json)];
      if (last !== undefined && edge !== undefined && edge > last && next !== null && edge + 1 < next) {
        await this.refresh(edge, isThorough);
      } else if (isThorough) {
        void this.#filling.checkTail(origin);
      }
    } catch (error) {
      this.#failed(error);
    }
  }

  /**
   * The list of rooms counts so many entries here. Not all come over the stream: a replica that
   * fetched a state tells nothing of the blocks before it. What failed is tried again, too.
   */
  async heed(nextIndex: number): Promise<void> {
    if (this.#isHeeding) {
      return;
    }
    this.#isHeeding = true;
    const isBehind = this.isLoaded && nextIndex > this.lines.newest + 1 && nextIndex !== this.#heeded;
    if (isBehind || this.error !== '') {
      await this.refresh();
      this.#heeded = this.error === '' ? nextIndex : this.#heeded;
    }
    this.proving.checkAgain();
    await this.#filling.lookAgain();
    this.#isHeeding = false;
  }

  #failed(error: unknown): void {
    this.error = error instanceof Error ? error.message : String(error);
    this.isClosed = isClosedFor(error);
    this.isLost = this.isLoaded && isLostFor(error);
  }

  /** The page before what is known. */
  loadEarlier(): Promise<void> {
    // Whoever asks while it comes waits for the same page, and whoever sees that none is on its way
    // gets the next one.
    this.#earlier ??= this.#loadEarlier().finally(() => {
      this.#earlier = null;
      this.isLoading = false;
    });
    return this.#earlier;
  }

  async #loadEarlier(): Promise<void> {
    const { first } = this.lines;
    this.hasEarlier = first > 0;
    if (!this.hasEarlier) {
      return;
    }
    this.isLoading = true;
    try {
      const { replicas, source } = this.#services;
      // Small pages are taken without a halt while somebody scrolls.
      const limit = this.#reaching > 0 || this.items.length < FEW_ROWS ? MOST : PAGE;
      const { json, origin } = await replicas.get(await source.entriesPath(this.name, { before: first, limit }));
      this.add(readEntries(json, this.name), origin);
      if (this.lines.first === first) {
        await this.#filling.fill({ after: Math.max(-1, first - PAGE - 1), before: first }, origin);
      }
      // What nobody has now is not asked for again and again.
      this.hasEarlier = this.lines.first > 0 && this.lines.first !== first;
      [this.error, this.isClosed] = ['', false];
    } catch (error) {
      this.#failed(error);
    } finally {
      // Whether more is needed is seen by what came, but for who is led further back.
      if (this.#reaching === 0) {
        this.lines.show(true);
      }
    }
  }

  /** Loads until this entry is there. Says whether there is anything. */
  async reach(index: number): Promise<boolean> {
    this.#reaching += 1;
    for (let failures = 0; this.lines.first > index && this.hasEarlier && failures < MOST_FAILURES;) {
      await this.loadEarlier();
      failures = this.error === '' ? 0 : failures + 1;
      await new Promise((resolve) => setTimeout(resolve, failures * PAUSE_MS));
    }
    this.#reaching -= 1;
    // Whoever is led there needs its row now.
    this.lines.show(true);
    return this.lines.first <= index;
  }

  /** Entries that a replica showed. */
  add(entries: readonly Entry[], origin: Origin): void {
    const own = entries.filter(({ room }) => room === this.name);
    own.forEach(({ timeUs }) => this.#services.source.saw(timeUs));
    this.lines.add(own, origin.id).forEach((entry) => void this.proving.contest(entry, origin));
    this.#filling.fillAll(origin);
    if (this.isFollowed && this.#reaching === 0 && this.items.length > MOST_KEPT && !this.#filling.isRunning) {
      this.lines.trim(MOST_KEPT / 2);
      this.hasEarlier = true;
    }
  }

  /**
   * What the visitor wrote, and its proof. One that was sent long ago and is answered now stands
   * among earlier entries, and comes with them: all in between would be fetched for it.
   */
  addOwn(entry: Entry, check: Checked): void {
    if (this.isLoaded && entry.index >= this.lines.first) {
      const known = this.lines.at(entry.index);
      const isOther = known !== undefined && known.entry.content !== entry.content && known.check.kind !== 'checked';
      this.lines.prove(entry, check);
      if (isOther) {
        this.proving.outvoted(known.from, entry.index);
      }
    }
  }
}
