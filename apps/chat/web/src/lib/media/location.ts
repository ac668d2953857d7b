/**
 * Removes the location from a file that is not opened as a picture. Any picture or video may record
 * where it was taken, so one that cannot be checked counts as unsafe. The command-line client
 * recognises the same files, in `apps/chat/terminal/src/commands/picture.rs`.
 */

import { asLetters } from './files.ts';
import { MATROSKA_SIGNATURE, matroskaWithoutTags } from './matroska.ts';
import { hasBoxes, mp4WithoutTags } from './mp4.ts';

/** The number of bytes from which a file's format is detected. */
const HEAD_BYTES = 4_096;
/** The beginnings of the pictures and videos that are never opened. */
const SIGNATURES = [
  // The raw photos of Olympus, Panasonic, Fujifilm, Minolta, Sigma and older Canon cameras.
  /^(?:IIR[OS]|MMOR|IIU\0|FUJIFILM|\0MRM|FOVb|II\x1a\0\0\0HEAP)/,
  // JPEG 2000, Photoshop and OpenEXR.
  /^(?:\0\0\0\x0cjP {2}|8BPS|v\/1\x01)/,
  // AVI, Windows Media, Flash, MPEG and MXF.
  /^(?:RIFF.{4}AVI |\x30\x26\xb2\x75|FLV\x01|\0\0\x01\xba|\x06\x0e\x2b\x34)/s,
];
/** The extensions of pictures and videos, for which a browser may know no media type. */
const ENDINGS = (
  'jpg jpeg jfif png gif webp avif heic heif hif tif tiff jxl jp2 psd exr ' +
  'arw cr2 cr3 crw dcr dng erf k25 kdc mrw nef nrw orf pef raf raw rw2 rwl sr2 srf srw x3f ' +
  '3g2 3gp asf avi dv flv m2t m2ts m2v m4v mkv mov mp4 mpeg mpg mts mxf ogv qt ts vob webm wmv'
).split(' ');
const BYTE_ORDER_MARK = /^(?:\xef\xbb\xbf|\xff\xfe|\xfe\xff)/;

/** Returns true for UTF-8 without a zero byte. The head may end inside a character. */
function isUtf8Text(head: Uint8Array): boolean {
  try {
    return !new TextDecoder('utf-8', { fatal: true }).decode(head, { stream: true }).includes('\0');
  } catch {
    return false;
  }
}

/** Returns true if a file's first bytes, name or type show that it is a picture or a video. */
function isPictureOrVideo({ name, type }: File, head: Uint8Array): boolean {
  const letters = asLetters(head);
  const hasSignature = SIGNATURES.some((signature) => signature.test(letters));
  const hasName = /^(?:image|video)\//.test(type) || ENDINGS.some((ending) => name.toLowerCase().endsWith(`.${ending}`));
  // A text in any encoding can have such a name too, as TypeScript's `.ts` shows.
  const isBinary = head.includes(0) && !BYTE_ORDER_MARK.test(letters);
  return (hasSignature && !isUtf8Text(head)) || (hasName && isBinary);
}

/**
 * Returns the file without its location, or `null` if it is a picture or a video that cannot be
 * checked. Any other file is returned unchanged.
 */
export async function withoutLocation(file: File): Promise<Blob | null> {
  const head = new Uint8Array(await file.slice(0, HEAD_BYTES).arrayBuffer());
  const start = asLetters(head.subarray(0, 8));
  if (hasBoxes(start)) {
    return mp4WithoutTags(file);
  } else if (start.startsWith(MATROSKA_SIGNATURE)) {
    return matroskaWithoutTags(file);
  }
  return isPictureOrVideo(file, head) ? null : file;
}
