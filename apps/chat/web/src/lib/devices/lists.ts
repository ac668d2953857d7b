/** Verifies a user's chain of device lists by signatures alone. This mirrors `devices/chain.rs`. */

import { areEqual, toHex, utf8 } from '../bytes.ts';
import { digest } from '../verify/digest.ts';
import type { PersonDevices, SignedList } from './responses.ts';
import { bytesOf, NO_KEY, readEncryptionKey, readList } from './list.ts';
import { hasValidSignature, type SignedOperation } from './signed.ts';
import {
  after,
  awake,
  initialState,
  canOverride,
  keysOf,
  type DeviceRecord,
  listedIn,
  type DeviceListState,
} from './list-rules.ts';

export type { DeviceRecord };

const WHY = {
  'other-person': 'the machines sent the device list of the wrong person',
  older: 'the machines sent an outdated device list',
  unsigned: 'the machines sent a device list without a valid signature',
  refused: 'the machines sent a device list that they should have rejected',
  'false-key': 'the machines sent a forged encryption key for a device',
};

/**
 * The replicas returned invalid device lists. Every code except `older` implies more liars than the
 * cluster tolerates.
 */
export class DeviceChainError extends Error {
  readonly code: keyof typeof WHY;
  constructor(code: keyof typeof WHY) {
    super(WHY[code]);
    this.code = code;
  }
}

/** A device list that a recovery code signed. `brought` holds the keys that this list added. */
export type CodeUse = { list: number; timeUs: number; code: string; brought: string[] };
type Past = { id: string; keys: ReadonlySet<string> };

const isSaid = async (signed: SignedOperation, clusters: readonly string[]) =>
  clusters.includes(toHex(signed.cluster)) && hasValidSignature(signed);

/** One user's verified chain of device lists. It is immutable: `extend` returns a new instance. */
export class DeviceChain {
  readonly person: string;
  #standing: DeviceListState;
  #history: readonly Past[];
  #codeUses: readonly CodeUse[] = [];

  /** Creates the initial state, in which the user's first key is their only device. */
  constructor(person: string) {
    this.person = person;
    this.#standing = initialState(person);
    this.#history = [{ id: person, keys: new Set([person]) }];
  }

  /** The number of the newest list. List 0 is implicit and unsigned. */
  get number(): number {
    return this.#history.length - 1;
  }

  /** The ID of the newest list, which the next list must give as `previous`. */
  get id(): string {
    return this.#history.at(-1)?.id ?? this.person;
  }

  /** The devices and recovery codes on the newest list, oldest first. */
  get keys(): DeviceRecord[] {
    return listedIn(this.#standing);
  }

  /** All keys that were ever listed. Their signatures are attributed to this user. */
  get ever(): ReadonlyMap<string, DeviceRecord> {
    return this.#standing.keys;
  }

  /** Every use of a recovery code, even if a later list removed its effects. */
  get codeUses(): readonly CodeUse[] {
    return this.#codeUses;
  }

  /** Returns the keys on the list with this number. */
  at(number: number): ReadonlySet<string> | undefined {
    return this.#history[number]?.keys;
  }

  idAt(number: number): string | undefined {
    return this.#history[number]?.id;
  }

  /** Returns true if the key can still take part in a successful recovery override. */
  hasVote(key: string, nowUs: number): boolean {
    const known = this.ever.get(key);
    return known !== undefined && canOverride(this.#standing, known, nowUs);
  }

  /**
   * Returns this chain extended by the lists in a response, or throws `DeviceChainError`.
   * Signatures count only for `clusters` (this cluster and its predecessors), because a key may
   * also have signed lists in another chat.
   */
  async extend(told: PersonDevices, clusters: readonly string[]): Promise<DeviceChain> {
    if (told.person !== this.person) {
      throw new DeviceChainError('other-person');
    }
    const next = new DeviceChain(this.person);
    [next.#standing, next.#history, next.#codeUses] = [this.#standing, this.#history, this.#codeUses];
    for (const list of told.lists) {
      await next.#takeList(list, clusters);
    }
    if (told.number < next.number) {
      throw new DeviceChainError('older');
    }
    for (const signed of told.encryptionKeys) {
      await next.#takeEncryptionKey(signed, clusters);
    }
    return next;
  }

  async #takeList({ signed, second, timeUs }: SignedList, clusters: readonly string[]): Promise<void> {
    const list = readList(signed.payload);
    const isSeconded = second === null || (areEqual(second.payload, signed.payload) && (await isSaid(second, clusters)));
    if (list === null || !isSeconded || !(await isSaid(signed, clusters))) {
      throw new DeviceChainError('unsigned');
    }
    const id = toHex(digest(utf8('outvote list'), signed.payload, bytesOf(signed.author + (second?.author ?? ''))));
    if (this.#history[list.number]?.id === id) {
      return;
    }
    const isNext = list.number === this.number + 1 && list.previous === this.id;
    const standing = isNext
      ? after(this.#standing, { list, signer: signed.author, second: second?.author ?? null, timeUs })
      : null;
    if (standing === null) {
      throw new DeviceChainError('refused');
    }
    if (this.ever.get(signed.author)?.isCode === true) {
      const brought = keysOf(list).filter((key) => this.at(this.number)?.has(key) !== true);
      this.#codeUses = [
        ...this.#codeUses,
        { list: list.number, timeUs: standing.timeUs, code: signed.author, brought: brought.sort() },
      ];
    }
    [this.#standing, this.#history] = [standing, [...this.#history, { id, keys: new Set(keysOf(list)) }]];
  }

  /**
   * K6: an encryption key can be replaced only by its own device, and never by an older version.
   */
  async #takeEncryptionKey(signed: SignedOperation, clusters: readonly string[]): Promise<void> {
    const [said, device] = [readEncryptionKey(signed.payload), this.ever.get(signed.author)];
    if (said === null || device === undefined || device.isCode) {
      throw new DeviceChainError('false-key');
    }
    // Skip keys that were verified before, because a large room loads hundreds at a time.
    if (said.version === device.version && areEqual(said.key, device.encryptionKey ?? NO_KEY)) {
      return;
    }
    if (said.version === device.version || !(await isSaid(signed, clusters))) {
      throw new DeviceChainError('false-key');
    }
    if (said.version < device.version) {
      throw new DeviceChainError('older');
    }
    const keys = new Map(this.ever).set(device.key, { ...device, encryptionKey: awake(said.key), version: said.version });
    this.#standing = { ...this.#standing, keys };
  }
}
