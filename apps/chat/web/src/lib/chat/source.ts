/**
 * The typed interface for querying the chat. Authentication depends on the rules version, which can
 * increase while the web app is open. Version 1 trusts the claimed reader. From version 2 the user
 * signs queries for members-only data, and with access control the user signs every query.
 */

import { sha256 } from '@noble/hashes/sha2.js';
import { type Origin, type QueryClient, RejectedError, type Signer } from 'outvote-client/core';
import { concat, count, field, fromHex, type Json, toHex } from 'outvote-client/encoding';
import { digest, Kind, signingBytes } from 'outvote-client/verify';
import { saveSetting, readSetting } from '../storage/settings.ts';
import * as answers from './responses.ts';
import { isPart } from './invitation.ts';
import { encodeQuery, isReplicaSigned, type Query, type Range, signedBody, signedQuery } from './queries.ts';
import { LOBBY, type Appearance, type Named, type Person, type RoomInfo } from './rooms.ts';
import type { IssuedInvitation } from './issued-invitations.ts';

/** The rules version under which this web app writes. Under earlier ones it only reads. */
export const CURRENT_RULES = 12;
/** The rules version that introduced access control, encryption and multiple devices. */
const ACCESS_CONTROL_RULES = 5;
/** How long a signed query is reused, to avoid signing every read of a busy room. */
const FRESH_US = 5 * 60 * 1_000_000;
/**
 * The maximum number of read positions in a query. The query is sent in a URL, whose length is
 * limited.
 */
export const MAX_SEEN = 40;
/** The maximum number of items in one response. */
export const MAX_ROOMS = 500;
/**
 * The maximum number of pages of public rooms to request. A page can be short or empty if many
 * rooms are private.
 */
const MAX_PAGES = 20;
/**
 * The delay before a file is also requested from the next replica. It is long because duplicate
 * downloads slow down a slow connection further.
 */
const FILE_HEDGE_MS = 2_000;
const MAX_NAME_CHARACTERS = 1_024;

/** Decrypts encrypted entries. All room data passes through it before being used. */
export type Decryptor = {
  open(room: string, page: answers.EntryPage): Promise<answers.EntryPage>;
  list(rooms: readonly RoomInfo[]): Promise<RoomInfo[]>;
};

export class ChatSource {
  opener: Decryptor = { open: (_, page) => Promise.resolve(page), list: (rooms) => Promise.resolve([...rooms]) };
  /** The chat's rules version, or 1 while it is unknown. */
  version = 1;
  /**
   * The invitation key of a guest who has no name yet. Under access control, the guest can query
   * only with this key.
   */
  guest: Signer | null = null;
  readonly #isDemo: boolean;
  readonly #queryClient: QueryClient;
  readonly #signer: Signer;
  readonly #domain: Uint8Array;
  readonly #signed = new Map<string, { askedUs: number; bytes: Uint8Array }>();
  #isVersionKnown = false;
  readonly #wasVersionStored: boolean;
  /** The public rooms of which the user is a member. */
  #shared: ReadonlySet<string> = new Set();
  /** The latest time seen from the chat, which may be ahead of this device's clock. */
  #newestUs = 0;
  #freshUs = 0;

  constructor(queryClient: QueryClient, signer: Signer, clientDomain: Uint8Array, isDemo = false) {
    this.#isDemo = isDemo;
    this.#queryClient = queryClient;
    this.#signer = signer;
    this.#domain = clientDomain;
    const stored = readSetting(this.#place);
    // Earlier releases stored only that the chat has access control.
    this.version = typeof stored === 'number' ? stored : stored === true ? ACCESS_CONTROL_RULES : 1;
    this.#wasVersionStored = typeof stored === 'number';
  }

  /** The storage key of the highest rules version seen, which prevents a downgrade. */
  get #place(): string {
    return `outvote.has-door.${toHex(this.#domain)}`;
  }

  /** True if the chat is known to have earlier rules than `CURRENT_RULES`. */
  get isUpgrading(): boolean {
    return this.version < CURRENT_RULES && (this.#isVersionKnown || this.#wasVersionStored);
  }

  /** The freshness mark: responses to new queries must be from this block or a later one. */
  get mark(): number {
    return this.#queryClient.mark;
  }

  /** True if access control applies: joining requires an invitation, and strangers cannot read. */
  get isInviteOnly(): boolean {
    return this.hasDevices && !this.#isDemo;
  }

  get hasDevices(): boolean {
    return this.version >= ACCESS_CONTROL_RULES;
  }

  /** The current local time, or the latest time seen from the chat if that is later. */
  get nowUs(): number {
    return Math.max(Date.now() * 1_000, this.#newestUs);
  }

  /** Queries the chat's rules version and current time. Version 1 rejects this query. */
  async learnVersion(): Promise<void> {
    try {
      const { version, timeUs } = answers.readRules(await this.#askBare({ kind: 'rules' }));
      this.version = Math.max(this.version, version);
      this.#newestUs = Math.max(this.#newestUs, timeUs);
      saveSetting(this.#place, this.version);
    } catch (error) {
      if (!(error instanceof RejectedError)) {
        throw error;
      }
    }
    this.#isVersionKnown = true;
  }

  /**
   * Returns true for rules version 1. Queries the version first if it is unknown, because assuming
   * the wrong version would misrepresent rooms.
   */
  async #hasFirstRules(): Promise<boolean> {
    if (!this.#isVersionKnown) {
      await this.learnVersion();
    }
    return this.version === 1;
  }

  async #sign(query: Query, signer = this.#signer): Promise<Uint8Array> {
    const asked = encodeQuery(query);
    const name = toHex(concat(signer.publicKey, asked));
    const { nowUs } = this;
    const known = this.#signed.get(name);
    if (known !== undefined && nowUs - known.askedUs < FRESH_US) {
      return known.bytes;
    }
    const body = signedBody(signer.publicKey, BigInt(nowUs), asked);
    const bytes = signedQuery(body, await signer.sign(signingBytes(this.#domain, Kind.Query, digest(body))));
    if (this.#signed.size > 200) {
      this.#signed.clear();
    }
    this.#signed.set(name, { askedUs: nowUs, bytes });
    return bytes;
  }

  #askBare(query: Query): Promise<Uint8Array> {
    return this.#queryClient.ask(encodeQuery(query));
  }

  /**
   * Queries data that all users may read. The query is unsigned where that is allowed, so that one
   * response can serve all clients.
   */
  async #askPublicly(query: Query, signer?: Signer): Promise<Uint8Array> {
    return this.#isDemo || (await this.#hasFirstRules()) || !this.isInviteOnly ? this.#askBare(query) : this.ask(query, signer);
  }

  /** Sends a query on behalf of the user, and returns the verified response. */
  async ask(query: Query, signer?: Signer): Promise<Uint8Array> {
    return (await this.#hasFirstRules()) ? this.#askBare(query) : this.#queryClient.ask(await this.#sign(query, signer));
  }

  /**
   * K4: like `ask`, but signs the query with a new, unique timestamp, so that a recorded response
   * cannot be replayed.
   */
  async askFresh(query: Query, signer = this.#signer): Promise<Uint8Array> {
    this.#freshUs = Math.max(this.#freshUs, this.nowUs) + 1 + Math.floor(1_000 * Math.random());
    const body = signedBody(signer.publicKey, BigInt(this.#freshUs), encodeQuery(query));
    return this.#queryClient.ask(signedQuery(body, await signer.sign(signingBytes(this.#domain, Kind.Query, digest(body)))));
  }

  async entries(room: string, range: Range): Promise<answers.EntryPage> {
    return this.opener.open(room, await this.storedEntries(room, range));
  }

  /** Entries as the replicas store them. They must pass through `opener` before they are used. */
  async storedEntries(room: string, range: Range): Promise<answers.EntryPage> {
    const query: Query = (await this.#hasFirstRules())
      ? { kind: 'history', room, reader: this.#signer.publicKey, ...range }
      : { kind: 'entries', room, ...range };
    return this.#page(await (this.#shared.has(room) ? this.#askPublicly(query) : this.ask(query)), room);
  }

  /**
   * Verifies and decrypts entries pushed by the event stream. Returns them with their block, or
   * `null` if verification fails.
   */
  async verifyPushed(json: Json, from: Origin): Promise<(answers.EntryPage & { room: string; block: number }) | null> {
    const room = field(json, 'room');
    const after = count(field(json, 'after'));
    const limit = count(field(json, 'limit'));
    if (typeof room !== 'string' || room.length > MAX_NAME_CHARACTERS || limit === null || limit > MAX_ROOMS) {
      return null;
    }
    const before = count(field(json, 'before'));
    const asked = field(json, 'asked');
    const range = { limit, ...(after === null ? {} : { after }), ...(before === null ? {} : { before }) };
    const query = encodeQuery({ kind: 'entries', room, ...range });
    // Under access control, the replica signs the query with its own key.
    const wrapped = typeof asked === 'string' ? fromHex(asked) : null;
    const whole = wrapped !== null && isReplicaSigned(wrapped, query) ? wrapped : query;
    const proven = await this.#queryClient.take(json, whole, from).catch(() => null);
    return proven && { ...(await this.opener.open(room, this.#page(proven.answer, room))), room, block: proven.block };
  }

  #page(answer: Uint8Array, room: string): answers.EntryPage {
    const page = answers.readEntries(answer, room);
    // Track the chat's time, because replicas use it to judge the age of a query's signature.
    this.#newestUs = Math.max(this.#newestUs, page.entries.at(-1)?.timeUs ?? 0);
    return page;
  }

  /**
   * Returns the query parameter for a receipt's URL that proves that the user may read this entry.
   */
  async receiptAccess(room: string, index: number): Promise<string> {
    return this.version > 1
      ? `&question=${toHex(await this.#sign({ kind: 'entries', room, after: index - 1, before: index + 1, limit: 1 }))}`
      : `&reader=${toHex(this.#signer.publicKey)}`;
  }

  /** Returns the signed query that authorises a page of receipts, from entry `first` on. */
  async receiptPageAccess(room: string, first: number, limit: number): Promise<string> {
    return toHex(await this.#sign({ kind: 'entries', room, after: first - 1, before: first + limit, limit }));
  }

  /** Returns the query string with which the holder of a key may learn its nonce. */
  async ownNonceAccess(signer?: Signer): Promise<string> {
    return this.#isDemo ? '' : `?question=${toHex(await this.#sign({ kind: 'rules' }, signer))}`;
  }

  /** Returns the query string with which a room's reader may learn the nonces of its writers. */
  async nonceAccess(room: string): Promise<string> {
    return this.#isDemo ? '' : `?question=${toHex(await this.#sign({ kind: 'room', room }))}`;
  }

  /** Returns the signed query that authorises the transfer of a blob. */
  async blobAccess(id: string): Promise<string> {
    return toHex(await this.#sign({ kind: 'blob', id }));
  }

  /** Returns the signed query that authenticates a request to reset the demo chat. */
  async resetChallenge(): Promise<{ question?: string }> {
    return this.version > 1
      ? { question: toHex(await this.#sign({ kind: 'summary', room: LOBBY, next: Number.MAX_SAFE_INTEGER })) }
      : {};
  }

  /** Returns a signed query for the user's rooms, which authenticates the user to a replica. */
  async ownRooms(): Promise<string> {
    return toHex(await this.#sign({ kind: 'my-rooms', seen: [], limit: 1 }));
  }

  async livePath(): Promise<string> {
    return `/api/v1/live${this.version > 1 ? `?question=${await this.ownRooms()}` : ''}`;
  }

  /** Returns the user's rooms with their newest entries, followed by the other public rooms. */
  async rooms(seen: readonly (readonly [string, number])[]): Promise<RoomInfo[]> {
    if (await this.#hasFirstRules()) {
      return this.#listed(this.#signer.publicKey);
    }
    const mine = this.ask({ kind: 'my-rooms', seen: seen.slice(0, MAX_SEEN), limit: MAX_ROOMS });
    const [{ rooms: own }, listed] = await Promise.all([mine.then(answers.readRooms), this.#listed(null)]);
    this.#shared = new Set(own.filter(({ access }) => access === 'public').map(({ name }) => name));
    const isOwn = new Set(own.map(({ name }) => name));
    return this.opener.list([...own, ...listed.filter(({ name }) => !isOwn.has(name))]);
  }

  async #listed(reader: Uint8Array | null): Promise<RoomInfo[]> {
    const found: RoomInfo[] = [];
    let after: string | null = null;
    for (let page = 0; page < MAX_PAGES && found.length < MAX_ROOMS && (page === 0 || after !== null); page += 1) {
      const { rooms, next } = answers.readRooms(await this.#askPublicly({ kind: 'rooms', reader, after, limit: MAX_ROOMS }));
      found.push(...rooms);
      after = next;
    }
    return found;
  }

  async room(room: string, next: number): Promise<RoomInfo> {
    const info = answers.readRoom(
      await this.ask((await this.#hasFirstRules()) ? { kind: 'room', room } : { kind: 'summary', room, next }),
    );
    const [listed] = await this.opener.list([info]);
    if (listed === undefined) {
      throw new Error('the machines list the wrong people for this conversation');
    }
    return listed;
  }

  async people(room: string): Promise<Person[]> {
    const query: Query = (await this.#hasFirstRules())
      ? { kind: 'members', room, reader: this.#signer.publicKey, limit: MAX_ROOMS }
      : { kind: 'people', room, after: null, limit: MAX_ROOMS };
    return answers.readPeople(await this.ask(query));
  }

  /** Returns a key's user name, or `null` if it has none or no verified response is available. */
  nameOf(key: string): Promise<string | null> {
    return this.#identity({ kind: 'identity', key }).then((person) => person?.name ?? null);
  }

  /**
   * Looks up a user's key by name. Text that looks like an invitation link is never sent to a
   * replica, because the link is a secret.
   */
  async keyOf(name: string): Promise<string | null> {
    return isPart(name)
      ? null
      : ((await this.#identity({ kind: 'identity-by-name', name }, this.guest ?? undefined))?.key ?? null);
  }

  async #identity(query: Query, signer?: Signer): Promise<Named | null> {
    try {
      return answers.readIdentity(await this.#askPublicly(query, signer));
    } catch {
      return null;
    }
  }

  /** Returns the users whose names start with `startsWith`. */
  async directory(startsWith: string, limit: number): Promise<Named[]> {
    const isAsked = this.version > 1 && !isPart(startsWith);
    return isAsked ? answers.readDirectory(await this.ask({ kind: 'directory', startsWith, limit })) : [];
  }

  /** Returns the invitation links to a room that the user is allowed to see. */
  async invitations(room: string): Promise<IssuedInvitation[]> {
    return answers.readIssuedInvitations(await this.ask({ kind: 'tickets', room }));
  }

  /**
   * Returns an invitation's state. Its room and creator are revealed only to the invitation's own
   * key, so that key signs the query.
   */
  async invitation(ticket: Signer): Promise<answers.Invitation> {
    return answers.readInvitation(await this.ask({ kind: 'ticket', key: ticket.publicKey }, ticket));
  }

  /**
   * Returns the titles of those rooms that were renamed. A guest passes the invitation's key as
   * `signer`.
   */
  async titles(rooms: readonly string[], signer?: Signer): Promise<Map<string, Appearance>> {
    return this.version < 4 ? new Map() : answers.readTitles(await this.ask({ kind: 'titles', rooms }, signer));
  }

  /**
   * Downloads a file and checks its digest, because the author may have uploaded different bytes
   * than the message refers to.
   */
  async file(room: string, author: string, file: string): Promise<Uint8Array> {
    const parts = [] as Uint8Array[];
    const hasher = sha256.create();
    for (let from: number | null = 0; from !== null;) {
      const query = await this.#sign({ kind: 'file', room, author, file, from });
      const { data, next } = answers.readFile(await this.#queryClient.ask(query, FILE_HEDGE_MS));
      parts.push(data);
      hasher.update(data);
      from = next;
    }
    if (toHex(hasher.digest()) !== file) {
      throw new Error('the file is damaged or was changed. Ask the sender to send it again');
    }
    return concat(...parts);
  }
}

/** The error codes for a room that does not exist or that this user may not read. */
const CLOSED = ['no-such-room', 'not-a-member', 'signature-missing', 'banned'];

/** Returns true if the error shows that the user has lost access to a room. */
export function isAccessLost(error: unknown): boolean {
  // A missing signature only means that the query used older rules. The user may still be a member.
  return isAccessDenied(error) && (error as RejectedError).code !== 'signature-missing';
}

export function isAccessDenied(error: unknown): boolean {
  return error instanceof RejectedError && CLOSED.includes(error.code);
}
