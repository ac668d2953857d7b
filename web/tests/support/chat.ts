/**
 * The chat of a made-up cluster: what the replicas' state machine does, as far as the page's tests
 * need it.
 */

import { Reader, Writer } from '../../src/lib/borsh.ts';
import { concat, fromHex, toHex } from '../../src/lib/bytes.ts';
import { contentOfText, decodeContent } from '../../src/lib/chat/content.ts';
import { digest } from '../../src/lib/verify/digest.ts';
import type { Answer } from '../../src/lib/verify/format.ts';

export const POSITION = 2;
const MOST = 1 << 20;

export type Shown = {
  index: number;
  sequence: number;
  room: string;
  author: string;
  key: string;
  text: string;
  receipt: string;
  timeUs?: bigint;
  content?: string;
  notify?: string[];
  hidden?: boolean;
};
type Room = { access: 'public' | 'invite-only'; owner: string; members: Set<string>; direct: boolean };
type Outcome = { answer: Answer; message: Shown | null };

/** The agreed time of a block, unless a test sets the clock. */
export function timeOf(sequence: number): bigint {
  return 1_790_000_000_000_000n + BigInt(sequence);
}

export function asJson(message: Shown) {
  const { receipt: _, timeUs, content, hidden = false, notify = [], ...shown } = message;
  const said = content ?? toHex(contentOfText(message.text));
  const place = { position: POSITION, time_us: timeUs ?? timeOf(message.sequence) };
  return { ...shown, ...place, edited: false, deleted: hidden, notify, hidden, content: hidden ? said.slice(0, 2) : said };
}

export class Chat {
  readonly messages: Shown[] = [];
  readonly names = new Map<string, string>();
  readonly rooms = new Map<string, Room>();
  readonly #files = new Map<string, Uint8Array[]>();

  /** The index of a room's next message. */
  next(room: string): number {
    return this.messages.filter((message) => message.room === room).length;
  }

  apply(payload: Uint8Array, author: string, sequence: number, timeUs: bigint): Outcome {
    const reader = new Reader(payload);
    const number = reader.u8();
    if (number === 19) {
      return this.#openDirect(author, toHex(reader.fixed(32)));
    }
    const name = reader.string(1024);
    const place = { room: name, sequence, timeUs, key: author, author: this.names.get(author) ?? '' };
    const done = { answer: { done: new Writer().u8(number).string(name).bytes() }, message: null };
    const room = this.rooms.get(name);
    switch (number) {
      case 0:
        if ([...this.names].some(([key, other]) => other === name && key !== author)) {
          return {
            answer: { refused: { code: 'name-taken', message: `the name "${name}" belongs to another key: take another name` } },
            message: null,
          };
        }
        this.names.set(author, name);
        return done;
      case 1:
        this.rooms.set(name, {
          access: reader.u8() === 0 ? 'public' : 'invite-only',
          owner: author,
          members: new Set([author]),
          direct: false,
        });
        return done;
      case 2:
        room?.members.add(author);
        return done;
      case 4:
        room?.members.add(toHex(reader.fixed(32)));
        return done;
      case 3:
      case 5:
        room?.members.delete(number === 3 ? author : toHex(reader.fixed(32)));
        return done;
      case 6:
        return this.#posted({ ...place, text: reader.string(MOST) });
      case 20:
        return this.#hidden(place, Number(reader.u64()));
      case 21: {
        const notify = reader.list(16, (list) => toHex(list.fixed(32)));
        const content = toHex(reader.blob(MOST));
        const said = decodeContent(content);
        return this.#posted({ ...place, notify, content, text: said.kind === 'text' ? said.text : '' });
      }
      case 22: {
        const file = toHex(reader.fixed(32));
        reader.fixed(6);
        this.#files.set(file, [...(this.#files.get(file) ?? []), reader.blob(MOST)]);
        return done;
      }
      default:
        return done;
    }
  }

  #openDirect(author: string, person: string): Outcome {
    const [smaller, larger] = [author, person].sort();
    const room = `@${toHex(digest(new TextEncoder().encode('outvote direct'), fromHex(smaller ?? '') ?? new Uint8Array(), fromHex(larger ?? '') ?? new Uint8Array()))}`;
    this.rooms.set(
      room,
      this.rooms.get(room) ?? { access: 'invite-only', owner: '', members: new Set([author, person]), direct: true },
    );
    return {
      answer: {
        done: new Writer()
          .u8(19)
          .string(room)
          .fixed(fromHex(person) ?? new Uint8Array(), 32)
          .bytes(),
      },
      message: null,
    };
  }

  #posted(said: Omit<Shown, 'index' | 'receipt'> & { timeUs: bigint }): Outcome {
    const message = { ...said, index: this.next(said.room), receipt: '' };
    this.rooms.get(said.room)?.members.add(said.key);
    const posted = new Writer().u8(6).string(said.room).u64(BigInt(message.index)).u64(BigInt(said.sequence)).u32(POSITION);
    return { answer: { done: posted.u64(said.timeUs).bytes() }, message };
  }

  #hidden(place: Omit<Shown, 'index' | 'receipt' | 'text'>, index: number): Outcome {
    const target = this.messages.find((message) => message.room === place.room && message.index === index);
    if (target !== undefined) {
      target.hidden = true;
    }
    const content = toHex(new Writer().u8(128).u64(BigInt(index)).bytes());
    const message = { ...place, index: this.next(place.room), receipt: '', text: '', content };
    return { answer: { done: new Writer().u8(20).string(place.room).u64(BigInt(index)).bytes() }, message };
  }

  /**
   * The answer to a question of the second version; `shown` is what this gateway shows of some
   * messages.
   */
  ask(question: Uint8Array, asker: string, shown: (messages: Shown[]) => Shown[]): unknown {
    const reader = new Reader(question);
    const number = reader.u8();
    if (number === 8) {
      return { kind: 'rules', version: 2, time_us: 1 };
    }
    if (number === 10) {
      const seen = new Map(reader.list(1000, (list): [string, number] => [list.string(1024), Number(list.u64())]));
      const own = [...this.rooms].filter(([, room]) => room.members.has(asker));
      return { kind: 'my-rooms', rooms: own.map(([name]) => this.#summary(name, asker, seen.get(name) ?? this.next(name))) };
    }
    if (number === 13) {
      const start = reader.string(1024);
      return {
        kind: 'directory',
        people: [...this.names].filter(([, name]) => name.startsWith(start)).map(([key, name]) => ({ key, name })),
        next: null,
      };
    }
    const name = reader.string(1024);
    const room = this.rooms.get(name);
    if (room === undefined || (room.access === 'invite-only' && !room.members.has(asker))) {
      throw new Error(`the room "${name}" is for its members: ask its owner for an invitation`);
    }
    switch (number) {
      case 11: {
        const [before, after] = [reader.option((one) => one.u64()), reader.option((one) => one.u64())];
        const limit = reader.u32();
        const from = after === null ? -1 : after > 2n ** 63n ? -1 : Number(after);
        const inRange = this.messages.filter((m) => m.room === name && m.index > from && m.index < Number(before ?? 2n ** 62n));
        const entries = shown(after === null ? inRange.slice(-limit) : inRange.slice(0, limit));
        return { kind: 'entries', entries: entries.map(asJson), next_index: this.next(name) };
      }
      case 12:
        return {
          kind: 'people',
          people: [...room.members].map((key) => ({
            key,
            name: this.names.get(key) ?? '',
            role: key === room.owner ? 'owner' : 'member',
            since_us: 1,
            muted_until_us: 0,
            banned_until_us: 0,
          })),
          next: null,
        };
      case 14: {
        reader.fixed(32);
        const bytes = concat(...(this.#files.get(toHex(reader.fixed(32))) ?? []));
        return { kind: 'file', size: bytes.length, data: toHex(bytes), next: null };
      }
      default:
        return { kind: 'summary', summary: this.#summary(name, asker, Number(reader.u64())) };
    }
  }

  #summary(name: string, asker: string, next: number) {
    const room = this.rooms.get(name) as Room;
    const isSaid = ({ content }: Shown) => content === undefined || ['text', 'file'].includes(decodeContent(content).kind);
    const said = this.messages.filter((m) => m.room === name && m.hidden !== true && isSaid(m));
    const news = said.filter(({ index, key }) => index >= next && key !== asker);
    const person = (key: string) => ({ key, name: this.names.get(key) ?? '' });
    const other = [...room.members].find((key) => key !== asker) ?? asker;
    const latest = said.at(-1);
    return {
      room: name,
      access: room.access,
      direct: room.direct ? person(other) : null,
      created_us: 1,
      next_index: this.next(name),
      members: room.members.size,
      role: room.members.has(asker) ? (room.owner === asker ? 'owner' : 'member') : null,
      muted_until_us: 0,
      banned_until_us: 0,
      owners: room.owner === '' ? [] : [person(room.owner)],
      moderators: [],
      latest: latest === undefined ? null : asJson(latest),
      unread: news.length,
      mentions: news.filter(({ notify }) => notify?.includes(asker)).length,
    };
  }
}
