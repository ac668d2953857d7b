/**
 * The state of one encrypted room: its verified key rotations, and the room keys that this device
 * has.
 */

import { type Cell, cell } from 'outvote-client/browser';
import { areEqual, bytesOf, toHex } from 'outvote-client/encoding';
import { hasRandomName } from '../chat/rooms.ts';
import {
  readNextRoster,
  readRotations,
  readEncryptionStates,
  readShares,
  type Rotation,
  type EncryptionState,
  type RosterEntry,
} from './responses.ts';
import type { KeyPair } from './hpke.ts';
import { Keyring, type RoomKeys } from './keyring.ts';
import { commitmentOf, type Numbered, openShared, unwrap } from './room-keys.ts';
import { agree, type VerifiedRoster, VerificationError, nextRoster, type Roster, take, unsealed } from './roster.ts';
import { secretsOf } from './secrets.ts';
import { yieldIfBusy } from '../browser/tasks.ts';
import type { People } from '../chat/people.ts';
import type { ChatSource } from '../chat/source.ts';
import type { Devices } from './devices.ts';
import type { Marks } from './marks.ts';

/**
 * A response is older than what this tab already knows. This is not a lie, so the query is retried.
 */
export class StaleDataError extends Error {}

/** The parts of a chat that verify room keys. The page and the service worker each have one. */
export type RoomContext = {
  committee: { cluster: Uint8Array };
  key: { publicKey: Uint8Array };
  me: string;
  device: string;
  source: ChatSource;
  people: People;
  encryption: { marks: Marks; devices: Devices };
};

export class EncryptedRoom {
  readonly name: string;
  readonly keyring: Keyring;
  /** The room keys, by rotation ID. */
  keys: RoomKeys = new Map();
  /** The room's encryption state as last reported by the replicas. */
  seal: EncryptionState | null = null;
  /** The secrets that decrypt individual reported messages, by message index. */
  readonly reported = new Map<number, Uint8Array>();
  /** The number of the newest rotation under which this tab has read any title. */
  lastTitled = 0;
  readonly #checked: Cell<VerifiedRoster>;
  readonly #lie = cell('');
  readonly #chat: RoomContext;
  readonly #onKeys: () => void;
  #turn: Promise<unknown> = Promise.resolve();
  #isRead = false;
  /** The number of the newest decrypted key share, and the room's share count at the last check. */
  readonly #shares = { opened: 0, count: 0 };

  constructor(chat: RoomContext, name: string, onKeys: () => void) {
    this.#chat = chat;
    this.name = name;
    this.#onKeys = onKeys;
    this.#checked = cell(unsealed(name));
    this.keyring = new Keyring(toHex(chat.committee.cluster), chat.device, name);
  }

  get checked(): VerifiedRoster {
    return this.#checked.value;
  }

  set checked(checked: VerifiedRoster) {
    this.#checked.value = checked;
  }

  /** The code of the lie that the replicas have told about this room, if any. */
  get lie(): string {
    return this.#lie.value;
  }

  set lie(code: string) {
    this.#lie.value = code;
  }

  /**
   * True if the replicas have lied about this room. No messages are sent and no keys are shared
   * after that.
   */
  get isHalted(): boolean {
    return this.lie !== '';
  }

  /** The number of the newest key rotation, or 0 before the first. */
  get number(): number {
    return this.checked.rotations.length;
  }

  /** True if the newest key has an older title than this device knows, as from a guest's link. */
  get hasStaleTitle(): boolean {
    const title = this.#chat.encryption.marks.of(this.name)?.title;
    return title !== undefined && title.rotation < this.number && this.lastTitled === this.number;
  }

  /** The number of the oldest room key to which the user is entitled. */
  get firstKey(): number {
    return this.seal?.firstKey ?? 1;
  }

  /** The index of the first entry that the user's roster entry covers. */
  get joinedAt(): number {
    return this.#indexOf(this.firstKey);
  }

  /** The index of the first readable entry. A member may have shared older history later. */
  get floor(): number {
    const oldest = this.checked.rotations.findIndex(({ id }) => this.keys.has(id)) + 1 || Infinity;
    return Math.min(this.#indexOf(Math.min(oldest, this.firstKey)), ...this.reported.keys());
  }

  /** Returns the index of the first entry that a member's roster entry covers. */
  firstIndexOf(person: string): number {
    return this.#indexOf(this.checked.seats.find((entry) => entry.person === person)?.firstKey ?? Infinity);
  }

  #indexOf(rotation: number): number {
    return rotation > 1 ? (this.checked.rotations[rotation - 1]?.index ?? Infinity) : 0;
  }

  /** The numbers of the room keys to which the user is entitled but which this device lacks. */
  get missing(): number[] {
    return this.checked.rotations.flatMap(({ id }, at) => (at + 1 >= this.firstKey && !this.keys.has(id) ? at + 1 : []));
  }

  held(first: number, last = Infinity): Numbered[] {
    return this.checked.rotations.flatMap(({ id }, at) => {
      const key = this.keys.get(id);
      return key !== undefined && at + 1 >= first && at + 1 <= last ? { number: at + 1, key } : [];
    });
  }

  /** Returns those of `keys` whose rotations were not encrypted for this key of the user. */
  async notWrappedFor(reader: string, keys: readonly Numbered[]): Promise<Numbered[]> {
    const lacking: Numbered[] = [];
    let page = { after: 0, rotations: [] as Rotation[] };
    for (const one of keys) {
      if (one.number > page.after + page.rotations.length) {
        page = { after: one.number - 1, rotations: await this.#rotations(one.number - 1, reader) };
      }
      if (page.rotations[one.number - page.after - 1]?.wrapped === null) {
        lacking.push(one);
      }
    }
    return lacking;
  }

  /**
   * K4: fetches the room's current encryption state with a fresh query and catches up to it.
   * Returns `null` if the room is not encrypted.
   */
  async refresh(): Promise<EncryptionState | null> {
    const answer = await this.#chat.source.askFresh({ kind: 'seals', rooms: [this.name] });
    const seal = readEncryptionStates(answer).find(({ room }) => room === this.name) ?? null;
    await this.follow(seal);
    return seal;
  }

  /**
   * Verifies the key rotations up to `seal`, and decrypts the keys that were shared with this
   * device.
   */
  follow(seal: EncryptionState | null): Promise<void> {
    const done = this.#turn.then(() => this.#halting(() => this.#follow(seal)));
    this.#turn = done.catch(() => undefined);
    // A lie is not an error here, because everything verified before it stays readable.
    return done.catch((error: unknown) => (error instanceof VerificationError ? undefined : Promise.reject(error)));
  }

  async #halting<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      this.lie ||= error instanceof VerificationError ? error.message : '';
      throw error;
    }
  }

  async #follow(seal: EncryptionState | null): Promise<void> {
    if (!this.#isRead) {
      const checked = (await this.keyring.checked()) ?? this.checked;
      this.keys = await this.keyring.keys();
      this.checked = checked;
      this.#isRead = true;
      this.#pinFounder(this.checked);
      this.#verifyNames(this.checked.names ?? this.checked.seats.map(({ person, name }) => [person, name] as const));
    }
    if (seal === null || seal.number < this.number) {
      return;
    }
    const { marks } = this.#chat.encryption;
    marks.set(this.name);
    this.seal = seal;
    // Older versions stored no names of former members, so their rotations are verified again.
    let checked = this.checked.names === undefined ? unsealed(this.name) : this.checked;
    while (checked.rotations.length < seal.number && !this.isHalted) {
      checked = await this.#takeRotations(checked);
    }
    if (this.checked.rotations[seal.number - 1]?.id !== seal.id) {
      throw new VerificationError('fork');
    }
    if (marks.of(this.name)?.seen?.id !== seal.id) {
      marks.set(this.name, { seen: { id: seal.id, atMs: Date.now() } });
    }
    if (seal.shares > this.#shares.count && this.#lacksKeys) {
      await this.#followShares(seal);
    }
  }

  /** True if any key is lacking, including those from before the user joined. */
  get #lacksKeys(): boolean {
    return this.held(1).length < this.number;
  }

  async #followShares({ shares, number }: EncryptionState): Promise<void> {
    const state = () => `${shares} ${number} ${this.keys.size}`;
    if (!(await this.keyring.isSettled('shared-keys', state()))) {
      const from = this.#shares.opened;
      this.#shares.opened = await this.#takeShares(this.#chat.device, await this.#secrets(), from);
      // An earlier pass may have skipped keys whose rotations were not verified yet.
      if (from === 0) {
        await this.keyring.settle('shared-keys', state());
      }
    }
    this.#shares.count = shares;
  }

  async #secrets(): Promise<KeyPair[]> {
    return (await secretsOf(this.#chat.key.publicKey)).slice().reverse();
  }

  async #rotations(after: number, reader: string): Promise<Rotation[]> {
    const rotations = readRotations(await this.#chat.source.ask({ kind: 'rotations', room: this.name, after, reader }));
    if (rotations.length === 0) {
      throw new StaleDataError('the machines sent outdated data. Try again');
    }
    return rotations;
  }

  /**
   * K3: rotations are verified again after a move to a new cluster, which replicas can announce at
   * any time. The founder stays pinned, so they cannot follow it with a history of their own.
   */
  #pinFounder({ rotations: [first] }: VerifiedRoster): void {
    const { marks } = this.#chat.encryption;
    const founder = marks.of(this.name)?.founder;
    if (first !== undefined && first.person !== founder && hasRandomName(this.name)) {
      if (founder !== undefined) {
        throw new VerificationError('fork');
      }
      marks.set(this.name, { founder: first.person });
    }
  }

  /**
   * K13: stores the names of a verified roster. If replicas reported a different name for a member,
   * the room is halted.
   */
  #verifyNames(names: Iterable<readonly [string, string]>): void {
    const { people } = this.#chat;
    for (const [person, name] of names) {
      this.lie ||= people.isDisputed(person, name) ? 'name' : '';
      people.verify(person, name);
    }
  }

  /** Verifies the next page of rotations after `checked`, and stores their keys and names. */
  async #takeRotations(checked: VerifiedRoster): Promise<VerifiedRoster> {
    const { device, people, encryption } = this.#chat;
    const rotations = await this.#rotations(checked.rotations.length, device);
    const secrets = await this.#secrets();
    const found = [] as Numbered[];
    try {
      for (const rotation of rotations) {
        const next = await take(checked, rotation, encryption.devices.listOf);
        const { entries } = rotation.step;
        this.#pinFounder(next);
        if (!agree(next, this.checked)) {
          throw new VerificationError('fork');
        } else if (entries.some(({ person, name }) => people.contradicts(person, name))) {
          throw new VerificationError('name');
        }
        if (rotation.device === device) {
          await this.#checkOwn(next);
        }
        this.#verifyNames(entries.map(({ person, name }) => [person, name] as const));
        found.push(...(await unwrapped(next, next.rotations.length, rotation, secrets)));
        checked = next;
        await yieldIfBusy();
      }
    } finally {
      // The keys are stored first, because a stored rotation is not fetched again.
      await this.#add(found, checked);
      await this.keyring.spread(found.map(({ number }) => checked.rotations[number - 1]?.id ?? ''));
      if (!(await this.keyring.keep(checked))) {
        this.lie ||= 'fork';
      }
    }
    return checked;
  }

  /** K11, K14: checks that this browser made the newest rotation, which its key has signed. */
  async #checkOwn({ rotations }: VerifiedRoster): Promise<void> {
    const own = rotations.at(-1);
    const { marks } = this.#chat.encryption;
    if (own !== undefined && !(await this.keyring.knows(own.id))) {
      own.isByCopy = true;
    } else if (rotations.length === 1) {
      marks.accept(this.name);
    }
  }

  async #takeShares(reader: string, secrets: readonly KeyPair[], from: number): Promise<number> {
    let after = from;
    // Shares are numbered throughout the room, so none follows the room's latest.
    while (after < (this.seal?.shares ?? Infinity)) {
      const shares = readShares(await this.#chat.source.ask({ kind: 'shared-keys', room: this.name, after, reader }));
      if (shares.every(({ number }) => number <= after)) {
        return after;
      }
      for (const { number, sealed } of shares) {
        for (const pair of secrets) {
          await this.#add(await openShared(pair, sealed));
        }
        after = Math.max(after, number);
      }
    }
    return after;
  }

  /** K9: stores the keys that match the commitment of a verified rotation, and ignores the rest. */
  async #add(found: readonly Numbered[], checked = this.checked): Promise<void> {
    const more = new Map<string, Uint8Array>();
    for (const { number, key } of found) {
      const rotation = checked.rotations[number - 1];
      if (rotation !== undefined && areEqual(commitmentOf(key), bytesOf(rotation.commitment))) {
        more.set(rotation.id, key);
      }
      await yieldIfBusy();
    }
    const all = await this.keyring.keys(more);
    const isNews = all.size > this.keys.size || checked !== this.checked;
    this.keys = new Map([...this.keys, ...all]);
    this.checked = checked.rotations.length >= this.number ? checked : this.checked;
    if (isNews) {
      this.#onKeys();
    }
  }

  /** Stores a room key that this device created, once its rotation has been accepted (K5). */
  keepOwn(made: Numbered): Promise<void> {
    return this.#add([made]);
  }

  /**
   * Decrypts and stores all room keys that were encrypted for a recovery code or shared with it.
   */
  async takeFrom(code: string, pair: KeyPair): Promise<void> {
    if (this.#lacksKeys) {
      await this.#takeShares(code, [pair], 0);
    }
    for (let number = (this.missing[0] ?? Infinity) - 1; number < this.number;) {
      const found: Numbered[] = [];
      for (const rotation of await this.#rotations(number, code)) {
        number += 1;
        found.push(...(await unwrapped(this.checked, number, rotation, [pair])));
        await yieldIfBusy();
      }
      await this.#add(found);
    }
  }

  /**
   * Returns the verified roster for the next rotation. Its `readers`, the encryption keys, come
   * from the replicas and are not verified yet.
   */
  next(): Promise<Roster & { before: VerifiedRoster; readers: Uint8Array[] }> {
    return this.#halting(async () => {
      const { people, source, encryption } = this.#chat;
      const { number, step, readers } = readNextRoster(await source.ask({ kind: 'roster', room: this.name }));
      const before = this.checked;
      if (number !== before.rotations.length) {
        throw new StaleDataError('somebody else changed the room at the same time. Try again');
      }
      const roster = await nextRoster(before, step, encryption.devices.listOf);
      if (roster.seats.some(({ person, name }) => people.isDisputed(person, name))) {
        throw new VerificationError('name');
      }
      return { ...roster, before, readers };
    });
  }

  /**
   * Returns the members who can read the next message. The list is derived from signatures, because
   * replicas could omit a reader.
   */
  async readers(): Promise<readonly RosterEntry[]> {
    const seal = await this.refresh();
    return (seal?.isOutdated && !this.isHalted ? await this.next() : this.checked).seats;
  }

  /**
   * K3: verifies that the user created this room, or that the inviter named in the user's link
   * really created that link.
   */
  checkOrigin(): Promise<void> {
    return this.#halting(async () => {
      const { me, encryption } = this.#chat;
      const origin = encryption.marks.of(this.name)?.origin;
      if (origin === undefined || (origin === 'own' && this.number === 0)) {
        return;
      }
      const isSo =
        origin === 'own'
          ? this.checked.rotations[0]?.person === me
          : (this.checked.made.get(origin.link) ?? (await this.next()).made.get(origin.link))?.maker === origin.inviter;
      if (!isSo) {
        throw new VerificationError('inviter');
      }
      // Keep checking until a rotation includes the link, because replicas could still substitute
      // another one.
      if (origin === 'own' || this.checked.made.has(origin.link)) {
        encryption.marks.accept(this.name);
        encryption.marks.set(this.name, { origin: undefined });
      }
    });
  }
}

async function unwrapped({ rotations }: VerifiedRoster, number: number, { wrapped }: Rotation, secrets: readonly KeyPair[]) {
  const id = rotations[number - 1]?.id;
  for (const pair of secrets) {
    const key = wrapped === null || id === undefined ? null : await unwrap(pair, bytesOf(id), wrapped);
    if (key !== null) {
      return [{ number, key }];
    }
  }
  return [];
}
