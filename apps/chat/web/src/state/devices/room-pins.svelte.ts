/**
 * K14: passes verified rotations and names to the user's new devices through the notebook, and
 * keeps a new device from writing in a room that nothing confirms.
 */

import { coalesced } from 'outvote-client/browser';
import { RejectedError } from 'outvote-client/core';
import { isDirect } from '../../lib/chat/rooms.ts';
import { encodePins, isDue, type Pin, PINS_PER_ENTRY, type PinSet, pinsIn, withPin } from '../../lib/devices/notebook-pins.ts';
import { directRoom } from '../../lib/encryption/digests.ts';
import type { EncryptedRoom } from '../../lib/encryption/room.ts';
import { newestId, VerificationError } from '../../lib/encryption/roster.ts';
import { readSetting, saveSetting } from '../../lib/storage/settings.ts';
import type { Chat } from '../chat.svelte.ts';

const POLL_MS = 2_000;
/** How often a new device looks for newer pins while all its rooms are confirmed. */
const REREAD_MS = 60_000;
/** How long a device that has just been added waits for its first pins before it asks the user. */
const GRACE_MS = 30_000;

/** `last` is the index of the last notebook entry that was searched for pins. */
type Stored = { place: string; last: number; pins: PinSet };

export class RoomPins {
  readonly #chat: Chat;
  /** The storage key. The value repeats it, so that a copy from before a handover is ignored. */
  readonly #place: string;
  #stored: Stored;
  /** True once a missing pin is unlikely to be merely on its way. */
  #isSettled = $state(false);
  /** The situation at the last read of the notebook, used to skip redundant reads. */
  #polled = '';
  /** The present interval of `REREAD_MS`, and the freshness mark at its start. */
  #period = { number: 0, mark: 0 };
  /** The rooms whose origin (K3) this tab has verified, each with its rotation number. */
  readonly #origins = new Set<string>();

  constructor(chat: Chat) {
    this.#chat = chat;
    this.#place = chat.devices.place('pins');
    this.#stored = $state.raw(this.#load());
    const poll = coalesced(() => this.#poll().catch(() => undefined));
    setInterval(() => void poll(), POLL_MS);
    void poll();
  }

  #load(): Stored {
    const stored = readSetting(this.#place) as Stored | null;
    return stored?.place === this.#place ? stored : { place: this.#place, last: -1, pins: [] };
  }

  #pinOf(room: string) {
    return this.#stored.pins.flatMap((pin) => (pin.kind === 'room' && pin.room === room ? [pin] : []))[0];
  }

  /** Returns true unless this is a new device that has only the replicas' word for the room. */
  isConfirmed(name: string): boolean {
    const { devices, encryption, me } = this.#chat;
    if (devices.addedMs === null || name === encryption.notebook) {
      return true;
    }
    const mark = encryption.marks.of(name);
    const pin = this.#pinOf(name);
    const number = encryption.known(name)?.number ?? 0;
    if (pin !== undefined) {
      const id = encryption.known(name)?.checked.rotations[pin.number - 1]?.id;
      return id === undefined ? (mark?.accepted ?? 0) >= pin.number : id === pin.id;
    }
    // The name of a direct message room proves who is in it. Starting one is a first contact, as on
    // any device, unless the replicas hide the notebook and its names.
    const isKnown = (one: Pin) => one.kind === 'name' && (one.person === me ? number === 0 : directRoom(me, one.person) === name);
    const isChosen = mark?.accepted !== undefined || mark?.origin !== undefined;
    return isChosen || (isDirect(name) ? this.#stored.pins.some(isKnown) : number === 0);
  }

  /** Returns true if the user has to accept this room before writing in it. */
  needsAcceptance(name: string): boolean {
    const { encryption } = this.#chat;
    const isLoaded = encryption.known(name)?.seal !== null;
    return this.#isSettled && encryption.mustBeEncrypted(name) && isLoaded && !this.isConfirmed(name);
  }

  /** Returns true if another device has verified a newer rotation than the replicas show. */
  isBehind(name: string): boolean {
    return (this.#pinOf(name)?.number ?? 0) > (this.#chat.encryption.known(name)?.number ?? 0);
  }

  accept(name: string): void {
    this.#chat.encryption.marks.accept(name, this.#pinOf(name)?.number);
  }

  /** Looks for newer pins unless the room is confirmed. Call it before refreshing the room. */
  async prepare(name: string): Promise<void> {
    if (!this.#isSettled || !this.isConfirmed(name)) {
      await this.#read();
    }
  }

  /** Throws unless this device may write in the room. */
  require(room: EncryptedRoom): void {
    this.#haltIfForged(room);
    if (room.isHalted) {
      throw new VerificationError(room.lie);
    } else if (!this.isConfirmed(room.name)) {
      throw this.#isSettled
        ? new RejectedError({ code: 'room-not-confirmed', message: 'this device has not checked who is in this room yet' })
        : new Error('your other device has not confirmed your rooms yet. Try again');
    }
  }

  /** A room may have been verified before its pin, or the pins of its members' names, arrived. */
  #haltIfForged(room: EncryptedRoom): void {
    const pin = this.#pinOf(room.name);
    if (pin !== undefined && (room.checked.rotations[pin.number - 1]?.id ?? pin.id) !== pin.id) {
      room.lie ||= 'fork';
    } else if (room.checked.seats.some(({ person, name }) => this.#chat.people.contradicts(person, name))) {
      room.lie ||= 'name';
    }
  }

  get #isInGrace(): boolean {
    return Math.abs(Date.now() - (this.#chat.devices.addedMs ?? 0)) < GRACE_MS;
  }

  get #rooms(): EncryptedRoom[] {
    const { rooms, encryption } = this.#chat;
    return rooms.list.flatMap(({ name }) => (name === encryption.notebook ? [] : (encryption.known(name) ?? [])));
  }

  async #poll(): Promise<void> {
    const { devices, encryption, source, isOutside } = this.#chat;
    if (isOutside || devices.isReplaced) {
      return;
    }
    const isNew = devices.addedMs !== null;
    const isWaiting = !this.#isSettled || this.#rooms.some(({ name }) => !this.isConfirmed(name));
    const keys = encryption.known(encryption.notebook)?.keys.size;
    const due = await this.#due();
    const number = Math.floor(Date.now() / REREAD_MS);
    if (number !== this.#period.number) {
      this.#period = { number, mark: source.mark };
    }
    // A failed write is repeated in every period, but newer pins need a newer block.
    const period = due.length > 0 ? number : this.#period.mark;
    const situation = JSON.stringify([due, period, isNew && [keys, this.#isInGrace, isWaiting && source.mark]]);
    if ((isNew || due.length > 0) && situation !== this.#polled) {
      await this.write();
      this.#polled = situation;
    }
    if (isNew) {
      this.#rooms.forEach((room) => this.#haltIfForged(room));
    }
  }

  readonly #read = coalesced(async () => {
    const { devices, encryption, people } = this.#chat;
    await encryption.follow([encryption.notebook]);
    // Another tab may have read further.
    const before = this.#load();
    const { contents, indices, last } = await encryption.notes(before.last);
    const found = contents.flatMap((content, at) => pinsIn(content).map((pin) => ({ ...pin, index: indices[at] ?? 0 })));
    const pins = found.reduce((set, pin) => withPin(set, pin, pin.index), before.pins);
    if (devices.addedMs !== null) {
      for (const pin of pins) {
        if (pin.kind === 'name') {
          people.pin(pin.person, pin.name);
        } else {
          // The replicas can no longer claim that the room is unencrypted.
          encryption.marks.set(pin.room);
        }
      }
      // Catch up first, so that a room does not seem to be older than its pin.
      const isNews = (pin: Pin, { name, number }: EncryptedRoom) =>
        pin.kind === 'room' && pin.room === name && pin.number > number;
      await Promise.all(this.#rooms.filter((room) => pins.some((pin) => isNews(pin, room))).map((room) => room.refresh()));
    }
    this.#save(pins, last);
    this.#isSettled = pins.length > 0 || !this.#isInGrace;
  });

  #save(pins: PinSet, last: number): void {
    this.#stored = { place: this.#place, last, pins };
    if (!this.#chat.devices.isReplaced) {
      saveSetting(this.#place, this.#stored);
    }
  }

  /** Returns true if the room is the one that the user created or was invited to (K3). */
  async #hasOrigin(room: EncryptedRoom): Promise<boolean> {
    const state = `${room.name} ${room.number}`;
    if (!this.#origins.has(state)) {
      await room.checkOrigin().then(
        () => this.#origins.add(state),
        () => undefined,
      );
    }
    return this.#origins.has(state);
  }

  /** Returns what this device has verified, as far as the notebook lacks it. */
  async #due(): Promise<Pin[]> {
    const { devices, people, me } = this.#chat;
    if (devices.listed.length < 2) {
      return [];
    }
    const pins = [] as Pin[];
    const members = new Set<string>();
    for (const room of this.#rooms.filter(({ name, number, isHalted }) => number > 0 && !isHalted && this.isConfirmed(name))) {
      if (await this.#hasOrigin(room)) {
        room.checked.seats.forEach(({ person }) => members.add(person));
        pins.push({ kind: 'room', room: room.name, number: room.number, id: newestId(room.checked) });
      }
    }
    // A new device may have names from unconfirmed rooms. It never adds the user's own name,
    // because that pin shows that the notes of an earlier device have arrived.
    members.delete(me);
    this.#stored.pins.forEach((pin) => pin.kind === 'name' && members.add(pin.person));
    for (const person of devices.addedMs === null ? people.all.map(({ key }) => key) : members) {
      const name = people.verifiedName(person);
      if (name !== undefined) {
        pins.push({ kind: 'name', name, person });
      }
    }
    const synced = (readSetting(devices.place('notebook')) as { last: number } | null)?.last ?? -1;
    return pins.filter((pin) => isDue(this.#stored.pins, pin, Math.max(this.#stored.last, synced) + 1));
  }

  /** Writes the pins that the notebook lacks, if the user has another device or a recovery code. */
  readonly write = coalesced(async () => {
    // Another device may have written them already.
    await this.#read();
    const due = (await this.#due()).filter((pin) => isDue(this.#stored.pins, pin, this.#stored.last + 1));
    for (let at = 0; at < due.length; at += PINS_PER_ENTRY) {
      const some = due.slice(at, at + PINS_PER_ENTRY);
      const { last } = this.#stored;
      if (await this.#chat.encryption.note(encodePins(some))) {
        const written = some.reduce((set, pin) => withPin(set, pin, last + 1), this.#stored.pins);
        this.#save(written, this.#stored.last);
      }
    }
  });
}
