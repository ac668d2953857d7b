/**
 * K7: requests the room keys that this device lacks and answers other devices' requests, in the
 * background.
 */

import { bytesOf, utf8 } from 'outvote-client/encoding';
import { digest } from 'outvote-client/verify';
import type { SignInRecord } from '../../lib/devices/sign-in-record.ts';
import { pairOf } from '../../lib/encryption/hpke.ts';
import { type KeyRequest, readKeyRequests, type RosterEntry } from '../../lib/encryption/responses.ts';
import { MAX_SHARED, share } from '../../lib/encryption/room-keys.ts';
import { readSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';
import { encryptorOf } from './message-encryptor.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';

/**
 * The maximum number of key requests per room and visit, because some keys may be unavailable to
 * everybody.
 */
const MAX_REQUESTS = 3;
const ROOMS_AT_ONCE = 8;

export class KeySharing {
  readonly #chat: Chat;
  /** Each room's state at the time when its key requests were last processed. */
  readonly #checked = new Map<string, string>();
  readonly #busy = new Set<string>();
  readonly #requests = new Map<string, number>();
  readonly #answered = new Set<string>();
  #recovery: Promise<void> | undefined;

  constructor(chat: Chat) {
    this.#chat = chat;
  }

  /**
   * Requests and shares keys if the room's state has changed. A failure is retried on the next
   * change.
   */
  async follow(room: EncryptedRoom): Promise<void> {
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
    const { device, me, rooms, sender } = this.#chat;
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
    // Commit a harmless operation to raise the freshness mark, so that replicas cannot present an
    // old roster as the current one.
    const direct = rooms.info(room.name)?.direct?.key ?? (room.name.startsWith('@') ? me : undefined);
    const end = await sender.send(
      direct === undefined ? { kind: 'join', room: room.name } : { kind: 'open-direct', person: bytesOf(direct) },
    ).end;
    if (end.kind !== 'agreed') {
      return;
    }
    await encryptorOf(this.#chat).refresh(room);
    const { seats: entries } = await room.next();
    for (const one of (await this.#open(room)).filter(isDue)) {
      const entry = entries.find(({ person, keys }) => person === one.person && keys.includes(one.device));
      if (entry !== undefined) {
        await this.give(room, entry, [one.device], Math.max(one.first, entry.firstKey), one.last);
        this.#answered.add(nameOf(one));
      }
    }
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
    from = 1,
    to = Infinity,
  ): Promise<number> {
    const { encryption, sender } = this.#chat;
    const keys = room.held(from, to);
    const floor = Math.max(member.firstKey, room.firstKey);
    const awake = keys.length === 0 || floor > room.number ? [] : await encryption.devices.awake(member.person);
    const readers = awake.filter(({ key }) => devices.includes(key));
    for (const { key: device, encryptionKey } of readers) {
      for (let at = 0; at < keys.length; at += MAX_SHARED) {
        const some = keys.slice(at, at + MAX_SHARED);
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
