/**
 * Detects a picture's format and whether it is animated. Also strips everything that is not needed
 * to draw it, because metadata can reveal where the picture was taken.
 */

import { concat } from 'outvote-client/encoding';
import { asLetters } from '../media/files.ts';
import { crc32 } from '../encoding/zip.ts';

/** The magic bytes of each format. */
const SIGNATURES: readonly (readonly [string, RegExp])[] = [
  ['image/jpeg', /^\xff\xd8\xff/],
  ['image/png', /^\x89PNG\r\n\x1a\n/],
  ['image/gif', /^GIF8[79]a/],
  ['image/webp', /^RIFF.{4}WEBP/s],
  ['image/avif', /^.{4}ftyp(?:.{4})*?avi[fs]/s],
  ['image/heic', /^.{4}ftyp(?:hei[cxms]|hev[cx]|mif1|msf1)/s],
  ['image/tiff', /^(?:II[*+]\0|MM\0[*+])/],
  ['image/jxl', /^\0\0\0\x0cJXL /],
];

/**
 * Detects a picture's media type from its bytes. Returns `null` if the format is not recognised.
 */
export function mediaOf(bytes: Uint8Array): string | null {
  const head = asLetters(bytes.subarray(0, 40));
  return SIGNATURES.find(([, signature]) => signature.test(head))?.[0] ?? null;
}

/** A picture without its metadata, and whether it is animated. */
export type Bare = { bytes: Uint8Array; isMoving: boolean };

/** A picture with more segments or chunks counts as damaged, which limits time and memory. */
const MAX_PARTS = 100_000;

/** The metadata remover for each format. Each throws a `RangeError` on a damaged file. */
const STRIPPERS: Record<string, (bytes: Uint8Array, view: DataView) => Bare> = {
  'image/jpeg': bareJpeg,
  'image/png': barePng,
  'image/gif': bareGif,
  'image/webp': bareWebp,
};

/**
 * Removes a picture's metadata without changing its pixels. Returns `null` for an unsupported
 * format or a damaged file.
 */
export function stripped(bytes: Uint8Array): Bare | null {
  try {
    return STRIPPERS[mediaOf(bytes) ?? '']?.(bytes, viewOf(bytes)) ?? null;
  } catch {
    return null;
  }
}

const viewOf = (bytes: Uint8Array) => new DataView(bytes.buffer, bytes.byteOffset, bytes.length);
const wordAt = (bytes: Uint8Array, at: number, length = 4) => asLetters(bytes.subarray(at, at + length));

/** Throws unless a picture's parts can be told apart, because metadata could pass for pixels. */
function expectIntact(isIntact: boolean): void {
  if (!isIntact) {
    throw new RangeError('the picture is damaged');
  }
}

/** Unlike `concat`, this takes more parts than a function can have arguments. */
function joined(parts: readonly Uint8Array[]): Uint8Array {
  const bytes = new Uint8Array(parts.reduce((sum, { length }) => sum + length, 0));
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}

const ORIENTATION = 0x112;

const fromLetters = (letters: string) => Uint8Array.from(letters, (letter) => letter.charCodeAt(0));

/**
 * Reduces Exif data to its orientation tag, which takes 26 bytes, and puts `header` in front.
 * Returns no bytes if the data has no such tag or is damaged.
 */
function orientationOnly(exif: Uint8Array, header: string): Uint8Array {
  const tiff = exif.subarray(wordAt(exif, 0) === 'Exif' ? 6 : 0);
  const view = viewOf(tiff);
  const isLittle = wordAt(tiff, 0, 2) === 'II';
  try {
    const first = view.getUint32(4, isLittle);
    for (let entry = 0; entry < view.getUint16(first, isLittle); entry += 1) {
      const at = first + 2 + 12 * entry;
      if (view.getUint16(at, isLittle) === ORIENTATION) {
        const side = String.fromCharCode(view.getUint16(at + 8, isLittle));
        return fromLetters(`${header}MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0${side}\0\0\0\0\0\0`);
      }
    }
  } catch {
    // Browsers ignore damaged Exif data, too.
  }
  return new Uint8Array();
}

/**
 * Viewers skip stray bytes between a JPEG's segments. More than this many, apart from padding,
 * suggest a wrong length.
 */
const MAX_STRAY_BYTES = 16;
const JPEG_END = 0xd9;
const JPEG_SCAN = 0xda;

const isPadding = (byte = 0) => byte === 0 || byte === 0xff;
const isRestart = (marker = 0) => marker >> 3 === 0xd0 >> 3;

/** Returns the position of the next marker that is no restart marker, or else the file's length. */
function nextMarker(bytes: Uint8Array, from: number): number {
  let at = bytes.indexOf(0xff, from);
  while (at >= 0 && (isPadding(bytes[at + 1]) || isRestart(bytes[at + 1]))) {
    at = bytes.indexOf(0xff, at + 1);
  }
  return at < 0 ? bytes.length : at;
}

/** Returns what remains of a segment. Of the application segments, only the colours' ones stay. */
function keptOfSegment(marker: number, segment: Uint8Array): Uint8Array {
  const is = (expected: number, name: string) => marker === expected && wordAt(segment, 4, name.length) === name;
  if (is(0xe0, 'JFIF\0') && segment.length >= 16) {
    // The bytes after the pixel density are a thumbnail, which may show the uncropped picture.
    return new Uint8Array([0xff, 0xe0, 0, 16, ...segment.subarray(4, 16), 0, 0]);
  } else if (is(0xe1, 'Exif')) {
    return orientationOnly(segment.subarray(4), '\xff\xe1\0\x22Exif\0\0');
  }
  return marker < 0xe0 || is(0xe2, 'ICC_PROFILE\0') || is(0xee, 'Adobe') ? segment : new Uint8Array();
}

/**
 * Strips a JPEG's metadata and everything after its end marker, where phones append further
 * pictures and videos.
 */
function bareJpeg(bytes: Uint8Array, view: DataView): Bare {
  const parts = [bytes.subarray(0, 2)];
  for (let end = 2; ;) {
    const at = nextMarker(bytes, end);
    const strayCount = bytes.subarray(end, at).reduce((count, byte) => count + Number(!isPadding(byte)), 0);
    expectIntact(strayCount <= MAX_STRAY_BYTES && parts.length <= MAX_PARTS);
    // A file that is cut off can still be drawn in part, so its end counts as an end marker.
    const marker = bytes[at + 1] ?? JPEG_END;
    if (marker === JPEG_END) {
      return { bytes: joined([...parts, Uint8Array.of(0xff, JPEG_END)]), isMoving: false };
    }
    const isKnown = (marker >= 0xc0 && marker <= 0xcf) || (marker >= JPEG_SCAN && marker <= 0xef) || marker === 0xfe;
    end = at + 2 + view.getUint16(at + 2);
    expectIntact(isKnown && end >= at + 4 && end <= bytes.length);
    // The compressed pixels follow the scan's header.
    end = marker === JPEG_SCAN ? nextMarker(bytes, end) : end;
    parts.push(keptOfSegment(marker, bytes.subarray(at, end)));
  }
}

const PNG_CHUNKS = /IHDR|PLTE|IDAT|IEND|tRNS|gAMA|cHRM|sRGB|iCCP|cICP|acTL|fcTL|fdAT/;

function pngOrientation(exif: Uint8Array): Uint8Array {
  const chunk = orientationOnly(exif, '\0\0\0\x1aeXIf');
  const checksum = new Uint8Array(4);
  viewOf(checksum).setUint32(0, crc32(chunk.subarray(4)));
  return chunk.length === 0 ? chunk : concat(chunk, checksum);
}

function barePng(bytes: Uint8Array, view: DataView): Bare {
  const parts = [bytes.subarray(0, 8)];
  let isMoving = false;
  for (let at = 8, name = '', count = 0; name !== 'IEND'; count += 1) {
    const end = at + 12 + view.getUint32(at);
    expectIntact(end <= bytes.length && count < MAX_PARTS);
    name = wordAt(bytes, at + 4);
    isMoving ||= name === 'acTL';
    if (PNG_CHUNKS.test(name)) {
      parts.push(bytes.subarray(at, end));
    } else if (name === 'eXIf') {
      parts.push(pngOrientation(bytes.subarray(at + 8, end - 4)));
    }
    at = end;
  }
  return { bytes: joined(parts), isMoving };
}

const WEBP_CHUNKS = /VP8[ LX]|ALPH|ANIM|ANMF|ICCP/;
const WEBP_PIXELS = /VP8[ L]|ANMF/;
/** The WebP header flags that announce Exif and XMP metadata. */
const WEBP_EXIF = 0b1000;
const WEBP_XMP = 0b0100;

function bareWebp(bytes: Uint8Array, view: DataView): Bare {
  const parts = [bytes.subarray(0, 12)];
  let isMoving = false;
  let hasExif = false;
  let hasPixels = false;
  // Viewers draw a file whose stated size is too large, as long as only metadata is missing.
  const last = Math.min(view.getUint32(4, true) + 8, bytes.length);
  for (let at = 12, count = 0; at + 8 <= last; count += 1) {
    expectIntact(count < MAX_PARTS);
    const name = wordAt(bytes, at);
    const length = view.getUint32(at + 4, true);
    const end = at + 8 + length + (length % 2);
    isMoving ||= name === 'ANIM';
    hasPixels ||= WEBP_PIXELS.test(name);
    if (WEBP_CHUNKS.test(name)) {
      // A size that is too large would take in the metadata that follows.
      expectIntact(at + 8 + length <= last);
      parts.push(bytes.subarray(at, at + 8 + length), new Uint8Array(length % 2));
    } else if (name === 'EXIF') {
      const chunk = orientationOnly(bytes.subarray(at + 8, end), 'EXIF\x1a\0\0\0');
      parts.push(chunk);
      hasExif ||= chunk.length > 0;
    }
    at = end;
  }
  expectIntact(hasPixels);
  const bare = joined(parts);
  const head = viewOf(bare);
  head.setUint32(4, bare.length - 8, true);
  if (wordAt(bare, 12) === 'VP8X') {
    head.setUint8(20, head.getUint8(20) & ~(hasExif ? WEBP_XMP : WEBP_XMP | WEBP_EXIF));
  }
  return { bytes: bare, isMoving };
}

function bareGif(bytes: Uint8Array, view: DataView): Bare {
  const FRAME = 0x2c;
  const EXTENSION = 0x21;
  const CONTROL = 0x21f9;
  const END = 0x3b;
  const colours = (flags: number) => (flags & 0x80 ? 6 << (flags & 7) : 0);
  let at = 13 + colours(view.getUint8(10));
  let frames = 0;
  const parts = [bytes.subarray(0, at)];
  // Some programs omit the GIF trailer byte.
  for (let count = 0; at !== bytes.length && view.getUint8(at) !== END; count += 1) {
    const isFrame = view.getUint8(at) === FRAME;
    expectIntact((isFrame || view.getUint8(at) === EXTENSION) && count < MAX_PARTS);
    let end = at + (isFrame ? 11 + colours(view.getUint8(at + 9)) : 2);
    while (view.getUint8(end) !== 0) {
      end += 1 + view.getUint8(end);
    }
    // The `NETSCAPE` extension block holds the animation's loop count.
    if (isFrame || view.getUint16(at) === CONTROL || wordAt(bytes, at + 3, 8) === 'NETSCAPE') {
      parts.push(bytes.subarray(at, end + 1));
    }
    at = end + 1;
    frames = frames + Number(isFrame);
  }
  return { bytes: joined([...parts, Uint8Array.of(END)]), isMoving: frames > 1 };
}

/** Returns true for an animated AVIF. */
export function isAnimatedAvif(bytes: Uint8Array): boolean {
  return /^.{4}ftyp(?:.{4})*?avis/s.test(wordAt(bytes, 0, 40));
}

/** Returns true for a motion photo, which is a picture with a video after it. */
export function hasAppendedVideo(bytes: Uint8Array): boolean {
  const F = 0x66;
  for (let at = bytes.indexOf(F, 8); at >= 0; at = bytes.indexOf(F, at + 1)) {
    if (bytes[at + 1] === 0x74 && /^ftyp(?:mp4|iso|qt {2})/.test(wordAt(bytes, at, 8))) {
      return true;
    }
  }
  return false;
}
