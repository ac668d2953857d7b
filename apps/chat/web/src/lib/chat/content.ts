/**
 * Encodes and decodes entry contents: messages, files, edits and reactions. Replicas order these
 * bytes without interpreting them.
 */

import { BorshError, bytesOf, fromHex, Reader, toHex, utf8, Writer } from 'outvote-client/encoding';

/** Identifies a message by its room and index. */
export type MessageAddress = { room: string; index: number };
export type Text = {
  kind: 'text';
  text: string;
  reply: number | null;
  /** For an imported message, its original time according to the source's clock. */
  originalTimeUs: number | null;
  /** The message that this text reports to a moderator. */
  reported?: MessageAddress | null;
  /** For an imported message, the name of its original author. */
  nick?: string;
  /** The secret that decrypts the reported message, if that message is encrypted. */
  secret?: string;
  /** U5: when the author wrote the text, by the author's own account. */
  writtenUs?: number;
  names?: Names;
  /** The poll as it was written. Only `readPoll` decides whether it counts as one (G80). */
  poll?: Poll;
};
/** A choice with 0 `places` is unlimited, and a poll whose `deadlineUs` is 0 never closes. */
export type Poll = { question: string; choices: readonly { label: string; places: number }[]; deadlineUs: number };
/** U16: the IDs of the unconfirmed messages that a text follows, and of the one that it quotes. */
export type Names = { salt: string; after: readonly string[]; quoted: string | null };
export type File = Omit<Text, 'kind' | 'reported' | 'secret' | 'writtenUs' | 'names' | 'poll'> & {
  kind: 'file';
  /** The SHA-256 digest of the whole file, or its blob ID if `blob` is set. */
  file: string;
  size: number;
  name: string;
  media: string;
  /** The width and height are both 0 if the file is not a picture. */
  width: number;
  height: number;
  /** The decryption key, if the file is encrypted. `file` then identifies the ciphertext. */
  key?: string;
  /** Set if the file is stored as a blob (content kind 8), outside the log. */
  blob?: BlobDetails;
};
/** The blob holds the preview, followed by the file. Only a voice message has a waveform. */
export type BlobDetails = { previewSize: number; durationMs: number; waveform: Uint8Array };
/** The fields of a message that identify and decrypt its file. */
export type FileReference = Pick<File, 'file' | 'size' | 'media' | 'key' | 'blob'>;
export type Changed = { kind: 'changed'; person: string; name: string; change: number; untilUs: number };
export type Content =
  | Text
  | File
  | { kind: 'edit'; index: number; text: string }
  | { kind: 'reaction'; index: number; symbol: string; isOn: boolean }
  /** System notes, which the replicas write. */
  | { kind: 'hidden'; index: number }
  | Changed
  | { kind: 'renamed'; title: string }
  /** Content from a newer version. Unknown system notes are not displayed. */
  | { kind: 'unknown'; isNote: boolean };

/** The content kind of an encrypted message. */
export const SEALED = 4;
/** The content kind of an encrypted edit or reaction. */
export const SEALED_ASIDE = 5;
/** Content kinds that only occur encrypted and are not displayed as rows. */
export const TITLE = 6;
export const NOTEBOOK = 7;
const BLOB = 8;
export const BLOB_ID_BYTES = 44;
export const MAX_WAVEFORM_LEVELS = 256;
export const FIRST_NOTE = 128;
/** The kind of the system note that marks where a room's encryption begins. */
export const SEALING = 132;
/** The kind of the system note that an encrypted message's original text was erased. */
export const ERASED = 133;
export const MESSAGE_ID_BYTES = 16;
export const MAX_CHOICES = 12;
const MAX_NAMED = 8;
const MAX_NICK_BYTES = 64;
const MAX_BYTES = 64 * 1024;

const text = (reader: Reader) => reader.string(MAX_BYTES);
const number = (reader: Reader) => Number(reader.u64());

const place = (reader: Reader): MessageAddress => ({ room: text(reader), index: number(reader) });

const key = (reader: Reader) => toHex(reader.fixed(32));

/**
 * Reads the optional trailing fields that are present. An undecodable field is assumed to come from
 * a newer version.
 */
function lastFields<T>(reader: Reader, fields: Record<keyof T, (reader: Reader) => unknown>): Partial<T> {
  const found: Partial<T> = {};
  try {
    for (const name of Object.keys(fields) as (keyof T)[]) {
      const value = reader.isAtEnd ? undefined : fields[name](reader);
      Object.assign(found, value === undefined ? {} : { [name]: value });
    }
  } catch {
    // Keep the fields that were decoded before the error.
  }
  return found;
}

/** Reads an imported author's nickname, and ignores it unless it is a plausible name. */
function nick(reader: Reader): string | undefined {
  const name = reader.option(text) ?? '';
  return /\P{White_Space}/u.test(name) && !/\p{Cc}/u.test(name) && utf8(name).length <= MAX_NICK_BYTES ? name : undefined;
}

const id = (reader: Reader) => toHex(reader.fixed(MESSAGE_ID_BYTES));
const names = (reader: Reader): Names => ({ salt: id(reader), after: reader.list(MAX_NAMED, id), quoted: reader.option(id) });

const poll = (reader: Reader): Poll => ({
  question: text(reader),
  choices: reader.list(MAX_CHOICES, () => ({ label: text(reader), places: reader.u16() })),
  deadlineUs: number(reader),
});

const TEXT_FIELDS = {
  reported: (reader: Reader) => reader.option(place),
  nick,
  secret: (reader: Reader) => reader.option(key) ?? undefined,
  writtenUs: (reader: Reader) => reader.option(number) ?? undefined,
  names: (reader: Reader) => reader.option(names) ?? undefined,
  poll: (reader: Reader) => reader.option(poll) ?? undefined,
};
const FILE_FIELDS = { key: (reader: Reader) => reader.option(key) ?? undefined, nick };

function readBlobFile(reader: Reader): File {
  const file = toHex(reader.fixed(BLOB_ID_BYTES));
  const secret = reader.option(key);
  const previewSize = reader.u32();
  const size = reader.u32();
  const name = text(reader);
  const media = text(reader);
  const width = reader.u16();
  const height = reader.u16();
  const blob = { previewSize, durationMs: reader.u32(), waveform: reader.blob(MAX_BYTES).slice(0, MAX_WAVEFORM_LEVELS) };
  const rest = { text: text(reader), reply: reader.option(number), originalTimeUs: reader.option(number) };
  return { kind: 'file', file, size, name, media, width, height, blob, ...rest, ...(secret !== null && { key: secret }) };
}

/** Decodes content of the given kind, ignoring trailing fields that a newer version may add. */
function read(kind: number, reader: Reader): Content {
  switch (kind) {
    case 0:
      return {
        kind: 'text',
        text: text(reader),
        reply: reader.option(number),
        originalTimeUs: reader.option(number),
        ...lastFields<Pick<Text, keyof typeof TEXT_FIELDS>>(reader, TEXT_FIELDS),
      };
    case 1:
      return { kind: 'edit', index: number(reader), text: text(reader) };
    case 2:
      return { kind: 'reaction', index: number(reader), symbol: text(reader), isOn: reader.bool() };
    case 3: {
      const file = toHex(reader.fixed(32));
      const size = reader.u32();
      const name = text(reader);
      const media = text(reader);
      const width = reader.u16();
      const height = reader.u16();
      const rest = { text: text(reader), reply: reader.option(number), originalTimeUs: reader.option(number) };
      return {
        kind: 'file',
        file,
        size,
        name,
        media,
        width,
        height,
        ...rest,
        ...lastFields<Pick<File, 'key' | 'nick'>>(reader, FILE_FIELDS),
      };
    }
    case BLOB:
      return { ...readBlobFile(reader), ...lastFields<Pick<File, 'nick'>>(reader, { nick }) };
    case SEALED_ASIDE:
    case TITLE:
    case NOTEBOOK:
      return { kind: 'unknown', isNote: true };
    case SEALING:
      return { kind: 'changed', person: '', name: '', change: SEALING, untilUs: 0 };
    case FIRST_NOTE:
      return { kind: 'hidden', index: number(reader) };
    case FIRST_NOTE + 1:
      return {
        kind: 'changed',
        person: toHex(reader.fixed(32)),
        name: text(reader),
        change: reader.u8(),
        untilUs: number(reader),
      };
    case FIRST_NOTE + 2:
      return { kind: 'renamed', title: text(reader) };
    default:
      return { kind: 'unknown', isNote: kind >= FIRST_NOTE };
  }
}

/**
 * Decodes content. Malformed content does not throw, but is treated as an unknown kind from a newer
 * version.
 */
export function decodeContent(hex: string): Content {
  const bytes = fromHex(hex) ?? new Uint8Array();
  const kind = bytes[0] ?? 0;
  try {
    return read(kind, new Reader(bytes.subarray(1)));
  } catch (error) {
    if (error instanceof BorshError) {
      return { kind: 'unknown', isNote: kind >= FIRST_NOTE };
    }
    throw error;
  }
}

export function encodeContent(content: Exclude<Content, { kind: 'hidden' | 'changed' | 'renamed' | 'unknown' }>): Uint8Array {
  const index = (writer: Writer, value: number) => writer.u64(BigInt(value));
  switch (content.kind) {
    case 'text': {
      const writer = new Writer().u8(0).string(content.text).option(content.reply, index).option(content.originalTimeUs, index);
      const { reported, writtenUs, names } = content;
      const secret = (reported && content.secret) ?? null;
      if (reported !== undefined || writtenUs !== undefined) {
        writer.option(reported ?? null, (to, at) => index(to.string(at.room), at.index));
      }
      if (secret !== null || writtenUs !== undefined) {
        // The byte 0 encodes the absent nickname, because the web app imports no messages.
        writer.u8(0).option(secret, (to, hex) => to.fixed(bytesOf(hex), 32));
      }
      if (writtenUs !== undefined) {
        writer.option(writtenUs, index);
      }
      if (writtenUs !== undefined && names !== undefined) {
        const id = (to: Writer, hex: string) => to.fixed(bytesOf(hex), MESSAGE_ID_BYTES);
        id(writer.u8(1), names.salt).u32(names.after.length);
        names.after.forEach((hex) => id(writer, hex));
        writer.option(names.quoted, id);
        if (content.poll !== undefined) {
          const { question, choices, deadlineUs } = content.poll;
          writer
            .u8(1)
            .string(question)
            .list(choices, (to, { label, places }) => to.string(label).u16(places));
          index(writer, deadlineUs);
        }
      }
      return writer.bytes();
    }
    case 'edit':
      return index(new Writer().u8(1), content.index).string(content.text).bytes();
    case 'reaction':
      return index(new Writer().u8(2), content.index).string(content.symbol).bool(content.isOn).bytes();
    case 'file': {
      if (content.blob !== undefined) {
        const { previewSize, durationMs, waveform } = content.blob;
        const writer = new Writer().u8(BLOB).fixed(bytesOf(content.file), BLOB_ID_BYTES);
        writer
          .option(content.key ?? null, (to, secret) => to.fixed(bytesOf(secret), 32))
          .u32(previewSize)
          .u32(content.size);
        writer.string(content.name).string(content.media).u16(content.width).u16(content.height).u32(durationMs).blob(waveform);
        return writer.string(content.text).option(content.reply, index).option(content.originalTimeUs, index).bytes();
      }
      const writer = new Writer()
        .u8(3)
        .fixed(fromHex(content.file) ?? new Uint8Array(), 32)
        .u32(content.size);
      writer.string(content.name).string(content.media).u16(content.width).u16(content.height).string(content.text);
      writer.option(content.reply, index).option(content.originalTimeUs, index);
      return (content.key === undefined ? writer : writer.u8(1).fixed(bytesOf(content.key), 32)).bytes();
    }
  }
}

/** G95: encodes the record of a deleted message, or returns `null` unless that was imported. */
export function encodeDeletedImport(index: number, author: string, message: Content): Uint8Array | null {
  if (message.kind !== 'text' && message.kind !== 'file') {
    return null;
  }
  const stamp = message.originalTimeUs === null ? /^\[log [\w :-]{1,32}\] /.exec(message.text)?.[0] : '';
  if (stamp === undefined) {
    return null;
  }
  const writer = new Writer().u8(2).u64(BigInt(index)).string('').bool(false);
  return writer
    .string(message.nick ?? author)
    .option(message.originalTimeUs, (to, timeUs) => to.u64(BigInt(timeUs)))
    .string(stamp)
    .bytes();
}

/**
 * Encodes plain text as content, as replicas do for messages from before structured content
 * existed.
 */
export function contentOfText(message: string): Uint8Array {
  return encodeContent({ kind: 'text', text: message, reply: null, originalTimeUs: null });
}
