/** Verifies a user's chain of device lists by signatures alone. This mirrors `devices/chain.rs`. */

import { areEqual, toHex, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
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

const ERRORS = {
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
  readonly code: keyof typeof ERRORS;
  constructor(code: keyof typeof ERRORS) {
    super(ERRORS[code]);
    this.code = code;
  }
}

/** A device list that a recovery code signed. `added` holds the keys that this list added. */
export type CodeUse = { list: number; timeUs: number; code: string; added: string[] };
type Past = { id: string; keys: ReadonlySet<string>; signed: SignedOperation[] };

const isSignedByAuthor = async (signed: SignedOperation, clusters: readonly string[]) =>
  clusters.includes(toHex(signed.cluster)) && hasValidSignature(signed);

/** One user's verified chain of device lists. It is immutable: `extend` returns a new instance. */
export class DeviceChain {
  readonly person: string;
  #state: DeviceListState;
  #history: readonly Past[];
  #codeUses: readonly CodeUse[] = [];

  /** Creates the initial state, in which the user's first key is their only device. */
  constructor(person: string) {
    this.person = person;
    this.#state = initialState(person);
    this.#history = [{ id: person, keys: new Set([person]), signed: [] }];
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
    return listedIn(this.#state);
  }

  /** All keys that were ever listed. Their signatures are attributed to this user. */
  get ever(): ReadonlyMap<string, DeviceRecord> {
    return this.#state.keys;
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

  /** Returns the encoded `SetDevices` operation of each list that this key has signed. */
  signedBy(key: string): Uint8Array[] {
    return this.#history.flatMap(({ signed }) => signed.filter(({ author }) => author === key).map(({ payload }) => payload));
  }

  /** Returns true if the key can still take part in a successful recovery override. */
  hasVote(key: string, nowUs: number): boolean {
    const known = this.ever.get(key);
    return known !== undefined && canOverride(this.#state, known, nowUs);
  }

  /**
   * Returns this chain extended by the lists in a response, or throws `DeviceChainError`.
   * Signatures count only for `clusters` (this cluster and its predecessors), because a key may
   * also have signed lists in another chat.
   */
  async extend(response: PersonDevices, clusters: readonly string[]): Promise<DeviceChain> {
    if (response.person !== this.person) {
      throw new DeviceChainError('other-person');
    }
    const next = new DeviceChain(this.person);
    next.#state = this.#state;
    next.#history = this.#history;
    next.#codeUses = this.#codeUses;
    for (const list of response.lists) {
      await next.#takeList(list, clusters);
    }
    if (response.number < next.number) {
      throw new DeviceChainError('older');
    }
    for (const signed of response.encryptionKeys) {
      await next.#takeEncryptionKey(signed, clusters);
    }
    return next;
  }

  async #takeList({ signed, second, timeUs }: SignedList, clusters: readonly string[]): Promise<void> {
    const list = readList(signed.payload);
    const hasSecondSignature =
      second === null || (areEqual(second.payload, signed.payload) && (await isSignedByAuthor(second, clusters)));
    if (list === null || !hasSecondSignature || !(await isSignedByAuthor(signed, clusters))) {
      throw new DeviceChainError('unsigned');
    }
    const id = toHex(digest(utf8('outvote list'), signed.payload, bytesOf(signed.author + (second?.author ?? ''))));
    if (this.#history[list.number]?.id === id) {
      return;
    }
    const isNext = list.number === this.number + 1 && list.previous === this.id;
    const standing = isNext ? after(this.#state, { list, signer: signed.author, second: second?.author ?? null, timeUs }) : null;
    if (standing === null) {
      throw new DeviceChainError('refused');
    }
    if (this.ever.get(signed.author)?.isCode === true) {
      const addedKeys = keysOf(list).filter((key) => this.at(this.number)?.has(key) !== true);
      this.#codeUses = [
        ...this.#codeUses,
        { list: list.number, timeUs: standing.timeUs, code: signed.author, added: addedKeys.sort() },
      ];
    }
    const past = { id, keys: new Set(keysOf(list)), signed: second === null ? [signed] : [signed, second] };
    this.#state = standing;
    this.#history = [...this.#history, past];
  }

  /**
   * K6: an encryption key can be replaced only by its own device, and never by an older version.
   */
  async #takeEncryptionKey(signed: SignedOperation, clusters: readonly string[]): Promise<void> {
    const announced = readEncryptionKey(signed.payload);
    const device = this.ever.get(signed.author);
    if (announced === null || device === undefined || device.isCode) {
      throw new DeviceChainError('false-key');
    }
    // Skip keys that were verified before, because a large room loads hundreds at a time.
    if (announced.version === device.version && areEqual(announced.key, device.encryptionKey ?? NO_KEY)) {
      return;
    }
    if (announced.version === device.version || !(await isSignedByAuthor(signed, clusters))) {
      throw new DeviceChainError('false-key');
    }
    if (announced.version < device.version) {
      throw new DeviceChainError('older');
    }
    const keys = new Map(this.ever).set(device.key, {
      ...device,
      encryptionKey: awake(announced.key),
      version: announced.version,
    });
    this.#state = { ...this.#state, keys };
  }
}
