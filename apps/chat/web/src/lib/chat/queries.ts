/** Encodes the chat's queries. This mirrors `ChatQuestion`. */

import { areEqual, fromHex, Writer } from 'outvote-client/encoding';
import { BLOB_ID_BYTES } from './content.ts';

export type Range = { before?: number; after?: number; limit: number };
export type Query =
  | { kind: 'rooms'; reader: Uint8Array | null; after: string | null; limit: number }
  | { kind: 'room'; room: string }
  | { kind: 'members'; room: string; reader: Uint8Array; limit: number }
  | ({ kind: 'history'; room: string; reader: Uint8Array } & Range)
  | { kind: 'identity'; key: string }
  | { kind: 'identity-by-name'; name: string }
  | { kind: 'rules' }
  | { kind: 'my-rooms'; seen: readonly (readonly [string, number])[]; limit: number }
  | ({ kind: 'entries'; room: string } & Range)
  | { kind: 'people'; room: string; after: string | null; limit: number }
  | { kind: 'directory'; startsWith: string; limit: number }
  | { kind: 'file'; room: string; author: string; file: string; from: number }
  | { kind: 'blob'; id: string }
  | { kind: 'storage' }
  | { kind: 'summary'; room: string; next: number }
  | { kind: 'tickets'; room: string }
  | { kind: 'ticket'; key: Uint8Array }
  | { kind: 'devices'; people: readonly { person: string; after: number }[] }
  | { kind: 'my-devices' }
  | { kind: 'user-of-key'; key: string }
  | { kind: 'offer'; key: Uint8Array }
  | { kind: 'titles' | 'seals'; rooms: readonly string[] }
  | { kind: 'hosts' }
  | { kind: 'twins' }
  | { kind: 'user-profiles'; after: number }
  | { kind: 'picture'; person: string }
  | { kind: 'poll'; room: string; index: number; after: number }
  | { kind: 'roster' | 'key-requests'; room: string }
  | { kind: 'rotations' | 'shared-keys'; room: string; after: number; reader: string };

/** A sentinel for the position before the first entry. */
const BEFORE_ALL = 2n ** 64n - 1n;

const key = (hex: string) => fromHex(hex) ?? new Uint8Array();
const place = (writer: Writer, at: number) => writer.u64(at < 0 ? BEFORE_ALL : BigInt(at));
const person = (writer: Writer, bytes: Uint8Array) => writer.fixed(bytes, 32);

function range(writer: Writer, { before, after, limit }: Range): Writer {
  return writer
    .option(before ?? null, place)
    .option(after ?? null, place)
    .u32(limit);
}

export function encodeQuery(query: Query): Uint8Array {
  switch (query.kind) {
    case 'rooms': {
      const writer = new Writer().u8(0).option(query.reader, person);
      return writer
        .option(query.after, (to, after) => to.string(after))
        .u32(query.limit)
        .bytes();
    }
    case 'room':
      return new Writer().u8(1).string(query.room).bytes();
    case 'members':
      return new Writer().u8(2).string(query.room).option(query.reader, person).u8(0).u32(query.limit).bytes();
    case 'history':
      return range(new Writer().u8(3).string(query.room), query).option(query.reader, person).bytes();
    case 'identity':
      return person(new Writer().u8(5), key(query.key)).bytes();
    case 'identity-by-name':
      return new Writer().u8(6).string(query.name).bytes();
    case 'rules':
      return Uint8Array.of(8);
    case 'my-rooms':
      return new Writer()
        .u8(10)
        .list(query.seen, (list, [room, next]) => list.string(room).u64(BigInt(next)))
        .u32(query.limit)
        .bytes();
    case 'entries':
      return range(new Writer().u8(11).string(query.room), query).bytes();
    case 'people':
      return new Writer()
        .u8(12)
        .string(query.room)
        .option(query.after, (writer, after) => writer.fixed(key(after), 32))
        .u32(query.limit)
        .bytes();
    case 'directory':
      return new Writer().u8(13).string(query.startsWith).u8(0).u32(query.limit).bytes();
    case 'file':
      return new Writer()
        .u8(14)
        .string(query.room)
        .fixed(key(query.author), 32)
        .fixed(key(query.file), 32)
        .u16(query.from)
        .bytes();
    case 'blob':
      return new Writer().u8(31).fixed(key(query.id), BLOB_ID_BYTES).bytes();
    case 'storage':
      return Uint8Array.of(32);
    case 'summary':
      return new Writer().u8(15).string(query.room).u64(BigInt(query.next)).bytes();
    case 'tickets':
      return new Writer().u8(16).string(query.room).bytes();
    case 'ticket':
      return new Writer().u8(17).fixed(query.key, 32).bytes();
    case 'devices':
      return new Writer()
        .u8(20)
        .list(query.people, (list, one) => person(list, key(one.person)).u32(one.after))
        .bytes();
    case 'my-devices':
      return Uint8Array.of(21);
    case 'user-of-key':
      return person(new Writer().u8(23).u32(1), key(query.key)).bytes();
    case 'offer':
      return new Writer().u8(22).fixed(query.key, 32).bytes();
    case 'titles':
    case 'seals':
      return new Writer()
        .u8(query.kind === 'titles' ? 18 : 24)
        .list(query.rooms, (list, room) => list.string(room))
        .bytes();
    case 'hosts':
      return Uint8Array.of(19);
    case 'twins':
      return Uint8Array.of(232);
    case 'user-profiles':
      return place(new Writer().u8(229), query.after).bytes();
    case 'picture':
      return person(new Writer().u8(230), key(query.person)).bytes();
    case 'poll':
      return place(place(new Writer().u8(231).string(query.room), query.index), query.after).bytes();
    case 'roster':
    case 'key-requests':
      return new Writer()
        .u8(query.kind === 'roster' ? 25 : 28)
        .string(query.room)
        .bytes();
    case 'rotations':
    case 'shared-keys': {
      const writer = new Writer().u8(query.kind === 'rotations' ? 26 : 27).string(query.room);
      return person(place(writer, query.after), key(query.reader)).bytes();
    }
  }
}

/**
 * The variant number of a replica-signed query, and the size of the replica ID, time and signature
 * that precede its inner query.
 */
const REPLICA_SIGNED = 30;
const REPLICA_SIGNATURE_BYTES = 2 + 8 + 64;

/** Returns true if `asked` is exactly `query`, wrapped in a replica's own signature. */
export function isReplicaSigned(asked: Uint8Array, query: Uint8Array): boolean {
  return asked[0] === REPLICA_SIGNED && areEqual(asked.subarray(1 + REPLICA_SIGNATURE_BYTES), new Writer().blob(query).bytes());
}

/** Returns the bytes that a user signs to authenticate a query. */
export function signedBody(reader: Uint8Array, askedUs: bigint, query: Uint8Array): Uint8Array {
  return new Writer().fixed(reader, 32).u64(askedUs).blob(query).bytes();
}

/**
 * Encodes a query with the user's signature, which is needed because only members may read a
 * private room.
 */
export function signedQuery(body: Uint8Array, signature: Uint8Array): Uint8Array {
  return new Writer().u8(9).fixed(body, body.length).fixed(signature, 64).bytes();
}
