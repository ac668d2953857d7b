/**
 * Stores an encrypted room's keys and verified rotations. Room keys are stored by rotation ID and
 * survive a handover. Verified rotations are stored per cluster, so they are verified again after a
 * handover.
 */

import { transact } from 'outvote-client/browser';
import { agree, type VerifiedRoster, unsealed } from './roster.ts';

export type RoomKeys = ReadonlyMap<string, Uint8Array>;

/** The lists of a room that a device looks through for work. */
type Listing = 'key-requests' | 'shared-keys';

/** Only the latest submitted rotations can still be committed. */
const MAX_SUBMITTED = 8;

export class Keyring {
  readonly #keys: string;
  readonly #checked: string;
  readonly #submitted: string;
  readonly #settled: string;
  readonly #spread: string;

  constructor(cluster: string, device: string, room: string) {
    this.#keys = `room-keys/${device}/${room}`;
    this.#checked = `roster/${cluster}/${device}/${room}`;
    this.#submitted = `rotations/${device}/${room}`;
    this.#settled = `settled/${cluster}/${device}/${room}`;
    this.#spread = `spread/${device}/${room}`;
  }

  /** Records that a list has nothing left for this device, as long as `state` stays the same. */
  settle(listing: Listing, state: string): Promise<void> {
    return transact(['keys'], 'readwrite', async (store, wait) => {
      await wait(store('keys').put(state, `${this.#settled}/${listing}`));
    }).catch(() => undefined); // Without the record, the next visit only repeats a query.
  }

  async isSettled(listing: Listing, state: string): Promise<boolean> {
    const place = `${this.#settled}/${listing}`;
    return (await transact(['keys'], 'readonly', (store, wait) => wait<unknown>(store('keys').get(place)))) === state;
  }

  /** K11: records a rotation before this device submits it. */
  recordSubmitted(id: string): Promise<void> {
    return transact(['keys'], 'readwrite', async (store, wait) => {
      const before = (await wait<string[] | undefined>(store('keys').get(this.#submitted))) ?? [];
      await wait(store('keys').put([...before, id].slice(-MAX_SUBMITTED), this.#submitted));
    });
  }

  /** Returns true if this browser has submitted this rotation, or has stored its key before. */
  async knows(id: string): Promise<boolean> {
    const submitted = await transact(['keys'], 'readonly', (store, wait) =>
      wait<string[] | undefined>(store('keys').get(this.#submitted)),
    );
    return submitted?.includes(id) === true || (await this.keys()).has(id);
  }

  /**
   * Stores the keys in `more`, and returns all of the room's keys, including those from other tabs.
   */
  keys(more: RoomKeys = new Map()): Promise<RoomKeys> {
    return transact(['keys'], more.size === 0 ? 'readonly' : 'readwrite', async (store, wait) => {
      const all = new Map([...((await wait<RoomKeys | undefined>(store('keys').get(this.#keys))) ?? []), ...more]);
      if (more.size > 0) {
        await wait(store('keys').put(all, this.#keys));
      }
      return all;
    });
  }

  /**
   * K7: records that this device need not pass the keys `more` on to the user's other devices.
   * Returns all such keys. Keys are named by their rotation IDs.
   */
  spread(more: readonly string[] = []): Promise<ReadonlySet<string>> {
    return transact(['keys'], more.length === 0 ? 'readonly' : 'readwrite', async (store, wait) => {
      const all = new Set([...((await wait<string[] | undefined>(store('keys').get(this.#spread))) ?? []), ...more]);
      if (more.length > 0) {
        await wait(store('keys').put([...all], this.#spread));
      }
      return all;
    });
  }

  checked(): Promise<VerifiedRoster | undefined> {
    return transact(['keys'], 'readonly', (store, wait) => wait<VerifiedRoster | undefined>(store('keys').get(this.#checked)));
  }

  /**
   * Stores verified rotations. Another tab may have stored some meanwhile, so only a longer chain
   * replaces the stored one. Returns false, and stores nothing, if the two chains diverge.
   */
  keep(checked: VerifiedRoster): Promise<boolean> {
    return transact(['keys'], 'readwrite', async (store, wait) => {
      const stored = (await wait<VerifiedRoster | undefined>(store('keys').get(this.#checked))) ?? unsealed(checked.room);
      const isContinued = agree(stored, checked);
      const lead = checked.rotations.length - stored.rotations.length;
      if (isContinued && (lead > 0 || (lead === 0 && stored.names === undefined))) {
        await wait(store('keys').put(checked, this.#checked));
      }
      return isContinued;
    });
  }
}
