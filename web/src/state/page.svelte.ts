/** The page's whole state: from the first look at the committee to the open room. */

import { lookOf, meant } from '../lib/alike.ts';
import { type PinCheck, checkPin, COMMITTEE, trust } from '../lib/pinned-committee.ts';
import { fromHex, toHex } from '../lib/bytes.ts';
import { provenEntry } from '../lib/chat/entries.ts';
import { LOBBY } from '../lib/chat/rooms.ts';
import { Source } from '../lib/chat/source.ts';
import { home } from '../lib/home.ts';
import { count, type Json } from '../lib/json.ts';
import { type OwnKey, ownKey } from '../lib/keys.ts';
import { namesOf } from '../lib/machine-names.ts';
import { clusterBefore, followHandover } from '../lib/handover.ts';
import { Names } from '../lib/names.ts';
import { ReceiptChecker } from '../lib/receipts.ts';
import { different, field, type Origin, originsIn, otherLoopback, Replicas } from '../lib/replicas.ts';
import { SearchIndex } from '../lib/search-index.ts';
import type { Outcome } from '../lib/submit.ts';
import type { Committee } from '../lib/verify/committee.ts';
import { Arrival } from './arrival.svelte.ts';
import { Cluster } from './cluster.svelte.ts';
import { Live } from './live.ts';
import { notices } from './notices.svelte.ts';
import { People } from './people.svelte.ts';
import { Reading } from './reading.svelte.ts';
import { Rooms } from './rooms.svelte.ts';
import { Sender, type Sending } from './sending.svelte.ts';
import { view } from './view.svelte.ts';

/**
 * How long the page's own replica may take to show its committee: until then nobody else is known
 * who could be asked.
 */
const START_MS = 20_000;
/** People that a replica names for the beginning of a name. */
const MOST_FOUND = 10;
/** People with whose names a new one is compared. */
const MOST_COMPARED = 500;
/** How long the start waits for the visitor's name, which decides what is in sight. */
const NAME_MS = 1_500;

/** What the visitor was called latest, in whichever chat. */
const CALLED = 'outvote.called';

export type Phase =
  | { kind: 'starting' }
  | { kind: 'failed'; why: string }
  | { kind: 'alarm'; change: PinCheck & { kind: 'changed' }; cluster: Json }
  | { kind: 'ready' };

/** What a page that is ready works with. */
export type Chat = {
  committee: Committee;
  key: OwnKey;
  /** The visitor's key, in hexadecimal. */
  me: string;
  replicas: Replicas;
  source: Source;
  people: People;
  rooms: Rooms;
  sender: Sender;
  index: SearchIndex;
  /** What the replicas said of themselves at the start. */
  cluster: Json;
};

const blocksBefore = (cluster: Json) => count(field(field(cluster, 'origin'), 'sequence')) ?? 0;

export class Page {
  phase = $state.raw<Phase>({ kind: 'starting' });
  readonly cluster = new Cluster();
  readonly arrival = new Arrival();
  /** Whether the visitor came just now, and is to write at once. */
  isNew = false;
  /** Whether the demonstration that this browser knew was begun again meanwhile. */
  isAnew = $state(false);
  chat = $state.raw<Chat | null>(null);
  /** The visitor's name; `null` before one is taken. */
  name = $state.raw<string | null>(null);
  /** Which rules hold among the replicas: with 1 there are plain texts alone. */
  version = $state(1);
  /** The visitor's latest message of this visit that was agreed, and how long that took. */
  agreed = $state.raw<{ room: string; index: number; tookMs: number; by: number; isFirst: boolean } | null>(null);
  #live: Live | null = null;

  async start(): Promise<void> {
    this.phase = { kind: 'starting' };
    try {
      const own: Origin = { id: 0, url: home() };
      const cluster = await new Replicas([own]).getFrom(own, '/api/v1/cluster', START_MS);
      if (this.#moveToOwnAddress(cluster)) {
        return;
      }
      await followHandover(cluster, localStorage);
      const isKnown = localStorage.getItem(COMMITTEE) !== null;
      const found = checkPin(cluster, localStorage);
      if (found.kind === 'changed') {
        this.phase = { kind: 'alarm', change: found, cluster };
        return;
      }
      this.isAnew = isKnown && found.isNew;
      await this.#enter(cluster, found.committee);
    } catch (error) {
      this.phase = { kind: 'failed', why: error instanceof Error ? error.message : String(error) };
    }
  }

  /**
   * A visitor who came by another name of this machine goes to the replica's own address: the other
   * replicas answer only the committee's own pages, and the browser keeps keys and the pinned
   * committee per address.
   */
  #moveToOwnAddress(cluster: Json): boolean {
    const me = Number(field(cluster, 'me') ?? -1);
    const own = originsIn(cluster).find((origin) => origin.id === me);
    const better = own === undefined ? null : otherLoopback(location.href, own.url);
    if (better !== null) {
      location.replace(better);
    }
    return better !== null;
  }

  /** The visitor trusts the changed committee. */
  async acceptChange(cluster: Json): Promise<void> {
    await this.#enter(cluster, trust(cluster, localStorage));
  }

  async #enter(cluster: Json, committee: Committee): Promise<void> {
    const own = Number(field(cluster, 'me') ?? 0);
    [this.cluster.committee, this.cluster.me, this.cluster.nameOf] = [committee, own, namesOf(cluster, committee.demo, own)];
    const replicas = new Replicas(different([{ id: own, url: home() }, ...originsIn(cluster)]));
    const key = await ownKey(toHex(committee.cluster));
    const me = toHex(key.publicKey);
    const source = new Source(replicas, key, committee.clientDomain);
    const checker = new ReceiptChecker(replicas, committee, blocksBefore(cluster));
    const names = new Names(replicas, committee.weak);
    const index = new SearchIndex(toHex(committee.cluster));
    const rooms = new Rooms(
      { replicas, checker, cluster: this.cluster, source, index },
      new Reading(toHex(committee.cluster)),
      me,
      (room, entry) => notices.tell(room, entry, me, () => this.open(room.name)),
    );
    const sender = new Sender(
      key,
      committee,
      replicas,
      this.cluster,
      (outcome, sending) => this.#agreed(outcome, sending),
      clusterBefore(toHex(committee.cluster)),
    );
    const chat: Chat = { committee, key, me, replicas, source, people: new People(names), rooms, sender, index, cluster };
    this.name = localStorage.getItem(this.#namePlace(chat));
    // Nobody knows a key that was made just now.
    const isNamed = (key.isNew ? Promise.resolve(null) : names.nameOf(me)).then((name) => this.#named(chat, name ?? this.name));
    const patience = new Promise((resolve) => setTimeout(resolve, NAME_MS));
    await Promise.all([this.learnVersion(source), this.name === null ? Promise.race([isNamed, patience]) : null]);
    this.chat = chat;
    // Who is new takes a name with it.
    this.arrival.read(committee.cluster);
    this.phase = { kind: 'ready' };
    this.#live = new Live(chat, this.cluster, () => this.learnVersion(source));
    this.#live.start();
    // No room waits for what an earlier visit has sent: one silent replica would keep it closed.
    void sender.resume().catch(() => undefined);
    await rooms.refresh();
    this.follow();
  }

  /** New rules hold once all replicas can follow them, also while pages are open. */
  async learnVersion(source = this.chat?.source): Promise<void> {
    await source?.learnVersion();
    this.version = source?.version ?? this.version;
  }

  /** The name that the visitor had before, for a demonstration that was begun again. */
  get nameBefore(): string {
    return this.isAnew ? (localStorage.getItem(CALLED) ?? '') : '';
  }

  #namePlace({ committee, me }: Chat): string {
    return `outvote.name.${toHex(committee.cluster)}.${me}`;
  }

  #named(chat: Chat, name: string | null): void {
    this.name = name;
    if (name !== null) {
      chat.people.hear(chat.me, name);
      try {
        localStorage.setItem(this.#namePlace(chat), name);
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
    const { chat } = this;
    if (chat === null) {
      return;
    }
    // The key is here alone: a browser that runs out of room would else throw it away.
    void navigator.storage?.persist().catch(() => false);
    this.arrival.trouble = '';
    await this.learnVersion(chat.source);
    await chat.rooms.refresh();
    if (room !== null) {
      await chat.rooms.learn(room);
    } else if (chat.rooms.info(LOBBY) === undefined) {
      await chat.sender.send({ kind: 'create-room', room: LOBBY, access: 'public' }).end;
    } else if (this.version > 1) {
      await chat.sender.send({ kind: 'join', room: LOBBY }).end;
    }
    chat.rooms.enter(room ?? LOBBY);
    this.isNew = true;
    this.#named(chat, name);
    this.open(room ?? namedRoom() ?? LOBBY);
    await chat.rooms.refresh();
  }

  /** Leads to a room. The address names it, so that Back leads to the one before. */
  open(name: string): void {
    if (namedRoom() !== name) {
      view.go(`#${encodeURIComponent(name)}`);
      this.follow();
    } else {
      view.isAtList = false;
      void this.chat?.rooms.open(name);
    }
  }

  /** Leads to a message, however far back it stands. */
  goTo(room: string, index: number): void {
    this.open(room);
    view.target = { room, index };
  }

  /** Follows the address: an invitation, or a room. */
  follow(): void {
    if (this.chat !== null && this.arrival.read(this.chat.committee.cluster)) {
      void this.#arrive(this.chat);
    } else {
      this.#lead(namedRoom());
    }
  }

  /** Opens a room. Where none is named, the list is seen, and beside it the latest room. */
  #lead(name: string | null): void {
    const rooms = this.chat?.rooms;
    view.isAtList = name === null;
    if (rooms && name !== null) rooms.lost = '';
    const wanted = name ?? (rooms?.current ?? rooms?.list[0])?.name;
    if (wanted !== undefined && wanted !== rooms?.current?.name) {
      void rooms?.open(wanted);
    }
  }

  /** Somebody comes by an invitation. Who is new picks a name before. */
  async #arrive(chat: Chat): Promise<void> {
    const { arrival } = this;
    const { invitation } = arrival;
    await arrival.check(chat, this.name === null);
    if (arrival.invitation === null) {
      this.follow();
    } else if (arrival.invitation !== invitation) {
      return; // Another link was opened meanwhile, and has its own question.
    } else if (arrival.isAsking) {
      this.#lead(null);
    } else {
      await this.join();
    }
  }

  /** Goes into the room that the invitation opens. */
  async join(): Promise<void> {
    const { chat, name, arrival } = this;
    if (chat === null || name === null || arrival.invitation === null) {
      return;
    }
    const came = arrival.take(await arrival.redeem(chat, arrival.invitation, name).end);
    if (came === null) {
      arrival.end(arrival.trouble);
      this.follow();
    } else {
      await chat.rooms.learn(came.room);
      chat.rooms.enter(came.room);
      this.open(came.room);
    }
  }

  /** A proven agreement: a message shows at its place at once, proof included. */
  #agreed({ verdict, receipt }: Outcome & { kind: 'agreed' }, sending: Sending): void {
    const rooms = this.chat?.rooms;
    const entry = provenEntry(verdict, this.name ?? '');
    if (entry === null) {
      void rooms?.refresh();
      return;
    }
    if (rooms?.reading.next(entry.room) === entry.index) {
      rooms.reading.saw(entry.room, entry.index + 1);
    }
    const room = rooms?.room(entry.room);
    room?.addOwn(entry, { kind: 'checked', verdict, receipt });
    if (sending.room !== null) {
      const isFirst = this.agreed === null && localStorage.getItem('outvote.wrote') === null;
      // The proof names as many as decide. The others came a moment later, if they could.
      const by = Math.max(verdict.committers.length, this.cluster.sides.filter((side) => side === 'agrees').length);
      this.agreed = {
        room: entry.room,
        index: entry.index,
        tookMs: sending.tookMs,
        by,
        isFirst: isFirst || this.agreed?.isFirst === true,
      };
      localStorage.setItem('outvote.wrote', 'yes');
    }
    void room?.refresh();
  }

  /** How many blocks earlier committees ordered: the chat numbers its own on. */
  get blocksBefore(): number {
    return blocksBefore(this.chat?.cluster ?? null);
  }

  /** The Stage shows how liars are outvoted, in a demonstration where they are. */
  get hasStage(): boolean {
    return this.chat?.committee.demo === true && this.chat.committee.mode === 'byzantine';
  }

  /** Asks every replica what it says of itself. */
  async refreshSelves(): Promise<void> {
    await this.#live?.refreshSelves();
  }

  /** Asks for people whose names begin so, also for those who never wrote here. */
  async findPeople(startsWith: string): Promise<void> {
    const found = startsWith === '' ? [] : await this.chat?.source.directory(startsWith, MOST_FOUND).catch(() => []);
    found?.forEach(({ key, name }) => this.chat?.people.hear(key, name));
  }

  /** Other people's names that look like this one, in a replica's word. */
  async findAlike(name: string): Promise<string[]> {
    const found = await this.chat?.source.directory('', MOST_COMPARED).catch(() => []);
    return (found ?? [])
      .filter((other) => other.key !== this.chat?.me && other.name !== name && lookOf(other.name) === lookOf(name))
      .map((other) => other.name);
  }

  /** The key of whom a text means: a key, or a name that is theirs, as enough replicas say. */
  async memberKey(text: string): Promise<Uint8Array | null> {
    const { name, tag } = meant(text);
    const key = /^[0-9a-f]{64}$/.test(name) ? name : await this.chat?.people.keyOf(name);
    return key?.startsWith(tag) === true ? fromHex(key) : null;
  }
}

function namedRoom(): string | null {
  try {
    return decodeURIComponent(location.hash.slice(1)) || null;
  } catch {
    return null; // Not a room's name.
  }
}

export const page = new Page();
