/** Writes uncompressed ZIP archives. */

import { utf8 } from 'outvote-client/encoding';

const TABLE = Uint32Array.from({ length: 256 }, (_, byte) => {
  let value = byte;
  for (let bit = 0; bit < 8; bit += 1) {
    value = value & 1 ? (value >>> 1) ^ 0xedb88320 : value >>> 1;
  }
  return value;
});

/** Returns the checksum of `bytes`, continuing from the checksum of the bytes before them. */
export function crc32(bytes: Uint8Array, before = 0): number {
  let value = ~before;
  for (const byte of bytes) {
    value = (value >>> 8) ^ (TABLE[(value ^ byte) & 0xff] ?? 0);
  }
  return (value ^ 0xffffffff) >>> 0;
}

/** Encodes integers as little-endian fields of two, four or eight bytes. */
function fields(...parts: readonly (readonly [bytes: 2 | 4 | 8, value: number])[]): Uint8Array {
  const view = new DataView(new ArrayBuffer(parts.reduce((sum, [bytes]) => sum + bytes, 0)));
  let at = 0;
  for (const [bytes, value] of parts) {
    if (bytes === 2) {
      view.setUint16(at, value, true);
    } else {
      // All values fit in 32 bits, so the upper half of an eight-byte field stays zero.
      view.setUint32(at, value, true);
    }
    at += bytes;
  }
  return new Uint8Array(view.buffer);
}

/** The flag that declares file names to be UTF-8. */
const FLAGS = 0x0800;
/** The earliest date in the ZIP format. All entries use it, so that archives are reproducible. */
const FIRST_DAY = 0x21;

/** The largest entry count without ZIP64. An exported room may have more receipts than this. */
const MAX_PLAIN_ENTRIES = 0xffff;

/** Returns the archive's end records, for a central directory of this `length` at offset `at`. */
function end(entries: number, length: number, at: number): Uint8Array[] {
  const counted = Math.min(entries, MAX_PLAIN_ENTRIES);
  const plain = fields([4, 0x06054b50], [4, 0], [2, counted], [2, counted], [4, length], [4, at], [2, 0]);
  const wide = fields([4, 0x06064b50], [8, 44], [2, 45], [2, 45], [8, 0], [8, entries], [8, entries], [8, length], [8, at]);
  const locator = fields([4, 0x07064b50], [4, 0], [8, at + length], [4, 1]);
  return entries < MAX_PLAIN_ENTRIES ? [plain] : [wide, locator, plain];
}

/** A large file is given as a `Blob` with its checksum, so that it need not be in memory. */
export type ZipEntry = { name: string; content: string | Uint8Array | { data: Blob; checksum: number } };

/**
 * Returns the archive as a list of chunks. Throws an error with a message for the user if it would
 * exceed 4 GB.
 */
export function zip(files: readonly ZipEntry[]): (Uint8Array | Blob)[] {
  const parts: (Uint8Array | Blob)[] = [];
  const directory: Uint8Array[] = [];
  let at = 0;
  for (const { name, content } of files) {
    const called = utf8(name);
    const body = typeof content === 'string' ? utf8(content) : content;
    const [data, size, checksum] =
      'checksum' in body ? [body.data, body.data.size, body.checksum] : [body, body.length, crc32(body)];
    const about = [
      [2, 20],
      [2, FLAGS],
      [2, 0],
      [2, 0],
      [2, FIRST_DAY],
      [4, checksum],
      [4, size],
      [4, size],
      [2, called.length],
      [2, 0],
    ] as const;
    const head = fields([4, 0x04034b50], ...about);
    directory.push(fields([4, 0x02014b50], [2, 20], ...about, [2, 0], [2, 0], [2, 0], [4, 0], [4, at]), called);
    parts.push(head, called, data);
    at += head.length + called.length + size;
  }
  const length = directory.reduce((sum, part) => sum + part.length, 0);
  if (at + length >= 2 ** 32) {
    throw new Error('the room is larger than 4 GB. Export it in a terminal with `outvote chat export`');
  }
  return [...parts, ...directory, ...end(files.length, length, at)];
}
