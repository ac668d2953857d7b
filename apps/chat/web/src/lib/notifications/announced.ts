/**
 * U18: the unconfirmed messages that this device has announced, by their provisional indexes. The
 * page and the service worker both use this record, so that a confirmation is not news again.
 */

import { cell } from 'outvote-client/browser';
import { readSetting, saveSetting } from '../storage/settings.ts';

const MAX_MESSAGES = 1_000;
/** A room with a record costs further queries, so a record expires. */
const KEPT_MS = 14 * 24 * 3_600_000;

type Message = { room: string; index: number; isRead: boolean; atMs: number };

export class Announced {
  readonly #place: string;
  readonly #messages = cell<readonly Message[]>([]);

  constructor(cluster: string) {
    this.#place = `outvote.announced.${cluster}`;
    this.reload();
  }

  /** Reads the record again, which another tab or the worker may have changed. */
  reload(): void {
    const stored = readSetting(this.#place);
    const messages = Array.isArray(stored) ? (stored as Message[]) : [];
    this.#messages.value = messages.filter(({ atMs }) => Date.now() - atMs < KEPT_MS);
  }

  get all(): readonly Message[] {
    return this.#messages.value;
  }

  has(index: number): boolean {
    return this.#messages.value.some((one) => one.index === index);
  }

  isRead(index: number): boolean {
    return this.#messages.value.some((one) => one.index === index && one.isRead);
  }

  hasAnyIn(room: string): boolean {
    return this.#messages.value.some((one) => one.room === room);
  }

  /** Lets a message be announced again, unless the user has read it. */
  forgetUnread(index: number): void {
    this.reload();
    this.#messages.value = this.#messages.value.filter((one) => one.index !== index || one.isRead);
    saveSetting(this.#place, this.#messages.value);
  }

  /** Records messages as announced, or as read. Returns false if that changes nothing. */
  add(room: string, indexes: readonly number[], isRead = false): boolean {
    const isNew = (index: number) => !(isRead ? this.isRead(index) : this.has(index));
    if (indexes.some(isNew)) {
      this.reload();
    }
    const added = indexes.filter(isNew);
    if (added.length > 0) {
      const others = this.#messages.value.filter(({ index }) => !added.includes(index));
      const all = [...others, ...added.map((index) => ({ room, index, isRead, atMs: Date.now() }))];
      this.#messages.value = all.slice(-MAX_MESSAGES);
      saveSetting(this.#place, this.#messages.value);
    }
    return added.length > 0;
  }
}
