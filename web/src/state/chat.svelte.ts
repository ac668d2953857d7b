/** A chat that is ready: the visitor, the rooms, and what talks to the replicas. */

import { lookOf, meant } from '../lib/alike.ts';
import { Asker } from '../lib/asker.ts';
import { fromHex, toHex } from '../lib/bytes.ts';
import { provenEntry } from '../lib/chat/entries.ts';
import type { Operation } from '../lib/chat/operations.ts';
import { LOBBY } from '../lib/chat/rooms.ts';
import { Source } from '../lib/chat/source.ts';
import { home, isLocal } from '../lib/home.ts';
import type { Json } from '../lib/json.ts';
import { type OwnKey, ownKey } from '../lib/keys.ts';
import { namesOf, ownMachine } from '../lib/machine-names.ts';
import { Notifications } from '../lib/notifications.ts';
import { blocksBefore, clusterBefore, clustersOf } from '../lib/handover.ts';
import { Receipts } from '../lib/receipts.ts';
import { different, field, originsIn, reachableFrom, Replicas } from '../lib/replicas.ts';
import type { Signer } from '../lib/request.ts';
import { scoped } from '../lib/scope.ts';
import { Statements } from '../lib/statements.ts';
import type { Outcome } from '../lib/submit.ts';
import type { Committee } from '../lib/verify/committee.ts';
import { sentence } from '../lib/words.ts';
import { Arrival } from './arrival.svelte.ts';
import { Attachments } from './attachments.ts';
import { Cluster } from './cluster.svelte.ts';
import { CheckedLists } from './devices/lists.ts';
import { OwnDevices } from './devices/own.svelte.ts';
import { Following } from './following.svelte.ts';
import { Live } from './live.ts';
import { namedRoom, openRoom, showRoom } from './navigation.ts';
import { Notifier } from './notifier.ts';
import { People } from './people.svelte.ts';
import { Reading } from './reading.svelte.ts';
import { Rooms } from './rooms.svelte.ts';
import { Sealed } from './sealed/sealed.svelte.ts';
import { Sender } from './sender.svelte.ts';
import type { Sending, SendingState } from './sending.svelte.ts';
import { view } from './view.svelte.ts';

/** People that a replica names for the beginning of a name. */
const MOST_FOUND = 10;
/** People with whose names a new one is compared. */
const MOST_COMPARED = 500;
/** How long the start waits for the visitor's name, which decides what is in sight. */
const NAME_MS = 1_500;

/** The visitor's most recent name at this address. */
const CALLED = scoped('outvote.called');

export class Chat {
  /** The present one, also behind a border. */
  readonly committee: Committee;
  readonly following: Following;
  readonly key: OwnKey;
  /** The visitor's person, and the key of this device, in hexadecimal. */
  readonly me: string;
  readonly device: string;
  readonly replicas: Replicas;
  readonly source: Source;
  readonly people: People;
  readonly lists: CheckedLists;
  readonly devices: OwnDevices;
  readonly rooms: Rooms;
  readonly sender: Sender;
  readonly sealed: Sealed;
  readonly cluster = new Cluster();
  readonly arrival = new Arrival();
  readonly attachments = new Attachments(this);
  readonly notifications = new Notifications(({ room, index }) => room !== '' && this.goTo(room, index));
  readonly notifier = new Notifier(this, this.notifications);
  /** Whether the demonstration that this browser knew was begun again meanwhile. */
  readonly isAnew: boolean;
  /** Whether the visitor came just now, and is to write at once. */
  isNew = false;
  /** The visitor's name; `null` before one is taken. */
  name = $state.raw<string | null>(null);
  /** Which rules hold among the replicas: with 1 there are plain texts alone. */
  version = $state(1);
  /** The visitor's latest message of this visit that was agreed, and how long that took. */
  agreed = $state.raw<{ room: string; index: number; tookMs: number; by: number; isFirst: boolean } | null>(null);
  readonly #statements: Statements;
  readonly #live: Live;

  private constructor(description: Json, first: Committee, key: OwnKey, isAnew: boolean) {
    const own = Number(field(description, 'me') ?? 0);
    this.replicas = new Replicas(different([{ id: own, url: home() }, ...reachableFrom(home(), originsIn(description))]));
    this.following = new Following(description, first, this.replicas, (before) => this.#crossed(before));
    const { committee } = this.following;
    const clusterId = toHex(committee.cluster);
    const { cluster } = this;
    [cluster.committee, cluster.me] = [committee, own];
    cluster.nameOf = (id) => namesOf(this.description, committee.demo, () => this.ownMachine)(id);
    cluster.doubt = (replica, why, accuse) => this.following.doubt(replica, why, accuse);
    cluster.isAtOwnAddress = (replica) => this.following.isAtOwnAddress(replica);
    cluster.currentBlock = () => this.#statements.current();
    this.committee = committee;
    this.key = key;
    this.isAnew = isAnew;
    [this.me, this.device] = [key.person, toHex(key.publicKey)];
    const onLie = cluster.catchLiar.bind(cluster);
    this.#statements = new Statements(this.replicas, committee, onLie);
    const asker = new Asker(this.replicas, committee, this.#statements, onLie);
    this.source = new Source(asker, key, committee.clientDomain, committee.demo);
    const { replicas, source, me } = this;
    const receipts = new Receipts(replicas, committee, onLie, this.blocksBefore);
    this.people = new People(source);
    this.lists = new CheckedLists(source, clustersOf(description, first));
    this.devices = new OwnDevices(this);
    this.rooms = new Rooms({ source, receipts }, new Reading(clusterId), me, (room, entry) => this.notifier.tell(room, entry));
    this.sealed = source.opener = new Sealed(this);
    this.rooms.looks.sealed = (room) => this.sealed.marks.of(room)?.title;
    this.sender = new Sender(
      key,
      committee,
      replicas,
      cluster,
      (outcome, sending) => this.#agreed(outcome, sending),
      clusterBefore(clusterId),
      this.sealed.sealing,
    );
    this.#live = new Live(this, this.#statements, asker);
  }

  /** Resolves once it is known whether the visitor has a name. The rooms follow. */
  static async open(description: Json, committee: Committee, isAnew: boolean): Promise<Chat> {
    const chat = new Chat(description, committee, await ownKey(toHex(committee.cluster)), isAnew);
    void chat.#live.survey();
    void chat.following.profiles.refresh();
    await Promise.all([chat.learnVersion(), chat.#learnName()]);
    // Who is new takes a name with it.
    chat.arrival.read(committee.cluster);
    chat.devices.begin();
    chat.#live.start();
    dropKeptTexts();
    // No room waits for what an earlier visit has sent: one silent replica would keep it closed.
    void chat.sender.resume().catch(() => undefined);
    void (chat.isOutside ? Promise.resolve() : chat.rooms.refresh()).then(() => chat.follow());
    return chat;
  }

  /** The cluster's description, with only the names and addresses that their machines signed. */
  get description(): Json {
    return this.following.confirmed;
  }

  #crossed(before: Committee): void {
    this.cluster.me = Number(field(this.following.description, 'me'));
    this.cluster.renumber(before, this.committee);
    this.sealed.hosts.forget();
    this.#live.crossed();
  }

  async #learnName(): Promise<void> {
    this.name = localStorage.getItem(this.#nameSlot);
    // Nobody knows a key that was made just now.
    const asked = this.key.isNew ? Promise.resolve(null) : this.source.nameOf(this.me);
    const named = asked.then((name) => this.#named(this.people.verifiedName(this.me) ?? name ?? this.name));
    if (this.name === null) {
      await Promise.race([named, new Promise((resolve) => setTimeout(resolve, NAME_MS))]);
    }
  }

  /** Whether replicas tell this browser nothing: it has no name behind the door, or was removed. */
  get isOutside(): boolean {
    return this.devices.isStruckOff || (this.name === null && this.isShut);
  }

  /** Whether people come by invitation alone. */
  get isShut(): boolean {
    return this.version > 1 && this.source.isShut;
  }

  get hasDevices(): boolean {
    return this.version > 1 && this.source.hasDevices;
  }

  /** Another tab may have taken a name, or become somebody's device: this one follows it. */
  followOtherTabs(): void {
    if (this.devices.isReplaced || (this.name === null && this.isShut && localStorage.getItem(this.#nameSlot) !== null)) {
      location.reload();
    }
  }

  /** Says whether it is known which rules hold. New ones begin also while pages are open. */
  async learnVersion(): Promise<boolean> {
    const isKnown = await this.source.learnVersion().then(
      () => true,
      () => false,
    );
    this.version = this.source.version;
    return isKnown;
  }

  /** The name that the visitor had before, for a demonstration that was begun again. */
  get nameBefore(): string {
    return this.isAnew ? (localStorage.getItem(CALLED) ?? '') : '';
  }

  /** Where the browser keeps what a person of its own is called. */
  nameSlotOf(person: string): string {
    return `outvote.name.${toHex(this.committee.cluster)}.${person}`;
  }

  get #nameSlot(): string {
    return this.nameSlotOf(this.me);
  }

  #named(name: string | null): void {
    this.name = name;
    if (name !== null) {
      this.source.guest = null;
      this.people.hear(this.me, name);
      try {
        localStorage.setItem(this.#nameSlot, name);
        localStorage.setItem(CALLED, name);
      } catch {
        // It is asked for at the next visit.
      }
    }
  }

  /**
   * A name was taken: the lobby is where everybody begins who was not invited elsewhere, and the
   * first one who comes makes it where the replicas do not.
   */
  async welcome(name: string, room: string | null = null): Promise<void> {
    // The key is here alone: a browser that runs out of room would else throw it away.
    void navigator.storage?.persist().catch(() => false);
    [this.arrival.trouble, this.source.guest] = ['', null];
    await this.learnVersion();
    await this.rooms.refresh();
    if (room !== null) {
      await this.rooms.learn(room);
    } else if (this.rooms.info(LOBBY) === undefined) {
      await this.sender.send({ kind: 'create-room', room: LOBBY, access: 'public' }).end;
    } else if (this.version > 1) {
      await this.sender.send({ kind: 'join', room: LOBBY }).end;
    }
    this.rooms.enter(room ?? LOBBY);
    this.isNew = true;
    this.#named(name);
    this.open(room ?? namedRoom() ?? LOBBY);
    await this.rooms.refresh();
  }

  /** S1: hands in an operation with its author's own signature, and waits until it has an end. */
  order(operation: Operation, author: Signer = this.key): Promise<SendingState> {
    return this.sender.send(operation, null, author).end;
  }

  /** Opens a room, unless the user has started typing since asking for it. */
  open(name: string): void {
    openRoom(this, name);
  }

  /** Opens a room at a message of any age. The user has clicked a link or a notification. */
  goTo(room: string, index: number): void {
    view.isTyping = false;
    this.open(room);
    view.target = { room, index };
  }

  /** Follows the address: another device's code, an invitation, or a room. */
  follow(): void {
    if (this.devices.readAddress()) {
      return;
    }
    if (this.arrival.read(this.committee.cluster)) {
      void this.#arrive();
    } else if (!this.isOutside) {
      showRoom(this, namedRoom());
    }
  }

  /** Somebody comes by an invitation. Who is new picks a name before. */
  async #arrive(): Promise<void> {
    const { arrival } = this;
    const { invitation } = arrival;
    await arrival.check(this, this.name === null);
    if (arrival.invitation === null) {
      this.follow();
    } else if (arrival.invitation !== invitation) {
      return; // Another link was opened meanwhile, and has its own question.
    } else if (arrival.isAsking) {
      showRoom(this, null);
    } else {
      await this.join();
    }
  }

  /** Goes into the room that the invitation opens. */
  async join(): Promise<void> {
    const { name, arrival } = this;
    if (name === null || arrival.invitation === null) {
      return;
    }
    const { end, room } = await arrival.redeem(this, arrival.invitation, name);
    if (room === null) {
      arrival.end(arrival.trouble || (end.kind === 'unsent' ? sentence(end.why) : ''));
      this.follow();
    } else {
      await this.rooms.learn(room);
      this.rooms.enter(room);
      this.open(room);
    }
  }

  /** Whatever is asked from now on shows what the visitor did. */
  reached({ sequence }: { sequence: bigint }): void {
    this.#statements.reached(Number(sequence));
  }

  /** A proven agreement: a message shows at its place at once, proof included. */
  async #agreed({ verdict, receipt }: Outcome & { kind: 'agreed' }, sending: Sending): Promise<void> {
    const { rooms } = this;
    this.reached(verdict);
    const entry = provenEntry(verdict, this.name ?? '', this.me);
    if (entry === null) {
      void rooms.refresh();
      return;
    }
    if (rooms.reading.next(entry.room) === entry.index) {
      rooms.reading.saw(entry.room, entry.index + 1);
    }
    if (entry.room === this.sealed.notebook && sending.room === null && rooms.info(entry.room) === undefined) {
      return;
    }
    const room = rooms.room(entry.room);
    const { entries } = await this.sealed.open(entry.room, { entries: [entry], nextIndex: entry.index + 1 });
    entries.forEach((opened) => room.addOwn(opened, { kind: 'checked', verdict, receipt }));
    if (sending.room !== null) {
      const isFirst = this.agreed === null && localStorage.getItem(scoped('outvote.wrote')) === null;
      // The proof names as many as decide. The others came a moment later, if they could.
      const by = Math.max(verdict.committers.length, this.cluster.sides.filter((side) => side === 'agrees').length);
      this.agreed = { room: entry.room, index: entry.index, tookMs: sending.tookMs, by, isFirst };
      localStorage.setItem(scoped('outvote.wrote'), 'yes');
    }
    if (room.lines.newest < entry.index) {
      void room.refresh();
    }
  }

  /** How many blocks earlier committees ordered: the chat numbers its own on. */
  get blocksBefore(): number {
    return blocksBefore(this.following.description, this.committee);
  }

  /** The machine that the visitor runs, if any. Guests hear less of machines. */
  get ownMachine(): number | null {
    return ownMachine(this.description, isLocal(), this.name);
  }

  /** The Stage shows how liars are outvoted, in a demonstration where they are. */
  get hasStage(): boolean {
    return this.committee.demo && this.committee.mode === 'byzantine';
  }

  /** Asks every replica what it says of itself. */
  async refreshSelves(): Promise<void> {
    await this.#live.survey();
  }

  /** Asks for people whose names begin so, also for those who never wrote here. */
  async findPeople(startsWith: string): Promise<void> {
    // Replicas compare capitals, and people type none.
    const spellings = new Set([startsWith, startsWith.replace(/^./u, (first) => first.toUpperCase())].filter(Boolean));
    const found = await Promise.all([...spellings].map((start) => this.source.directory(start, MOST_FOUND).catch(() => [])));
    found.flat().forEach(({ key, name }) => this.people.hear(key, name));
  }

  /** Other people's names that look like this one. */
  async findAlike(name: string): Promise<string[]> {
    const found = await this.source.directory('', MOST_COMPARED).catch(() => []);
    return found
      .filter((other) => other.key !== this.me && other.name !== name && lookOf(other.name) === lookOf(name))
      .map((other) => other.name);
  }

  /** The key of whom a text means: a key, or a name that is theirs. */
  async memberKey(text: string): Promise<Uint8Array | null> {
    const { name, tag } = meant(text);
    const key = /^[0-9a-f]{64}$/.test(name) ? name : await this.people.keyOf(name);
    return key?.startsWith(tag) === true ? fromHex(key) : null;
  }
}

/** Earlier versions stored the messages that they had shown, and missed later deletions. */
function dropKeptTexts(): void {
  try {
    indexedDB.deleteDatabase('outvote-read');
  } catch {
    // The browser has no storage, as in some private windows.
  }
}
