/**
 * How the chat is read. Replicas of before answer by route, and believe who the reader is; from
 * version 2 on one question reads, signed by the reader. A cluster that is upgraded changes from
 * the one to the other while pages are open.
 */

import { toHex } from '../bytes.ts';
import { count, type Json } from '../json.ts';
import { field, type Origin, Refusal, type Replicas, segment } from '../replicas.ts';
import type { Signer } from '../request.ts';
import { digest } from '../verify/digest.ts';
import { type Kind, signingBytes } from '../verify/signing.ts';
import { isPart } from './invitation.ts';
import { encodeQuestion, type Question, type Range, signedBody, signedQuestion } from './questions.ts';
import { LOBBY, type Person, readPeople, readRooms, readSummaries, type RoomInfo } from './rooms.ts';
import { readTickets, type Ticket } from './tickets.ts';

/** The kind of signed body that a question is. */
export const QUESTION = 0x10 as Kind;
/** The newest rules that this page knows. */
export const NEWEST_RULES = 3;
/** The question for the rules, which nobody signs. */
const RULES = '08';
/**
 * A signature serves for so long, so that a room that is read often is not signed for each time.
 */
const FRESH_US = 5 * 60 * 1_000_000;
/** Rooms whose read place is told: the question stands in an address, which has an end. */
const MOST_SEEN = 40;
export const MOST_ROOMS = 500;
/**
 * Pages of public rooms that are asked for at most: one is short, or empty, where many rooms are
 * for others alone.
 */
const MOST_PAGES = 20;

export class Source {
  /** Which rules hold: with 1 there are plain texts alone. */
  version = 1;
  readonly #replicas: Replicas;
  readonly #signer: Signer;
  readonly #domain: Uint8Array;
  readonly #reader: string;
  readonly #signed = new Map<string, { askedUs: number; hex: string }>();
  /** The chat's own time, where it is ahead of this machine's clock. */
  #newestUs = 0;

  constructor(replicas: Replicas, signer: Signer, clientDomain: Uint8Array) {
    this.#replicas = replicas;
    this.#signer = signer;
    this.#domain = clientDomain;
    this.#reader = toHex(signer.publicKey);
  }

  /**
   * Asks which rules hold, and how late it is there. Replicas of before do not know the question.
   */
  async learnVersion(): Promise<void> {
    try {
      const { json } = await this.#replicas.get('/api/v1/rules');
      this.version = Math.max(this.version, count(field(json, 'version')) ?? 1);
      if (this.version > 1) {
        const rules = await this.#replicas.get(`/api/v1/ask?question=${RULES}`);
        this.saw(count(field(field(rules.json, 'answer'), 'time_us')) ?? 0);
      }
    } catch {
      // As before.
    }
  }

  /** An entry of this time was seen: replicas judge by the chat's time how old a signature is. */
  saw(timeUs: number): void {
    this.#newestUs = Math.max(this.#newestUs, timeUs);
  }

  async #question(question: Question, signer = this.#signer): Promise<string> {
    const bytes = encodeQuestion(question);
    const name = toHex(bytes);
    const nowUs = Math.max(Date.now() * 1_000, this.#newestUs);
    const known = this.#signed.get(name);
    if (known !== undefined && nowUs - known.askedUs < FRESH_US) {
      return known.hex;
    }
    const body = signedBody(signer.publicKey, BigInt(nowUs), bytes);
    const signature = await signer.sign(signingBytes(this.#domain, QUESTION, digest(body)));
    const hex = toHex(signedQuestion(body, signature));
    if (this.#signed.size > 200) {
      this.#signed.clear();
    }
    this.#signed.set(name, { askedUs: nowUs, hex });
    return hex;
  }

  async #path(question: Question, signer?: Signer): Promise<string> {
    return `/api/v1/ask?question=${await this.#question(question, signer)}`;
  }

  /** Where a page of entries is to be had, at any replica. */
  async entriesPath(room: string, { before, after, limit }: Range): Promise<string> {
    if (this.version > 1) {
      return this.#path({
        kind: 'entries',
        room,
        limit,
        ...(before === undefined ? {} : { before }),
        ...(after === undefined ? {} : { after }),
      });
    }
    const range = `${before === undefined ? '' : `&before=${before}`}${after === undefined ? '' : `&after=${after}`}`;
    return `/api/v1/rooms/${segment(room)}/messages?reader=${this.#reader}&limit=${limit}${range}`;
  }

  /** What a receipt's address ends with, to show that the reader may see this entry. */
  async receiptAccess(room: string, index: number): Promise<string> {
    return this.version > 1
      ? `&question=${await this.#question({ kind: 'entries', room, after: index - 1, before: index + 1, limit: 1 })}`
      : `&reader=${this.#reader}`;
  }

  /** What a replica wants to see of who deletes a demonstration's chat. */
  async wishToStartOver(): Promise<{ question?: string }> {
    return this.version > 1
      ? { question: await this.#question({ kind: 'summary', room: LOBBY, next: Number.MAX_SAFE_INTEGER }) }
      : {};
  }

  async eventsPath(): Promise<string> {
    const about =
      this.version > 1 ? `question=${await this.#question({ kind: 'my-rooms', seen: [], limit: 1 })}` : `reader=${this.#reader}`;
    return `/api/v1/events?${about}`;
  }

  /**
   * The rooms that the reader is in, with their newest entry, and those that everybody may enter.
   */
  async rooms(seen: readonly (readonly [string, number])[]): Promise<RoomInfo[]> {
    if (this.version === 1) {
      return this.#listed();
    }
    const listed = this.#listed().catch(() => []);
    const { json } = await this.#replicas.get(
      await this.#path({ kind: 'my-rooms', seen: seen.slice(0, MOST_SEEN), limit: MOST_ROOMS }),
    );
    const own = readSummaries(json);
    const isOwn = new Set(own.map(({ name }) => name));
    return [...own, ...(await listed).filter(({ name }) => !isOwn.has(name))];
  }

  async #listed(): Promise<RoomInfo[]> {
    const found = new Map<string, RoomInfo>();
    let after = '';
    for (let page = 0; page < MOST_PAGES && found.size < MOST_ROOMS; page += 1) {
      const { json } = await this.#replicas.get(`/api/v1/rooms?as_key=${this.#reader}&limit=${MOST_ROOMS}${after}`);
      readRooms(json).forEach((room) => found.set(room.name, room));
      const next = field(json, 'next');
      if (typeof next !== 'string') {
        break;
      }
      after = `&after=${encodeURIComponent(next)}`;
    }
    return [...found.values()];
  }

  async room(name: string, next: number): Promise<RoomInfo | null> {
    if (this.version > 1) {
      const { json } = await this.#replicas.get(await this.#path({ kind: 'summary', room: name, next }));
      return readSummaries(json)[0] ?? null;
    }
    const { json } = await this.#replicas.get(`/api/v1/rooms/${segment(name)}?reader=${this.#reader}`);
    return readRooms({ rooms: [json] })[0] ?? null;
  }

  async people(room: string): Promise<Person[]> {
    const path =
      this.version > 1
        ? await this.#path({ kind: 'people', room, after: null, limit: MOST_ROOMS })
        : `/api/v1/rooms/${segment(room)}/members?reader=${this.#reader}`;
    return readPeople((await this.#replicas.get(path)).json);
  }

  /** People whose names begin so. */
  async directory(startsWith: string, limit: number): Promise<Person[]> {
    const isAsked = this.version > 1 && !isPart(startsWith);
    return isAsked ? readPeople((await this.#replicas.get(await this.#path({ kind: 'directory', startsWith, limit }))).json) : [];
  }

  /** Invitation links to a room, as far as they are the reader's business. */
  async tickets(room: string): Promise<Ticket[]> {
    return readTickets((await this.#replicas.get(await this.#path({ kind: 'tickets', room }))).json);
  }

  /**
   * How an invitation stands, in a replica's word. What it opens, and the key of who made it, is
   * told to its own key alone.
   */
  async invitation(ticket: Signer): Promise<{ state: string; room: string; by: string }> {
    const { json } = await this.#replicas.get(await this.#path({ kind: 'ticket', key: ticket.publicKey }, ticket));
    const answer = field(field(json, 'answer'), 'ticket');
    const text = (value: Json | undefined) => (typeof value === 'string' ? value : '');
    return {
      state: text(field(answer, 'state')),
      room: text(field(answer, 'room')),
      by: text(field(field(answer, 'by'), 'key')),
    };
  }

  /** A part of a file's bytes, from this piece on. */
  async file(room: string, author: string, file: string, from: number, at: readonly Origin[]): Promise<Json> {
    return (
      field((await this.#replicas.get(await this.#path({ kind: 'file', room, author, file, from }), at)).json, 'answer') ?? null
    );
  }
}

/** What replicas say of a room that is not there, or not for this visitor. */
const CLOSED = ['no-such-room', 'not-a-member', 'signature-missing', 'banned'];

/** Whether a room that was open to the visitor is so no more. */
export function isLostFor(error: unknown): boolean {
  // One who asks by older rules may be in it all the same.
  return isClosedFor(error) && (error as Refusal).code !== 'signature-missing';
}

export function isClosedFor(error: unknown): boolean {
  return error instanceof Refusal && CLOSED.includes(error.code);
}
