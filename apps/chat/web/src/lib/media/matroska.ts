/**
 * Removes the tags, which may include the location, from a Matroska or WebM file. This mirrors
 * `apps/chat/terminal/src/commands/matroska.rs`.
 */

import { type Blank, FileWindow } from './file-window.ts';

/** The first bytes of a file, which are the ID of its header. */
export const MATROSKA_SIGNATURE = '\x1a\x45\xdf\xa3';
/**
 * The elements whose contents are read as further elements: the segment, the list of tracks, a
 * track, and a cluster of frames. A recorder may leave their sizes open.
 */
const CONTAINERS = [0x18538067, 0x1654ae6b, 0xae, 0x1f43b675];
/**
 * The file's header, its two indexes, its duration and title, and its chapters. Like all elements
 * of the top levels, they have IDs of four bytes.
 */
const PLAIN_ELEMENTS = [0x1a45dfa3, 0x114d9b74, 0x1c53bb6b, 0x1549a966, 0x1043a770];
const TOP_LEVEL_ID_BYTES = 4;
const TAGS = 0x1254c367;
/** An element that players skip. It may still hold tags that an editor has replaced. */
const VOID = 0xec;
const TRACK_TYPE = 0x83;
/** The types of the tracks with pictures and with sound. */
const PLAIN_TRACKS = [1, 2];
/** A file with more elements than this counts as damaged. Each frame is one. */
const MAX_ELEMENTS = 2_000_000;
const MAX_NUMBER_BYTES = 8;

/** Splits off an ID or a size. The position of its first set bit is its length in bytes. */
function numberAt(bytes: Uint8Array, at: number): Uint8Array | null {
  const length = Math.clz32(bytes[at] ?? 0) - 23;
  return length <= MAX_NUMBER_BYTES && at + length <= bytes.length ? bytes.subarray(at, at + length) : null;
}

const valueOf = (bytes: Uint8Array) => bytes.reduce((value, byte) => value * 256 + byte, 0);

/** Returns a size without the bit that marks its length. */
const sizeOf = (bytes: Uint8Array) =>
  bytes.reduce((value, byte, at) => value * 256 + (at === 0 ? byte & (0xff >> bytes.length) : byte), 0);

/** Replaces an element's contents. Those that are too short for this are too short for a tag. */
function asVoid(start: number, length: number): Blank[] {
  const header = new Uint8Array(1 + MAX_NUMBER_BYTES);
  if (length < header.length) {
    return [];
  }
  new DataView(header.buffer).setBigUint64(1, BigInt(length - header.length));
  header.set([VOID, 1]);
  return [{ start, length, header }];
}

/**
 * Returns the file with its tags overwritten. Returns `null` if it is damaged, or has an attachment
 * or a track with anything but pictures and sound.
 */
export async function matroskaWithoutTags(file: Blob): Promise<Blob | null> {
  const window = new FileWindow(file);
  const blanks: Blank[] = [];
  let hasTrack = false;
  for (let at = 0, count = 0; at < file.size; count += 1) {
    const header = await window.read(at, 2 * MAX_NUMBER_BYTES);
    const id = numberAt(header, 0);
    const size = id && numberAt(header, id.length);
    if (id === null || size === null || count === MAX_ELEMENTS) {
      return null;
    }
    const name = valueOf(id);
    const start = at + id.length + size.length;
    const length = CONTAINERS.includes(name) ? 0 : sizeOf(size);
    at = start + length;
    if (at > file.size) {
      return null;
    } else if (name === TAGS) {
      blanks.push(...asVoid(start, length));
    } else if (name === VOID && length > 0) {
      blanks.push({ start, length, header: new Uint8Array() });
    } else if (name === TRACK_TYPE) {
      if (length > MAX_NUMBER_BYTES || !PLAIN_TRACKS.includes(valueOf(await window.read(start, length)))) {
        return null;
      }
      hasTrack = true;
    } else if (id.length >= TOP_LEVEL_ID_BYTES && !CONTAINERS.includes(name) && !PLAIN_ELEMENTS.includes(name)) {
      return null;
    }
  }
  return hasTrack ? window.blanked(blanks) : null;
}
