/**
 * What people write: texts, and what they do to earlier ones. Replicas order this and do not
 * interpret it.
 */

import { BorshError, Reader, Writer } from '../borsh.ts';
import { fromHex, toHex } from '../bytes.ts';

/** A message in some room. */
export type LineAddress = { room: string; index: number };
export type Text = {
  kind: 'text';
  text: string;
  reply: number | null;
  /** When it was said elsewhere, by a clock there, if it was imported. */
  saidUs: number | null;
  /** The message that this text reports to a moderator. */
  reported?: LineAddress | null;
};
export type File = Omit<Text, 'kind' | 'reported'> & {
  kind: 'file';
  /** SHA-256 of all its bytes. */
  file: string;
  size: number;
  name: string;
  media: string;
  /** Both 0 where it is no picture. */
  width: number;
  height: number;
};
export type Changed = { kind: 'changed'; person: string; name: string; change: number; untilUs: number };
export type Content =
  | Text
  | File
  | { kind: 'edit'; index: number; text: string }
  | { kind: 'reaction'; index: number; symbol: string; isOn: boolean }
  /** Written by the replicas. */
  | { kind: 'hidden'; index: number }
  | Changed
  | { kind: 'renamed'; title: string }
  /** Of a later version. A note is left out. */
  | { kind: 'unknown'; isNote: boolean };

export const FIRST_NOTE = 128;
const MOST_BYTES = 64 * 1024;

const text = (reader: Reader) => reader.string(MOST_BYTES);
const number = (reader: Reader) => Number(reader.u64());

const place = (reader: Reader): LineAddress => ({ room: text(reader), index: number(reader) });

/** The field that only reports have. What cannot be read as one is of a later version. */
function reportedIn(reader: Reader): Pick<Text, 'reported'> {
  try {
    return reader.isAtEnd ? {} : { reported: reader.option(place) };
  } catch {
    return {};
  }
}

/** What may follow in a later version is ignored. */
function read(kind: number, reader: Reader): Content {
  switch (kind) {
    case 0:
      return {
        kind: 'text',
        text: text(reader),
        reply: reader.option(number),
        saidUs: reader.option(number),
        ...reportedIn(reader),
      };
    case 1:
      return { kind: 'edit', index: number(reader), text: text(reader) };
    case 2:
      return { kind: 'reaction', index: number(reader), symbol: text(reader), isOn: reader.bool() };
    case 3: {
      const [file, size] = [toHex(reader.fixed(32)), reader.u32()];
      const [name, media, width, height] = [text(reader), text(reader), reader.u16(), reader.u16()];
      const rest = { text: text(reader), reply: reader.option(number), saidUs: reader.option(number) };
      return { kind: 'file', file, size, name, media, width, height, ...rest };
    }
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

/** Never an error: what cannot be read is of a version that this page does not know. */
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
      const writer = new Writer().u8(0).string(content.text).option(content.reply, index).option(content.saidUs, index);
      const { reported } = content;
      return (reported === undefined ? writer : writer.option(reported, (to, at) => index(to.string(at.room), at.index))).bytes();
    }
    case 'edit':
      return index(new Writer().u8(1), content.index).string(content.text).bytes();
    case 'reaction':
      return index(new Writer().u8(2), content.index).string(content.symbol).bool(content.isOn).bytes();
    case 'file': {
      const writer = new Writer()
        .u8(3)
        .fixed(fromHex(content.file) ?? new Uint8Array(), 32)
        .u32(content.size);
      writer.string(content.name).string(content.media).u16(content.width).u16(content.height).string(content.text);
      return writer.option(content.reply, index).option(content.saidUs, index).bytes();
    }
  }
}

/** A plain text, as replicas show what was written before there was more. */
export function contentOfText(said: string): Uint8Array {
  return encodeContent({ kind: 'text', text: said, reply: null, saidUs: null });
}
