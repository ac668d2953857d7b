/**
 * What stands in a room is what is proven, whatever a replica shows. Each entry's proof is checked
 * once the entry is in sight; one that was disproved is replaced by what the others can prove, and
 * whoever showed it is named.
 */

import { decodeContent } from '../lib/chat/content.ts';
import { contradiction, type Entry, isNote, isSame, isSamePlace, provenEntry, readEntries } from '../lib/chat/entries.ts';
import type { Checked, ReceiptChecker } from '../lib/receipts.ts';
import type { Origin } from '../lib/replicas.ts';
import type { VerifiedReceipt } from '../lib/verify/receipt.ts';
import type { Line, Lines } from './lines.svelte.ts';
import type { RoomServices } from './room-services.ts';

type How = Parameters<ReceiptChecker['check']>[3];

/**
 * When the others are asked again for what stands in a disproved line's place, or for a proof that
 * nobody had.
 */
const [FIRST_WAIT_MS, MOST_WAIT_MS] = [2_000, 60_000];

export class Proving {
  readonly #room: string;
  readonly #lines: Lines;
  readonly #services: RoomServices;
  /** Places for which a proof is sought, because replicas show different things there. */
  readonly #contested = new Set<number>();
  /** Rows in sight, by how many show them. */
  readonly #seen = new Map<number, number>();
  /** Entries of which nobody had a proof yet. */
  readonly #absent: Line[] = [];
  #againMs = FIRST_WAIT_MS;
  #again: ReturnType<typeof setTimeout> | undefined;

  constructor(room: string, lines: Lines, services: RoomServices) {
    this.#room = room;
    this.#lines = lines;
    this.#services = services;
  }

  /**
   * A row came into sight, and is checked if it stays there until its turn comes. Call what this
   * returns when it leaves.
   */
  see(index: number): () => void {
    this.#seen.set(index, (this.#seen.get(index) ?? 0) + 1);
    void this.checkRow(index, () => this.#seen.has(index));
    return () => {
      const left = (this.#seen.get(index) ?? 0) - 1;
      if (left > 0) {
        this.#seen.set(index, left);
      } else {
        this.#seen.delete(index);
      }
    };
  }

  /** Checks all that a row is made of; with `isWanted` as long as that is so. */
  async checkRow(index: number, isWanted?: () => boolean): Promise<void> {
    const lines = this.#lines.timeline.sources(index).map((source) => this.#lines.at(source));
    await Promise.all(lines.filter((line) => line !== undefined).map((line) => this.check(line, isWanted)));
  }

  /** Checks an entry's proof, once. */
  async check(line: Line, isWanted?: () => boolean): Promise<void> {
    // Nobody hands out any more what was hidden, and its receipt would say it.
    const isOpen = line.check.kind === 'waiting' || (line.check.kind === 'absent' && line.check.isEarlier !== true);
    if (line.entry.isHidden || !isOpen) {
      return;
    }
    line.check = { kind: 'checking' };
    const { entry, from } = line;
    const others: { verdict: VerifiedReceipt; why: string }[] = [];
    const check = await this.#receipt(
      entry,
      (verdict) => {
        const why = contradiction(entry, verdict, this.#services.checker.blocksBefore);
        if (why !== null) {
          others.push({ verdict, why });
        }
        return why;
      },
      { isWanted },
    );
    if (check.kind === 'absent' && isWanted?.() === false) {
      line.check = line.check.kind === 'checking' ? { kind: 'waiting' } : line.check;
      return;
    }
    // The entry may have been proven meanwhile, as one's own are by the answer to their request.
    if (line.check.kind === 'checking') {
      line.check = check;
    }
    if (check.kind === 'absent' && check.isEarlier === true) {
      await this.#compare(line, check);
    } else if (check.kind === 'absent' && !isNote(entry)) {
      this.#absent.push(line);
      this.#again ??= setTimeout(() => {
        this.#againMs = Math.min(2 * this.#againMs, MOST_WAIT_MS);
        this.checkAgain();
      }, this.#againMs);
    }
    for (const liar of check.kind === 'absent' ? [] : (check.liars ?? [])) {
      this.#services.cluster.catchLiar(
        liar.replica,
        `asked for the proof of a line of ${this.#room}, it sent what is none: ${liar.why}`,
      );
    }
    if (check.kind !== 'failed' || line.check !== check) {
      return;
    }
    // A note on people may have a cause that this version does not know. One that takes a message
    // away has not.
    if (others.length > 0 && (!isNote(entry) || decodeContent(entry.content).kind === 'hidden')) {
      const there = others.find(({ verdict }) => isSamePlace(entry, verdict))?.verdict;
      await this.#mend(line, from, there);
    }
  }

  /**
   * No replica can prove what an earlier committee agreed on: there stands what more of them show
   * than can lie.
   */
  async #compare({ entry, from }: Line, check: Checked): Promise<void> {
    const { replicas, source, cluster } = this.#services;
    const path = await source.entriesPath(this.#room, { after: entry.index - 1, before: entry.index + 1, limit: 1 });
    const answers = (await replicas.getAll(path)).map(({ json }) =>
      readEntries(json, this.#room).find(({ index }) => index === entry.index),
    );
    const weak = cluster.committee?.weak ?? 1;
    const like = (one: Entry) => answers.filter((other) => other !== undefined && isSame(one, other)).length;
    const backed = answers.find((one) => one !== undefined && like(one) >= weak);
    if (backed !== undefined && !isSame(backed, entry)) {
      this.#lines.prove(backed, check);
      this.outvoted(from, entry.index);
    } else if (backed === undefined && answers.length - like(entry) >= weak) {
      this.#lines.hide(entry.index);
    }
  }

  /** Where nobody had a proof, somebody may have it by now. */
  checkAgain(): void {
    clearTimeout(this.#again);
    this.#again = undefined;
    this.#absent.splice(0).forEach((line) => void this.check(line));
  }

  #receipt(entry: Entry, contradicts: (verdict: VerifiedReceipt) => string | null, how: How = {}): Promise<Checked> {
    const { checker, source } = this.#services;
    // Replicas write notes themselves: what is proven is the operation behind one, which is no
    // entry.
    const access = () => (isNote(entry) ? Promise.resolve('') : source.receiptAccess(entry.room, entry.index));
    return checker.check(entry, access, contradicts, how);
  }

  /**
   * The line was disproved: what is proven to stand in its place takes it, and until then nothing
   * does.
   */
  async #mend(line: Line, from: number | null, there?: VerifiedReceipt, waitMs = FIRST_WAIT_MS): Promise<void> {
    const { entry } = line;
    const now = this.#lines.at(entry.index);
    if (now !== line) {
      // What is proven to stand there came while this one was checked.
      if (now?.check.kind === 'checked') {
        this.outvoted(from, entry.index);
      }
      return;
    }
    this.#lines.hide(entry.index);
    const proven = there === undefined ? null : provenEntry(there);
    if (proven !== null) {
      const check = await this.#receipt(proven, (verdict) => contradiction(proven, verdict, this.#services.checker.blocksBefore));
      if (check.kind === 'checked') {
        this.#lines.prove(proven, check);
        this.outvoted(from, entry.index);
        return;
      }
    }
    const { replicas, source } = this.#services;
    const path = await source.entriesPath(this.#room, { after: entry.index - 1, before: entry.index + 1, limit: 1 });
    for (const origin of replicas.order().filter(({ id }) => id !== from)) {
      const shown = await replicas.getFrom(origin, path).then(
        (json) => readEntries(json, this.#room),
        () => [],
      );
      if ((await this.prove(shown, origin)) > 0) {
        this.outvoted(from, entry.index);
        return;
      }
    }
    // Nobody could prove anything now. What was written there is not given up.
    setTimeout(() => void this.#mend(line, from, there, Math.min(2 * waitMs, MOST_WAIT_MS)), waitMs);
  }

  /** This replica showed something else than what is proven to stand there. */
  outvoted(replica: number | null, index: number): void {
    if (replica !== null) {
      this.#services.cluster.catchLiar(replica, `it showed another line ${index} of ${this.#room} than the proven one`);
    }
  }

  /**
   * Two replicas show different things in one place: the proven one stands, and who showed the
   * other one is named, whichever came first.
   */
  async contest(entry: Entry, origin: Origin): Promise<void> {
    const known = this.#lines.at(entry.index);
    if (this.#contested.has(entry.index)) {
      return;
    }
    this.#contested.add(entry.index);
    await this.prove([entry], origin);
    await this.prove(known === undefined ? [] : [known.entry]);
    this.#contested.delete(entry.index);
    const there = this.#lines.at(entry.index);
    if (there?.check.kind === 'checked') {
      this.outvoted(isSame(there.entry, entry) ? (known?.from ?? null) : origin.id, entry.index);
    }
  }

  /**
   * Takes those of these entries that the replica can prove, or any, up to the first that it
   * cannot, and says how many.
   */
  async prove(shown: readonly Entry[], from?: Origin): Promise<number> {
    let proven = 0;
    for (const entry of shown.filter(({ room }) => room === this.#room)) {
      if (this.#lines.at(entry.index)?.check.kind === 'checked') {
        continue;
      }
      const check = await this.#receipt(
        entry,
        (verdict) => contradiction(entry, verdict, this.#services.checker.blocksBefore),
        from === undefined ? {} : { from: [from] },
      );
      if (check.kind !== 'checked') {
        break;
      }
      this.#lines.prove(entry, check);
      proven += 1;
    }
    return proven;
  }
}
