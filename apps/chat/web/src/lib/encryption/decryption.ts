/** Decrypts the entries of encrypted rooms. All reads pass through this module. */

import { bytesOf, toHex, Writer } from 'outvote-client/encoding';
import { decodeContent, FIRST_NOTE, SEALED, SEALED_ASIDE, SEALING } from '../chat/content.ts';
import type { Entry } from '../chat/entries.ts';
import { hasRandomName } from '../chat/rooms.ts';
import { votedPoll } from '../polls/format.ts';
import { open, readEncrypted, secretOf } from './message.ts';
import { listIn } from './roster.ts';
import { readTitle, shownOf } from './title.ts';
import { nextTask } from '../browser/tasks.ts';
import type { People } from '../chat/people.ts';
import type { Devices } from './devices.ts';
import type { RoomDecryptor } from './room-decryptor.ts';
import type { EncryptedRoom } from './room.ts';

/**
 * The number of messages to decrypt per task. Without WebCrypto, each signature takes 4 ms to
 * verify.
 */
const atOnce = () => (globalThis.crypto.subtle === undefined ? 3 : 40);
/**
 * The content that replaces an invalid entry. It is an unknown system note, which is not displayed.
 */
const NOTHING = 'ff';
/** The content kind of a system note about a member. */
const CHANGED = FIRST_NOTE + 1;
const REACTION = 2;

/** What decryption needs besides the room. */
type Context = Pick<RoomDecryptor, 'marks' | 'noteReport'> & { devices: Pick<Devices, 'isDeviceOf'> };

const kindOf = ({ content }: Entry) => Number.parseInt(content.slice(0, 2) || '0', 16);
const idOf = ({ content }: Entry) => content.slice(2, 66);
/** Returns the salt of an entry that is still encrypted. */
export const saltOf = ({ content }: Entry) => content.slice(66, 130);
const isSealedLine = (entry: Entry) => [SEALED, SEALED_ASIDE].includes(kindOf(entry));
const numbersOf = ({ checked }: EncryptedRoom) => new Map(checked.rotations.map(({ id }, at) => [id, at + 1]));
const ignored = (entry: Entry): Entry => ({ ...entry, content: NOTHING, isHidden: false });

/** Returns true for an entry that can only occur in an encrypted room. */
export const showsEncryption = (entry: Entry) => isSealedLine(entry) || kindOf(entry) === SEALING;

/** K13: returns the entries with false names replaced. A false name halts an encrypted room. */
export function withVerifiedNames(people: People, entries: readonly Entry[], room?: EncryptedRoom): Entry[] {
  const corrected = (key: string, name: string) => {
    if (room !== undefined && people.contradicts(key, name)) {
      room.lie ||= 'name';
    }
    return people.corrected(key, name);
  };
  return entries.map((entry) => {
    const author = corrected(entry.key, entry.author);
    const note = kindOf(entry) === CHANGED ? decodeContent(entry.content) : null;
    if (note?.kind !== 'changed' || !people.contradicts(note.person, note.name)) {
      return author === entry.author ? entry : { ...entry, author };
    }
    const head = new Writer().u8(CHANGED).fixed(bytesOf(note.person), 32).string(corrected(note.person, note.name));
    return {
      ...entry,
      author,
      content: toHex(
        head
          .u8(note.change)
          .u64(BigInt.asUintN(64, BigInt(note.untilUs)))
          .bytes(),
      ),
    };
  });
}

/** Returns the entries with their encrypted content replaced by plaintext where possible. */
export async function decryptAll(encryption: RoomDecryptor, room: EncryptedRoom, entries: readonly Entry[]): Promise<Entry[]> {
  const known = numbersOf(room);
  const isNew = (entry: Entry) => isSealedLine(entry) && idOf(entry).length === 64 && !known.has(idOf(entry));
  if (room.seal === null || (!room.isHalted && entries.some(isNew))) {
    await room.refresh();
  }
  return decryptWithKnownKeys(encryption, room, entries);
}

/** Like `decryptAll`, but does not ask the replicas for new key rotations. */
export async function decryptWithKnownKeys(
  encryption: Context,
  room: EncryptedRoom,
  entries: readonly Entry[],
): Promise<Entry[]> {
  for (;;) {
    const count = room.keys.size;
    const known = numbersOf(room);
    const opened = [] as Entry[];
    while (opened.length < entries.length) {
      await (opened.length > 0 ? nextTask() : undefined);
      const some = entries.slice(opened.length, opened.length + atOnce());
      opened.push(...(await Promise.all(some.map((entry) => openOne(encryption, room, entry, known.get(idOf(entry)))))));
    }
    // Repeat if keys arrived meanwhile, because the room was notified of them before it had these
    // entries.
    if (room.keys.size === count || opened.every((entry) => entry.locked === undefined)) {
      return withoutForged(encryption, room, opened);
    }
  }
}

/**
 * K10: ignores plaintext messages after encryption began. Honest replicas reject those, so they
 * must be forged. The first rotation's position is unsigned, but a valid encrypted message also
 * proves that encryption had begun.
 */
function withoutForged({ marks }: Context, { name, checked }: EncryptedRoom, opened: readonly Entry[]): Entry[] {
  const before = hasRandomName(name) ? 0 : (marks.of(name)?.since ?? Infinity);
  const since = Math.min(before, ...opened.flatMap(({ index, secret }) => (secret === undefined ? [] : index)));
  if (since < before) {
    marks.set(name, { since });
  }
  const from = Math.min(since, checked.rotations[0]?.index ?? Infinity);
  const isPlain = (entry: Entry) =>
    entry.secret === undefined && entry.locked === undefined && !entry.isHidden && kindOf(entry) < FIRST_NOTE;
  return opened.map((entry) => (isPlain(entry) && entry.index >= from ? ignored(entry) : entry));
}

async function openOne(encryption: Context, room: EncryptedRoom, entry: Entry, number: number | undefined): Promise<Entry> {
  const kind = kindOf(entry);
  if (kind >= FIRST_NOTE) {
    // Hide the "room is now encrypted" note if the room was encrypted from the start.
    return (kind === SEALING && entry.index === 0) || entry.index < room.floor ? ignored(entry) : entry;
  }
  if (entry.isHidden || !isSealedLine(entry)) {
    // A deleted message has no signature, so only its kind is kept.
    return entry.index < room.floor ? ignored(entry) : entry.isHidden ? { ...entry, content: entry.content.slice(0, 2) } : entry;
  }
  const line = readEncrypted(bytesOf(entry.content));
  const isVote = votedPoll(entry) !== null;
  // A vote has its poll's key, which may be older than the voter's place on the roster.
  const list = isVote ? 0 : number === undefined ? null : listIn(room.checked, number, entry.key);
  if (line === null || number === undefined || list === null) {
    return ignored(entry);
  }
  const key = room.keys.get(idOf(entry));
  const secret = key === undefined ? room.reported.get(entry.index) : secretOf(key, line.salt);
  const opened = secret === undefined ? null : await open(line, secret);
  if (opened === null && key === undefined) {
    return { ...(number < room.firstKey ? ignored(entry) : entry), locked: entry.content };
  }
  if (opened === null || secret === undefined) {
    return ignored(entry);
  }
  const decrypted = { ...entry, secret: toHex(secret), salt: saltOf(entry) };
  // K10: the signing device must be on the author's device list.
  const isVerified = await encryption.devices.isDeviceOf(entry.key, list, toHex(opened.device));
  if (isVote && opened.content[0] === REACTION) {
    // G81: the vote counts either way, or linking the device later would change a closed result.
    return { ...decrypted, content: toHex(opened.content), ...(!isVerified && { isUnverified: true }) };
  } else if (isVote || !isVerified) {
    // G78: an entry with a vote tag cannot be deleted, so it must not act as anything else.
    return ignored(entry);
  }
  const title = readTitle(opened.content);
  const content = toHex(title === null ? opened.content : shownOf(opened.content, title));
  if (title !== null) {
    room.lastTitled = Math.max(room.lastTitled, number);
    encryption.marks.noteTitle(room.name, { ...title, index: entry.index, rotation: number });
  }
  const decoded = room.name.startsWith('@') ? decodeContent(content) : null;
  if (decoded?.kind === 'text' && decoded.reported && decoded.secret !== undefined) {
    encryption.noteReport(decoded.reported, bytesOf(decoded.secret));
  }
  return { ...decrypted, content };
}
