/**
 * What the page asks the chat. The first rules believe who the reader is; from the second on the
 * reader signs what is for members, and behind the door everything. A cluster that is upgraded
 * changes while pages are open.
 */

import { sha256 } from '@noble/hashes/sha2.js';
import { type Asker, Refused } from '../asker.ts';
import { concat, fromHex, toHex } from '../bytes.ts';
import { count, field, type Json } from '../json.ts';
import { keep, readKept } from '../kept.ts';
import type { Origin } from '../replicas.ts';
import type { Signer } from '../request.ts';
import { digest } from '../verify/digest.ts';
import { Kind, signingBytes } from '../verify/signing.ts';
import * as answers from './answers.ts';
import { isPart } from './invitation.ts';
import { encodeQuestion, isVouched, type Question, type Range, signedBody, signedQuestion } from './questions.ts';
import { LOBBY, type Look, type Named, type Person, type RoomInfo } from './rooms.ts';
import type { IssuedInvitation } from './issued-invitations.ts';

/** The newest rules that this page knows. */
export const NEWEST_RULES = 5;
/** The rules that brought the door, and devices. */
const DOOR_RULES = 5;
/** A signature serves for so long: a room that is read often is not signed for each time. */
const FRESH_US = 5 * 60 * 1_000_000;
/** Rooms whose read place is told: the question stands in an address, which has an end. */
export const MOST_SEEN = 40;
/** Items in one answer at most. */
export const MOST_ROOMS = 500;
/**
 * Pages of public rooms that are asked for at most: one is short, or empty, where many rooms are
 * for others alone.
 */
const MOST_PAGES = 20;
/** Files take their time: on a slow link, asking the next replica as well makes them slower. */
const FILE_HEDGE_MS = 2_000;
const MOST_NAME_CHARACTERS = 1_024;

/** What opens sealed lines. Nothing that is read of a room passes it by. */
export type Opener = {
  open(room: string, page: answers.EntryPage): Promise<answers.EntryPage>;
  list(rooms: readonly RoomInfo[]): Promise<RoomInfo[]>;
};

export class Source {
  opener: Opener = { open: (_, page) => Promise.resolve(page), list: (rooms) => Promise.resolve([...rooms]) };
  /** Which rules hold: with 1 there are plain texts alone. */
  version = 1;
  /** The key of the link by which somebody without a name came: only it may ask at the door. */
  guest: Signer | null = null;
  readonly #isDemo: boolean;
  readonly #asker: Asker;
  readonly #signer: Signer;
  readonly #domain: Uint8Array;
  readonly #signed = new Map<string, { askedUs: number; bytes: Uint8Array }>();
  #isVersionKnown = false;
  /** Public rooms that the reader is in. */
  #shared: ReadonlySet<string> = new Set();
  /** The chat's own time, where it is ahead of this machine's clock. */
  #newestUs = 0;
  #freshUs = 0;

  constructor(asker: Asker, signer: Signer, clientDomain: Uint8Array, isDemo = false) {
    this.#isDemo = isDemo;
    this.#asker = asker;
    this.#signer = signer;
    this.#domain = clientDomain;
    this.version = readKept(this.#place) === true ? DOOR_RULES : 1;
  }

  /** Where it is kept that these rules held. Back before them, nothing would be sealed. */
  get #place(): string {
    return `outvote.has-door.${toHex(this.#domain)}`;
  }

  /** Every answer that is asked for from now on is of this block or a later one. */
  get mark(): number {
    return this.#asker.mark;
  }

  /** Whether people come by invitation alone, and strangers are told nothing. */
  get isShut(): boolean {
    return this.hasDevices && !this.#isDemo;
  }

  get hasDevices(): boolean {
    return this.version >= DOOR_RULES;
  }

  /** What time it is, by a clock that is not behind the chat's. */
  get nowUs(): number {
    return Math.max(Date.now() * 1_000, this.#newestUs);
  }

  /** Asks which rules hold, and how late it is there. The first rules do not know the question. */
  async learnVersion(): Promise<void> {
    try {
      const { version, timeUs } = answers.readRules(await this.#askBare({ kind: 'rules' }));
      this.version = Math.max(this.version, version);
      this.#newestUs = Math.max(this.#newestUs, timeUs);
      if (this.hasDevices) {
        keep(this.#place, true);
      }
    } catch (error) {
      if (!(error instanceof Refused)) {
        throw error;
      }
    }
    this.#isVersionKnown = true;
  }

  /** Never guessed: by the wrong rules a room would look like another one. */
  async #hasFirstRules(): Promise<boolean> {
    if (!this.#isVersionKnown) {
      await this.learnVersion();
    }
    return this.version === 1;
  }

  async #sign(question: Question, signer = this.#signer): Promise<Uint8Array> {
    const asked = encodeQuestion(question);
    const name = toHex(concat(signer.publicKey, asked));
    const { nowUs } = this;
    const known = this.#signed.get(name);
    if (known !== undefined && nowUs - known.askedUs < FRESH_US) {
      return known.bytes;
    }
    const body = signedBody(signer.publicKey, BigInt(nowUs), asked);
    const bytes = signedQuestion(body, await signer.sign(signingBytes(this.#domain, Kind.Question, digest(body))));
    if (this.#signed.size > 200) {
      this.#signed.clear();
    }
    this.#signed.set(name, { askedUs: nowUs, bytes });
    return bytes;
  }

  #askBare(question: Question): Promise<Uint8Array> {
    return this.#asker.ask(encodeQuestion(question));
  }

  /** What is no secret in the chat. Unsigned, one answer serves all pages. */
  async #askOpenly(question: Question, signer?: Signer): Promise<Uint8Array> {
    return this.#isDemo || (await this.#hasFirstRules()) || !this.isShut ? this.#askBare(question) : this.ask(question, signer);
  }

  /** The proven answer to a question in the reader's name. */
  async ask(question: Question, signer?: Signer): Promise<Uint8Array> {
    return (await this.#hasFirstRules()) ? this.#askBare(question) : this.#asker.ask(await this.#sign(question, signer));
  }

  /** K4: the same for a question that is signed now, and unique: no recorded answer fits it. */
  async askFresh(question: Question, signer = this.#signer): Promise<Uint8Array> {
    this.#freshUs = Math.max(this.#freshUs, this.nowUs) + 1 + Math.floor(1_000 * Math.random());
    const body = signedBody(signer.publicKey, BigInt(this.#freshUs), encodeQuestion(question));
    return this.#asker.ask(signedQuestion(body, await signer.sign(signingBytes(this.#domain, Kind.Question, digest(body)))));
  }

  async entries(room: string, range: Range): Promise<answers.EntryPage> {
    return this.opener.open(room, await this.storedEntries(room, range));
  }

  /** Entries as the replicas store them. They must pass through `opener` before they are used. */
  async storedEntries(room: string, range: Range): Promise<answers.EntryPage> {
    const question: Question = (await this.#hasFirstRules())
      ? { kind: 'history', room, reader: this.#signer.publicKey, ...range }
      : { kind: 'entries', room, ...range };
    return this.#page(await (this.#shared.has(room) ? this.#askOpenly(question) : this.ask(question)), room);
  }

  /** New entries that a stream told of, with their block; `null` unless they are proven. */
  async told(json: Json, from: Origin): Promise<(answers.EntryPage & { room: string; block: number }) | null> {
    const [room, after, limit] = [field(json, 'room'), count(field(json, 'after')), count(field(json, 'limit'))];
    if (typeof room !== 'string' || room.length > MOST_NAME_CHARACTERS || limit === null || limit > MOST_ROOMS) {
      return null;
    }
    const [before, asked] = [count(field(json, 'before')), field(json, 'asked')];
    const range = { limit, ...(after === null ? {} : { after }), ...(before === null ? {} : { before }) };
    const question = encodeQuestion({ kind: 'entries', room, ...range });
    // Behind the door the replica asks in its own name.
    const vouched = typeof asked === 'string' ? fromHex(asked) : null;
    const whole = vouched !== null && isVouched(vouched, question) ? vouched : question;
    const proven = await this.#asker.take(json, whole, from).catch(() => null);
    return proven && { ...(await this.opener.open(room, this.#page(proven.answer, room))), room, block: proven.block };
  }

  #page(answer: Uint8Array, room: string): answers.EntryPage {
    const page = answers.readEntries(answer, room);
    // Replicas judge by the chat's time how old a signature is.
    this.#newestUs = Math.max(this.#newestUs, page.entries.at(-1)?.timeUs ?? 0);
    return page;
  }

  /** What a receipt's address ends with, to show that the reader may see this entry. */
  async receiptAccess(room: string, index: number): Promise<string> {
    return this.version > 1
      ? `&question=${toHex(await this.#sign({ kind: 'entries', room, after: index - 1, before: index + 1, limit: 1 }))}`
      : `&reader=${toHex(this.#signer.publicKey)}`;
  }

  /** What a replica wants to see of who deletes a demonstration's chat. */
  async wishToStartOver(): Promise<{ question?: string }> {
    return this.version > 1
      ? { question: toHex(await this.#sign({ kind: 'summary', room: LOBBY, next: Number.MAX_SAFE_INTEGER })) }
      : {};
  }

  /** A signed question for the reader's rooms: it shows a replica who asks. */
  async ownRooms(): Promise<string> {
    return toHex(await this.#sign({ kind: 'my-rooms', seen: [], limit: 1 }));
  }

  async livePath(): Promise<string> {
    return `/api/v1/live${this.version > 1 ? `?question=${await this.ownRooms()}` : ''}`;
  }

  /** The reader's rooms, with their newest entry, and those that everybody may enter. */
  async rooms(seen: readonly (readonly [string, number])[]): Promise<RoomInfo[]> {
    if (await this.#hasFirstRules()) {
      return this.#listed(this.#signer.publicKey);
    }
    const mine = this.ask({ kind: 'my-rooms', seen: seen.slice(0, MOST_SEEN), limit: MOST_ROOMS });
    const [{ rooms: own }, listed] = await Promise.all([mine.then(answers.readRooms), this.#listed(null)]);
    this.#shared = new Set(own.filter(({ access }) => access === 'public').map(({ name }) => name));
    const isOwn = new Set(own.map(({ name }) => name));
    return this.opener.list([...own, ...listed.filter(({ name }) => !isOwn.has(name))]);
  }

  async #listed(reader: Uint8Array | null): Promise<RoomInfo[]> {
    const found: RoomInfo[] = [];
    let after: string | null = null;
    for (let page = 0; page < MOST_PAGES && found.length < MOST_ROOMS && (page === 0 || after !== null); page += 1) {
      const { rooms, next } = answers.readRooms(await this.#askOpenly({ kind: 'rooms', reader, after, limit: MOST_ROOMS }));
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
      throw new Error('the machines show this room as that of other people');
    }
    return listed;
  }

  async people(room: string): Promise<Person[]> {
    const question: Question = (await this.#hasFirstRules())
      ? { kind: 'members', room, reader: this.#signer.publicKey, limit: MOST_ROOMS }
      : { kind: 'people', room, after: null, limit: MOST_ROOMS };
    return answers.readPeople(await this.ask(question));
  }

  /** `null` if the key has no name, or none can be proven now. */
  nameOf(key: string): Promise<string | null> {
    return this.#identity({ kind: 'identity', key }).then((who) => who?.name ?? null);
  }

  /** A pasted invitation link is a secret, and is told to no replica. */
  async keyOf(name: string): Promise<string | null> {
    return isPart(name)
      ? null
      : ((await this.#identity({ kind: 'identity-by-name', name }, this.guest ?? undefined))?.key ?? null);
  }

  async #identity(question: Question, signer?: Signer): Promise<Named | null> {
    try {
      return answers.readIdentity(await this.#askOpenly(question, signer));
    } catch {
      return null;
    }
  }

  /** People whose names begin so. */
  async directory(startsWith: string, limit: number): Promise<Named[]> {
    const isAsked = this.version > 1 && !isPart(startsWith);
    return isAsked ? answers.readDirectory(await this.ask({ kind: 'directory', startsWith, limit })) : [];
  }

  /** Invitation links to a room, as far as they are the reader's business. */
  async invitations(room: string): Promise<IssuedInvitation[]> {
    return answers.readIssuedInvitations(await this.ask({ kind: 'tickets', room }));
  }

  /** How an invitation stands. What it opens, and who made it, is told to its own key alone. */
  async invitation(ticket: Signer): Promise<answers.Invitation> {
    return answers.readInvitation(await this.ask({ kind: 'ticket', key: ticket.publicKey }, ticket));
  }

  /** What these rooms are called, as far as they were renamed. A guest asks with the link's key. */
  async titles(rooms: readonly string[], signer?: Signer): Promise<Map<string, Look>> {
    return this.version < 4 ? new Map() : answers.readTitles(await this.ask({ kind: 'titles', rooms }, signer));
  }

  /** The bytes of a file. Its author may have stored others than its name, a digest, stands for. */
  async file(room: string, author: string, file: string): Promise<Uint8Array> {
    const [parts, hasher] = [[] as Uint8Array[], sha256.create()];
    for (let from: number | null = 0; from !== null;) {
      const question = await this.#sign({ kind: 'file', room, author, file, from });
      const { data, next } = answers.readFile(await this.#asker.ask(question, FILE_HEDGE_MS));
      parts.push(data);
      hasher.update(data);
      from = next;
    }
    if (toHex(hasher.digest()) !== file) {
      throw new Error('its author stored another file than the one that the message names');
    }
    return concat(...parts);
  }
}

/** What the chat says of a room that is not there, or not for this visitor. */
const CLOSED = ['no-such-room', 'not-a-member', 'signature-missing', 'banned'];

/** Whether a room that was open to the visitor is so no more. */
export function isLostFor(error: unknown): boolean {
  // One who asks by older rules may be in it all the same.
  return isClosedFor(error) && (error as Refused).code !== 'signature-missing';
}

export function isClosedFor(error: unknown): boolean {
  return error instanceof Refused && CLOSED.includes(error.code);
}
