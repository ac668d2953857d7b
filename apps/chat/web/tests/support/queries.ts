/** What the chat of a made-up cluster answers, in the bytes of `ChatAnswer`. */

import { fromHex, Reader, toHex, Writer } from 'outvote-client/encoding';
import type { Answer } from 'outvote-client/test-support/protocol';
import { BLOB_ID_BYTES, contentOfText, decodeContent } from '../../src/lib/chat/content.ts';
import { type Chat, POSITION, type Room, type Shown, timeOf } from './chat.ts';

export type RoomShown = { room: string; access: string; owner: string; members?: number; next_index?: number };

/** What a test changes of the answers. */
export type Changes = { messages?: (messages: Shown[]) => Shown[]; rooms?: (rooms: RoomShown[]) => RoomShown[] };

const refused = (code: string, message: string): Answer => ({ refused: { code, message } });
const text = (reader: Reader) => reader.string(1 << 20);
const key = (writer: Writer, hex: string) => writer.fixed(fromHex(hex || '00'.repeat(32)) ?? new Uint8Array(), 32);
const place = (writer: Writer, { index, sequence }: Shown) => writer.u64(BigInt(index)).u64(BigInt(sequence)).u32(POSITION);
const author = (writer: Writer, one: Shown) => key(writer.string(one.author), one.key).u64(one.timeUs ?? timeOf(one.sequence));

function entry(writer: Writer, one: Shown): void {
  const content = one.content === undefined ? contentOfText(one.text) : (fromHex(one.content) ?? new Uint8Array());
  author(place(writer, one), one).list(one.notify ?? [], key);
  writer.blob(one.hidden === true ? content.slice(0, 1) : content).bool(one.hidden === true);
}

function message(writer: Writer, one: Shown): void {
  author(place(writer, one).string(one.room), one).string(one.text).bool(false).bool(false);
}

export class Queries {
  readonly #chat: Chat;
  readonly #version: number;
  readonly #changes: Changes;
  /** The key of who asks, if they signed. */
  readonly #asker: string;

  constructor(chat: Chat, version: number, asker: string, changes: Changes) {
    this.#chat = chat;
    this.#version = version;
    this.#asker = asker;
    this.#changes = changes;
  }

  answer(query: Uint8Array): Answer {
    const reader = new Reader(query);
    const number = reader.u8();
    if (this.#version === 1 && number > 7) {
      return refused('bad-operation', 'this is no question');
    }
    try {
      const answer = [1, 2, 3, 11, 12, 15].includes(number) ? this.#aboutRoom(number, reader) : this.#general(number, reader);
      return answer instanceof Writer ? { done: answer.bytes() } : answer;
    } catch (error) {
      return refused('bad', String(error));
    }
  }

  #general(number: number, reader: Reader): Writer | Answer {
    const { names, rooms } = this.#chat;
    const identity = (writer: Writer, [hex, name]: [string, string]) => key(writer.string(name), hex).u64(1n);
    switch (number) {
      case 0: {
        const listed = [...rooms].filter(([, { access }]) => access === 'public' || this.#version === 1);
        const shown = listed.map(([name, room]) => this.#shown(name, room));
        return new Writer()
          .u8(128)
          .list(this.#changes.rooms?.(shown) ?? shown, (writer, one) => this.#view(writer, one))
          .u8(0);
      }
      case 5:
      case 6: {
        const wanted = number === 5 ? toHex(reader.fixed(32)) : text(reader);
        const found = [...names].find((pair) => pair[number - 5] === wanted);
        return found === undefined ? refused('not-registered', 'nobody is known so') : identity(new Writer().u8(133), found);
      }
      case 8:
        return new Writer().u8(134).u16(this.#version).u64(1n);
      case 10: {
        const seen = new Map(reader.list(1000, (list): [string, number] => [text(list), Number(list.u64())]));
        const own = [...rooms].filter(([, room]) => room.members.has(this.#asker));
        return new Writer()
          .u8(135)
          .list(own, (writer, [name, room]) => this.#summary(writer, name, room, seen.get(name) ?? Infinity))
          .u32(0);
      }
      case 13: {
        const start = text(reader);
        return new Writer()
          .u8(138)
          .list(
            [...names].filter(([, name]) => name.startsWith(start)),
            identity,
          )
          .u8(0);
      }
      // Every invitation is open, and leads to no room of its own.
      case 17:
        return new Writer().u8(142).u8(0).fixed(new Uint8Array(12), 12).u8(0).u8(0);
      // No room is renamed or encrypted, and nobody has a profile.
      case 18:
        return new Writer().u8(143).u32(0);
      case 24:
        return new Writer().u8(153).u32(0);
      case 229:
        return new Writer().u8(229).u32(0).u64(0n);
      case 232:
        return new Writer().u8(232).list(this.#chat.twins, key);
      case 31: {
        const index = this.#chat.postedBlobs.get(toHex(reader.fixed(BLOB_ID_BYTES)));
        const size = new Writer().u8(158).u64(0n);
        return index === undefined ? size.u8(0) : size.u8(1).u64(BigInt(index));
      }
      case 32:
        return new Writer()
          .u8(159)
          .u64(2n ** 40n)
          .u64(0n);
      default:
        return refused('bad-operation', 'this is no question');
    }
  }

  #aboutRoom(number: number, reader: Reader): Writer | Answer {
    const name = text(reader);
    const room = this.#chat.rooms.get(name);
    if (room === undefined || (this.#version > 1 && room.access === 'invite-only' && !room.members.has(this.#asker))) {
      return refused('no-such-room', `no room "${name}" is open to you`);
    }
    switch (number) {
      case 1:
        return this.#view(new Writer().u8(129), this.#shown(name, room));
      case 2:
        return new Writer()
          .u8(130)
          .list([...room.members], (writer, one) => this.#named(writer, one).u64(1n))
          .u8(0);
      case 3:
        return this.#page(new Writer().u8(131), name, reader, message);
      case 11:
        return this.#page(new Writer().u8(136), name, reader, entry);
      case 12: {
        const person = (writer: Writer, one: string) =>
          this.#named(writer, one)
            .u8(one === room.owner ? 2 : 0)
            .u64(1n)
            .u64(0n);
        return new Writer()
          .u8(137)
          .list([...room.members], person)
          .u32(0)
          .u8(0);
      }
      default:
        return this.#summary(new Writer().u8(140), name, room, Number(reader.u64()));
    }
  }

  #named(writer: Writer, hex: string): Writer {
    return key(writer, hex).string(this.#chat.names.get(hex) ?? '');
  }

  #shown(room: string, { access, owner, members }: Room): RoomShown {
    return { room, access, owner, members: members.size, next_index: this.#chat.next(room) };
  }

  #view(writer: Writer, { room, access, owner, members = 0, next_index = 0 }: RoomShown): Writer {
    return this.#named(writer.string(room).bool(access !== 'public'), owner)
      .u64(1n)
      .u64(BigInt(next_index))
      .u64(BigInt(members));
  }

  #page(writer: Writer, room: string, reader: Reader, write: typeof entry): Writer {
    const before = reader.option(() => reader.u64());
    const after = reader.option(() => reader.u64());
    const limit = reader.u32();
    const from = after === null || after > 2n ** 63n ? -1 : Number(after);
    const end = Number(before ?? 2n ** 62n);
    const inRoom = this.#chat.messages.filter((one) => one.room === room);
    const all = this.#changes.messages?.(inRoom) ?? inRoom;
    const inRange = all.filter(({ index }) => index > from && index < end);
    return writer.list(after === null ? inRange.slice(-limit) : inRange.slice(0, limit), write).u64(BigInt(all.length));
  }

  #summary(writer: Writer, name: string, room: Room, next: number): Writer {
    const asker = this.#asker;
    const isSaid = ({ content }: Shown) => content === undefined || ['text', 'file'].includes(decodeContent(content).kind);
    const said = this.#chat.messages.filter((one) => one.room === name && one.hidden !== true && isSaid(one));
    const news = said.filter((one) => one.index >= next && one.key !== asker);
    const named = (to: Writer, hex: string) => this.#named(to, hex);
    writer.string(name).bool(room.access !== 'public');
    writer.option(room.direct ? ([...room.members].find((one) => one !== asker) ?? asker) : null, named);
    writer
      .u64(1n)
      .u64(BigInt(this.#chat.next(name)))
      .u64(BigInt(room.members.size));
    writer
      .option(room.members.has(asker) ? asker : null, (to) => to.u8(room.owner === asker ? 2 : 0))
      .u64(0n)
      .u64(0n);
    writer
      .list(room.owner === '' ? [] : [room.owner], named)
      .u32(0)
      .option(said.at(-1) ?? null, entry);
    return writer.u32(news.length).u32(news.filter(({ notify }) => notify?.includes(asker)).length);
  }
}
