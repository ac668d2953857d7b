/** G81: loads a poll's votes with the verified `Poll` query, and decrypts them. */

import { cell, coalesced } from 'outvote-client/browser';
import type { Entry } from '../chat/entries.ts';
import { LIMITS, number, read, readEntry } from '../chat/responses.ts';
import type { ChatSource } from '../chat/source.ts';
import { saltOf, showsEncryption } from '../encryption/decryption.ts';

export type PollPage = { poll: Entry; votes: Entry[]; total: number; isClosed: boolean };
export type BallotSource = Pick<ChatSource, 'ask' | 'opener' | 'mark'>;

export function readPollPage(answer: Uint8Array, room: string): PollPage {
  return read(answer, {
    231: (reader) => ({
      poll: readEntry(reader, room),
      votes: reader.list(LIMITS, () => readEntry(reader, room)),
      total: number(reader),
      isClosed: reader.bool(),
    }),
  });
}

export class Ballots {
  /** The poll followed by its votes, as the replicas store them. */
  stored: readonly Entry[] = [];
  readonly #source: BallotSource;
  readonly #room: string;
  readonly #index: number;
  readonly #votes = cell<readonly Entry[] | null>(null);
  readonly #isFinal = cell(false);
  /** The block up to which `stored` is known to be complete. */
  #block = -1;

  constructor(source: BallotSource, room: string, index: number) {
    this.#source = source;
    this.#room = room;
    this.#index = index;
  }

  /** The decrypted votes, or `null` until all of them have been loaded once. */
  get votes(): readonly Entry[] | null {
    return this.#votes.value;
  }

  /** True once a block has reached the deadline, and all votes before it have been counted. */
  get isFinal(): boolean {
    return this.#isFinal.value;
  }

  /** The number of votes whose room key this device lacks. */
  get lockedCount(): number {
    return this.votes?.filter(({ locked }) => locked !== undefined).length ?? 0;
  }

  /** Loads the votes that follow the known ones. Throws unless a response can be verified. */
  readonly refresh = coalesced(async () => {
    const { mark } = this.#source;
    const isClosed = this.isFinal || (mark > this.#block && (await this.#fetch()));
    await this.#decrypt();
    this.#block = mark;
    this.#isFinal.value = isClosed;
  });

  /** Returns true if the poll is closed. */
  async #fetch(): Promise<boolean> {
    let votes = this.stored.slice(1);
    for (;;) {
      const query = { kind: 'poll', room: this.#room, index: this.#index, after: votes.at(-1)?.index ?? this.#index } as const;
      const page = readPollPage(await this.#source.ask(query), this.#room);
      votes = [...votes, ...page.votes];
      if (votes.length >= page.total) {
        this.stored = [page.poll, ...votes];
        return page.isClosed;
      } else if (page.votes.length === 0) {
        throw new Error('the machines did not send all votes. Try again');
      }
    }
  }

  /** Decrypts the new votes, and those whose room key was missing before. */
  async #decrypt(): Promise<void> {
    const stored = this.stored.slice(1);
    const known = new Map(this.votes?.map((vote) => [vote.index, vote]));
    const due = stored.filter(({ index }) => !known.has(index) || known.get(index)?.locked !== undefined);
    if (due.length > 0) {
      // A vote that cannot be decrypted still uses up its salt.
      const salted = due.map((vote) => (showsEncryption(vote) ? { ...vote, salt: saltOf(vote) } : vote));
      const { entries } = await this.#source.opener.open(this.#room, {
        entries: salted,
        nextIndex: (due.at(-1)?.index ?? 0) + 1,
      });
      entries.forEach((vote) => known.set(vote.index, vote));
    }
    if (due.length > 0 || this.votes === null) {
      this.#votes.value = stored.flatMap(({ index }) => known.get(index) ?? []);
    }
  }
}
