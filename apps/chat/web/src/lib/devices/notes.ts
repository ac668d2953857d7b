/**
 * Encodes the notes with which a user's devices synchronise read positions, notification
 * preferences and drafts. This mirrors `Note`.
 */

import { BorshError, concat, Reader, Writer } from 'outvote-client/encoding';

/**
 * A notification preference's `level` is 0 for the default, 1 for always, 2 for mentions
 * and 3 for never.
 */
export type Note = { room: string } & (
  { kind: 'read'; next: number } | { kind: 'preference'; level: number } | { kind: 'draft'; text: string; reply: number | null }
);

const NOTEBOOK = 7;
/** The maximum total size of the notes in one message. A larger draft is not synchronised. */
const MAX_BYTES = 16 * 1024;

function encode(note: Note): Uint8Array {
  const writer = new Writer().u8(['read', 'preference', 'draft'].indexOf(note.kind)).string(note.room);
  switch (note.kind) {
    case 'read':
      return writer.u64(BigInt(note.next)).bytes();
    case 'preference':
      return writer.u8(note.level).bytes();
    case 'draft':
      return writer
        .string(note.text)
        .option(note.reply, (to, reply) => to.u64(BigInt(reply)))
        .bytes();
  }
}

/** Packs the notes, in order, into as few message contents as possible. */
export function linesOf(notes: readonly Note[]): Uint8Array[] {
  const lines: Uint8Array[][] = [];
  let free = 0;
  for (const bytes of notes.map(encode).filter(({ length }) => length <= MAX_BYTES)) {
    if (bytes.length > free) {
      lines.push([]);
      free = MAX_BYTES;
    }
    lines.at(-1)?.push(bytes);
    free -= bytes.length;
  }
  return lines.map((parts) => concat(new Writer().u8(NOTEBOOK).u32(parts.length).bytes(), ...parts));
}

function read(reader: Reader): Note {
  const kind = reader.u8();
  const room = reader.string(MAX_BYTES);
  switch (kind) {
    case 0:
      return { kind: 'read', room, next: Number(reader.u64()) };
    case 1:
      return { kind: 'preference', room, level: reader.u8() };
    case 2:
      return { kind: 'draft', room, text: reader.string(2 * MAX_BYTES), reply: reader.option(() => Number(reader.u64())) };
    default:
      throw new BorshError('this note needs a newer version of the app');
  }
}

/** Decodes the notes in a message, stopping at the first one that this version cannot read. */
export function notesIn(content: Uint8Array): Note[] {
  const reader = new Reader(content);
  const notes = [] as Note[];
  try {
    for (let left = reader.u8() === NOTEBOOK ? reader.u32() : 0; left > 0; left -= 1) {
      notes.push(read(reader));
    }
  } catch (error) {
    if (!(error instanceof BorshError)) {
      throw error;
    }
  }
  return notes;
}
