/**
 * What one replica holds back comes from the others: entries between those that it shows, and the
 * newest ones.
 */

import { type Entry, gaps, readEntries } from '../lib/chat/entries.ts';
import type { Origin } from '../lib/replicas.ts';
import { plural } from '../lib/words.ts';
import type { Lines } from './lines.svelte.ts';
import type { Proving } from './proving.ts';
import type { RoomServices } from './room-services.ts';

const PAGE = 100;
/**
 * How long a replica may lag behind the others before what it does not show counts as held back.
 */
const LAG_MS = 3_000;

export class Filling {
  readonly #room: string;
  readonly #lines: Lines;
  readonly #services: RoomServices;
  readonly #proving: Proving;
  /** Gaps that are being filled, by their lower end. */
  readonly #running = new Set<number>();
  /**
   * The newest entry that a replica did not show though another one proved it, and what it was
   * blamed for.
   */
  #held: { origin: Origin; index: number; why: string } | null = null;

  constructor(room: string, lines: Lines, services: RoomServices, proving: Proving) {
    this.#room = room;
    this.#lines = lines;
    this.#services = services;
    this.#proving = proving;
  }

  /** While a gap is filled, what stands around it is compared with what replicas show. */
  get isRunning(): boolean {
    return this.#running.size > 0;
  }

  fillAll(origin: Origin): void {
    for (const gap of gaps(this.#lines.indexes)) {
      void this.fill(gap, origin);
    }
  }

  /** What a replica shows there; `null` if it does not answer, which is no word on anything. */
  async #ask(asked: Origin, range: { after?: number; before?: number }, limit = PAGE): Promise<Entry[] | null> {
    const path = await this.#services.source.entriesPath(this.#room, { ...range, limit });
    return this.#services.replicas.getFrom(asked, path).then(
      (json) => readEntries(json, this.#room),
      () => null,
    );
  }

  /**
   * Asks first the replica itself, which may only have been slow, and then the others, page by
   * page.
   */
  async fill(gap: { after: number; before: number }, origin: Origin): Promise<void> {
    if (this.#running.has(gap.after)) {
      return;
    }
    this.#running.add(gap.after);
    // Up to the entry behind the gap: who shows that one has those before it, too.
    const shown = (await this.#ask(origin, { after: gap.after, before: gap.before + 1 })) ?? [];
    const own = shown.filter(({ index }) => index > gap.after && index <= gap.before);
    this.#lines.add(
      own.filter(({ index }) => index < gap.before),
      origin.id,
    );
    // What stands behind the last one of its page is on its next page, and not held back.
    const edge = own.at(-1)?.index;
    const lacked = await this.#fillFromOthers({ after: gap.after, before: edge ?? gap.before }, origin, own);
    if (lacked > 0 && edge !== undefined) {
      this.#services.cluster.catchLiar(origin.id, `it held back ${plural(lacked, 'line')} of ${this.#room}`);
    }
    this.#running.delete(gap.after);
    const rest = gaps(this.#lines.indexes).find((other) => other.before === gap.before);
    if (rest !== undefined && rest.after > gap.after) {
      await this.fill(rest, origin);
    } else if (rest !== undefined) {
      // Nobody shows it now. What stands behind it is seen if it is proven.
      const behind = this.#lines.indexes.filter((index) => index >= gap.before).map((index) => this.#lines.at(index));
      await Promise.all(behind.map((line) => line !== undefined && this.#proving.check(line)));
      this.#lines.show();
    }
  }

  /**
   * Says how many proven entries of this page the origin lacks. Some may have come from elsewhere
   * meanwhile: they count as well once they are proven.
   */
  async #fillFromOthers(page: { after: number; before: number }, origin: Origin, own: readonly Entry[]): Promise<number> {
    const isOwn = new Set(own.map(({ index }) => index));
    const isLacked = (index: number) => index > page.after && index < page.before && !isOwn.has(index);
    const isProven = (index: number) => this.#lines.at(index)?.check.kind === 'checked';
    const proven = () => this.#lines.indexes.filter((index) => isLacked(index) && isProven(index)).length;
    // Counted by what is there: the gap below an index that was made up may be wider than anybody
    // can count.
    const wanted = page.before - Math.max(0, page.after + 1) - own.filter(({ index }) => index < page.before).length;
    const unproven: [Entry[], Origin][] = [];
    for (const asked of this.#services.replicas.order().filter((other) => other.id !== origin.id)) {
      if (proven() >= wanted) {
        break;
      }
      const shown = ((await this.#ask(asked, page)) ?? []).filter(({ index }) => isLacked(index) && !isProven(index));
      await this.#proving.prove(shown, asked);
      unproven.push([shown, asked]);
    }
    // What nobody proves yet is checked like all else, and convicts nobody.
    unproven.forEach(([shown, asked]) => this.#lines.add(shown, asked.id));
    return proven();
  }

  /**
   * Whether the newest entries are held back: the others are asked once, and time is given to a
   * replica that lags. What is written after the others were asked is held back by nobody.
   */
  async checkTail(origin: Origin): Promise<void> {
    const { replicas, cluster } = this.#services;
    const range = () => (this.#lines.newest < 0 ? {} : { after: this.#lines.newest });
    const isNewer = ({ index }: Entry) => index > this.#lines.newest;
    const others = replicas.order().filter((other) => other.id !== origin.id);
    const shown = await Promise.all(others.map(async (other) => ({ other, entries: (await this.#ask(other, range())) ?? [] })));
    if (!shown.some(({ entries }) => entries.some(isNewer))) {
      return;
    }
    await new Promise((resolve) => setTimeout(resolve, LAG_MS));
    const late = await this.#ask(origin, range());
    this.#lines.add(late ?? [], origin.id);
    for (const { other, entries } of shown) {
      // Only what is proven: any of them could invent something newer.
      const newer = await this.#proving.prove(entries.filter(isNewer), other);
      if (newer > 0 && late !== null) {
        this.#forgive();
        const why = `it does not show the newest ${plural(newer, 'line')} of ${this.#room}`;
        this.#held = { origin, index: this.#lines.newest, why };
        cluster.catchLiar(origin.id, why);
      }
    }
  }

  /**
   * A replica that did not show the newest entries may only have been far behind, as one that was
   * switched off.
   */
  async lookAgain(): Promise<void> {
    const held = this.#held;
    if (held !== null) {
      const shown = await this.#ask(held.origin, { after: held.index - 1 }, 1);
      if (shown?.[0]?.index === held.index && held === this.#held) {
        this.#forgive();
      }
    }
  }

  #forgive(): void {
    if (this.#held !== null) {
      this.#services.cluster.forgive(this.#held.origin.id, this.#held.why);
      this.#held = null;
    }
  }
}
