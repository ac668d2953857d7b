/**
 * The root of the application state after startup: the user, the rooms and the connections to the
 * replicas.
 */

import { forceReload } from '../lib/browser/leaving.ts';
import type { Receipts } from '../lib/client/receipts.ts';
import { describeRejection } from '../lib/client/rejections.ts';
import { baseUrl, isLocal } from 'outvote-client/browser';
import { CoreClient, type Outcome, ownKey, Replicas, replicasOf, type Signer, type SigningKey, Trust } from 'outvote-client/core';
import { field, type Json, toHex } from 'outvote-client/encoding';
import type { Committee, Statement } from 'outvote-client/verify';
import { provenEntry } from '../lib/chat/entries.ts';
import type { Operation } from '../lib/chat/operations.ts';
import { LOBBY } from '../lib/chat/rooms.ts';
import { ChatSource } from '../lib/chat/source.ts';
import { namesOf, ownMachine } from '../lib/committee/machine-names.ts';
import { Announced } from '../lib/notifications/announced.ts';
import { Notifications } from '../lib/notifications/show.ts';
import { detachDrafts } from '../lib/chat/drafts.ts';
import { blocksBefore, clusterBefore, clustersOf } from '../lib/committee/handover.ts';
import { recordLastSeen } from '../lib/committee/last-seen.ts';
import { scoped } from '../lib/storage/scope.ts';
import { isAppStorable } from '../lib/browser/service-worker.ts';
import { Statements } from '../lib/status/statements.ts';
import { sentence } from '../lib/text/english.ts';
import { InvitationFlow } from './invitation-flow.svelte.ts';
import { Attachments } from './attachments.ts';
import { Blobs } from './blobs.svelte.ts';
import { blocked } from './blocked.svelte.ts';
import { Cluster } from './cluster.svelte.ts';
import { CheckedLists } from '../lib/devices/checked-lists.ts';
import { DeletedEdits } from './deleted-edits.ts';
import { OwnDevices } from './devices/own.svelte.ts';
import { CommitteeFollower } from './committee-follower.svelte.ts';
import { lazy } from './lazy.svelte.ts';
import { Live } from './live.ts';
import { namedRoom, openRoom, showRoom } from './navigation.ts';
import { Notifier } from './notifier.ts';
import type { OfflineCopy } from './offline-copy.ts';
import { People } from '../lib/chat/people.ts';
import type { Push } from './push.svelte.ts';
import type { ReadMarks } from './read-marks/read-marks.ts';
import { Reading } from './reading.svelte.ts';
import { Rooms } from './rooms.svelte.ts';
import { EncryptedRooms } from './encryption/encrypted-rooms.svelte.ts';
import { ChatSender } from './sender.ts';
import type { OutgoingRequest, OutgoingState } from './outgoing-request.ts';
import { Unconfirmed } from './unconfirmed/unconfirmed.svelte.ts';
import type { UserProfiles } from './user-profiles/user-profiles.svelte.ts';
import { view } from './view.svelte.ts';

/** How long startup waits for the user's name, which decides which screen is shown. */
const NAME_MS = 1_500;

/** The visitor's most recent name at this address. */
const CALLED = scoped('outvote.called');

export class Chat {
  readonly client: CoreClient;
  /** The current committee. This object reflects membership changes as they happen. */
  readonly committee: Committee;
  readonly committeeFollower: CommitteeFollower;
  readonly key: SigningKey;
  /** The user's ID, followed by this device's key, both in hexadecimal. */
  readonly me: string;
  readonly device: string;
  readonly replicas: Replicas;
  /**
   * Posts the requests that need no quorum, and may even restore it. In `replicas` they would queue
   * behind the submissions that wait for that quorum.
   */
  readonly controls: Replicas;
  readonly source: ChatSource;
  readonly people: People;
  readonly lists: CheckedLists;
  readonly devices: OwnDevices;
  readonly rooms: Rooms;
  readonly sender: ChatSender;
  readonly announced: Announced;
  readonly encryption: EncryptedRooms;
  /** Resolves to `null` where the web app cannot start offline. */
  readonly offlineCopy: Promise<OfflineCopy | null> = isAppStorable()
    ? import('./offline-copy.ts').then(
        ({ OfflineCopy }) => new OfflineCopy(this),
        () => null,
      )
    : Promise.resolve(null);
  readonly cluster = new Cluster();
  readonly invitationFlow = new InvitationFlow();
  readonly attachments = new Attachments(this);
  readonly blobs = new Blobs(this);
  readonly deletedEdits = new DeletedEdits(this);
  readonly unconfirmed = new Unconfirmed(this);
  readonly notifications = new Notifications(({ room, index }) => room !== '' && this.goTo(room, index));
  readonly notifier = new Notifier(this, this.notifications);
  /** Set once it has been loaded, in a chat that supports push notifications. */
  push = $state.raw<Push | null>(null);
  /** The users' display names and pictures. Set once the user has a name and the code is loaded. */
  userProfiles = $state.raw<UserProfiles | null>(null);
  /** Set together with `userProfiles`. */
  readMarks = $state.raw<ReadMarks | null>(null);
  /** Whether the demo was reset since this browser's last visit. */
  readonly wasReset: boolean;
  /** Whether the user has just registered and should be able to start typing immediately. */
  isNew = false;
  /** The user's name, or `null` before registration. */
  name = $state.raw<string | null>(null);
  /** The chat's rules version, or 1 while it is unknown. */
  version = $state(1);
  /** True while the chat has earlier rules. It can be read, and messages wait on the device. */
  isUpgrading = $state(false);
  /** Resolves once the chat is no longer upgrading. */
  upgraded: Promise<void> = Promise.resolve();
  #endUpgrade = (): void => undefined;
  /** The user's most recently committed message in this visit, and how long the commit took. */
  agreed = $state.raw<{ room: string; index: number; tookMs: number; by: number; isFirst: boolean } | null>(null);
  readonly #statements: Statements;
  readonly #live: Live;

  private constructor(description: Json, first: Committee, key: SigningKey, wasReset: boolean) {
    const own = Number(field(description, 'me') ?? 0);
    this.replicas = replicasOf(description);
    this.controls = new Replicas(this.replicas.origins);
    const { cluster } = this;
    const trust = new Trust(this.replicas, first);
    const client = (this.client = new CoreClient({
      key,
      trust,
      onLie: cluster.catchLiar.bind(cluster),
      describe: describeRejection,
    }));
    const { committee, onLie } = client;
    this.committeeFollower = new CommitteeFollower(description, trust, (before) => this.#crossed(before));
    cluster.setOnline = (isOnline) => client.setOnline(isOnline);
    client.onStatus((status) => (cluster.connectionCount += Number(status === 'online')));
    const clusterId = toHex(committee.cluster);
    if (clusterBefore(clusterId) !== null) {
      detachDrafts(clusterId, sessionStorage);
    }
    cluster.committee = committee;
    cluster.me = own;
    cluster.nameOf = (id) => namesOf(this.description, committee.demo, () => this.ownMachine)(id);
    cluster.suspect = (replica, reason, accuse) => this.committeeFollower.suspect(replica, reason, accuse);
    cluster.isAtOwnAddress = (replica) => this.committeeFollower.isAtOwnAddress(replica);
    cluster.hasFallback = () => this.replicas.responsive.some(({ url }) => url !== baseUrl());
    cluster.isLocal = isLocal();
    cluster.currentBlock = () => this.#statements.current();
    this.committee = committee;
    this.key = key;
    this.wasReset = wasReset;
    this.me = key.person;
    this.device = toHex(key.publicKey);
    this.#statements = new Statements(this.replicas, committee, onLie);
    const record = recordLastSeen(clusterId);
    this.#statements.onMark = (mark) => record(this.blocksBefore + mark);
    const queryClient = client.openQueries(this.#statements);
    this.source = new ChatSource(queryClient, key, committee.clientDomain, committee.demo);
    const { source, me, offlineCopy } = this;
    this.people = new People(source);
    this.lists = new CheckedLists(source, clustersOf(description, first));
    this.devices = new OwnDevices(this);
    const services = { source, receipts: () => this.receipts(), offlineCopy };
    this.rooms = new Rooms(services, new Reading(clusterId), me, (room, entry) => this.notifier.notify(room, entry));
    this.announced = new Announced(clusterId);
    this.rooms.unconfirmed = (room) => this.unconfirmed.inbox?.unreadIn(room) ?? [];
    this.rooms.isBlocked = ({ direct }) => direct !== null && blocked.has(direct.key);
    this.encryption = source.opener = new EncryptedRooms(this);
    this.rooms.onListed = (listed) => this.encryption.forgetUnlisted(listed);
    this.rooms.appearances.encrypted = (room) => this.encryption.marks.of(room)?.title;
    this.sender = new ChatSender(client, cluster, {
      ...this.unconfirmed.senderOptions(),
      previousCluster: clusterBefore(clusterId),
      isUpgrading: () => source.isUpgrading,
      nonceAccess: () => source.ownNonceAccess(),
      onAgreed: (outcome, sending) => this.#agreed(outcome, sending),
    });
    this.#live = new Live(this, this.#statements, queryClient, () => view.panel === 'stage');
  }

  /**
   * Opens the chat. Resolves once it is known whether the user has a name, while the rooms load in
   * the background.
   */
  static async open(description: Json, committee: Committee, wasReset: boolean): Promise<Chat> {
    const chat = new Chat(description, committee, await ownKey(toHex(committee.cluster)), wasReset);
    void chat.#live.survey();
    void chat.committeeFollower.profiles.refresh();
    await Promise.all([chat.learnVersion(), chat.#learnName()]);
    chat.#begin(Promise.resolve());
    const { rooms } = chat;
    void (chat.isOutside ? Promise.resolve() : rooms.refresh().then(() => rooms.restore())).then(() => chat.follow());
    return chat;
  }

  /**
   * Opens the chat with its offline copy. From then on it behaves like a tab that has lost its
   * connection. `connected` resolves once a replica responds.
   */
  static async openOffline(description: Json, committee: Committee, key: SigningKey, connected: Promise<unknown>): Promise<Chat> {
    const chat = new Chat(description, committee, key, false);
    chat.#followVersion();
    chat.#named(localStorage.getItem(chat.#nameSlot));
    await chat.rooms.restore();
    void chat.#live.survey();
    chat.#begin(connected);
    // An icon that an earlier version added to the home screen opens its invitation. Checking that
    // needs the replicas, so it stays out of the address until they respond.
    const invitation = chat.invitationFlow.invitation === null ? null : location.hash;
    if (invitation !== null) {
      chat.invitationFlow.end();
    }
    chat.follow();
    void connected.then(() => {
      void chat.learnVersion();
      void chat.committeeFollower.profiles.refresh();
      if (invitation !== null && location.hash === '') {
        history.replaceState(history.state, '', invitation);
        chat.follow();
      }
    });
    return chat;
  }

  #begin(connected: Promise<unknown>): void {
    // Read the invitation now, because a new user needs it to register.
    this.invitationFlow.read(this.committee.cluster);
    this.devices.begin(connected);
    this.#live.start();
    dropKeptTexts();
    // Resend earlier requests in the background. Awaiting them would let one silent replica keep
    // the rooms from opening.
    void this.sender.resume().catch(() => undefined);
    this.blobs.resume();
  }

  /** The cluster's description, with only the names and addresses that their machines signed. */
  get description(): Json {
    return this.committeeFollower.confirmed;
  }

  #crossed(before: Committee): void {
    this.cluster.me = Number(field(this.committeeFollower.description, 'me'));
    this.cluster.renumber(before, this.committee);
    this.encryption.hosts.forget();
    this.#live.crossed();
  }

  async #learnName(): Promise<void> {
    this.name = localStorage.getItem(this.#nameSlot);
    // A newly created key cannot have a name, so skip the query.
    const asked = this.key.isNew ? Promise.resolve(null) : this.source.nameOf(this.me);
    const named = asked.then((name) => this.#named(this.people.verifiedName(this.me) ?? name ?? this.name));
    if (this.name === null) {
      await Promise.race([named, new Promise((resolve) => setTimeout(resolve, NAME_MS))]);
    }
  }

  /**
   * True if this browser may not read the chat: the device was revoked, or it is unregistered and
   * an invitation is required.
   */
  get isOutside(): boolean {
    return this.devices.isRevoked || (this.name === null && this.isInviteOnly);
  }

  /** True if joining the chat requires an invitation. */
  get isInviteOnly(): boolean {
    return this.version > 1 && this.source.isInviteOnly;
  }

  /** True if public rooms are open to the user. Replicas list the lobby for nobody else. */
  get isLobbyMember(): boolean {
    const isClosed = this.rooms.opened.some(({ name, isClosed }) => name === LOBBY && isClosed);
    return !this.isInviteOnly || (this.rooms.info(LOBBY) !== undefined && !isClosed);
  }

  get hasDevices(): boolean {
    return this.version > 1 && this.source.hasDevices;
  }

  /** Reloads this tab if another tab has registered a name or linked this browser to a user. */
  followOtherTabs(): void {
    if (this.devices.isReplaced || (this.name === null && this.isInviteOnly && localStorage.getItem(this.#nameSlot) !== null)) {
      forceReload();
    }
  }

  /**
   * Refreshes the rules version, which can change while the web app is open. Returns true on
   * success.
   */
  async learnVersion(): Promise<boolean> {
    const isKnown = await this.source.learnVersion().then(
      () => true,
      () => false,
    );
    this.#followVersion();
    return isKnown;
  }

  #followVersion(): void {
    const { version, isUpgrading } = this.source;
    if (!isUpgrading) {
      this.#endUpgrade();
    } else if (!this.isUpgrading) {
      this.upgraded = new Promise((resolve) => (this.#endUpgrade = resolve));
    }
    this.version = version;
    this.isUpgrading = isUpgrading;
  }

  /** The user's name from before the demo was reset, or `''`. */
  get nameBefore(): string {
    return this.wasReset ? (localStorage.getItem(CALLED) ?? '') : '';
  }

  /** Returns the `localStorage` key for the name of a user of this browser. */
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
      this.people.noteName(this.me, name);
      try {
        localStorage.setItem(this.#nameSlot, name);
        localStorage.setItem(CALLED, name);
      } catch {
        // The name could not be stored, so the next visit queries it again.
      }
    }
  }

  /**
   * Completes registration and opens the room of the invitation, or else the lobby. The first user
   * creates the lobby if the replicas have not. Outside the demo, the user gets a recovery code.
   */
  async welcome(name: string, room: string | null = null): Promise<void> {
    // Request persistent storage. The key exists only here, and the browser could otherwise evict
    // it.
    void navigator.storage?.persist().catch(() => false);
    this.invitationFlow.errorText = '';
    this.source.guest = null;
    // The code's dialog opens together with the chat, so that it interrupts nothing.
    const prepared = this.committee.demo ? null : Promise.all([this.devices.load(), lazy.load()]);
    await this.rooms.refresh();
    if (room !== null) {
      await this.rooms.learn(room);
    } else if (this.rooms.info(LOBBY) === undefined) {
      await this.sender.send({ kind: 'create-room', room: LOBBY, access: 'public' }).end;
    } else {
      await this.sender.send({ kind: 'join', room: LOBBY }).end;
    }
    await prepared;
    this.rooms.enter(room ?? LOBBY);
    this.isNew = true;
    this.#named(name);
    this.open(room ?? namedRoom() ?? LOBBY);
    await this.rooms.refresh();
  }

  /** S1: submits an operation with its author's own signature, and waits for its outcome. */
  order(operation: Operation, author: Signer = this.key): Promise<OutgoingState> {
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

  /** Acts on the URL fragment, which may hold a device link code, an invitation or a room name. */
  follow(): void {
    if (this.devices.readAddress()) {
      return;
    }
    if (this.invitationFlow.read(this.committee.cluster)) {
      // A revoked browser keeps the invitation in its address, until its user has signed out.
      void (this.devices.isRevoked || this.#arrive());
    } else if (!this.isOutside) {
      showRoom(this, namedRoom());
    }
  }

  /** Handles an invitation link. An unregistered user must choose a name before joining. */
  async #arrive(): Promise<void> {
    const { invitationFlow } = this;
    const { invitation } = invitationFlow;
    await invitationFlow.check(this, this.name === null);
    if (invitationFlow.invitation === null) {
      this.follow();
    } else if (invitationFlow.invitation !== invitation) {
      return; // Another invitation link was opened meanwhile and is handled separately.
    } else if (invitationFlow.isAsking) {
      showRoom(this, null);
    } else {
      await this.join();
    }
  }

  /** Joins the invitation's room as an already registered user. */
  async join(): Promise<void> {
    const { name, invitationFlow } = this;
    if (name === null || invitationFlow.invitation === null) {
      return;
    }
    const { end, room } = await invitationFlow.redeem(this, invitationFlow.invitation, name);
    if (room === null) {
      invitationFlow.end(invitationFlow.errorText || (end.kind === 'unsent' || end.kind === 'lost' ? sentence(end.reason) : ''));
      this.follow();
    } else {
      await this.rooms.learn(room);
      this.rooms.enter(room);
      this.open(room);
    }
  }

  async receipts(): Promise<Receipts> {
    const { Receipts } = await import('../components/lazy.ts');
    return new Receipts(this.replicas, this.committee, this.client.onLie, this.blocksBefore);
  }

  /** True while the tab is visible, but nobody uses it and nothing happens. */
  get isQuiet(): boolean {
    return this.#live.isQuiet;
  }

  get freshStatements(): Statement[] {
    return this.#statements.fresh();
  }

  /** Raises the freshness mark to this block, so that later queries see the user's own write. */
  reached({ sequence }: { sequence: bigint }): void {
    this.#statements.reached(Number(sequence));
  }

  /**
   * Handles a committed request. A message is shown in its room immediately, together with its
   * receipt.
   */
  async #agreed({ verdict, receipt }: Outcome & { kind: 'agreed' }, sending: OutgoingRequest): Promise<void> {
    const { rooms } = this;
    const tookMs = Date.now() - sending.sentAtMs;
    this.reached(verdict);
    this.deletedEdits.note(sending, verdict.sequence);
    const entry = provenEntry(verdict, this.name ?? '', this.me);
    if (entry === null) {
      void rooms.refresh();
      return;
    }
    if (rooms.reading.next(entry.room) === entry.index) {
      rooms.reading.markRead(entry.room, entry.index + 1);
    }
    if (entry.room === this.encryption.notebook && sending.room === null && rooms.info(entry.room) === undefined) {
      return;
    }
    const room = rooms.room(entry.room);
    const { entries } = await this.encryption.open(entry.room, { entries: [entry], nextIndex: entry.index + 1 });
    entries.forEach((opened) => room.addOwn(opened, { kind: 'checked', verdict, receipt }));
    if (sending.room !== null) {
      const isFirst = this.agreed === null && localStorage.getItem(scoped('outvote.wrote')) === null;
      // The receipt lists only a quorum, so also count the other healthy replicas, which commit
      // moments later.
      const by = Math.max(verdict.committers.length, this.cluster.sides.filter((side) => side === 'agrees').length);
      this.agreed = { room: entry.room, index: entry.index, tookMs, by, isFirst };
      localStorage.setItem(scoped('outvote.wrote'), 'yes');
    }
    if (room.entries.newest < entry.index) {
      void room.refresh();
    }
  }

  /**
   * The number of blocks that earlier clusters ordered. The chat's block numbers continue from
   * there.
   */
  get blocksBefore(): number {
    return blocksBefore(this.committeeFollower.description, this.committee);
  }

  /** The replica that the user runs, if any. Other users see fewer notices about replicas. */
  get ownMachine(): number | null {
    return ownMachine(this.description, isLocal(), this.name);
  }

  /**
   * True if the Stage is available. It shows liars being outvoted, so it needs a demo in Byzantine
   * mode.
   */
  get hasStage(): boolean {
    return this.committee.demo && this.committee.mode === 'byzantine';
  }

  /** Requests a fresh status statement from every replica. */
  async refreshProfiles(): Promise<void> {
    await this.#live.survey();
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
