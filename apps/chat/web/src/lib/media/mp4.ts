/**
 * Removes the location from an MP4 or QuickTime file. A file is accepted only if each of its boxes
 * and tracks is either overwritten, or known to serve another purpose. This mirrors
 * `apps/chat/terminal/src/commands/video.rs`.
 */

import { concat, utf8 } from 'outvote-client/encoding';
import { type Blank, FileWindow } from './file-window.ts';
import { asLetters } from './files.ts';

/** The boxes with which a file can start. */
const FIRST_BOXES = ['ftyp', 'moov', 'mdat', 'wide', 'free', 'skip', 'pnot'];
/** The kinds of track that hold pictures, sound, depth or a timecode. */
const PLAIN_TRACKS = ['vide', 'soun', 'auxv', 'tmcd'];
/** The boxes that contain further boxes, among which there may be tags. */
const CONTAINERS = ['moov', 'trak', 'mdia', 'moof', 'traf'];
/** The boxes that hold the frames, or describe how to play them. */
const PLAIN_BOXES = (
  'ftyp styp pdin wide mdat sidx ssix prft mfra mvhd iods mvex tkhd edts tref trgr tapt ' +
  'load mdhd hdlr elng minf mfhd tfhd tfdt trun sbgp sgpd sdtp subs'
).split(' ');
/**
 * The boxes that players do not need: tags, unused space, the trailer of a Samsung phone, and two
 * boxes that WhatsApp adds.
 */
const TAG_BOXES = ['udta', 'meta', 'free', 'skip', 'sefd', 'beam', 'loop'];
/** The start of the `uuid` box in which video editors store their tags as XMP. */
const XMP_BOX = '\xbe\x7a\xcf\xcb\x97\xa9\x42\xe8\x9c\x71\x99\x94\x91\xe3\xaf\xac';
/** The tag with the place of a recording. */
const LOCATION_TAG = '\xa9xyz';
/** A file with more boxes than this counts as damaged, which limits the time and the memory. */
const MAX_BOXES = 100_000;
/** The same for the tracks, and for the boxes in a track's description or in a list of tags. */
const MAX_INNER_BOXES = 100;
/** The same for the bytes of all containers, which are loaded into memory. */
const MAX_LOADED_BYTES = 16 * 1024 * 1024;
const HEADER_BYTES = 8;
const LONG_HEADER_BYTES = 16;

/**
 * A box and its positions in the file. `contents` is whole for the containers and for everything
 * inside them. Of any other box, only the first bytes are loaded.
 */
type Box = { type: string; start: number; body: number; end: number; contents: Uint8Array };

/** The file is damaged, or has too many parts. */
class UnreadableError extends Error {}

/**
 * Returns true if a file with these first bytes consists of boxes, as an MP4 or QuickTime file
 * does. So do HEIC and AVIF pictures.
 */
export function hasBoxes(head: string): boolean {
  // A text such as "The free seats" starts with an impossible size.
  return head < '\t' && FIRST_BOXES.includes(head.slice(4, 8));
}

/** Reads the box that begins with `bytes`, at `start` in a list that ends at `last`. */
function boxAt(bytes: Uint8Array, start: number, last: number): Box {
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
  const isLong = view.getUint32(0) === 1 && bytes.length >= LONG_HEADER_BYTES;
  const header = isLong ? LONG_HEADER_BYTES : HEADER_BYTES;
  const size = isLong ? Number(view.getBigUint64(HEADER_BYTES)) : view.getUint32(0) || last - start;
  if (size < header || start + size > last) {
    throw new UnreadableError();
  }
  const type = asLetters(bytes.subarray(4, HEADER_BYTES));
  return { type, start, body: start + header, end: start + size, contents: bytes.subarray(header, size) };
}

/** Returns the boxes that are directly inside `parent`, after its first `skipped` bytes. */
function children({ body, end, contents }: Box, maxCount = MAX_INNER_BOXES, skipped = 0): Box[] {
  const boxes: Box[] = [];
  // QuickTime may end a list with four zero bytes.
  for (let start = body + skipped; end - start >= HEADER_BYTES;) {
    const box = boxAt(contents.subarray(start - body), start, end);
    if (boxes.push(box) > maxCount) {
      throw new UnreadableError();
    }
    start = box.end;
  }
  return boxes;
}

async function topLevel(window: FileWindow, size: number): Promise<Box[]> {
  const boxes: Box[] = [];
  let loaded = 0;
  for (let start = 0; size - start >= HEADER_BYTES;) {
    const box = boxAt((await window.read(start, LONG_HEADER_BYTES + XMP_BOX.length)).slice(), start, size);
    const length = CONTAINERS.includes(box.type) ? box.end - box.body : 0;
    loaded += length;
    if (boxes.push(box) > MAX_BOXES || loaded > MAX_LOADED_BYTES) {
      throw new UnreadableError();
    } else if (length > 0) {
      box.contents = (await window.read(box.body, length)).slice();
    }
    start = box.end;
  }
  return boxes;
}

/** Returns these boxes, and those in their containers at any depth. */
function withDescendants(top: readonly Box[]): Box[] {
  const boxes = [...top];
  // The loop also visits the boxes that it appends.
  for (const box of boxes) {
    if (CONTAINERS.includes(box.type)) {
      children(box, MAX_BOXES - boxes.length).forEach((child) => boxes.push(child));
    }
  }
  return boxes;
}

/** Follows a path of box types downwards, and returns the last box's contents. */
function contentsAt(parent: Box | undefined, [type, ...rest]: string[]): Uint8Array {
  if (parent === undefined || type === undefined) {
    return parent?.contents ?? new Uint8Array();
  }
  const child = children(parent).find((box) => box.type === type);
  return contentsAt(child, rest);
}

/** Returns what a track contains, such as `vide` or `soun`, or `''` if it does not say. */
const kindOf = (track: Box) => asLetters(contentsAt(track, ['mdia', 'hdlr']).subarray(8, 12));

/**
 * Returns true if a track cannot hold a location. An iPhone adds `mebx` tracks for the orientation
 * and for faces, and such a track declares the keys of all its values.
 */
function isHarmless(track: Box): boolean {
  if (PLAIN_TRACKS.includes(kindOf(track))) {
    return true;
  }
  const formats = asLetters(contentsAt(track, ['mdia', 'minf', 'stbl', 'stsd']));
  const isOnlyMebx = formats.slice(4, 8) === '\0\0\0\x01' && formats.slice(12, 16) === 'mebx';
  return isOnlyMebx && formats.includes('keyd') && !/keyd.{4}(?!com\.apple\.)|location|gps/is.test(formats);
}

/** Returns `undefined` instead of the result if the boxes that `read` needs are damaged. */
function unlessDamaged<T>(read: () => T): T | undefined {
  try {
    return read();
  } catch (error) {
    if (error instanceof UnreadableError) {
      return undefined;
    }
    throw error;
  }
}

/** Returns true for the standard tags of a music file, which must not be erased. */
function isTitleAndCover(tag: Box): boolean {
  // The box starts with a version number.
  const parts = tag.type === 'meta' ? children(tag, MAX_INNER_BOXES, 4) : [];
  const lists = parts.filter(({ type }) => type === 'ilst');
  return (
    lists.length > 0 &&
    parts.every(({ type }) => ['hdlr', 'ilst', 'free'].includes(type)) &&
    lists.every((list) => children(list).every(({ type }) => type !== LOCATION_TAG))
  );
}

/** Returns the boxes to overwrite, or `null` if the location may also be stored elsewhere. */
function tagsAmong(top: readonly Box[]): Box[] | null {
  // A HEIC or AVIF picture lists its Exif data in such a box, but stores it among the frames.
  if (top.some(({ type }) => type === 'meta')) {
    return null;
  }
  const boxes = withDescendants(top);
  const tracks = boxes.filter(({ type }) => type === 'trak');
  // Any other track could store positions among the frames, as those of action cameras do.
  if (tracks.length === 0 || tracks.length > MAX_INNER_BOXES || !tracks.every(isHarmless)) {
    return null;
  }
  const isSound = tracks.every((track) => kindOf(track) === 'soun');
  const tags: Box[] = [];
  let inspected = 0;
  for (const box of boxes) {
    const { type, body, end, contents } = box;
    const mayHaveTitle = isSound && type === 'udta' && contents.length === end - body;
    const inner = mayHaveTitle ? unlessDamaged(() => children(box, MAX_INNER_BOXES - inspected)) : undefined;
    if (inner !== undefined) {
      inspected += inner.length;
      tags.push(...inner.filter((tag) => unlessDamaged(() => isTitleAndCover(tag)) !== true));
    } else if (TAG_BOXES.includes(type) || (type === 'uuid' && asLetters(contents.subarray(0, XMP_BOX.length)) === XMP_BOX)) {
      tags.push(box);
    } else if (!CONTAINERS.includes(type) && !PLAIN_BOXES.includes(type)) {
      // A camera maker's own box may point to positions among the frames.
      return null;
    }
  }
  return tags;
}

/** Players skip a box of the type `free`. A long header has the box's size after its type. */
function asFree({ start, body, end }: Box): Blank {
  const longSize = new Uint8Array(8);
  new DataView(longSize.buffer).setBigUint64(0, BigInt(end - start));
  const header = concat(utf8('free'), longSize.subarray(0, body - start - HEADER_BYTES));
  return { start: start + 4, length: end - start - 4, header };
}

/** Returns the file with its tags overwritten, or `null` if it cannot be checked. */
export async function mp4WithoutTags(file: Blob): Promise<Blob | null> {
  const window = new FileWindow(file);
  try {
    const tags = tagsAmong(await topLevel(window, file.size));
    return tags && (await window.blanked(tags.map(asFree)));
  } catch (error) {
    return error instanceof UnreadableError ? null : Promise.reject(error);
  }
}
