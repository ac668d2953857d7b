/**
 * K7: requests the room keys that this device lacks, answers other devices' requests, and passes
 * late keys on to the user's other devices and recovery code. All this happens in the background.
 */

import { bytesOf, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { SignInRecord } from '../../lib/devices/sign-in-record.ts';
import { pairOf } from '../../lib/encryption/hpke.ts';
import { type KeyRequest, readKeyRequests, type RosterEntry } from '../../lib/encryption/responses.ts';
import { MAX_SHARED, type Numbered, share } from '../../lib/encryption/room-keys.ts';
import { readSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';
import { encryptorOf } from './message-encryptor.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';

/**
 * The maximum number of key requests per room and visit, because some keys may be unavailable to
 * everybody.
 */
const MAX_REQUESTS = 3;
/** The same for failed attempts to pass keys on, each of which causes another look at the room. */
const MAX_FAILURES = 3;
const ROOMS_AT_ONCE = 8;

/** Splits keys into shares. A gap starts a new one, so that the missing keys stay requested. */
function batchesOf(keys: readonly Numbered[]): Numbered[][] {
  const batches: Numbered[][] = [];
  for (const one of keys) {
    const batch = batches.at(-1) ?? [];
    if (batch.at(-1)?.number === one.number - 1 && batch.length < MAX_SHARED) {
      batch.push(one);
    } else {
      batches.push([one]);
    }
  }
  return batches;
}

export class KeySharing {
  readonly #chat: Chat;
  /** Each room's state at the time when its key requests were last processed. */
  readonly #checked = new Map<string, string>();
  readonly #busy = new Set<string>();
  readonly #requests = new Map<string, number>();
  readonly #answered = new Set<string>();
  /** For each room, the number of keys that it had when they were last passed on. */
  readonly #spreadCounts = new Map<string, number>();
  readonly #spreading = new Set<string>();
  readonly #failures = new Map<string, number>();
  #recovery: Promise<void> | undefined;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /**
   * Requests and shares keys if the room's state has changed. A failure is retried on the next
   * change.
   */
  async follow(room: EncryptedRoom): Promise<void> {
    await Promise.all([this.#followRequests(room), this.#followKeys(room)]);
  }

  async #followKeys(room: EncryptedRoom): Promise<void> {
    const { name, seal, keys } = room;
    // In a room without shares, every key came with its rotation.
    const isIdle = seal === null || seal.shares === 0 || this.#spreadCounts.get(name) === keys.size;
    if (isIdle || room.isHalted || this.#spreading.has(name) || this.#failures.get(name) === MAX_FAILURES) {
      return;
    }
    this.#spreading.add(name);
    try {
      await this.#spread(room);
      this.#spreadCounts.set(name, keys.size);
    } catch {
      return;
    } finally {
      this.#spreading.delete(name);
    }
    await this.#followKeys(room);
  }

  /**
   * Gives the user's other devices and recovery code the keys that their rotations did not bring
   * them. A code cannot ask for a key, and the member who shared it may never be online again.
   */
  async #spread(room: EncryptedRoom): Promise<void> {
    const { device, encryption, me } = this.#chat;
    const idOf = ({ number }: Numbered) => room.checked.rotations[number - 1]?.id ?? '';
    const done = await room.keyring.spread();
    const fresh = room.held(1).filter((one) => !done.has(idOf(one)));
    const late = await room.notWrappedFor(device, fresh);
    const others = late.length === 0 ? [] : (await encryption.devices.awake(me)).filter(({ key }) => key !== device);
    const gaps = await Promise.all(others.map(async ({ key }) => ({ key, keys: await room.notWrappedFor(key, late) })));
    if (gaps.some(({ keys }) => keys.length > 0)) {
      const failures = this.#failures.get(room.name) ?? 0;
      this.#failures.set(room.name, failures + 1);
      if (!(await this.#raiseMark(room))) {
        throw new Error('the device list may be outdated');
      }
      for (const { key, keys } of gaps) {
        await this.give(room, { person: me, firstKey: room.firstKey }, [key], keys);
      }
      this.#failures.set(room.name, failures);
    }
    await room.keyring.spread(fresh.map(idOf));
  }

  async #followRequests(room: EncryptedRoom): Promise<void> {
    if (room.missing.length > 0) {
      // A recovered device would otherwise request the keys that its code is about to supply.
      await this.takeFromCode().catch(() => undefined);
    }
    const { name, seal, missing } = room;
    const state = () =>
      `${room.seal?.requests} ${room.missing.length > 0 && room.seal?.shares} ${room.missing} ${room.keys.size}`;
    const before = state();
    const isIdle = missing.length === 0 && seal?.requests === 0;
    if (seal === null || isIdle || room.isHalted || this.#busy.has(name) || this.#checked.get(name) === before) {
      return;
    }
    this.#busy.add(name);
    try {
      if (!(await room.keyring.isSettled('key-requests', before))) {
        const open = await this.#open(room);
        // The next visit looks again unless there was nothing to do, because the work may fail.
        if (missing.length === 0 && !open.some((one) => this.#canAnswer(room, one))) {
          await room.keyring.settle('key-requests', before);
        }
        await this.#request(room, open);
        await this.#answer(room, open);
      }
      this.#checked.set(name, before);
    } catch {
      return;
    } finally {
      this.#busy.delete(name);
    }
    await this.follow(room);
  }

  /** Shares all room keys with a newly listed device or recovery code. Throws on failure. */
  async shareWith(device: string): Promise<void> {
    await this.#forAll((room) => this.give(room, { person: this.#chat.me, firstKey: room.firstKey }, [device]));
  }

  /**
   * If a recovery code has just added this device, obtains all room keys that were encrypted for
   * that code, once per visit. Throws if any room could not be loaded.
   */
  takeFromCode(): Promise<void> {
    return (this.#recovery ??= this.#recover());
  }

  async #recover(): Promise<void> {
    const record = readSetting(this.#chat.devices.place('came')) as SignInRecord | null;
    if (record?.by === 'code') {
      const pair = await pairOf(bytesOf(record.secret));
      await this.#forAll((room) => room.takeFrom(record.code, pair));
      await this.#chat.rooms.refresh();
    }
  }

  async #forAll(work: (room: EncryptedRoom) => Promise<unknown>): Promise<void> {
    const { encryption } = this.#chat;
    const { rooms, isWhole } = await encryption.follow();
    // The notebook comes first, because its pins confirm the other rooms.
    rooms.sort((one, other) => Number(other.name === encryption.notebook) - Number(one.name === encryption.notebook));
    for (let at = 0; at < rooms.length; at += ROOMS_AT_ONCE) {
      await Promise.all(rooms.slice(at, at + ROOMS_AT_ONCE).map(work));
    }
    if (!isWhole) {
      throw new Error('some rooms could not be loaded. Try again');
    }
  }

  async #open({ name }: EncryptedRoom): Promise<KeyRequest[]> {
    return readKeyRequests(await this.#chat.source.ask({ kind: 'key-requests', room: name }));
  }

  async #request(room: EncryptedRoom, open: readonly KeyRequest[]): Promise<void> {
    const { device, encryption, sender } = this.#chat;
    if (room.missing.length === 0) {
      return;
    }
    // Refresh first, because the share that fulfilled an earlier request may have arrived since the
    // last check.
    await Promise.all([room.refresh(), encryption.ownKey.publish()]);
    const first = room.missing[0];
    const last = room.missing.at(-1);
    const count = this.#requests.get(room.name) ?? 0;
    if (first === undefined || last === undefined || count >= MAX_REQUESTS) {
      return;
    }
    if (!open.some((one) => one.device === device && one.first <= first && one.last >= last)) {
      this.#requests.set(room.name, count + 1);
      await sender.send({ kind: 'request-keys', room: room.name, first, last }).end;
    }
  }

  #canAnswer(room: EncryptedRoom, { device, first, last }: KeyRequest): boolean {
    return device !== this.#chat.device && room.held(first, last).length > 0;
  }

  async #answer(room: EncryptedRoom, open: readonly KeyRequest[]): Promise<void> {
    const { device, me } = this.#chat;
    const nameOf = (one: KeyRequest) => `${room.name} ${one.device} ${one.timeUs} ${room.held(one.first, one.last).length}`;
    const isDue = (one: KeyRequest) => this.#canAnswer(room, one) && !this.#answered.has(nameOf(one));
    const [oldest] = open.filter(isDue);
    if (oldest === undefined) {
      return;
    }
    // Wait for a pseudo-random time, so that one online device answers and the others find the
    // request fulfilled.
    const place = (digest(utf8(`${oldest.device} ${oldest.timeUs} ${device}`))[0] ?? 0) / 255;
    const others = room.checked.seats.filter(({ person }) => person !== oldest.person).length;
    const isAtOnce = others <= 1 || open.some((one) => isDue(one) && one.person === me);
    await new Promise((resolve) => setTimeout(resolve, isAtOnce ? 0 : 1_000 + 9_000 * place));
    if (!(await this.#open(room)).some(isDue)) {
      return;
    }
    if (!(await this.#raiseMark(room))) {
      return;
    }
    await encryptorOf(this.#chat).refresh(room);
    const { seats: entries } = await room.next();
    for (const one of (await this.#open(room)).filter(isDue)) {
      const entry = entries.find(({ person, keys }) => person === one.person && keys.includes(one.device));
      if (entry !== undefined) {
        const keys = room.held(Math.max(one.first, entry.firstKey), one.last);
        // Another user's device may be lost before it can pass the keys on. It comes last, because
        // its share ends the request.
        const others = one.person === me ? [] : entry.keys.filter((key) => key !== one.device);
        await this.give(room, entry, others, keys);
        await this.give(room, entry, [one.device], keys);
        this.#answered.add(nameOf(one));
      }
    }
  }

  /**
   * Commits a harmless operation to raise the freshness mark, so that replicas cannot present an
   * old roster or device list as the current one. Returns true on success.
   */
  async #raiseMark({ name }: EncryptedRoom): Promise<boolean> {
    const { me, rooms, sender } = this.#chat;
    const direct = rooms.info(name)?.direct?.key ?? (name.startsWith('@') ? me : undefined);
    const request = sender.send(
      direct === undefined ? { kind: 'join', room: name } : { kind: 'open-direct', person: bytesOf(direct) },
    );
    return (await request.end).kind === 'agreed';
  }

  /**
   * Shares keys with those of a member's devices that are listed and have an encryption key, and
   * returns their number. Replicas accept no key numbers below either member's first key and cannot
   * see the keys, so older history is declared under that number
   * (`docs/adr/encryption.md#history-is-shared-under-a-permitted-number`).
   */
  async give(
    room: EncryptedRoom,
    member: Pick<RosterEntry, 'person' | 'firstKey'>,
    devices: readonly string[],
    keys = room.held(1),
  ): Promise<number> {
    const { encryption, sender } = this.#chat;
    const floor = Math.max(member.firstKey, room.firstKey);
    const isEmpty = keys.length === 0 || devices.length === 0 || floor > room.number;
    const awake = isEmpty ? [] : await encryption.devices.awake(member.person);
    const readers = awake.filter(({ key }) => devices.includes(key));
    for (const { key: device, encryptionKey } of readers) {
      for (const some of batchesOf(keys)) {
        const first = Math.max(some[0]?.number ?? 0, floor);
        const last = Math.max(some.at(-1)?.number ?? 0, floor);
        const bytes = await share(encryptionKey, some);
        const end = bytes && (await sender.send({ kind: 'share-keys', room: room.name, device, first, last, sealed: bytes }).end);
        if (end !== null && end.kind !== 'agreed') {
          throw new Error('some of the room’s encryption keys could not be shared. Try again');
        }
      }
    }
    return readers.length;
  }
}
