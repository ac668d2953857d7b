/** Finds and removes location data in an MP4 or QuickTime file, without reading its frames. */

import { concat } from 'outvote-client/encoding';
import { asLetters } from './files.ts';
import { CAMERA_METADATA } from '../pictures/formats.ts';

/** Files with more boxes or more metadata than this are not searched, and count as suspect. */
const MAX_BOXES = 20_000;
const MAX_METADATA_BYTES = 16 * 1024 * 1024;
/** The same for the boxes inside another box, so that a crafted file causes few reads. */
const MAX_INNER_BOXES = 32;
const HEADER_BYTES = 16;
/** The boxes with which an MP4 or QuickTime file can start. */
const FIRST_BOXES = ['ftyp', 'moov', 'mdat', 'wide', 'free', 'skip', 'pnot'];
/** The formats and boxes in which action cameras, drones and dashcams record their route. */
const ROUTE_MARKERS = /gpmd|camm|djmd|rtmd|gps /;
/** The boxes of a movie or a track in which cameras store tags. Players do not need them. */
const TAG_BOXES = ['udta', 'meta'];
/** The kinds of track that hold pictures, sound, depth or a timecode. */
const PLAIN_TRACKS = ['vide', 'soun', 'auxv', 'tmcd'];

/** Positions in the file. `isWhole` is false if the box's stated size is missing or impossible. */
type Box = { type: string; start: number; body: number; end: number; isWhole: boolean };

const read = async (file: Blob, start: number, end: number) => new Uint8Array(await file.slice(start, end).arrayBuffer());
const readLetters = async (file: Blob, start: number, end: number) => asLetters(await read(file, start, end));

/** Lists the boxes in a box or in the whole file. Returns `null` if there are too many. */
async function boxesIn(file: Blob, inside?: Box): Promise<Box[] | null> {
  const boxes = [] as Box[];
  const parent = inside ?? { body: 0, end: file.size };
  for (let start = parent.body; start < parent.end;) {
    if (boxes.length === (inside === undefined ? MAX_BOXES : MAX_INNER_BOXES)) {
      return null;
    }
    const header = concat(await read(file, start, start + HEADER_BYTES), new Uint8Array(HEADER_BYTES));
    const view = new DataView(header.buffer);
    const [size, headerSize] = view.getUint32(0) === 1 ? [Number(view.getBigUint64(8)), 16] : [view.getUint32(0), 8];
    const isWhole = size >= headerSize && start + size <= parent.end;
    const end = isWhole ? start + size : parent.end;
    boxes.push({ type: asLetters(header.subarray(4, 8)), start, body: start + headerSize, end, isWhole });
    start = end;
  }
  return boxes;
}

/** Returns the boxes of these types that are directly inside `parent`. */
async function find(file: Blob, parent: Box | undefined, ...types: string[]): Promise<Box[]> {
  return ((await boxesIn(file, parent)) ?? []).filter(({ type, isWhole }) => isWhole && types.includes(type));
}

/**
 * Searches all top-level boxes except `mdat`. That box holds the compressed frames, which in a
 * large video often contain a metadata tag's four letters by chance.
 */
export async function mayContainLocation(file: Blob): Promise<boolean> {
  const head = await readLetters(file, 0, 8);
  // A text such as "The free seats" starts with an impossible size.
  if (head >= '\t' || !FIRST_BOXES.includes(head.slice(4))) {
    return false;
  }
  const boxes = await boxesIn(file);
  if (boxes === null) {
    return true;
  }
  const all = new Blob(boxes.filter(({ type }) => type !== 'mdat').map(({ start, end }) => file.slice(start, end)));
  if (all.size > MAX_METADATA_BYTES) {
    return true;
  }
  const letters = await readLetters(all, 0, all.size);
  return CAMERA_METADATA.test(letters) || ROUTE_MARKERS.test(letters);
}

/** Follows a path of box types downwards, and returns the last box's contents or `''`. */
async function contentsAt(file: Blob, parent: Box, [type, ...rest]: string[]): Promise<string> {
  if (type === undefined) {
    return parent.end - parent.body > MAX_METADATA_BYTES ? '' : readLetters(file, parent.body, parent.end);
  }
  const [child] = await find(file, parent, type);
  return child === undefined ? '' : contentsAt(file, child, rest);
}

/** Returns what a track contains, such as `vide` or `soun`, or `''` if it does not say. */
const kindOf = async (file: Blob, track: Box) => (await contentsAt(file, track, ['mdia', 'hdlr'])).slice(8, 12);

/**
 * Returns true if a track cannot hold a location. An iPhone adds `mebx` tracks for the orientation
 * and for faces, and such a track declares the keys of all its values.
 */
async function isHarmless(file: Blob, track: Box): Promise<boolean> {
  if (PLAIN_TRACKS.includes(await kindOf(file, track))) {
    return true;
  }
  const formats = await contentsAt(file, track, ['mdia', 'minf', 'stbl', 'stsd']);
  const isOnlyMebx = formats.slice(4, 8) === '\0\0\0\x01' && formats.slice(12, 16) === 'mebx';
  return isOnlyMebx && formats.includes('keyd') && !/keyd.{4}(?!com\.apple\.)|location|gps/is.test(formats);
}

/**
 * Returns the file without its location, or `null` if the location may remain. The tags are
 * overwritten and not cut out, because the file refers to its frames by their positions.
 */
export async function withoutLocation(file: Blob): Promise<Blob | null> {
  if (!(await mayContainLocation(file))) {
    return file;
  }
  const [movie] = await find(file, undefined, 'moov');
  const tracks = movie === undefined ? [] : await find(file, movie, 'trak');
  const kinds = await Promise.all(tracks.map((track) => kindOf(file, track)));
  const areHarmless = await Promise.all(tracks.map((track) => isHarmless(file, track)));
  // Any other track could store positions among the frames, as those of action cameras do.
  if (!kinds.includes('vide') || areHarmless.includes(false)) {
    return null;
  }
  const findAll = async (parents: (Box | undefined)[], ...types: string[]) =>
    (await Promise.all(parents.map((parent) => find(file, parent, ...types)))).flat();
  // A camera that knows its location may repeat it in a box of its maker's own format.
  if ((await findAll([undefined, movie, ...tracks], 'uuid')).length > 0) {
    return null;
  }
  const tags = await findAll([movie, ...tracks], ...TAG_BOXES);
  const parts: BlobPart[] = [];
  let copied = 0;
  for (const { start, body, end } of tags.sort((a, b) => a.start - b.start)) {
    // Players skip a box of the type `free`.
    parts.push(file.slice(copied, start + 4), 'free', file.slice(start + 8, body), new Uint8Array(end - body));
    copied = end;
  }
  const cleaned = new Blob([...parts, file.slice(copied)]);
  return (await mayContainLocation(cleaned)) ? null : cleaned;
}
