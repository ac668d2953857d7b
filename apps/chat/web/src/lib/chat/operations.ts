/** Encodes the chat's operations. This mirrors `ChatOperation`. */

import type { BlobApproval } from 'outvote-client/blobs';
import { BorshError, bytesOf, fromHex, Reader, toHex, Writer } from 'outvote-client/encoding';
import { MAX_MEMBERS } from 'outvote-client/verify';
import { type DeviceList, writeList } from '../devices/list.ts';
import { type EncryptionOperation, writeEncryptionOperation } from '../encryption/operations.ts';
import { BLOB_ID_BYTES, contentOfText, type MessageAddress } from './content.ts';

export type Access = 'public' | 'invite-only';
export type Role = 'member' | 'moderator' | 'owner';
/** A blob's ID and a quorum of approvals, in ascending order of their replicas. */
export type ApprovedBlob = { id: string; approvals: readonly BlobApproval[] };
/** A device's push subscription. `levels` has the rooms whose level the user has chosen. */
export type PushRecord = {
  endpoint: string;
  vapidPrivate: Uint8Array;
  vapidPublic: Uint8Array;
  payload: Uint8Array;
  levels: readonly { room: string; level: number }[];
};
/** G83: an absent field stays unchanged, and an empty one is removed. */
export type ProfileChange = { displayName?: string; picture?: Uint8Array; sharesReading?: boolean };
export type Operation =
  | { kind: 'register'; name: string }
  | EncryptionOperation
  | { kind: 'create-room'; room: string; access: Access }
  | { kind: 'join' | 'leave' | 'claim-room' | 'stay-in-room'; room: string }
  /** G96: the members of `successor` cannot write in `room` until they choose to stay there. */
  | { kind: 'replace-room'; room: string; successor: string }
  | { kind: 'invite' | 'remove'; room: string; member: Uint8Array }
  /** Posts plain text. An outbox may still hold this operation. */
  | { kind: 'post'; room: string; text: string }
  /** Creates an invitation link, which is identified by its public key. */
  | {
      kind: 'create-ticket';
      key: Uint8Array;
      room: string;
      uses: number;
      untilUs: number;
      label: string;
      previous?: string;
      firstKey?: number;
    }
  /**
   * Accepts an invitation, signed by the invitation's key. A registered user needs no new name.
   * `salt` makes the operation hard to guess.
   */
  | { kind: 'redeem-ticket'; name: string; salt?: string; previous?: string }
  | { kind: 'revoke'; key: Uint8Array }
  | { kind: 'set-encryption-key'; key: Uint8Array; version: number }
  | ({ kind: 'set-devices' } & DeviceList)
  /** Opens or withdraws an offer that one new device can accept within ten minutes. */
  | { kind: 'offer-device'; key: Uint8Array; untilUs: bigint }
  /** Accepts a device offer. The offer's key signs it, in the new device's session. */
  | { kind: 'propose-device'; encryptionKey: Uint8Array; label: string }
  /** Replaces or removes this device's push subscription. */
  | { kind: 'set-push'; record: PushRecord | null }
  | { kind: 'open-direct'; person: Uint8Array }
  | ({ kind: 'set-profile' } & ProfileChange)
  | { kind: 'hide-message' | 'certify-poll'; room: string; index: number }
  | { kind: 'post-content'; room: string; notify: readonly string[]; content: Uint8Array }
  /** G93: replaces an encrypted message by a copy without the text that `edit` has replaced. */
  | { kind: 'erase-text'; room: string; index: number; edit: number; content: Uint8Array }
  | { kind: 'reserve-blob'; room: string; digest: Uint8Array; size: number }
  | { kind: 'post-blob'; room: string; notify: readonly string[]; content: Uint8Array; blob: ApprovedBlob }
  | { kind: 'drop-file'; room: string; author: Uint8Array; file: Uint8Array }
  | { kind: 'rename-room'; room: string; title: string; sign: string; hue: number | null }
  | { kind: 'set-role'; room: string; person: Uint8Array; role: Role }
  | { kind: 'restrict'; room: string; person: Uint8Array; what: 'mute' | 'ban'; untilUs: number };

export const NUMBERS: Record<Operation['kind'], number> = {
  register: 0,
  'create-room': 1,
  join: 2,
  leave: 3,
  invite: 4,
  remove: 5,
  post: 6,
  'create-ticket': 9,
  'redeem-ticket': 10,
  revoke: 12,
  'set-encryption-key': 8,
  'set-devices': 11,
  'offer-device': 17,
  'propose-device': 18,
  'open-direct': 19,
  'set-push': 29,
  admit: 13,
  'rotate-key': 14,
  'request-keys': 15,
  'share-keys': 16,
  'hide-message': 20,
  'post-content': 21,
  'drop-file': 23,
  'set-role': 24,
  restrict: 25,
  'claim-room': 26,
  'rename-room': 27,
  'reserve-blob': 30,
  'post-blob': 31,
  'set-profile': 227,
  'certify-poll': 228,
  'erase-text': 234,
  'replace-room': 235,
  'stay-in-room': 236,
};
export const ROLES: readonly Role[] = ['member', 'moderator', 'owner'];
const MAX_BYTES = 64 * 1024;
const MAX_MENTIONS = 16;
/** A zero placeholder for fields that only encrypted rooms use. */
const NONE = '00'.repeat(32);

function writePushRecord(writer: Writer, { endpoint, vapidPrivate, vapidPublic, payload, levels }: PushRecord): void {
  writer.string(endpoint).fixed(vapidPrivate, 32).fixed(vapidPublic, 65).blob(payload);
  // Level 0 gives all other rooms the usual default.
  writer.u8(0).list(levels, (list, { room, level }) => list.string(room).u8(level));
}

export function encodeOperation(operation: Operation): Uint8Array {
  const writer = new Writer().u8(NUMBERS[operation.kind]);
  switch (operation.kind) {
    case 'register':
      return writer.string(operation.name).bytes();
    case 'redeem-ticket':
      return writer
        .string(operation.name)
        .fixed(bytesOf((operation.salt ?? NONE) + (operation.previous ?? NONE)), 64)
        .bytes();
    case 'revoke':
      return writer.fixed(operation.key, 32).bytes();
    case 'set-encryption-key':
      return writer.fixed(operation.key, 32).u32(operation.version).bytes();
    case 'set-devices':
      return writeList(writer, operation).bytes();
    case 'offer-device':
      return writer.fixed(operation.key, 32).u64(operation.untilUs).bytes();
    case 'propose-device':
      return writer.fixed(operation.encryptionKey, 32).string(operation.label).bytes();
    case 'set-push':
      return writer.option(operation.record, writePushRecord).bytes();
    case 'open-direct':
      return writer.fixed(operation.person, 32).bytes();
    case 'set-profile':
      return writer
        .option(operation.displayName ?? null, (to, name) => to.string(name))
        .option(operation.picture ?? null, (to, picture) => to.blob(picture))
        .option(operation.sharesReading ?? null, (to, isOn) => to.bool(isOn))
        .bytes();
    case 'create-ticket': {
      const { key, room, uses, untilUs, label, previous = NONE, firstKey = 0 } = operation;
      return writer
        .fixed(key, 32)
        .u8(0)
        .string(room)
        .fixed(bytesOf(previous), 32)
        .u64(BigInt(firstKey))
        .u16(uses)
        .u64(BigInt(untilUs))
        .string(label)
        .bytes();
    }
    default:
      writer.string(operation.room);
  }
  switch (operation.kind) {
    case 'create-room':
      writer.u8(operation.access === 'public' ? 0 : 1);
      break;
    case 'invite':
    case 'remove':
      writer.fixed(operation.member, 32);
      break;
    case 'post':
      writer.string(operation.text);
      break;
    case 'hide-message':
    case 'certify-poll':
      writer.u64(BigInt(operation.index));
      break;
    case 'post-content':
    case 'post-blob':
      writer.list(operation.notify, (list, key) => list.fixed(fromHex(key) ?? new Uint8Array(), 32)).blob(operation.content);
      if (operation.kind === 'post-blob') {
        const { id, approvals } = operation.blob;
        writer.fixed(bytesOf(id), BLOB_ID_BYTES);
        writer.list(approvals, (list, { replica, timeUs, signature }) => list.u16(replica).u64(timeUs).fixed(signature, 64));
      }
      break;
    case 'replace-room':
      writer.string(operation.successor);
      break;
    case 'erase-text':
      writer.u64(BigInt(operation.index)).u64(BigInt(operation.edit)).blob(operation.content);
      break;
    case 'reserve-blob':
      writer.fixed(operation.digest, 32).u64(BigInt(operation.size));
      break;
    case 'drop-file':
      writer.fixed(operation.author, 32).fixed(operation.file, 32);
      break;
    case 'rename-room':
      writer
        .string(operation.title)
        .string(operation.sign)
        .option(operation.hue, (to, hue) => to.u16(hue));
      break;
    case 'set-role':
      writer.fixed(operation.person, 32).u8(ROLES.indexOf(operation.role));
      break;
    case 'restrict':
      writer
        .fixed(operation.person, 32)
        .u8(operation.what === 'mute' ? 0 : 1)
        .u64(BigInt(operation.untilUs));
      break;
    case 'admit':
    case 'rotate-key':
    case 'request-keys':
    case 'share-keys':
      writeEncryptionOperation(writer, operation);
      break;
    default:
  }
  return writer.bytes();
}

/** A post to a room, decoded from `post`, `post-content` or `post-blob`. */
export type Written = { room: string; notify: string[]; content: Uint8Array; blob?: ApprovedBlob };

export function encodeWritten({ blob, ...post }: Written): Uint8Array {
  return encodeOperation(blob === undefined ? { kind: 'post-content', ...post } : { kind: 'post-blob', ...post, blob });
}

function readApprovedBlob(reader: Reader): ApprovedBlob {
  const approval = (): BlobApproval => ({ replica: reader.u16(), timeUs: reader.u64(), signature: reader.fixed(64) });
  return { id: toHex(reader.fixed(BLOB_ID_BYTES)), approvals: reader.list(MAX_MEMBERS, approval) };
}

/** Decodes a post operation. Returns `null` if the bytes are anything else. */
export function decodeWritten(bytes: Uint8Array): Written | null {
  return decoded(bytes, (number, reader) => {
    if (![NUMBERS.post, NUMBERS['post-content'], NUMBERS['post-blob']].includes(number)) {
      return null;
    }
    const room = reader.string(MAX_BYTES);
    if (number === NUMBERS.post) {
      return { room, notify: [], content: contentOfText(reader.string(MAX_BYTES)) };
    }
    const post = { room, notify: reader.list(MAX_MENTIONS, (list) => toHex(list.fixed(32))), content: reader.blob(MAX_BYTES) };
    return number === NUMBERS['post-blob'] ? { ...post, blob: readApprovedBlob(reader) } : post;
  });
}

/** Returns the entry that an operation deletes, or `null` for any other operation. */
export function decodeDeletion(bytes: Uint8Array): MessageAddress | null {
  return decoded(bytes, (number, reader) =>
    number === NUMBERS['hide-message'] ? { room: reader.string(MAX_BYTES), index: Number(reader.u64()) } : null,
  );
}

/** Returns true if the operation removes or bans somebody from the room, or may revoke a device. */
export function isExclusion(operation: Uint8Array, room: string): boolean {
  // A restriction ends with its kind and its end time.
  const isRemoval = operation[0] === NUMBERS.remove || (operation[0] === NUMBERS.restrict && operation.at(-9) === 1);
  return operation[0] === NUMBERS['set-devices'] || (isRemoval && new Reader(operation.subarray(1)).string(MAX_BYTES) === room);
}

export function decoded<T>(bytes: Uint8Array, read: (number: number, reader: Reader) => T | null): T | null {
  try {
    const reader = new Reader(bytes);
    const value = read(reader.u8(), reader);
    if (value !== null) {
      reader.end();
    }
    return value;
  } catch (error) {
    if (error instanceof BorshError) {
      return null;
    }
    throw error;
  }
}
