/**
 * The chat of a made-up cluster: what the replicas' state machine does, as far as the page's tests
 * need it.
 */

import { fromHex, Reader, toHex, Writer } from 'outvote-client/encoding';
import type { Answer } from 'outvote-client/test-support/protocol';
import { digest } from 'outvote-client/verify';
import { BLOB_ID_BYTES, decodeContent } from '../../src/lib/chat/content.ts';
import { skeletonOf } from '../../src/lib/text/lookalike-names.ts';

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
export type Room = { access: 'public' | 'invite-only'; owner: string; members: Set<string>; direct: boolean };
type Outcome = { answer: Answer; message: Shown | null };

const refused = (code: string, message: string): Outcome => ({ answer: { refused: { code, message } }, message: null });

/** The agreed time of a block, unless a test sets the clock. */
export function timeOf(sequence: number): bigint {
  return 1_790_000_000_000_000n + BigInt(sequence);
}

export class Chat {
  readonly messages: Shown[] = [];
  readonly names = new Map<string, string>();
  readonly rooms = new Map<string, Room>();
  /** The users whose names looked alike before the rules refused such names. */
  readonly twins: string[] = [];
  /** The index of each blob's message, by the blob's ID. */
  readonly postedBlobs = new Map<string, number>();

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
      case 10: {
        const others = [...this.names].filter(([key]) => key !== author).map(([, other]) => other);
        if (others.includes(name)) {
          return refused('name-taken', `the name "${name}" belongs to another key: take another name`);
        } else if (others.some((other) => skeletonOf(other) === skeletonOf(name))) {
          return refused('name-too-similar', "this name looks like another user's name or display name");
        }
        this.names.set(author, name);
        return done;
      }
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
      case 21:
      case 31: {
        const notify = reader.list(16, (list) => toHex(list.fixed(32)));
        const content = toHex(reader.blob(MOST));
        const said = decodeContent(content);
        if (number === 31) {
          const blob = toHex(reader.fixed(BLOB_ID_BYTES));
          if (this.postedBlobs.has(blob)) {
            return refused('blob-posted', 'the file has already been posted');
          }
          this.postedBlobs.set(blob, this.next(name));
        }
        return this.#posted({ ...place, notify, content, text: said.kind === 'text' ? said.text : '' });
      }
      case 30:
        return {
          answer: {
            done: new Writer()
              .u8(30)
              .u64(BigInt(sequence))
              .u32(POSITION)
              .u64(2n ** 52n)
              .bytes(),
          },
          message: null,
        };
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
}
